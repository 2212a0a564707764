# A client that changes the schema until it is deleted, and records the acknowledged changes.
apiVersion: v1
kind: Pod
metadata:
  name: client
spec:
  automountServiceAccountToken: false
  terminationGracePeriodSeconds: 0
  # Tests make the Kubernetes node of db-0 fail, so the client should run elsewhere. It may still
  # move there when no other node is left.
  affinity:
    podAntiAffinity:
      preferredDuringSchedulingIgnoredDuringExecution:
        - weight: 100
          podAffinityTerm: {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {statefulset.kubernetes.io/pod-name: db-0}}}
  securityContext: {runAsNonRoot: true, runAsUser: 65532, runAsGroup: 65532, fsGroup: 65532, seccompProfile: {type: RuntimeDefault}}
  containers:
    - name: client
      image: group0-e2e-client:0.7.0
      imagePullPolicy: IfNotPresent
      args: [work, --nodes, "NODES"]
      # A release that an earlier chart has installed has no such Secret, and asks for no password.
      env:
        - {name: CQL_USERNAME, valueFrom: {secretKeyRef: {name: db-credentials, key: username, optional: true}}}
        - {name: CQL_PASSWORD, valueFrom: {secretKeyRef: {name: db-credentials, key: password, optional: true}}}
      securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
      volumeMounts:
        - {name: tmp, mountPath: /tmp}
  volumes:
    - {name: tmp, emptyDir: {}}
