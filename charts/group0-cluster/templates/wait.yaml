{{- /*
Helm takes a StatefulSet with the strategy OnDelete for ready at once. So the first install also has a Deployment whose pod
is Ready when all nodes are. `helm install --wait` waits for that pod. Afterwards, or at once without --wait, a hook of the
same name replaces each of these objects, and is deleted.

A rendering without an API server, as in Argo CD, has none of them.
*/}}
{{- if and .Release.IsInstall (lookup "v1" "Service" .Release.Namespace "") }}
{{- $name := printf "%s-wait" (include "cluster.name" .) }}
{{- $nodes := 0 }}
{{- range include "cluster.racks" . | fromJsonArray }}
{{- $nodes = add $nodes .replicas }}
{{- end }}
{{- range $isHook := list false true }}
{{- $metadata := dict "name" $name }}
{{- if $isHook }}
{{- $_ := set $metadata "annotations" (dict "helm.sh/hook" "post-install,post-rollback" "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded") }}
{{- end }}
---
# Its name has one address for each node that is Ready.
apiVersion: v1
kind: Service
metadata: {{ toJson $metadata }}
spec:
  clusterIP: None
  selector:
    {{- include "cluster.selector" $ | nindent 4 }}
---
apiVersion: apps/v1
kind: Deployment
metadata: {{ toJson $metadata }}
spec:
  replicas: {{ ternary 0 1 $isHook }}
  selector:
    matchLabels: {group0.dev/waits-for: {{ $name | quote }}}
  template:
    metadata:
      labels: {group0.dev/waits-for: {{ $name | quote }}}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 0
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: wait
          image: {{ include "cluster.image" $ }}
          imagePullPolicy: {{ $.Values.image.pullPolicy }}
          args: [--await-nodes, {{ $nodes | quote }}, --at, "{{ $name }}.{{ $.Release.Namespace }}.svc.{{ $.Values.clusterDomain }}"]
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          readinessProbe:
            tcpSocket: {port: 10000}
            periodSeconds: 1
          resources:
            requests: {cpu: 10m, memory: 16Mi}
            limits: {cpu: 100m, memory: 64Mi}
      {{- with $.Values.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with $.Values.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with $.Values.imagePullSecrets }}
      imagePullSecrets:
        {{- toYaml . | nindent 8 }}
      {{- end }}
{{- end }}
{{- end }}
