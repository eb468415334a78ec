{{- define "marekvs.name" -}}
{{ .Values.fullnameOverride | default .Release.Name }}
{{- end }}

{{- define "marekvs.labels" -}}
app.kubernetes.io/name: marekvs
app.kubernetes.io/instance: {{ include "marekvs.name" . | quote }}
{{- end }}

{{/* The variables that make a pod a member. */}}
{{- define "marekvs.env" -}}
{{- $region := .Values.region | default dict -}}
{{- $domain := print (include "marekvs.name" .) "-nodes.$(POD_NAMESPACE).svc" -}}
{{- $secret := .Values.secretName | default (include "marekvs.name" .) | quote -}}
- name: POD_NAME
  valueFrom: {fieldRef: {fieldPath: metadata.name}}
- name: POD_NAMESPACE
  valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
- name: MAREKVS_NODE_ID
  valueFrom: {fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}}
- name: MAREKVS_ZONE
  valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}
- name: DOTNET_PROCESSOR_COUNT
  valueFrom: {resourceFieldRef: {resource: requests.cpu}}
- name: MAREKVS_REQUIREPASS
  valueFrom: {secretKeyRef: {name: {{ $secret }}, key: password}}
- name: MAREKVS_CLUSTER_SECRET
  valueFrom: {secretKeyRef: {name: {{ $secret }}, key: {{ (.Values.clusterSecret).key | default "cluster-secret" | quote }}}}
{{- with (.Values.clusterSecret).acceptedKey }}
- name: MAREKVS_CLUSTER_ACCEPTED_SECRET
  valueFrom: {secretKeyRef: {name: {{ $secret }}, key: {{ quote . }}}}
{{- end }}
- name: MAREKVS_USERS
  valueFrom: {secretKeyRef: {name: {{ $secret }}, key: users, optional: true}}
- {name: MAREKVS_CLUSTER, value: gossip}
- {name: MAREKVS_CLUSTER_NAME, value: {{ $region.clusterName | default (include "marekvs.name" .) | quote }}}
- {name: MAREKVS_REPLICAS, value: {{ .Values.replicas | quote }}}
- {name: MAREKVS_PARTIAL, value: {{ .Values.partial | quote }}}
- {name: MAREKVS_SEEDS, value: {{ prepend ($region.seeds | default list) $domain | join "," | quote }}}
{{- if and $region (not $region.domain) }}
# Names under .svc do not resolve in another Kubernetes cluster.
- name: MAREKVS_ADVERTISE
  valueFrom: {fieldRef: {fieldPath: status.podIP}}
{{- else }}
- {name: MAREKVS_ADVERTISE, value: "$(POD_NAME).{{ $region.domain | default $domain }}"}
{{- end }}
{{- with $region.name }}
- {name: MAREKVS_REGION, value: {{ quote . }}}
{{- end }}
# Longer than the 30 s for which cluster DNS commonly caches an answer.
- {name: FALLBACK_MAREKVS_CLUSTER_ALONE_MS, value: "35000"}
- {name: MAREKVS_DATA_DIR, value: /data}
- {name: MAREKVS_RESP_ADDR, value: "*:6379"}
- {name: MAREKVS_HTTP_ADDR, value: "*:9121"}
- {name: MAREKVS_MESH_ADDR, value: "*:7373"}
- {name: MAREKVS_GOSSIP_ADDR, value: "*:7946"}
- {name: FALLBACK_MAREKVS_PORT_STANDALONE, value: "6380"}
{{- if .Values.tlsSecretName }}
- {name: MAREKVS_PLAIN, value: "false"}
- {name: MAREKVS_PORT_TLS, value: "6379"}
- {name: MAREKVS_TLS_CLUSTER, value: "yes"}
- {name: MAREKVS_TLS_HTTP, value: "true"}
- {name: MAREKVS_TLS_CERT_FILE, value: /tls/tls.crt}
- {name: MAREKVS_TLS_KEY_FILE, value: /tls/tls.key}
- {name: MAREKVS_TLS_CA_CERT_FILE, value: /tls/ca.crt}
{{- end }}
{{- end }}
