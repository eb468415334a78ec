{{- if .Values.networkPolicy.enabled -}}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "marekvs.name" . }}
  labels:
    {{- include "marekvs.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "marekvs.labels" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels:
              {{- include "marekvs.labels" . | nindent 14 }}
        {{- with .Values.networkPolicy.regions }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      ports:
        - {port: 7373}
        - {port: 7946, protocol: UDP}
    {{- with .Values.networkPolicy.clients }}
    - from:
        {{- toYaml . | nindent 8 }}
      ports:
        - {port: 6379}
        - {port: 6380}
    {{- end }}
    {{- with .Values.networkPolicy.monitors }}
    - from:
        {{- toYaml . | nindent 8 }}
      ports:
        - {port: 9121}
    {{- end }}
{{- end }}
