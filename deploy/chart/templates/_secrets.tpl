{{/* The keys of the cluster secrets in the values: "PRIMARY" or "PRIMARY ACCEPTED". */}}
{{- define "marekvs.secretKeys" -}}
{{ print ((.Values.clusterSecret).key | default "cluster-secret") " " ((.Values.clusterSecret).acceptedKey | default "") | trim }}
{{- end }}

{{/* The same for a pod spec. */}}
{{- define "marekvs.secretKeysOfPod" -}}
{{- $keys := dict }}
{{- range .containers }}
{{- range .env }}
{{- $_ := set $keys .name (dig "valueFrom" "secretKeyRef" "key" "" .) }}
{{- end }}
{{- end }}
{{- print (get $keys "MAREKVS_CLUSTER_SECRET") " " (get $keys "MAREKVS_CLUSTER_ACCEPTED_SECRET") | trim }}
{{- end }}

{{/* Refuses a change of the secrets if a new pod and an existing one would not accept each other. */}}
{{- define "marekvs.checkSecrets" -}}
{{- $name := include "marekvs.name" . }}
{{- $wanted := include "marekvs.secretKeys" . }}
{{- with dig "spec" "template" "spec" dict (lookup "apps/v1" "StatefulSet" .Release.Namespace $name) }}
{{- if ne (include "marekvs.secretKeysOfPod" .) $wanted }}
{{- $specs := dict "the StatefulSet" . }}
{{- range (lookup "v1" "Pod" $.Release.Namespace "").items }}
{{- if and (eq (dig "metadata" "labels" "app.kubernetes.io/name" "" .) "marekvs") (eq (dig "metadata" "labels" "app.kubernetes.io/instance" "" .) $name) }}
{{- $_ := set $specs (print "the pod " .metadata.name) .spec }}
{{- end }}
{{- end }}
{{- range $owner, $spec := $specs }}
{{- $theirs := include "marekvs.secretKeysOfPod" $spec | splitList " " }}
{{- $ours := splitList " " $wanted }}
{{- if not (and (has (first $ours) $theirs) (has (first $theirs) $ours)) }}
{{- fail (printf "this clusterSecret would split the cluster, because %s uses %s. Set acceptedKey to the new key, then swap key and acceptedKey, then clear acceptedKey, and wait for each rollout" $owner (join " and " $theirs)) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{/* Refuses an empty cluster secret, with which nodes do not start. For a missing Secret or key, Kubernetes holds the pods back. */}}
{{- define "marekvs.requireSecret" -}}
{{- $name := .Values.secretName | default (include "marekvs.name" .) }}
{{- $key := include "marekvs.secretKeys" . | splitList " " | first }}
{{- if and (not .Values.tlsSecretName) (not (dig "data" $key "missing" (lookup "v1" "Secret" .Release.Namespace $name))) }}
{{- fail (printf "the key %s of the Secret %s is empty, and nodes do not start without a cluster secret. Give it a long random value, upgrade, and delete all pods at once" $key $name) }}
{{- end }}
{{- end }}
