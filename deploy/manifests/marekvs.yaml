---
# Source: marekvs/templates/networkpolicy.yaml
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: marekvs
  labels:
    app.kubernetes.io/name: marekvs
    app.kubernetes.io/instance: "marekvs"
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: marekvs
      app.kubernetes.io/instance: "marekvs"
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: marekvs
              app.kubernetes.io/instance: "marekvs"
      ports:
        - {port: 7373}
        - {port: 7946, protocol: UDP}
    - from:
        - podSelector: {}
      ports:
        - {port: 6379}
        - {port: 6380}
    - from:
        - podSelector: {}
      ports:
        - {port: 9121}

---
# Source: marekvs/templates/poddisruptionbudget.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: marekvs
  labels:
    app.kubernetes.io/name: marekvs
    app.kubernetes.io/instance: "marekvs"
spec:
  maxUnavailable: 1
  # A pod that is not ready serves nobody, and must not block the drain of its machine.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/name: marekvs
      app.kubernetes.io/instance: "marekvs"

---
# Source: marekvs/templates/configmap.yaml
# Nodes read this when they start; a change restarts none.
apiVersion: v1
kind: ConfigMap
metadata:
  name: marekvs-bootstrap
  labels:
    app.kubernetes.io/name: marekvs
    app.kubernetes.io/instance: "marekvs"
data:
  # "1": the cluster is new, and node 1 founds it. Once it runs this should be "none": empty nodes then only join.
  FALLBACK_MAREKVS_CLUSTER_FOUNDER: "1"

---
# Source: marekvs/templates/services.yaml
apiVersion: v1
kind: Service
metadata:
  name: marekvs
  labels:
    app.kubernetes.io/name: marekvs
    app.kubernetes.io/instance: "marekvs"
spec:
  selector:
    app.kubernetes.io/name: marekvs
    app.kubernetes.io/instance: "marekvs"
  ports:
    - {name: resp, port: 6379}
    - {name: standalone, port: 6380}
---
# Source: marekvs/templates/services.yaml
apiVersion: v1
kind: Service
metadata:
  name: marekvs-nodes
  labels:
    app.kubernetes.io/name: marekvs
    app.kubernetes.io/instance: "marekvs"
spec:
  clusterIP: None
  # Nodes must find each other before they are ready.
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: marekvs
    app.kubernetes.io/instance: "marekvs"
  ports:
    - {name: resp, port: 6379}
    - {name: standalone, port: 6380}
    - {name: http, port: 9121}
    - {name: mesh, port: 7373}
    - {name: gossip, port: 7946, protocol: UDP}

---
# Source: marekvs/templates/statefulset.yaml
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: marekvs
  labels:
    app.kubernetes.io/name: marekvs
    app.kubernetes.io/instance: "marekvs"
spec:
  replicas: 3
  serviceName: marekvs-nodes
  # The ordinal is the node's number, and there is no node 0.
  ordinals:
    start: 1
  # After an outage no node waits for another that cannot start.
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector:
    matchLabels:
      app.kubernetes.io/name: marekvs
      app.kubernetes.io/instance: "marekvs"
  template:
    metadata:
      labels:
        app.kubernetes.io/name: marekvs
        app.kubernetes.io/instance: "marekvs"
    spec:
      # A Service called marekvs would bring variables such as MAREKVS_PORT, which a node takes for settings.
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seLinuxOptions: {level: "s0:c532,c655"}
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: marekvs
              app.kubernetes.io/instance: "marekvs"
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: marekvs
              app.kubernetes.io/instance: "marekvs"
      # Spreading passes over machines without a zone; this keeps nodes apart there too.
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: marekvs
                    app.kubernetes.io/instance: "marekvs"
      containers:
        - name: marekvs
          image: "marekvs:0.1.0"
          envFrom:
            - configMapRef: {name: marekvs-bootstrap}
          env:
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
              valueFrom: {secretKeyRef: {name: "marekvs", key: password}}
            - name: MAREKVS_CLUSTER_SECRET
              valueFrom: {secretKeyRef: {name: "marekvs", key: "cluster-secret"}}
            - name: MAREKVS_USERS
              valueFrom: {secretKeyRef: {name: "marekvs", key: users, optional: true}}
            - {name: MAREKVS_CLUSTER, value: gossip}
            - {name: MAREKVS_CLUSTER_NAME, value: "marekvs"}
            - {name: MAREKVS_REPLICAS, value: "3"}
            - {name: MAREKVS_PARTIAL, value: "auto"}
            - {name: MAREKVS_SEEDS, value: "marekvs-nodes.$(POD_NAMESPACE).svc"}
            - {name: MAREKVS_ADVERTISE, value: "$(POD_NAME).marekvs-nodes.$(POD_NAMESPACE).svc"}
            # Longer than the 30 s for which cluster DNS commonly caches an answer.
            - {name: FALLBACK_MAREKVS_CLUSTER_ALONE_MS, value: "35000"}
            - {name: MAREKVS_DATA_DIR, value: /data}
            - {name: MAREKVS_RESP_ADDR, value: "*:6379"}
            - {name: MAREKVS_HTTP_ADDR, value: "*:9121"}
            - {name: MAREKVS_MESH_ADDR, value: "*:7373"}
            - {name: MAREKVS_GOSSIP_ADDR, value: "*:7946"}
            - {name: FALLBACK_MAREKVS_PORT_STANDALONE, value: "6380"}
          ports:
            - {name: resp, containerPort: 6379}
            - {name: standalone, containerPort: 6380}
            - {name: http, containerPort: 9121}
            - {name: mesh, containerPort: 7373}
            - {name: gossip, containerPort: 7946, protocol: UDP}
          startupProbe:
            httpGet: {path: /alive, port: http, scheme: HTTP}
            periodSeconds: 1
            timeoutSeconds: 5
            failureThreshold: 120
          livenessProbe:
            httpGet: {path: /alive, port: http, scheme: HTTP}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /ready, port: http, scheme: HTTP}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 2
          # Load balancers hear of the end before the node turns connections away.
          lifecycle:
            preStop:
              sleep: {seconds: 5}
          resources:
            limits:
              memory: 2Gi
            requests:
              cpu: "1"
              memory: 2Gi
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: tmp
          emptyDir: {}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 10Gi
