{{- if (include "cluster.protection" . | fromJson).networkPolicy }}
{{- with .Values.networkPolicy }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "cluster.name" $ }}
  labels:
    {{- include "cluster.labels" $ | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "cluster.selector" $ | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: peer}]
      from:
        - podSelector:
            matchLabels:
              {{- include "cluster.selector" $ | nindent 14 }}
    {{- $clients := .clients | default list }}
    {{- /* The operator reaches nodes that imitate ScyllaDB by CQL. */}}
    {{- if $.Values.config.scylla_release }}
    {{- $clients = concat $clients (.operators | default list) }}
    {{- end }}
    {{- range $port, $from := dict "admin" .operators "cql" $clients "metrics" .metrics }}
    {{- with $from }}
    - ports: [{port: {{ $port }}}]
      from:
        {{- toYaml . | nindent 8 }}
    {{- end }}
    {{- end }}
{{- end }}
{{- end }}
