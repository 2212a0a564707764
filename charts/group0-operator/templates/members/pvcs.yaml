{{- /* Refuses to delete a PVC of a cluster, unless its status says that no member needs the volume. */}}
{{- $rules := list (dict "apiGroups" (list "") "apiVersions" (list "v1") "resources" (list "persistentvolumeclaims") "operations" (list "DELETE")) }}
{{ include "operator.memberPolicy" (list . "pvcs" $rules) }}
    # The deletion of a collection has no request.name.
    - name: pvc
      expression: oldObject.metadata.name
    - name: volume
      expression: oldObject.spec.?volumeName.orValue('')
    - name: prefix
      expression: "variables.pvc.matches('-[0-9]+$') ? variables.pvc.substring(0, variables.pvc.lastIndexOf('-') + 1) : ''"
    - name: owners
      expression: >-
        variables.members.filter(member, member.?volumes.orValue([]).exists(volume, volume.name == variables.volume))
    # Until the operator has read a StatefulSet, the names of its volumeClaimTemplates are unknown.
    - name: isOfCluster
      expression: >-
        size(variables.owners) > 0 ||
        variables.knownSets.exists(set, variables.prefix in set.?pvcPrefixes.orValue([])) ||
        variables.listedSets.exists(name,
        variables.prefix.endsWith('-' + name + '-') && !variables.knownSets.exists(set, set.name == name))
    - name: canLoseData
      expression: >-
        variables.volume != '' && oldObject.?status.?phase.orValue('') != 'Lost' && !has(oldObject.metadata.deletionTimestamp)
    - name: isReleased
      expression: variables.volume in dyn(params).?status.?admission.?removableVolumes.orValue([])
    - name: isOverruled
      expression: oldObject.metadata.?annotations[?'group0.dev/allow-member-loss'].orValue('') == 'true'
    # Both operators delete a PVC to replace its node. Ours does so only if the approved plan lists that PVC.
    - name: isReplacement
      expression: >-
        request.userInfo.username == 'system:serviceaccount:{{ .Release.Namespace }}:{{ include "operator.name" . }}' ||
        variables.isScyllaOperator && oldObject.metadata.?labels[?'scylla/cluster'].hasValue()
    - name: isRetained
      expression: >-
        variables.owners.exists(member, member.volumes.exists(volume, volume.name == variables.volume && volume.retained))
  validations:
    - expression: >-
        !variables.isOfCluster || !variables.canLoseData || variables.isReleased ||
        variables.isOverruled || variables.isReplacement || variables.isEnding
      reason: Forbidden
      messageExpression: >-
        'The PVC ' + variables.pvc +
        (size(variables.owners) > 0
        ? ' has the data of the member ' + variables.owners[0].hostID + '.'
        : ' may have the data of a member that joins, or that the operator has not seen in its pod.') +
        ' First let that node leave with `kubectl group0 decommission`, or replace it with `kubectl group0 recover`. ' +
        variables.endProtection +
        (variables.isRetained
        ? ' Overruling this deletes the PVC, and the node loses the retained volume ' + variables.volume + ': '
        : ' Overruling this deletes the PVC, and with it the volume ' + variables.volume + ' and all its data: ') +
        'kubectl annotate ' + variables.kubectlNamespace + ' pvc/' + variables.pvc + ' group0.dev/allow-member-loss=true'
