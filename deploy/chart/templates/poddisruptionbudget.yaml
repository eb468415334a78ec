apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "marekvs.name" . }}
  labels:
    {{- include "marekvs.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  # A pod that is not ready serves nobody, and must not block the drain of its machine.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      {{- include "marekvs.labels" . | nindent 6 }}
