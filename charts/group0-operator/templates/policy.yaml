{{- /*
The operator acts with its own permissions on whatever a Group0Upgrade names. This policy demands the same
permissions of the author. tests/kubernetes/operator/authors.rs tests it on a real API server, for each field in
spec-fields.yaml beside it.

A check of the authorizer costs 350,000 units. An expression may cost 1,000,000 and the policy
10,000,000, so each check has its own expression. A request needs at most 24 of the 28 possible checks.
A messageExpression has no authorizer, so it cannot use `sets` or `mayApprove`.
*/}}
{{- $name := printf "%s-%s" .Release.Namespace (include "operator.name" .) }}
{{- if .Values.admissionPolicy.enabled }}
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}
  labels:
    {{- include "operator.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [group0.dev]
        apiVersions: ["*"]
        resources: [group0upgrades]
        operations: [CREATE, UPDATE]
  variables:
    - name: spec
      expression: dyn(object.spec)
    - name: old
      expression: "oldObject == null ? dyn({}) : dyn(oldObject.spec)"
    - name: who
      expression: >-
        'user "' + request.userInfo.username + '" '
    - name: where
      expression: >-
        ' in the namespace "' + request.namespace + '"'
    # A change of labels, annotations or finalizers uses no StatefulSet.
    - name: sets
      expression: >-
        variables.spec == variables.old ||
        authorizer.group('apps').resource('statefulsets').namespace(request.namespace).check('patch').allowed()
        ? [] : variables.spec.clusterRef.statefulSets
    # Another port or authority can send an unchanged Secret to another receiver.
    - name: access
      expression: >-
        variables.old.?clusterRef == variables.spec.?clusterRef ? dyn({}) : variables.spec.clusterRef
    - name: isScylla
      expression: variables.spec.clusterRef.?dialect.orValue('') == 'ScyllaDB'
    # An object has the defaults of spec.rollout unless a release without them has served it first.
    - name: hasRolloutDefaults
      expression: >-
        variables.isScylla &&
        (oldObject == null || !oldObject.?status.?startedAt.hasValue() ||
        oldObject.status.?journal.?rolloutDefault.hasValue())
    {{- range $name, $spec := dict "rollsOut" "variables.spec" "rolledOut" "variables.old" }}
    - name: {{ $name }}
      expression: >-
        {{ $spec }}.?rollout.?enabled.orValue(variables.hasRolloutDefaults && {{ $spec }}.?clusterRef.hasValue() &&
        !{{ $spec }}.?roll.?enabled.orValue(false) && !{{ $spec }}.?dryRun.orValue(false))
    {{- end }}
    # rollout.enabled includes roll.enabled. Messages name the field that is on.
    - name: rollField
      expression: "variables.rollsOut ? 'rollout' : 'roll'"
    - name: decline
      expression: >-
        variables.rollsOut && !variables.spec.?rollout.?enabled.hasValue()
        ? '. That is the default: to decline, set spec.rollout.enabled to false' : ''
    # An earlier approval of the run covers the rolling restart, too. Each object for group0-node restarts its
    # pods, so the permission to patch its StatefulSets covers a rollout.
    - name: rolls
      expression: >-
        variables.isScylla && (variables.rollsOut && !variables.rolledOut ||
        (variables.rollsOut || variables.spec.?roll.?enabled.orValue(false)) &&
        (variables.old.?roll != variables.spec.?roll || variables.old.?eviction != variables.spec.?eviction ||
        variables.old.?clusterRef != variables.spec.?clusterRef))
    - name: mayApprove
      expression: >-
        authorizer.group('group0.dev').resource('group0upgrades').namespace(request.namespace)
        .name(object.metadata.name).check('approve').allowed()
    # The fields that allow more than before. Taking a permission back needs no right to approve.
    - name: approvals
      expression: >-
        [
        {{- range $field := list "approvedRunID" "recovery.approvedPlanHash" }}
        {{- $path := replace "." ".?" $field }}
        variables.spec.?{{ $path }}.hasValue() && variables.spec.?{{ $path }} != variables.old.?{{ $path }}
        ? '{{ $field }}' : '',
        {{- end }}
        {{- range $field := list "overrides" "recovery.confirmDead" "rollout.accept" }}
        {{- $path := replace "." ".?" $field }}
        variables.spec.?{{ $path }}.orValue([]).exists(entry, !(entry in variables.old.?{{ $path }}.orValue([])))
        ? '{{ $field }}' : '',
        {{- end }}
        variables.rolls && variables.spec.?approvedRunID.hasValue() ? variables.rollField : '',
        oldObject != null && variables.spec.?rollout.hasValue() &&
        variables.spec.rollout.?watchSeconds.orValue(15) < variables.old.?rollout.?watchSeconds.orValue(15)
        ? 'rollout.watchSeconds' : '',
        oldObject != null && variables.spec.?rollout.?snapshotOnlySystem.orValue(false) &&
        !variables.old.?rollout.?snapshotOnlySystem.orValue(false)
        ? 'rollout.snapshotOnlySystem' : '',
        oldObject != null && variables.spec.?rollout.hasValue() &&
        variables.old.?rollout.?requireClients.orValue(variables.hasRolloutDefaults) &&
        !variables.spec.rollout.?requireClients.orValue(variables.hasRolloutDefaults)
        ? 'rollout.requireClients' : '',
        variables.old.?mode.orValue('') == 'Supervised' && variables.spec.?mode.orValue('') != 'Supervised'
        ? 'mode' : '',
        oldObject == null && variables.spec.?mode.orValue('') != 'Supervised' && !variables.isScylla
        ? 'mode, whose default Automatic passes the point of no return unasked. Or set it to Supervised' : '',
        variables.spec.?recovery.?mode.orValue('') == 'Automatic' && variables.old.?recovery.?mode.orValue('') != 'Automatic'
        ? 'recovery.mode' : '',
        variables.spec.?recovery.?mode.orValue('') == 'Automatic' &&
        duration(variables.spec.recovery.deadAfter) < duration(variables.old.?recovery.?deadAfter.orValue('0s'))
        ? 'recovery.deadAfter' : '',
        {{- range $field := list "skipRepair" "skipSnapshot" "allowNewerRelease" "allowUntestedFeatures" }}
        variables.spec.?recovery.?{{ $field }}.orValue(false) && !variables.old.?recovery.?{{ $field }}.orValue(false)
        ? 'recovery.{{ $field }}' : '',
        {{- end }}
        {{- /* `true` empowers an approval from release 0.5, and only `false` restricts a later one. That release stored `carryOut: false` in every object, so anybody may drop it while no plan is approved. */}}
        {{- range $field := list "carryOut" "deleteLostClaims" "addNodes" "replaceMinority" "despiteDryRun" }}
        variables.spec.?recovery.?{{ $field }}.orValue(false) && !variables.old.?recovery.?{{ $field }}.orValue(false) ||
        variables.spec.?recovery.?{{ $field }}.orValue(true) && !variables.old.?recovery.?{{ $field }}.orValue(true)
        {{- if eq $field "carryOut" }} && variables.spec.?recovery.?approvedPlanHash.hasValue(){{ end }}
        ? 'recovery.{{ $field }}' : '',
        {{- end }}
        variables.spec.?recovery.?toRelease.hasValue() &&
        variables.spec.?recovery.?toRelease != variables.old.?recovery.?toRelease
        ? 'recovery.toRelease' : '',
        variables.spec.?recovery.?replaceLostNodes.orValue(true) && !variables.old.?recovery.?replaceLostNodes.orValue(true)
        ? 'recovery.replaceLostNodes' : ''
        ].filter(field, field != '')
  validations:
    {{- range $index := until 16 }}
    - expression: >-
        size(variables.sets) <= {{ $index }} ||
        authorizer.group('apps').resource('statefulsets').namespace(request.namespace)
        .name(variables.sets[{{ $index }}]).check('patch').allowed()
      messageExpression: >-
        variables.who + 'needs the permission to patch the StatefulSet "' +
        variables.spec.clusterRef.statefulSets[{{ $index }}] + '"' + variables.where + ', because spec.clusterRef.statefulSets names it'
      reason: Forbidden
    {{- end }}
    - expression: size(variables.sets) <= 16
      message: the policy can check the permissions for 16 StatefulSets at most
    {{- range $field, $kind := dict "tlsSecretRef" "Secret" "scylla.credentialsSecretRef" "Secret" "scylla.caConfigMapRef" "ConfigMap" }}
    - expression: >-
        !variables.access.?{{ replace "." ".?" $field }}.hasValue() ||
        authorizer.group('').resource('{{ lower $kind }}s').namespace(request.namespace)
        .name(variables.access.{{ $field }}).check('get').allowed()
      messageExpression: >-
        variables.who + 'needs the permission to get the {{ $kind }} "' + variables.access.{{ $field }} + '"' +
        variables.where + ', because spec.clusterRef.{{ $field }} names it'
      reason: Forbidden
    {{- end }}
    - expression: >-
        !variables.spec.?backup.?configMapName.hasValue() ||
        variables.spec.?backup.?configMapName == variables.old.?backup.?configMapName ||
        authorizer.group('').resource('configmaps').namespace(request.namespace).check('patch').allowed()
      messageExpression: >-
        variables.who + 'needs the permission to patch ConfigMaps' + variables.where +
        ', because spec.backup.configMapName chooses which of them the operator writes'
      reason: Forbidden
    - expression: >-
        !variables.rolls ||
        authorizer.group('').resource('configmaps').namespace(request.namespace).check('patch').allowed()
      messageExpression: >-
        variables.who + 'needs the permission to patch ConfigMaps' + variables.where +
        ', because spec.' + variables.rollField + ' changes scylla.yaml' + variables.decline
      reason: Forbidden
    - expression: >-
        !variables.rolls ||
        authorizer.group('').resource('pods').subresource('eviction').namespace(request.namespace).check('create').allowed()
      messageExpression: >-
        variables.who + 'needs the permission to evict pods' + variables.where +
        ', because spec.' + variables.rollField + ' restarts them' + variables.decline
      reason: Forbidden
    - expression: size(variables.approvals) == 0 || variables.mayApprove
      messageExpression: >-
        variables.who + 'needs the verb "approve" on group0upgrades.group0.dev' + variables.where +
        ' for this value of spec.' + variables.approvals[0]
      reason: Forbidden
    {{- range $what, $field := dict "run" "approvedRunID" "plan" "recovery.approvedPlanHash" }}
    {{- $annotation := printf "metadata.?annotations[?'group0.dev/%s-approval']" $what }}
    - expression: >-
        !object.{{ $annotation }}.hasValue() ||
        oldObject != null && object.{{ $annotation }} == oldObject.{{ $annotation }} ||
        variables.mayApprove && object.{{ $annotation }}.value() ==
        variables.spec.?{{ replace "." ".?" $field }}.orValue('') + ' by ' + request.userInfo.username
      messageExpression: >-
        variables.who + 'may set the annotation group0.dev/{{ $what }}-approval only to an approval of that user: remove the annotation'
      reason: Forbidden
    {{- end }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}
  labels:
    {{- include "operator.labels" . | nindent 4 }}
spec:
  policyName: {{ $name }}
  validationActions: [Deny]
  {{- with include "operator.namespaceExpressions" . | fromJsonArray }}
  matchResources:
    namespaceSelector: {matchExpressions: {{ toJson . }}}
  {{- end }}
---
{{- end }}
# Kubernetes adds these permissions to its role `admin`, which the administrators of a namespace have.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}-admin
  labels:
    {{- include "operator.labels" . | nindent 4 }}
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
rules:
  - apiGroups: [group0.dev]
    resources: [group0upgrades]
    verbs: [get, list, watch, create, update, patch, delete, approve]
