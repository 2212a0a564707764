{{- if (.Values.evictionWebhook).enabled }}
{{- if not .Values.watchNamespaces }}
{{- fail "evictionWebhook.enabled: also set watchNamespaces, and for ScyllaDB scylla.portForward=true, so that the operator can read the nodes" }}
{{- end }}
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
    failurePolicy: {{ .Values.evictionWebhook.failurePolicy | default "Ignore" }}
    # The operator refuses after 13 s, so that a slow cluster does not pass for a missing operator.
    timeoutSeconds: 25
    # Each pod of the operator adds its certificate to caBundle.
    clientConfig:
      service:
        name: {{ include "operator.name" . }}-webhook
        namespace: {{ .Release.Namespace }}
        path: /evictions
    rules:
      - {apiGroups: [""], apiVersions: [v1], resources: [pods/eviction], operations: [CREATE], scope: Namespaced}
    namespaceSelector: {{ include "operator.namespaceSelector" (list . "evictions.group0.dev") }}
    {{- if semverCompare ">=1.28.0-0" .Capabilities.KubeVersion.Version }}
    # An Eviction lacks the labels of its pod, so no objectSelector could choose it.
    # With a dry run for the first name, the operator proves that the API server reaches it.
    matchConditions:
      - name: pod-name
        expression: {{ .Values.evictionWebhook.podNamePattern | default "-[0-9]{1,4}$" | toJson | printf "request.name == 'group0-webhook-probe-0' || request.name.matches(%s)" | toJson }}
    {{- end }}
  {{- if .Values.evictionWebhook.guardMembers }}
  - name: removals.group0.dev
    admissionReviewVersions: [v1]
    sideEffects: None
    # A missing operator must not freeze every StatefulSet and claim of these namespaces.
    failurePolicy: Ignore
    timeoutSeconds: 10
    clientConfig:
      service:
        name: {{ include "operator.name" . }}-webhook
        namespace: {{ .Release.Namespace }}
        path: /removals
    rules:
      - {apiGroups: [apps], apiVersions: [v1], resources: [statefulsets, statefulsets/scale], operations: [UPDATE], scope: Namespaced}
      - {apiGroups: [""], apiVersions: [v1], resources: [persistentvolumeclaims], operations: [DELETE], scope: Namespaced}
    namespaceSelector: {{ include "operator.namespaceSelector" (list . "removals.group0.dev") }}
  {{- end }}
{{- else if (.Values.evictionWebhook).guardMembers }}
{{- fail "evictionWebhook.guardMembers: also set evictionWebhook.enabled=true" }}
{{- end }}
