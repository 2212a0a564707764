{{- define "cluster.instance" -}}
{{ .Values.fullnameOverride | default .Release.Name }}
{{- end }}

{{- define "cluster.image" -}}
{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}{{ with .Values.image.digest }}@{{ . }}{{ end }}
{{- end }}

{{/* The name of the StatefulSet. With racks, the prefix of their names. */}}
{{- define "cluster.name" -}}
{{ include "cluster.instance" . | trunc 40 | trimSuffix "-" }}
{{- end }}

{{/* Labels that select exactly the pods of this cluster. They must never change with a new version of the chart. */}}
{{- define "cluster.selector" -}}
app.kubernetes.io/name: group0-node
app.kubernetes.io/instance: {{ include "cluster.instance" . }}
{{- end }}

{{- define "cluster.labels" -}}
{{ include "cluster.selector" . }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{/* The racks. A cluster without racks is treated as one rack without a name. */}}
{{- define "cluster.racks" -}}
{{ .Values.racks | default (list (dict "name" "" "replicas" .Values.replicas)) | toJson }}
{{- end }}

{{/* The name of the Secret with the nodes' certificate. */}}
{{- define "cluster.tls.secret" -}}
{{ .Values.tls.existingSecret | default (printf "%s-tls" (include "cluster.name" .)) }}
{{- end }}

{{/* Whether cert-manager issues the certificates. By default, a cluster keeps certificates that the chart has created, also if
cert-manager is installed later: nodes could not connect to each other while the authority changes. */}}
{{- define "cluster.tls.certManager" -}}
{{- $wanted := .Values.tls.certManager.enabled }}
{{- if kindIs "bool" $wanted }}
{{- $wanted }}
{{- else }}
{{- $has := lookup "v1" "Secret" .Release.Namespace (include "cluster.tls.secret" .) }}
{{- and (.Capabilities.APIVersions.Has "cert-manager.io/v1") (eq (include "cluster.tls.issuable" $has) "true") }}
{{- end }}
{{- end }}

{{/* Whether cert-manager may issue the nodes' certificate: the given Secret does not exist, or cert-manager created it. */}}
{{- define "cluster.tls.issuable" -}}
{{- $issued := dig "metadata" "annotations" "cert-manager.io/certificate-name" "" (. | default dict) }}
{{- or (empty .) (not (empty $issued)) }}
{{- end }}

{{/* The paths of the mounted files, for the configuration of the nodes. */}}
{{- define "cluster.cql.files" -}}
{{- $folder := ternary "/etc/group0/cql-tls" "/etc/group0/tls" (ne .Values.tls.cql.existingSecret "") }}
{{- dict "certificate" (print $folder "/tls.crt") "keyfile" (print $folder "/tls.key") "truststore" (print $folder "/ca.crt") | toJson }}
{{- end }}

{{- define "cluster.tls.files" -}}
{{ dict "certificate" "/etc/group0/tls/tls.crt" "keyfile" "/etc/group0/tls/tls.key" "truststore" "/etc/group0/tls/ca.crt" | toJson }}
{{- end }}

{{- /* The annotations of a generated Secret. The PVCs outlast the release, so the clients' credentials must do so, too. */}}
{{- define "cluster.keptWithData" -}}
helm.sh/resource-policy: keep
argocd.argoproj.io/sync-options: Delete=false
{{- end }}
