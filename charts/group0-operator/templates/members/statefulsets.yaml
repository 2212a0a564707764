{{- /*
Refuses a change of a StatefulSet that removes a pod, unless the status says that no member needs it.

The policy for PVCs would stop the garbage collector, too. But it would repeat its request without end,
and Kubernetes creates no pod for a PVC that the collector owes. So a retention policy Delete is refused
here, before it takes effect.
*/}}
{{- $rules := list
  (dict "apiGroups" (list "apps") "apiVersions" (list "v1") "resources" (list "statefulsets") "operations" (list "UPDATE" "DELETE"))
  (dict "apiGroups" (list "apps") "apiVersions" (list "v1") "resources" (list "statefulsets/scale") "operations" (list "UPDATE")) }}
{{ include "operator.memberPolicy" (list . "statefulsets" $rules) }}
    - name: name
      expression: oldObject.metadata.name
    - name: known
      expression: variables.knownSets.filter(set, set.name == variables.name)
    - name: isOfCluster
      expression: (variables.name in variables.listedSets || size(variables.known) > 0) && !variables.isEnding
    - name: reported
      expression: "size(variables.known) > 0 ? variables.known[0] : dyn({})"
    - name: isDeletion
      expression: request.operation == 'DELETE'
    # A Scale has only the replicas, so the status supplies the other facts of its StatefulSet.
    - name: isScale
      expression: request.kind.kind == 'Scale'
    - name: before
      expression: dyn(oldObject)
    - name: after
      expression: "variables.isDeletion ? dyn(oldObject) : dyn(object)"
    {{- range $moment := list "before" "after" }}
    - name: {{ $moment }}Start
      expression: >-
        variables.isScale ? variables.reported.?firstOrdinal.orValue(0) : variables.{{ $moment }}.spec.?ordinals.?start.orValue(0)
    {{- end }}
    - name: beforeEnd
      expression: variables.beforeStart + variables.before.?spec.?replicas.orValue(0)
    - name: afterEnd
      expression: "variables.afterStart + (variables.isDeletion ? 0 : variables.after.?spec.?replicas.orValue(0))"
    - name: keptPods
      expression: >-
        [0, [int(variables.beforeEnd), int(variables.afterEnd)].min() - [int(variables.beforeStart), int(variables.afterStart)].max()].max()
    - name: releasedOrdinals
      expression: >-
        variables.reported.?removableOrdinals.orValue([]).filter(ordinal,
        variables.beforeStart <= ordinal && ordinal < variables.beforeEnd &&
        (ordinal < variables.afterStart || variables.afterEnd <= ordinal))
    - name: removesMembers
      expression: variables.keptPods + size(variables.releasedOrdinals) < variables.beforeEnd - variables.beforeStart
    - name: setMembers
      expression: >-
        variables.members.filter(member,
        has(member.podName) && member.podName.substring(0, member.podName.lastIndexOf('-')) == variables.name)
    - name: leavingMembers
      expression: >-
        variables.setMembers.map(member, int(member.podName.substring(size(variables.name) + 1))).filter(ordinal,
        variables.beforeStart <= ordinal && ordinal < variables.beforeEnd &&
        (ordinal < variables.afterStart || variables.afterEnd <= ordinal) && !(ordinal in variables.releasedOrdinals))
    - name: deletesPVCs
      expression: >-
        variables.isScale ? variables.reported.?deletesScaledPVCs.orValue(false) :
        variables.after.spec.?persistentVolumeClaimRetentionPolicy[?(variables.isDeletion ? 'whenDeleted' : 'whenScaled')].orValue('') == 'Delete'
    - name: isOverruled
      expression: >-
        variables.isScale ? variables.reported.?allowsMemberLoss.orValue(false) :
        variables.after.metadata.?annotations[?'group0.dev/allow-member-loss'].orValue('') == 'true'
    # scylla-operator decommissions a node before it lowers the replicas.
    - name: isOfScyllaOperator
      expression: >-
        variables.isOfAnOperator && (variables.isScale ? variables.reported.?isManaged.orValue(false) :
        variables.before.metadata.?ownerReferences.orValue([]).exists(owner, owner.apiVersion.startsWith('scylla.scylladb.com/')))
    - name: isHarmlessScaling
      expression: >-
        !variables.isOfCluster || variables.isDeletion || !variables.removesMembers || variables.isOfScyllaOperator
    - name: lastPod
      expression: variables.name + '-' + string(variables.leavingMembers.map(ordinal, int(ordinal)).max())
    - name: nextStep
      expression: >-
        size(variables.leavingMembers) == 0
        ? 'A node may be joining there, or the operator has not seen that pod yet: `kubectl group0 status ' +
        variables.kubectlNamespace + '` shows it. Decommission each such node first.'
        : 'Decommission these nodes one after the other, or declare them lost. Begin with ' +
        '`kubectl group0 decommission ' + variables.kubectlNamespace + ' ' + variables.lastPod + '`.'
    - name: patch
      expression: "'kubectl patch ' + variables.kubectlNamespace + ' statefulset/' + variables.name + ' -p '"
  validations:
    - expression: variables.isHarmlessScaling || !variables.deletesPVCs
      reason: Forbidden
      messageExpression: >-
        'The StatefulSet ' + variables.name + ' would lose pods of members. It has whenScaled: Delete, so Kubernetes ' +
        'would also delete their PVCs with all data. ' + variables.nextStep +
        ' No annotation overrules this. For a shutdown, first keep the PVCs: ' + variables.patch +
        '\'{"spec":{"persistentVolumeClaimRetentionPolicy":{"whenScaled":"Retain"}}}\''
    - expression: variables.isHarmlessScaling || variables.isOverruled
      reason: Forbidden
      messageExpression: >-
        'The StatefulSet ' + variables.name + ' would lose pods of members, which would then count as down. ' +
        variables.nextStep + ' Overruling this, as for a shutdown, deletes these pods and keeps their PVCs: ' +
        (variables.isScale
        ? variables.patch + '\'{"metadata":{"annotations":{"group0.dev/allow-member-loss":"true"}},"spec":{"replicas":' +
        string(variables.afterEnd - variables.afterStart) + '}}\''
        : 'kubectl annotate ' + variables.kubectlNamespace + ' statefulset/' + variables.name + ' group0.dev/allow-member-loss=true')
    - expression: >-
        !variables.isOfCluster || !variables.isDeletion || !variables.deletesPVCs ||
        request.?options.?propagationPolicy.orValue('') == 'Orphan' ||
        !variables.removesMembers && size(variables.setMembers) == 0
      reason: Forbidden
      messageExpression: >-
        'The StatefulSet ' + variables.name + ' has whenDeleted: Delete, so Kubernetes would delete the PVCs of its ' +
        'members with all data. ' + variables.endProtection + ' To keep the PVCs, first run: ' + variables.patch +
        '\'{"spec":{"persistentVolumeClaimRetentionPolicy":{"whenDeleted":"Retain"}}}\''
