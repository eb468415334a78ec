{{- $name := include "marekvs.name" . }}
{{- $isNew := .Values.newCluster }}
{{- if not (kindIs "bool" $isNew) }}
{{- /* An upgrade may be what first enables a subchart, or what repairs an installation whose nodes never started. */}}
{{- $set := lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- $former := lookup "v1" "ConfigMap" .Release.Namespace (print $name "-bootstrap") }}
{{- $wasNew := eq (dig "data" "FALLBACK_MAREKVS_CLUSTER_FOUNDER" (ternary "1" "none" (empty $set)) $former) "1" }}
{{- $isNew = and $wasNew (not (dig "status" "readyReplicas" 0 $set)) }}
{{- end -}}
# Nodes read this when they start; a change restarts none.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-bootstrap
  labels:
    {{- include "marekvs.labels" . | nindent 4 }}
data:
  # "1": the cluster is new, and node 1 founds it. Once it runs this should be "none": empty nodes then only join.
  FALLBACK_MAREKVS_CLUSTER_FOUNDER: {{ ternary "1" "none" $isNew | quote }}
