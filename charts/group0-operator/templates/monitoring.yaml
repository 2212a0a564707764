{{- if .Values.podMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ include "operator.distinctName" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "operator.labels" . | nindent 4 }}
    {{- with .Values.podMonitor.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  selector:
    matchLabels:
      {{- include "operator.selector" . | nindent 6 }}
  podMetricsEndpoints:
    # Keep the metrics' own label `namespace`: it is the namespace of the Group0Upgrade, not that of
    # the operator.
    - {port: http, path: /metrics, honorLabels: true}
{{- end }}
{{- if .Values.alerts.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "operator.name" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "operator.labels" . | nindent 4 }}
    {{- with .Values.alerts.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  groups:
    - name: group0
      rules:
        {{- $url := .Values.docsUrl | default "{page}" }}
        {{- range $alert := .Files.Get "alerts.yaml" | fromYamlArray }}
        {{- $page := $alert.annotations.runbook_url }}
        {{- $section := regexFind "#.*" $page }}
        {{- $_ := set $alert.annotations "runbook_url" (print (replace "{page}" (trimSuffix $section $page) $url) $section) }}
        {{- list $alert | toYaml | nindent 8 }}
        {{- end }}
{{- end }}
