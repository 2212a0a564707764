{{- if gt (int .Values.replicas) 1 }}
# When several Kubernetes nodes are drained, one operator pod must remain. It becomes the leader
# within seconds.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "operator.distinctName" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "operator.labels" . | nindent 4 }}
spec:
  minAvailable: 1
  selector:
    matchLabels:
      {{- include "operator.selector" . | nindent 6 }}
{{- end }}
