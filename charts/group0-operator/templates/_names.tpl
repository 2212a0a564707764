{{- define "operator.instance" -}}
{{ .Values.fullnameOverride | default .Release.Name }}
{{- end }}

{{- define "operator.name" -}}
{{ include "operator.instance" . | trunc 50 | trimSuffix "-" }}
{{- end }}

{{/* The name for kinds that group0-cluster has, too. Both charts may be dependencies of one release. */}}
{{- define "operator.distinctName" -}}
{{ include "operator.name" . }}{{ if not (or .Chart.IsRoot .Values.fullnameOverride) }}-operator{{ end }}
{{- end }}

{{- define "operator.image" -}}
{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}{{ with .Values.image.digest }}@{{ . }}{{ end }}
{{- end }}

{{/* The watched namespaces as a JSON list, which is empty for all. */}}
{{- define "operator.namespaces" -}}
{{- $namespaces := .Values.watchNamespaces | default list }}
{{- if not $namespaces }}
{{- fail "watchNamespaces is required. Name the namespaces of your clusters, as in --set 'watchNamespaces={default}'. The operator may read Secrets and delete PVCs there. For all namespaces, use --set 'watchNamespaces={*}'." }}
{{- else if not (has "*" $namespaces) }}{{ toJson $namespaces }}
{{- else if eq (len $namespaces) 1 }}[]
{{- else }}
{{- fail "watchNamespaces has \"*\" beside other names. Keep either that entry, which means all namespaces, or the names." }}
{{- end }}
{{- end }}

{{/* The expressions of a namespaceSelector for the watched namespaces, as a JSON list. */}}
{{- define "operator.namespaceExpressions" -}}
{{- with include "operator.namespaces" . | fromJsonArray }}
{{- list (dict "key" "kubernetes.io/metadata.name" "operator" "In" "values" .) | toJson }}
{{- else }}[]
{{- end }}
{{- end }}

{{- define "operator.selector" -}}
app.kubernetes.io/name: group0-operator
app.kubernetes.io/instance: {{ include "operator.instance" . }}
{{- end }}

{{- define "operator.labels" -}}
{{ include "operator.selector" . }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{/* Whether a watched namespace is gone. That must not fail an upgrade. Without an API server, `lookup` finds none at all. */}}
{{- define "operator.isDeleted" -}}
{{- if (first .).Release.IsUpgrade }}
{{- if and (lookup "v1" "Namespace" "" (first .).Release.Namespace) (not (lookup "v1" "Namespace" "" (last .))) }}yes{{ end }}
{{- end }}
{{- end }}

{{/* The namespaceSelector of the webhook. It keeps the expressions that AKS has added, because Helm 4 may not take them away. */}}
{{- define "operator.webhookNamespaces" -}}
{{- $expressions := include "operator.namespaceExpressions" . | fromJsonArray }}
{{- $configuration := printf "%s-%s" .Release.Namespace (include "operator.name" .) }}
{{- range (lookup "admissionregistration.k8s.io/v1" "ValidatingWebhookConfiguration" "" $configuration).webhooks }}
{{- if eq .name "evictions.group0.dev" }}
{{- range (.namespaceSelector).matchExpressions }}
{{- if ne .key "kubernetes.io/metadata.name" }}{{ $expressions = append $expressions . }}{{ end }}
{{- end }}
{{- end }}
{{- end }}
{{- if $expressions }}{{ dict "matchExpressions" $expressions | toJson }}{{ else }}{}{{ end }}
{{- end }}
