{{- if and (include "cluster.protection" . | fromJson).auth (not (.Values.auth).existingSecret) }}
{{- $name := include "cluster.auth.secret" . }}
{{- $existing := lookup "v1" "Secret" .Release.Namespace $name }}
# The username and the password of CQL clients.
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  labels:
    {{- include "cluster.labels" . | nindent 4 }}
  annotations:
    {{- include "cluster.keptWithData" . | nindent 4 }}
type: kubernetes.io/basic-auth
data:
  {{- /* Keep the existing credentials, also if somebody has replaced them. */}}
  {{- $existing.data | default (dict "username" (b64enc "admin") "password" (randAlphaNum 32 | b64enc)) | toYaml | nindent 2 }}
{{- end }}
