{{- $name := include "cluster.name" . }}
{{- $racks := include "cluster.racks" . | fromJsonArray }}
{{- $set := list $name (first $racks).name | compact | join "-" }}
{{- $cql := .Values.tls.cql | default dict }}
{{- $hasCqlSecret := and $cql.enabled $cql.existingSecret }}
{{- if and $cql.enabled (not .Values.tls.enabled) (not $cql.existingSecret) }}
{{- fail "tls.cql.enabled needs certificates: set tls.cql.existingSecret, or tls.enabled to use those of the nodes" }}
{{- end }}
{{- $hasAuth := (include "cluster.protection" . | fromJson).auth }}
{{- include "cluster.protection.checkConfig" . }}
{{- $config := omit .Values.config "rpc_address" "api_address" }}
{{- if $hasAuth }}
{{- $config = omit $config "authenticator" }}
{{- end }}
{{- range $rack := $racks }}
{{- $own := list $name $rack.name | compact | join "-" }}
{{- if gt (len $own) 52 }}
{{- fail (printf "racks: a StatefulSet cannot be named %s: Kubernetes makes no pods where the name has more than 52 characters. Give the release or the rack a name that is %d shorter" $own (sub (len $own) 52)) }}
{{- end }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $own }}
  labels:
    {{- include "cluster.labels" $ | nindent 4 }}
