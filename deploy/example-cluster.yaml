apiVersion: marekvs.internal/v1alpha1
kind: MarekvsCluster
metadata:
  name: marekvs
spec:
  size: 3
  version: 0.1.0
  secretName: marekvs
  storage:
    size: 10Gi
  resources:
    requests: {cpu: "1", memory: 2Gi}
    limits: {memory: 2Gi}
