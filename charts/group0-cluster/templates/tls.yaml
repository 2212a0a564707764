{{- $tls := .Values.tls }}
{{- if and $tls.enabled (not $tls.existingSecret) }}
{{- $name := include "cluster.name" . }}
{{- $peers := printf "%s-peers.%s.svc" $name .Release.Namespace }}
{{- $client := printf "%s.%s.svc" $name .Release.Namespace }}
{{- /* Clients verify the first name, whatever the address of the node. The other names are for people. */}}
{{- $names := list "group0-node" $peers (printf "*.%s" $peers) (printf "%s.%s" $peers .Values.clusterDomain) (printf "*.%s.%s" $peers .Values.clusterDomain) $client (printf "%s.%s" $client .Values.clusterDomain) }}
{{- if eq (include "cluster.tls.certManager" .) "true" }}
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: {{ $name }}-tls-root
  labels:
    {{- include "cluster.labels" . | nindent 4 }}
spec:
  selfSigned: {}
---
# The certificate authority of this cluster.
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $name }}-ca
  labels:
    {{- include "cluster.labels" . | nindent 4 }}
spec:
  isCA: true
  commonName: {{ $name }}-ca
  secretName: {{ $name }}-ca
  # 10 years. When it changes, every certificate has to be issued again.
  duration: 87600h
  privateKey: {algorithm: ECDSA, size: 256}
  issuerRef: {name: {{ $name }}-tls-root, kind: Issuer}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: {{ $name }}-tls
  labels:
    {{- include "cluster.labels" . | nindent 4 }}
spec:
  ca:
    secretName: {{ $name }}-ca
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ include "cluster.tls.secret" . }}
  labels:
    {{- include "cluster.labels" . | nindent 4 }}
spec:
  secretName: {{ include "cluster.tls.secret" . }}
  commonName: group0-node
  dnsNames:
    {{- toYaml $names | nindent 4 }}
  privateKey: {algorithm: ECDSA, size: 256}
  usages: [digital signature, server auth, client auth]
  issuerRef: {name: {{ $name }}-tls, kind: Issuer}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $name }}-operator-tls
  labels:
    {{- include "cluster.labels" . | nindent 4 }}
spec:
  secretName: {{ $name }}-operator-tls
  commonName: group0-operator
  dnsNames: [group0-operator]
  privateKey: {algorithm: ECDSA, size: 256}
  usages: [digital signature, client auth]
  issuerRef: {name: {{ $name }}-tls, kind: Issuer}
{{- else }}
{{- $node := dict }}
{{- $operator := dict }}
{{- $nodeHas := lookup "v1" "Secret" .Release.Namespace (include "cluster.tls.secret" .) }}
{{- $operatorHas := lookup "v1" "Secret" .Release.Namespace (printf "%s-operator-tls" $name) }}
{{- if and $nodeHas $operatorHas }}
{{- /* Keep the existing certificates, also if somebody has replaced them. */}}
{{- $node = $nodeHas.data }}
{{- $operator = $operatorHas.data }}
{{- else if or $nodeHas $operatorHas }}
{{- fail (printf "one of the Secrets %s-tls and %s-operator-tls in namespace %s is missing, and the chart has no authority to issue it again: restore it, or delete both to get new ones (node/certificates in the manual)" $name $name .Release.Namespace) }}
{{- else }}
{{- $days := 3650 }}
{{- /* The authority's key is not stored, so nobody can steal it or issue another certificate. */}}
{{- $ca := genCAWithKey (printf "%s-ca" $name) $days (genPrivateKey "ecdsa") }}
{{- $one := genSignedCertWithKey "group0-node" nil $names $days $ca (genPrivateKey "ecdsa") }}
{{- $two := genSignedCertWithKey "group0-operator" nil (list "group0-operator") $days $ca (genPrivateKey "ecdsa") }}
{{- $node = dict "tls.crt" (b64enc $one.Cert) "tls.key" (b64enc $one.Key) "ca.crt" (b64enc $ca.Cert) }}
{{- $operator = dict "tls.crt" (b64enc $two.Cert) "tls.key" (b64enc $two.Key) "ca.crt" (b64enc $ca.Cert) }}
{{- end }}
# The certificate of the nodes, which they use as servers and as clients of each other.
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "cluster.tls.secret" . }}
  labels:
    {{- include "cluster.labels" . | nindent 4 }}
  annotations:
    {{- include "cluster.keptWithData" . | nindent 4 }}
type: {{ $nodeHas.type | default "kubernetes.io/tls" }}
data:
  {{- toYaml $node | nindent 2 }}
---
# The client certificate of the operator: clusterRef.tlsSecretRef of a Group0Upgrade.
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}-operator-tls
  labels:
    {{- include "cluster.labels" . | nindent 4 }}
  annotations:
    {{- include "cluster.keptWithData" . | nindent 4 }}
type: {{ $operatorHas.type | default "kubernetes.io/tls" }}
data:
  {{- toYaml $operator | nindent 2 }}
{{- end }}
{{- end }}
