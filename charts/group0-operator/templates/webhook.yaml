{{- if .Values.evictionWebhook.enabled }}
apiVersion: v1
kind: Service
metadata:
  name: {{ include "operator.name" . }}-webhook
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "operator.labels" . | nindent 4 }}
spec:
  selector:
    {{- include "operator.selector" . | nindent 4 }}
  ports:
    - {name: https, port: 443, targetPort: webhook}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata:
  name: {{ .Release.Namespace }}-{{ include "operator.name" . }}
  labels:
    {{- include "operator.labels" . | nindent 4 }}
  annotations:
    # Otherwise AKS edits each namespaceSelector, and an upgrade by Helm 4 ends in a conflict.
    admissions.enforcer/disabled: "true"
webhooks:
  - name: evictions.group0.dev
    admissionReviewVersions: [v1]
    sideEffects: NoneOnDryRun
    # The operator adds the rule, and a condition that names the StatefulSets of all Group0Upgrades. So
    # no other pod ever depends on it. It also adds a secret path, and the certificate of each replica.
    failurePolicy: Fail
    # The operator refuses after 13 s, with a reason.
    timeoutSeconds: 25
    clientConfig:
      service:
        name: {{ include "operator.name" . }}-webhook
        namespace: {{ .Release.Namespace }}
    namespaceSelector: {{ include "operator.webhookNamespaces" . }}
{{- end }}