spec:
  replicas: {{ $rack.replicas }}
  serviceName: {{ $name }}-peers
  # Only the operator restarts pods, one by one, when the whole cluster is healthy.
  updateStrategy:
    type: OnDelete
  # After the loss of several nodes, the cluster needs all of them back at once.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      {{- include "cluster.selector" $ | nindent 6 }}
      {{- with $rack.name }}
      group0.dev/rack: {{ . | quote }}
      {{- end }}
  template:
    metadata:
      labels:
        {{- include "cluster.selector" $ | nindent 8 }}
        {{- with $rack.name }}
        group0.dev/rack: {{ . | quote }}
        {{- end }}
        {{- with $.Values.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        kubectl.kubernetes.io/default-container: node
        {{- with $.Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      # A node does not use the Kubernetes API.
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: {{ $.Values.terminationGracePeriodSeconds }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: node
          image: {{ include "cluster.image" $ }}
          imagePullPolicy: {{ $.Values.image.pullPolicy }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          env:
            - name: GROUP0_LISTEN_ADDRESS
              valueFrom:
                fieldRef:
                  fieldPath: status.podIP
            # Listen on all addresses, so that `kubectl port-forward` works. Clients still receive
            # the address of the pod.
            - name: GROUP0_RPC_ADDRESS
              value: {{ $.Values.config.rpc_address | default "0.0.0.0" | quote }}
            - name: GROUP0_API_ADDRESS
              value: {{ $.Values.config.api_address | default "0.0.0.0" | quote }}
            - name: GROUP0_CLUSTER_NAME
              value: {{ $.Values.clusterName | default (include "cluster.instance" $) | quote }}
            # The first seed bootstraps the cluster. The second name resolves to the current addresses
            # of all pods. Neither depends on the number of replicas, so scaling does not change
            # this template.
            - name: GROUP0_SEEDS
              value: {{ $set }}-0.{{ $name }}-peers.{{ $.Release.Namespace }}.svc.{{ $.Values.clusterDomain }},{{ $name }}-peers.{{ $.Release.Namespace }}.svc.{{ $.Values.clusterDomain }}
            {{- if $.Values.tls.enabled }}
            {{- $files := include "cluster.tls.files" $ | fromJson }}
            - name: GROUP0_SERVER_ENCRYPTION_OPTIONS
              value: {{ merge (dict "internode_encryption" "all") $files | toJson | quote }}
            {{- $admin := $.Values.tls.allowNodeCertificate | default false | ternary (dict "allow_node_certificate" true) dict }}
            - name: GROUP0_ADMIN_ENCRYPTION_OPTIONS
              value: {{ merge (dict "enabled" true) $admin $files | toJson | quote }}
            {{- end }}
            {{- if $cql.enabled }}
            - name: GROUP0_CLIENT_ENCRYPTION_OPTIONS
              value: {{ merge (dict "enabled" true "require_client_auth" $cql.requireClientAuth) (include "cluster.cql.files" $ | fromJson) | toJson | quote }}
            {{- end }}
            {{- if $hasAuth }}
            - name: GROUP0_AUTHENTICATOR
              value: PasswordAuthenticator
            - name: GROUP0_CREDENTIALS_DIRECTORY
              value: /etc/group0/credentials
            {{- end }}
            {{- with $rack.name }}
            - name: GROUP0_RACK
              value: {{ . | quote }}
            {{- end }}
            {{- if kindIs "bool" $.Values.consistentClusterManagement }}
            - name: GROUP0_CONSISTENT_CLUSTER_MANAGEMENT
              value: {{ $.Values.consistentClusterManagement | quote }}
            {{- end }}
            {{- if kindIs "bool" $.Values.consistentClusterManagementHold }}
            - name: GROUP0_CONSISTENT_CLUSTER_MANAGEMENT_HOLD
              value: {{ $.Values.consistentClusterManagementHold | quote }}
            {{- end }}
            {{- range $key, $value := $config }}
            - name: GROUP0_{{ upper $key }}
              value: {{ kindIs "string" $value | ternary $value (toJson $value) | quote }}
            {{- end }}
          ports:
            - {name: peer, containerPort: 7000}
            - {name: admin, containerPort: 7001}
            - {name: cql, containerPort: 9042}
            - {name: rest, containerPort: 10000}
            - {name: metrics, containerPort: 9180}
          # A node that is not usable yet still counts as alive. It reports the reason, and a
          # restart would not help.
          livenessProbe:
            httpGet: {path: /healthz, port: rest}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: rest}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 2
          {{- with $.Values.resources }}
          resources:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/group0}
            {{- if $.Values.tls.enabled }}
            # Mount the whole folder. Only then does the kubelet update the certificates, which
            # nodes reload without a restart.
            - {name: tls, mountPath: /etc/group0/tls, readOnly: true}
            {{- end }}
            {{- if $hasCqlSecret }}
            - {name: cql-tls, mountPath: /etc/group0/cql-tls, readOnly: true}
            {{- end }}
            {{- if $hasAuth }}
            - {name: credentials, mountPath: /etc/group0/credentials, readOnly: true}
            {{- end }}
      {{- if or $.Values.tls.enabled $hasCqlSecret $hasAuth }}
      # The modes make them readable by the group of the node (fsGroup).
      volumes:
        {{- if $.Values.tls.enabled }}
        - name: tls
          secret:
            secretName: {{ include "cluster.tls.secret" $ }}
            defaultMode: 0440
        {{- end }}
        {{- if $hasCqlSecret }}
        - name: cql-tls
          secret:
            secretName: {{ $cql.existingSecret }}
            defaultMode: 0440
        {{- end }}
        {{- if $hasAuth }}
        - name: credentials
          secret:
            secretName: {{ include "cluster.auth.secret" $ | quote }}
            defaultMode: 0440
        {{- end }}
      {{- end }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: {{ $.Values.spread }}
          labelSelector:
            matchLabels:
              {{- include "cluster.selector" $ | nindent 14 }}
      {{- with $rack.nodeSelector | default $.Values.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with $.Values.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- if $.Values.affinity }}
      affinity:
        {{- toYaml $.Values.affinity | nindent 8 }}
      {{- else if not $.Values.racks }}
      affinity:
        podAntiAffinity:
          # This is not a second topologySpreadConstraint, because Kubernetes nodes without the zone
          # label would be excluded from both constraints.
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: topology.kubernetes.io/zone
                labelSelector:
                  matchLabels:
                    {{- include "cluster.selector" $ | nindent 20 }}
      {{- end }}
      {{- with $.Values.priorityClassName }}
      priorityClassName: {{ . }}
      {{- end }}
      {{- with $.Values.imagePullSecrets }}
      imagePullSecrets:
        {{- toYaml . | nindent 8 }}
      {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $.Values.storage.className }}
        storageClassName: {{ . }}
        {{- end }}
        resources:
          requests:
            storage: {{ $.Values.storage.size }}
{{- end }}
