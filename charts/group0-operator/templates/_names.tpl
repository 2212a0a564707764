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

{{/* "on", "off" or "unsupported". The policy is on also if `helm upgrade --reuse-values` lacks the value. */}}
{{- define "operator.policy" -}}
{{- if eq (toString (.Values.admissionPolicy).enabled) "false" }}off
{{- else if semverCompare ">=1.30.0-0" .Capabilities.KubeVersion.Version }}on
{{- else }}unsupported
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

{{/* The namespaceSelector of the named webhook. It keeps the expressions that AKS has added, because Helm 4 may not take them away. */}}
{{- define "operator.namespaceSelector" -}}
{{- $root := first . }}
{{- $name := last . }}
{{- $expressions := list (dict "key" "kubernetes.io/metadata.name" "operator" "In" "values" $root.Values.watchNamespaces) }}
{{- $configuration := printf "%s-%s" $root.Release.Namespace (include "operator.name" $root) }}
{{- range (lookup "admissionregistration.k8s.io/v1" "ValidatingWebhookConfiguration" "" $configuration).webhooks }}
{{- if eq .name $name }}
{{- range (.namespaceSelector).matchExpressions }}
{{- if ne .key "kubernetes.io/metadata.name" }}{{ $expressions = append $expressions . }}{{ end }}
{{- end }}
{{- end }}
{{- end }}
{{- dict "matchExpressions" $expressions | toJson }}
{{- end }}
