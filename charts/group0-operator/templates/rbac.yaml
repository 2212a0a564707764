{{- /* Exactly the permissions that the operator uses. tests/kubernetes/operator/rights.rs checks this with the same files. */}}
{{- $namespaces := include "operator.namespaces" . | fromJsonArray }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "operator.name" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "operator.labels" . | nindent 4 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ .Release.Namespace }}-{{ include "operator.name" . }}
  labels:
    {{- include "operator.labels" . | nindent 4 }}
rules:
{{ .Files.Get "rules/cluster.yaml" }}
{{- if .Values.evictionWebhook.enabled }}
# To tell the API server which evictions to send, and which certificates to trust.
- apiGroups: [admissionregistration.k8s.io]
  resources: [validatingwebhookconfigurations]
  resourceNames: [{{ .Release.Namespace }}-{{ include "operator.name" . }}]
  verbs: [get, update]
{{- end }}
{{- if not $namespaces }}
{{ .Files.Get "rules/namespace.yaml" }}
{{- if .Values.scylla.portForward }}
{{ .Files.Get "rules/scylla.yaml" }}
{{- end }}
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ .Release.Namespace }}-{{ include "operator.name" . }}
  labels:
    {{- include "operator.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ .Release.Namespace }}-{{ include "operator.name" . }}
subjects:
- kind: ServiceAccount
  name: {{ include "operator.name" . }}
  namespace: {{ .Release.Namespace }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ include "operator.name" . }}-lease
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "operator.labels" . | nindent 4 }}
rules:
{{ .Files.Get "rules/home.yaml" }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ include "operator.name" . }}-lease
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "operator.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ include "operator.name" . }}-lease
subjects:
- kind: ServiceAccount
  name: {{ include "operator.name" . }}
  namespace: {{ .Release.Namespace }}
{{- range $namespaces }}
{{- if not (include "operator.isDeleted" (list $ .)) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $.Release.Namespace }}-{{ include "operator.name" $ }}
  namespace: {{ . }}
  labels:
    {{- include "operator.labels" $ | nindent 4 }}
rules:
{{ $.Files.Get "rules/namespace.yaml" }}
{{- if $.Values.scylla.portForward }}
{{ $.Files.Get "rules/scylla.yaml" }}
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $.Release.Namespace }}-{{ include "operator.name" $ }}
  namespace: {{ . }}
  labels:
    {{- include "operator.labels" $ | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $.Release.Namespace }}-{{ include "operator.name" $ }}
subjects:
- kind: ServiceAccount
  name: {{ include "operator.name" $ }}
  namespace: {{ $.Release.Namespace }}
{{- end }}
{{- end }}
