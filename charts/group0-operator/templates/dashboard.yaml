{{- if (.Values.dashboard).enabled }}
{{- /* Descriptions of panels name pages of the manual as [title](page). docsUrl turns that into links. */}}
{{- $link := "${1}: ${2}${3} in the manual" }}
{{- with .Values.docsUrl }}
{{- $url := . | replace "$" "$$" | replace "{page}" "${2}" | toJson | trimPrefix "\"" | trimSuffix "\"" }}
{{- $link = printf "[${1}](%s${3})" $url }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "operator.name" . }}-dashboard
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "operator.labels" . | nindent 4 }}
    {{- with .Values.dashboard.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
data:
  group0.json: |
    {{- regexReplaceAll "\\[([^][]+)\\]\\(([A-Za-z0-9/-]+)(#[a-z0-9-]+)?\\)" (.Files.Get "dashboard.json") $link | nindent 4 }}
{{- end }}
