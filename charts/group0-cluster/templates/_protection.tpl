{{/* The name of the Secret with the username and the password of CQL. */}}
{{- define "cluster.auth.secret" -}}
{{ (.Values.auth).existingSecret | default (printf "%s-credentials" (include "cluster.name" .)) }}
{{- end }}

{{/* Whether the release has a password and a NetworkPolicy, as JSON with the keys `auth` and `networkPolicy`.

A protection that the values leave open is on in a new release, and otherwise stays as it is, so that an upgrade neither locks clients
out nor opens the cluster. The Service of the peers records the state in its annotations. Charts before 0.6.0 wrote none. */}}
{{- define "cluster.protection" -}}
{{- $wanted := dict "auth" (.Values.auth).enabled "networkPolicy" (.Values.networkPolicy).enabled }}
{{- if (.Values.auth).existingSecret }}
{{- if eq (toString $wanted.auth) "false" }}
{{- fail "auth.existingSecret is set, but auth.enabled is false, so clients would need no password. Remove one of the two values" }}
{{- end }}
{{- $_ := set $wanted "auth" true }}
{{- end }}

{{- $peers := lookup "v1" "Service" .Release.Namespace (printf "%s-peers" (include "cluster.name" .)) }}
{{- $protection := dict }}
{{- range $key, $annotation := dict "auth" "group0.dev/auth" "networkPolicy" "group0.dev/network-policy" }}
{{- $value := index $wanted $key }}
{{- if not (kindIs "bool" $value) }}
{{- if $peers }}
{{- $value = eq (dig "metadata" "annotations" $annotation "" $peers) "true" }}
{{- else }}
{{- include "cluster.protection.checkIsNew" $ }}
{{- $value = true }}
{{- end }}
{{- end }}
{{- $_ := set $protection $key $value }}
{{- end }}
{{- toJson $protection }}
{{- end }}

{{/* Fails if a rendering without an API server may be meant for a running cluster, as with Argo CD. It cannot be if it has new
certificates of the chart, because the running nodes would not trust them. With an API server, `lookup` returns a list, also an empty one. */}}
{{- define "cluster.protection.checkIsNew" -}}
{{- $hasNewCertificates := and .Values.tls.enabled (not .Values.tls.existingSecret) (ne (include "cluster.tls.certManager" .) "true") }}
{{- if not (or $hasNewCertificates (lookup "v1" "Service" .Release.Namespace "")) }}
{{- fail "without an API server, as in `helm template` and Argo CD, the chart can neither see whether this cluster has clients nor keep a generated password. For a new cluster, set networkPolicy.enabled=true, and auth.existingSecret to a Secret with the keys username and password. To keep the clients of a cluster that has neither, set networkPolicy.enabled=false and auth.enabled=false (node/password in the manual)" }}
{{- end }}
{{- end }}

{{/* Fails for keys in `config` with which the nodes would refuse to start. */}}
{{- define "cluster.protection.checkConfig" -}}
{{- $hasAuth := (include "cluster.protection" . | fromJson).auth }}
{{- $expected := dict "authenticator" (ternary "PasswordAuthenticator" "AllowAllAuthenticator" $hasAuth) "authorizer" "AllowAllAuthorizer" }}
{{- range $key, $class := $expected }}
{{- with index $.Values.config $key }}
{{- if ne (toString . | splitList "." | last) $class }}
{{- fail (printf "config.%s is %v, but the nodes of this release would run with %s. Remove that value. The value auth.enabled decides whether clients need a password" $key . $class) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
