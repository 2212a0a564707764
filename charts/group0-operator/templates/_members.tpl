{{- /*
The frame of the policies in the folder members/. The API server evaluates each once for every
Group0Upgrade in the namespace of a request. It needs no running operator for that, and the
protection ends with the object. src/members/admission.rs decides what status.admission
releases. tests/scylla/gitops/test_protection.py tests the policies on a real API server.

The argument is a list: the chart's root, the last word of the policy's name, and its resourceRules.
*/}}
{{- define "operator.memberPolicy" -}}
{{- $root := index . 0 }}
{{- $name := printf "%s-%s-%s" $root.Release.Namespace (include "operator.name" $root) (index . 1) -}}
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}
  labels:
    {{- include "operator.labels" $root | nindent 4 }}
spec:
  policyName: {{ $name }}
  validationActions: [Deny]
  paramRef: {selector: {}, parameterNotFoundAction: Allow}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}
  labels:
    {{- include "operator.labels" $root | nindent 4 }}
spec:
  # Without the CRD, Fail would refuse these requests for every workload.
  failurePolicy: Ignore
  paramKind: {apiVersion: group0.dev/v1alpha1, kind: Group0Upgrade}
  matchConstraints:
    {{- with include "operator.namespaceExpressions" $root | fromJsonArray }}
    namespaceSelector: {matchExpressions: {{ toJson . }}}
    {{- end }}
    resourceRules: {{ index . 2 | toJson }}
  variables:
    - name: isEnding
      expression: has(params.metadata.deletionTimestamp) || has(namespaceObject.metadata.deletionTimestamp)
    - name: listedSets
      expression: dyn(params).spec.clusterRef.statefulSets
    - name: knownSets
      expression: dyn(params).?status.?admission.?statefulSets.orValue([])
    - name: members
      expression: dyn(params).?status.?members.orValue([])
    - name: isScyllaOperator
      expression: request.userInfo.username == {{ $root.Values.scylla.operatorServiceAccount | replace "/" ":" | printf "system:serviceaccount:%s" | squote }}
    - name: kubectlNamespace
      expression: "'-n ' + request.namespace"
    - name: endProtection
      expression: >-
        'To delete the whole cluster, first run `kubectl delete ' + variables.kubectlNamespace +
        ' group0upgrade/' + params.metadata.name + '`.'
{{- end }}
