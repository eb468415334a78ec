{{- if lt (int .Values.size) (int .Values.replicas) }}
{{- fail "size is less than replicas: each replica needs a node" }}
{{- end }}
{{- range include "marekvs.env" . | fromYamlArray }}
{{- if hasKey $.Values.settings .name }}
{{- fail (printf "settings may not have %s: the chart sets it" .name) }}
{{- end }}
{{- end }}
{{- with .Values.region }}
{{- if not (hasKey . "index") }}
{{- fail "region.index is required: 0 for the first region, and another number for each further one" }}
{{- else if and (int .index) (not .name) }}
{{- fail "region.name is required: only region 0 may have no name" }}
{{- else if and .seeds $.Values.networkPolicy.enabled (not $.Values.networkPolicy.regions) }}
{{- fail "networkPolicy.regions is empty, so the nodes of other regions could not connect" }}
{{- end }}
{{- end }}
{{- $firstNode := (.Values.region).index | int | mul 1000 | add1 }}
{{- $installed := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "marekvs.name" .) }}
{{- if ne (dig "spec" "ordinals" "start" $firstNode $installed | int64) $firstNode }}
{{- fail "region.index cannot be changed: every node would be replaced by an empty one" }}
{{- end }}
{{- include "marekvs.requireSecret" . }}
{{- include "marekvs.checkSecrets" . }}
{{- $scheme := ternary "HTTP" "HTTPS" (empty .Values.tlsSecretName) -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "marekvs.name" . }}
  labels:
    {{- include "marekvs.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.size }}
  serviceName: {{ include "marekvs.name" . }}-nodes
  # The ordinal is the node's number, and there is no node 0.
  ordinals:
    start: {{ $firstNode }}
  # After an outage no node waits for another that cannot start.
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector:
    matchLabels:
      {{- include "marekvs.labels" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "marekvs.labels" . | nindent 8 }}
      {{- with .Values.podAnnotations }}
      annotations: {{ toJson . }}
      {{- end }}
    spec:
      # A Service called marekvs would bring variables such as MAREKVS_PORT, which a node takes for settings.
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsNonRoot: true
        {{- /* "helm upgrade --reuse-values" does not bring the defaults of newer values. */}}
        {{- if not (.Values.security).assignedByPlatform }}
        {{- $user := (.Values.security).user | default 65532 | int }}
        runAsUser: {{ $user }}
        runAsGroup: {{ $user }}
        fsGroup: {{ $user }}
        seLinuxOptions: {level: {{ (.Values.security).seLinuxLevel | default "s0:c532,c655" | quote }}}
        {{- end }}
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      {{- with .Values.image.pullSecrets }}
      imagePullSecrets: {{ toJson . }}
      {{- end }}
      {{- with .Values.nodeSelector }}
      nodeSelector: {{ toJson . }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations: {{ toJson . }}
      {{- end }}
      topologySpreadConstraints:
        {{- range list "topology.kubernetes.io/zone" "kubernetes.io/hostname" }}
        - topologyKey: {{ . }}
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              {{- include "marekvs.labels" $ | nindent 14 }}
        {{- end }}
      # Spreading passes over machines without a zone; this keeps nodes apart there too.
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    {{- include "marekvs.labels" . | nindent 20 }}
      containers:
        - name: marekvs
          image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
          envFrom:
            - configMapRef: {name: {{ include "marekvs.name" . }}-bootstrap}
          env:
            {{- include "marekvs.env" . | nindent 12 }}
            {{- range $name, $value := .Values.settings }}
            - {name: {{ $name }}, value: {{ quote $value }}}
            {{- end }}
          ports:
            - {name: resp, containerPort: 6379}
            - {name: standalone, containerPort: 6380}
            - {name: http, containerPort: 9121}
            - {name: mesh, containerPort: 7373}
            - {name: gossip, containerPort: 7946, protocol: UDP}
          startupProbe:
            httpGet: {path: /alive, port: http, scheme: {{ $scheme }}}
            periodSeconds: 1
            timeoutSeconds: 5
            failureThreshold: 120
          livenessProbe:
            httpGet: {path: /alive, port: http, scheme: {{ $scheme }}}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /ready, port: http, scheme: {{ $scheme }}}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 2
          # Load balancers hear of the end before the node turns connections away.
          lifecycle:
            preStop:
              sleep: {seconds: 5}
          resources:
            {{- toYaml .Values.resources | nindent 12 }}
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: tmp, mountPath: /tmp}
            {{- if .Values.tlsSecretName }}
            - {name: tls, mountPath: /tls, readOnly: true}
            {{- end }}
      volumes:
        - name: tmp
          emptyDir: {}
        {{- with .Values.tlsSecretName }}
        - name: tls
          secret: {secretName: {{ quote . }}}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.storage.size }}
