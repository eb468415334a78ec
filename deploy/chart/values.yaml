# The name of the cluster and its objects; empty: the release name. Set it in a subchart. Do not change it later.
fullnameOverride: ""

# Number of nodes. Before lowering it, read "Removing a node" in docs/kubernetes.md.
size: 3
# Number of replicas of each partition. Do not change it later.
replicas: 3
# Sharding: true, false (fully replicated), or auto (sharded once size exceeds replicas). Do not change it later.
partial: auto
# Whether empty nodes may found a cluster: true, false, or auto (true until an upgrade finds a ready pod).
newCluster: auto

# Makes this release one region of a larger cluster; see "Several regions" in docs/kubernetes.md.
region: {}
#  index: 1                        # unique per region; node IDs start at 1000 * index + 1
#  name: us
#  seeds: [nodes.eu.example.com]
#  domain: nodes.us.example.com    # nodes advertise POD.DOMAIN; default: their pod's IP address
#  clusterName: marekvs            # the same in all regions; default: the name of this release

image:
  repository: marekvs
  # The chart's appVersion if empty.
  tag: ""
  pullSecrets: []

# An existing Secret with the keys password, cluster-secret and, optionally, users. Defaults to the cluster's name.
secretName: ""
# The keys of that Secret with which nodes sign, and that they also accept; see "Rotating the cluster secret" in docs/kubernetes.md.
clusterSecret:
  key: cluster-secret
  acceptedKey: ""
# A Secret with tls.crt, tls.key and ca.crt. With it clients, HTTP and nodes speak TLS only. Do not change it later.
tlsSecretName: ""

# Cannot be changed later. To grow volumes, edit their claims.
storage:
  size: 10Gi
  className: ""

# A node divides the memory limit between its data, caches and buffers; give it at least 256Mi. See docs/sizing.md.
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
  # Let the platform assign the user and SELinux level, as OpenShift requires.
  assignedByPlatform: false

# Further variables of docs/settings.md, such as MAREKVS_SYNC: "always".
settings: {}

podAnnotations: {}
nodeSelector: {}
tolerations: []

networkPolicy:
  enabled: true
  # Allowed sources for the client port and the HTTP port. Default: pods in the same namespace. An empty list denies all.
  clients:
    - podSelector: {}
  monitors:
    - podSelector: {}
  # The pods of other regions, such as "- ipBlock: {cidr: 10.2.0.0/16}". They may use the gossip and mesh ports.
  regions: []

# Needs the Prometheus Operator; add its namespace to networkPolicy.monitors.
serviceMonitor:
  enabled: false
  labels: {}
