{{- /* The webhook gets only the pods that the operator knows. This refuses the eviction of those in a new object. */}}
{{- if .Values.evictionWebhook.enabled }}
{{- $rules := list (dict "apiGroups" (list "") "apiVersions" (list "v1") "resources" (list "pods/eviction") "operations" (list "CREATE")) }}
{{ include "operator.memberPolicy" (list . "evictions" $rules) }}
    - name: isOfCluster
      expression: >-
        request.name.matches('-[0-9]+$') && request.name.substring(0, request.name.lastIndexOf('-')) in variables.listedSets
  validations:
    - expression: "!variables.isOfCluster || dyn(params).?status.?admission.hasValue() || variables.isEnding"
      reason: Forbidden
      messageExpression: >-
        request.name + ' must not stop now. The operator has not read the Group0Upgrade ' + params.metadata.name +
        ' yet, so the state of its cluster is unknown. See `kubectl get pods -n {{ .Release.Namespace }}`, and try again. ' +
        'To stop the pod without a check: kubectl delete ' + variables.kubectlNamespace + ' pod/' + request.name
{{- end }}
