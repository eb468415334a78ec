apiVersion: v1
kind: Service
metadata:
  name: {{ include "marekvs.name" . }}
  labels:
    {{- include "marekvs.labels" . | nindent 4 }}
spec:
  selector:
    {{- include "marekvs.labels" . | nindent 4 }}
  ports:
    - {name: resp, port: 6379}
    - {name: standalone, port: 6380}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "marekvs.name" . }}-nodes
  labels:
    {{- include "marekvs.labels" . | nindent 4 }}
spec:
  clusterIP: None
  # Nodes must find each other before they are ready.
  publishNotReadyAddresses: true
  selector:
    {{- include "marekvs.labels" . | nindent 4 }}
  ports:
    - {name: resp, port: 6379}
    - {name: standalone, port: 6380}
    - {name: http, port: 9121}
    - {name: mesh, port: 7373}
    - {name: gossip, port: 7946, protocol: UDP}
