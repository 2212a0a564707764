# docs/operator/troubleshooting.md explains each alert. `runbook_url` names a page of the manual; the
# value docsUrl of the chart turns it into a URL.
- alert: Group0UpgradeStalled
  expr: max by (namespace, name, value) (group0_operator_upgrade_stalled) == 1
  for: 1m
  labels: {severity: critical}
  annotations:
    runbook_url: operator/troubleshooting
    summary: "The upgrade {{ $labels.namespace }}/{{ $labels.name }} of a database cluster has stalled: {{ $labels.value }}"
    description: "It does not continue until a person acts. See why: kubectl -n {{ $labels.namespace }} get g0u {{ $labels.name }} -o yaml"
- alert: Group0ClusterUnhealthy
  expr: max by (namespace, name, value) (group0_operator_health_problem) == 1
  for: 2m
  labels: {severity: critical}
  annotations:
    runbook_url: scylladb/findings
    summary: "Group 0 of the ScyllaDB cluster {{ $labels.namespace }}/{{ $labels.name }} has a problem: {{ $labels.value }}"
    description: "See the nodes at fault and the remedy: kubectl group0 health -n {{ $labels.namespace }} {{ $labels.name }}"
- alert: Group0ClusterAtRisk
  expr: max by (namespace, name, value) (group0_operator_health_risk) == 1
  for: 30m
  labels: {severity: warning}
  annotations:
    runbook_url: scylladb/findings
    summary: "Group 0 of the ScyllaDB cluster {{ $labels.namespace }}/{{ $labels.name }} is at risk: {{ $labels.value }}"
    description: "One failure could end its majority, or a node cannot be read. See: kubectl group0 health -n {{ $labels.namespace }} {{ $labels.name }}"
- alert: Group0EvictionBlocked
  expr: max by (namespace, name, value) (group0_operator_eviction_blocked) == 1
  for: 2m
  labels: {severity: warning}
  annotations:
    runbook_url: scylladb/drains#if-a-drain-waits-for-long
    summary: "A drain has waited for minutes to evict the database pod {{ $labels.namespace }}/{{ $labels.value }}"
    description: "See why: kubectl events -n {{ $labels.namespace }} --for g0u/{{ $labels.name }}. To overrule it: kubectl annotate -n {{ $labels.namespace }} pod/{{ $labels.value }} group0.dev/allow-eviction=true"
- alert: Group0OperatorLeaderless
  expr: group by (namespace, job) (last_over_time(group0_operator_leader[1h])) unless max by (namespace, job) (group0_operator_leader) == 1 or absent(group0_operator_leader)
  for: 1m
  labels: {severity: warning}
  annotations:
    runbook_url: operator/troubleshooting#no-operator-is-active
    summary: "No group0-operator is active{{ with $labels.namespace }} in the namespace {{ . }}{{ end }}"
    description: "Upgrades and recoveries of database clusters do not continue. See the operator's pods and their logs."
- alert: Group0SchemaChangesRefused
  expr: max by (namespace, pod) (group0_upgrade_state{state="synchronize"}) == 1
  for: 1m
  labels: {severity: critical}
  annotations:
    runbook_url: operator/troubleshooting#schema-changes-are-refused
    summary: "The database node {{ $labels.namespace }}/{{ $labels.pod }} has refused every schema change for a minute"
    description: "Normally this takes milliseconds. A node is down, or the schemas of the nodes do not become equal. The log of the pod names what it waits for."
- alert: Group0WithoutLeader
  expr: group0_raft_has_leader == 0 and group0_raft_voters > 0
  for: 1m
  labels: {severity: critical}
  annotations:
    runbook_url: node/stalls#noleader
    summary: "Schema changes through the database node {{ $labels.namespace }}/{{ $labels.pod }} fail: it knows no leader of the Raft group"
    description: "Reads work. A majority of the voters is down, or the node cannot reach them."
- alert: Group0DiskSlow
  expr: histogram_quantile(0.99, sum by (namespace, pod, le) (rate(group0_fsync_seconds_bucket[5m]))) > 0.25
  for: 10m
  labels: {severity: warning}
  annotations:
    runbook_url: operator/troubleshooting#the-disk-of-a-node-is-slow
    summary: "The disk of the database node {{ $labels.namespace }}/{{ $labels.pod }} is slow: one in a hundred transactions takes over 250 ms"
    description: "Schema changes may soon fail for moments: the nodes elect another leader if they receive nothing from it for half a second."
