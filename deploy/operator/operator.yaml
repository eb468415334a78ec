apiVersion: v1
kind: ServiceAccount
metadata:
  name: marekvs-operator
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: marekvs-operator
rules:
  - {apiGroups: [marekvs.internal], resources: [marekvsclusters], verbs: [list, watch, patch]}
  - {apiGroups: [marekvs.internal], resources: [marekvsclusters/status], verbs: [update]}
  - {apiGroups: [apps], resources: [statefulsets], verbs: [get, create, patch]}
  - {apiGroups: [batch], resources: [jobs], verbs: [list, watch, create, delete]}
  - {apiGroups: [policy], resources: [poddisruptionbudgets], verbs: [list, create, patch]}
  - {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, create, update]}
  - {apiGroups: [""], resources: [services, configmaps], verbs: [list, create, patch]}
  - {apiGroups: [""], resources: [pods], verbs: [list, watch, delete]}
  - {apiGroups: [""], resources: [persistentvolumeclaims], verbs: [list, patch]}
  - {apiGroups: [""], resources: [secrets], verbs: [get]}
  - {apiGroups: [""], resources: [events], verbs: [create]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: marekvs-operator
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: marekvs-operator}
subjects:
  - {kind: ServiceAccount, name: marekvs-operator}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: marekvs-operator
spec:
  replicas: 2
  selector:
    matchLabels: {app.kubernetes.io/name: marekvs-operator}
  template:
    metadata:
      labels: {app.kubernetes.io/name: marekvs-operator}
    spec:
      serviceAccountName: marekvs-operator
      securityContext:
        # The user is that of the image, or one that the platform assigns.
        runAsNonRoot: true
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: operator
          image: marekvs-operator:0.1.0
          # Restores of node backups run --image, which is to be the same.
          args: [--in-cluster, --namespace, $(POD_NAMESPACE), --identity, $(POD_NAME), --image, "marekvs-operator:0.1.0"]
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: POD_NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
          resources:
            requests: {cpu: 50m, memory: 128Mi}
            limits: {cpu: 500m, memory: 256Mi}
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
