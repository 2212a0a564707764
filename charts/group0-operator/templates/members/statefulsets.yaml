{{- /*
Refuses a change of a StatefulSet that removes a pod, unless the status says that no member needs it.
It also refuses a change with which Kubernetes would roll a new image out by itself.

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
    {{- range $moment := list "before" "after" }}
    - name: {{ $moment }}HasOverride
      expression: >-
        variables.isScale ? variables.reported.?allowsMemberLoss.orValue(false) :
        variables.{{ $moment }}.metadata.?annotations[?'group0.dev/allow-member-loss'].orValue('') == 'true'
    {{- end }}
    # The replicas show that an override has served its one request, even if no operator has noticed that yet.
    - name: isOverrideUsed
      expression: >-
        variables.beforeHasOverride && (variables.reported.?overrideUsed.orValue(false) ||
        variables.beforeEnd - variables.beforeStart < variables.reported.?replicas.orValue(0))
    - name: isOverruled
      expression: variables.afterHasOverride && !variables.isOverrideUsed
    - name: isManaged
      expression: >-
        variables.isScale ? variables.reported.?isManaged.orValue(false) :
        variables.before.metadata.?ownerReferences.orValue([]).exists(owner, owner.apiVersion.startsWith('scylla.scylladb.com/'))
    # scylla-operator decommissions a node before it lowers the replicas.
    - name: isOfScyllaOperator
      expression: variables.isScyllaOperator && variables.isManaged
    - name: rollsByItself
      expression: >-
        variables.isOfCluster && !variables.isScale && !variables.isDeletion && has(variables.reported.guardedContainer) &&
        dyn(params).spec.?rollout.?enabled.orValue(true) && variables.beforeEnd > variables.beforeStart &&
        variables.after.spec.updateStrategy.type != 'OnDelete'
    {{- range $moment := list "before" "after" }}
    - name: {{ $moment }}Images
      expression: >-
        variables.{{ $moment }}.spec.template.spec.containers.filter(container,
        container.name == variables.reported.guardedContainer).map(container, container.image)
    {{- end }}
    # A pod that is outdated under OnDelete would get its change as soon as the strategy changes.
    - name: releasesHeldChange
      expression: >-
        variables.before.spec.updateStrategy.type == 'OnDelete' &&
        (variables.before.?status.?observedGeneration.orValue(0) < variables.before.metadata.generation ||
        variables.before.status.?updatedReplicas.orValue(0) < variables.before.status.replicas)
    - name: isHarmlessScaling
      expression: >-
        !variables.isOfCluster || variables.isDeletion || !variables.removesMembers || variables.isOfScyllaOperator
    - name: lastPod
      expression: variables.name + '-' + string(variables.leavingMembers.map(ordinal, int(ordinal)).max())
    - name: nextStep
      expression: >-
        variables.isManaged
        ? 'Lower the members of the rack in the ScyllaCluster instead, so that scylla-operator decommissions the node.'
        : size(variables.leavingMembers) == 0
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
        variables.nextStep + (variables.isOverrideUsed
        ? ' Its override has served a request already. Before you overrule this again, run `kubectl annotate ' +
        variables.kubectlNamespace + ' statefulset/' + variables.name + ' group0.dev/allow-member-loss-`.'
        : '') + ' Overruling this, as for a shutdown, deletes these pods and keeps their PVCs: ' +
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
    - expression: >-
        !variables.rollsByItself || variables.beforeImages == variables.afterImages && !variables.releasesHeldChange
      reason: Forbidden
      messageExpression: >-
        'With the updateStrategy RollingUpdate, Kubernetes would give the pods of the StatefulSet ' + variables.name +
        ' a new image or a pending change without the checks of group0. To do without these checks, set ' +
        'spec.rollout.enabled to false in the Group0Upgrade ' + params.metadata.name + '. Otherwise keep the ' +
        'updateStrategy OnDelete in your manifest, and let group0 roll the change out: ' + variables.patch +
        '\'{"spec":{"updateStrategy":{"type":"OnDelete","rollingUpdate":null}}}\''
