# The name of the cluster and its objects; that of the release if empty. Set it in a subchart. Choose it once.
fullnameOverride: ""

# Nodes. Before lowering it, read "Removing a node" in docs/kubernetes.md.
size: 3
# Copies of each partition. Choose it once.
replicas: 3
# Whether a node keeps only the partitions it owns: true, false, or auto for once size exceeds replicas. Choose it once.
partial: auto
# Whether empty nodes may found a cluster: true, false, or auto for until an upgrade finds a ready pod.
newCluster: auto

image:
  repository: marekvs
  # The chart's appVersion if empty.
  tag: ""
  pullSecrets: []

# A Secret of yours with the keys password, cluster-secret and, optionally, users. Named as the cluster if empty.
secretName: ""
# A Secret with tls.crt, tls.key and ca.crt. With it clients, HTTP and nodes speak TLS only. Choose it once.
tlsSecretName: ""

# Choose it once: Kubernetes refuses a change. To grow volumes, edit their claims.
storage:
  size: 10Gi
  className: ""

resources:
  requests:
    cpu: "1"
    memory: 2Gi
  limits:
    memory: 2Gi

security:
  # The user and group ID.
  user: 65532
  seLinuxLevel: "s0:c532,c655"
  # Sets neither, as OpenShift requires.
  assignedByPlatform: false

# Further variables of docs/settings.md, such as MAREKVS_SYNC: "always".
settings: {}

podAnnotations: {}
nodeSelector: {}
tolerations: []

networkPolicy:
  enabled: true
  # Who may reach the port for clients, and who that for HTTP: pods of the same namespace. An empty list admits nobody.
  clients:
    - podSelector: {}
  monitors:
    - podSelector: {}

# Needs the Prometheus Operator; add its namespace to networkPolicy.monitors.
serviceMonitor:
  enabled: false
  labels: {}
