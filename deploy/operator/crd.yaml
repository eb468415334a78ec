apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: marekvsclusters.marekvs.internal
spec:
  group: marekvs.internal
  scope: Namespaced
  names: {kind: MarekvsCluster, plural: marekvsclusters, singular: marekvscluster, shortNames: [mkv]}
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
        scale: {specReplicasPath: .spec.size, statusReplicasPath: .status.size}
      additionalPrinterColumns:
        - {name: Size, type: integer, jsonPath: .status.size}
        - {name: Ready, type: integer, jsonPath: .status.readyNodes}
        - {name: Phase, type: string, jsonPath: .status.phase}
        - {name: Message, type: string, jsonPath: .status.message}
        - {name: Backup, type: date, jsonPath: .status.backups.last.startedAt}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
      schema:
        openAPIV3Schema:
          type: object
          required: [spec]
          properties:
            metadata:
              type: object
              properties:
                name: {type: string, maxLength: 52, pattern: "^[a-z]([-a-z0-9]*[a-z0-9])?$"}
            spec:
              type: object
              required: [version, storage, secretName]
              x-kubernetes-validations:
                - {rule: self.size >= self.replicas, message: size is less than replicas}
                - {rule: self.replicas == oldSelf.replicas, message: replicas cannot be changed}
                - rule: >-
                    has(self.partial)
                    ? has(oldSelf.partial) && self.partial == oldSelf.partial
                    : !(has(oldSelf.partial) && oldSelf.partial)
                  message: partial cannot be changed, only false can be removed
                - {rule: has(self.tlsSecretName) == has(oldSelf.tlsSecretName), message: TLS cannot be switched on or off}
                - {rule: "has(oldSelf.restore) || !has(self.restore)", message: only a new cluster can be restored}
                - rule: "(has(self.region) ? self.region.index : 0) == (has(oldSelf.region) ? oldSelf.region.index : 0)"
                  message: region.index cannot be changed
                - rule: >-
                    !(has(oldSelf.region) && has(oldSelf.region.name))
                    || (has(self.region) && has(self.region.name) && self.region.name == oldSelf.region.name)
                  message: region.name cannot be changed
                - rule: >-
                    has(oldSelf.region) && has(oldSelf.region.clusterName)
                    ? has(self.region) && has(self.region.clusterName) && self.region.clusterName == oldSelf.region.clusterName
                    : !(has(self.region) && has(self.region.clusterName))
                  message: region.clusterName cannot be changed
              properties:
                size: {type: integer, default: 3, minimum: 1, maximum: 1000, description: "Number of nodes; the minimum when autoscaling."}
                replicas: {type: integer, default: 3, minimum: 1, maximum: 16, description: Number of replicas of each partition.}
                partial:
                  type: boolean
                  description: Sharded (true) or fully replicated (false). If unset, sharded once size exceeds replicas.
                image: {type: string, default: marekvs, minLength: 1, description: The image without its tag.}
                version: {type: string, minLength: 1, description: The tag of the image.}
                storage:
                  type: object
                  required: [size]
                  x-kubernetes-validations:
                    - rule: has(self.className) == has(oldSelf.className) && (!has(self.className) || self.className == oldSelf.className)
                      message: className cannot be changed
                  properties:
                    size: {type: string, pattern: "^[1-9][0-9]{0,5}[MGT]i?$", description: Volume size per node. It can only grow.}
                    className: {type: string, maxLength: 253}
                secretName: {type: string, minLength: 1, description: "A Secret with password, cluster-secret and, optionally, users."}
                clusterSecret:
                  type: object
                  description: The keys of the cluster secrets in that Secret. Change key to rotate the secret.
                  properties:
                    key: {type: string, default: cluster-secret, minLength: 1, maxLength: 253}
                    acceptedKey: {type: string, minLength: 1, maxLength: 253, description: A second secret that nodes accept.}
                tlsSecretName: {type: string, minLength: 1, description: "A Secret with tls.crt, tls.key and ca.crt."}
                region:
                  type: object
                  description: Makes this resource one region of a cluster that spans several Kubernetes clusters.
                  required: [index]
                  x-kubernetes-validations:
                    - {rule: self.index == 0 || has(self.name), message: only region 0 may have no name}
                    - {rule: "!has(self.name) || self.name != 'default'", message: the name default is reserved}
                  properties:
                    index: {type: integer, minimum: 0, maximum: 64, description: Unique per region. Node IDs start at 1000 * index + 1.}
                    name: {type: string, maxLength: 64, pattern: "^[-_.A-Za-z0-9]+$", description: Unique per region.}
                    seeds:
                      type: array
                      items: {type: string, pattern: "^[^, ]+$"}
                      description: Nodes of other regions, as host or host:port.
                    domain:
                      type: string
                      pattern: "^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$"
                      description: Nodes advertise POD.DOMAIN instead of their pod's IP address.
                    clusterName:
                      type: string
                      maxLength: 64
                      pattern: "^[-_.A-Za-z0-9]+$"
                      description: The same in all regions. Defaults to the name of the resource.
                autoscaling:
                  type: object
                  description: Targets for the average per node; the one that needs the most nodes decides.
                  required: [maxSize]
                  properties:
                    maxSize: {type: integer, minimum: 1, maximum: 1000}
                    memoryPercent: {type: integer, minimum: 1, maximum: 99, description: "Data in memory, in percent of memory.max."}
                    diskPercent: {type: integer, minimum: 1, maximum: 99, description: "Data on disk, in percent of storage.size."}
                    commandsPerSecond: {type: integer, minimum: 1, maximum: 1000000000}
                    periodSeconds: {type: integer, default: 300, minimum: 10, maximum: 86400, description: Time between decisions.}
                backups:
                  type: object
                  required: [to]
                  properties:
                    to: &store
                      type: object
                      x-kubernetes-validations:
                        - {rule: has(self.claimName) != has(self.s3), message: give either claimName or s3}
                      properties:
                        claimName: {type: string, minLength: 1, description: An existing PersistentVolumeClaim.}
                        s3:
                          type: object
                          required: [url, secretName]
                          properties:
                            url:
                              type: string
                              pattern: "^https?://[^/@?# ]+(/[-_.A-Za-z0-9]+)+/?$"
                              description: "Endpoint, bucket and, optionally, a folder."
                            secretName:
                              type: string
                              minLength: 1
                              description: >-
                                A Secret with access-key-id, secret-access-key and, optionally, session-token, ca.crt,
                                proxy-username and proxy-password.
                            region: {type: string, default: us-east-1, pattern: "^[-A-Za-z0-9]+$"}
                            virtualHostedStyle: {type: boolean, description: Requests name the bucket in the host name.}
                            proxy: {type: string, pattern: "^https?://[^/@?# ]+/?$", description: An HTTP proxy.}
                    everyHours: {type: integer, minimum: 1, maximum: 8784}
                    request: {type: string, pattern: "^[-_.:A-Za-z0-9]{1,63}$", description: Each new value makes one backup.}
                    beforeDeletion: {type: boolean, description: Deleting the resource waits for a last backup.}
                    archive: {type: boolean, description: "Nodes archive their journals beside the backups, for point-in-time recovery."}
                    keep: {type: integer, default: 7, minimum: 1, maximum: 100000, description: Number of backups to retain.}
                    timeoutMinutes: {type: integer, default: 360, minimum: 1, maximum: 10080, description: Timeout of a Job.}
                restore:
                  type: object
                  description: The backup to restore into a new cluster.
                  required: [from, backup]
                  properties:
                    from: *store
                    backup: {type: string, pattern: "^[-_A-Za-z0-9]+(/[-_A-Za-z0-9]+)*([.][0-9]{3}Z)?$", description: The backup's name.}
                    until: {type: string, pattern: "^[0-9]{4}-[-+:.0-9TZ]+$", description: "Replay the archive up to this time, such as 2026-01-31T04:00:00Z."}
                    timeoutMinutes: {type: integer, default: 1440, minimum: 1, maximum: 10080, description: Timeout of a Job.}
                paused: {type: boolean, description: The operator changes nothing while it is set.}
                settings: {type: object, additionalProperties: {type: string}, description: Further MAREKVS_ variables.}
                resources:
                  type: object
                  description: Resources per node. CPU and memory each keep their default unless a request or a limit names them.
                  default: {requests: {cpu: "1", memory: 2Gi}, limits: {memory: 2Gi}}
                  properties: &resources
                    requests: &quantities
                      type: object
                      additionalProperties:
                        # No schema type means "string or decimal". "not" matches negative numbers and all other types.
                        x-kubernetes-preserve-unknown-fields: true
                        pattern: '^[0-9]+(\.[0-9]+)?([mkMGT]|[KMGT]i)?$'
                        not: {maxLength: 0, maximum: 0, exclusiveMaximum: true}
                    limits: *quantities
                jobResources: {type: object, properties: *resources, description: Resources of backup and restore Jobs.}
                security:
                  type: object
                  properties:
                    user: {type: integer, minimum: 1, maximum: 2147483647, description: The user and group ID of nodes and Jobs.}
                    seLinuxLevel: {type: string, pattern: "^s[0-9][-0-9sc:,.]*$", description: Shared by nodes and Jobs.}
                    assignedByPlatform: {type: boolean, description: "Let the platform assign the user and SELinux level, as OpenShift requires."}
                podAnnotations: {type: object, additionalProperties: {type: string}, description: A change causes a rolling restart.}
                nodeSelector: {type: object, additionalProperties: {type: string}}
                tolerations:
                  type: array
                  items:
                    type: object
                    properties:
                      key: {type: string}
                      operator: {type: string}
                      value: {type: string}
                      effect: {type: string}
                      tolerationSeconds: {type: integer}
                imagePullSecrets:
                  type: array
                  items:
                    type: object
                    properties:
                      name: {type: string}
            status:
              type: object
              properties:
                observedGeneration: {type: integer}
                phase: {type: string}
                message: {type: string}
                size: {type: integer}
                readyNodes: {type: integer}
                conditions:
                  type: array
                  items:
                    type: object
                    properties:
                      type: {type: string}
                      status: {type: string}
                      reason: {type: string}
                      message: {type: string}
                      observedGeneration: {type: integer}
                      lastTransitionTime: {type: string, format: date-time}
                autoscaling:
                  type: object
                  properties:
                    size: {type: integer, description: The size that autoscaling has chosen.}
                    sample:
                      type: object
                      properties:
                        at: {type: string, format: date-time}
                        commands: {type: integer}
                restore: &transfer
                  type: object
                  properties:
                    name: {type: string}
                    startedAt: {type: string, format: date-time}
                    nodes: {type: integer}
                    done: {type: integer}
                    request: {type: string}
                    warning: {type: string}
                backups:
                  type: object
                  properties:
                    running: *transfer
                    last: *transfer
                    failure:
                      type: object
                      properties:
                        at: {type: string, format: date-time}
                        reason: {type: string}
                        generation: {type: integer}
