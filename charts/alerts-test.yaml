# Tests the alerts of group0-operator: `promtool test rules`. charts/check renders the rules from the
# chart as rules.yaml, with docsUrl=https://docs.example.org/{page}.html. Each alert has a case in
# which it fires, and cases in which it must not.
rule_files: [rules.yaml]
evaluation_interval: 15s

tests:
  - name: an upgrade stalls, another one does not, and a person helps
    interval: 15s
    input_series:
      - series: group0_operator_upgrade_stalled{namespace="shop", name="db", value="NodeLost", pod="operator-0"}
        values: 0x3 1x19 0x20
      - series: group0_operator_upgrade_stalled{namespace="shop", name="db", value="QuorumLost", pod="operator-0"}
        values: 0x60
      - series: group0_operator_upgrade_stalled{namespace="blog", name="db", value="NodeLost", pod="operator-0"}
        values: 0x60
    alert_rule_test:
      - {alertname: Group0UpgradeStalled, eval_time: 1m45s, exp_alerts: []}
      - alertname: Group0UpgradeStalled
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: critical, namespace: shop, name: db, value: NodeLost}
            exp_annotations:
              runbook_url: https://docs.example.org/operator/troubleshooting.html
              summary: "The upgrade shop/db of a database cluster has stalled: NodeLost"
              description: "It does not continue until a person acts. See why: kubectl -n shop get g0u db -o yaml"
      - {alertname: Group0UpgradeStalled, eval_time: 7m, exp_alerts: []}

  - name: a node stays down, another is back within a minute, and most voters share a rack
    interval: 15s
    input_series:
      - series: group0_operator_health_problem{namespace="shop", name="db", value="NodeDown"}
        values: 1x20 stale
      - series: group0_operator_health_problem{namespace="blog", name="db", value="NodeDown"}
        values: 1x4 stale
      - series: group0_operator_health_risk{namespace="blog", name="db", value="VotersInOneRack"}
        values: 1x130
    alert_rule_test:
      - {alertname: Group0ClusterUnhealthy, eval_time: 1m45s, exp_alerts: []}
      - alertname: Group0ClusterUnhealthy
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: critical, namespace: shop, name: db, value: NodeDown}
            exp_annotations:
              runbook_url: https://docs.example.org/scylladb/findings.html
              summary: "Group 0 of the ScyllaDB cluster shop/db has a problem: NodeDown"
              description: "See the nodes at fault and the remedy: kubectl group0 health -n shop db"
      - {alertname: Group0ClusterUnhealthy, eval_time: 6m, exp_alerts: []}
      - {alertname: Group0ClusterAtRisk, eval_time: 29m, exp_alerts: []}
      - alertname: Group0ClusterAtRisk
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: blog, name: db, value: VotersInOneRack}
            exp_annotations:
              runbook_url: https://docs.example.org/scylladb/findings.html
              summary: "Group 0 of the ScyllaDB cluster blog/db is at risk: VotersInOneRack"
              description: "One failure could end its majority, or a node cannot be read. See: kubectl group0 health -n blog db"

  - name: the leader of one release is missing for two minutes, and another release has one
    interval: 15s
    input_series:
      - series: group0_operator_leader{namespace="east", job="east/group0", pod="operator-0"}
        values: 1x3 0x11 0x20
      - series: group0_operator_leader{namespace="east", job="east/group0", pod="operator-1"}
        values: 0x3 0x11 1x20
      - series: group0_operator_leader{namespace="west", job="west/group0", pod="operator-0"}
        values: 1x60
    alert_rule_test:
      - {alertname: Group0OperatorLeaderless, eval_time: 1m45s, exp_alerts: []}
      - alertname: Group0OperatorLeaderless
        eval_time: 2m30s
        exp_alerts:
          - exp_labels: {severity: warning, namespace: east, job: east/group0}
            exp_annotations: &leaderless
              runbook_url: https://docs.example.org/operator/troubleshooting.html#no-operator-is-active
              summary: No group0-operator is active in the namespace east
              description: "Upgrades and recoveries of database clusters do not continue. See the operator's pods and their logs."
      - {alertname: Group0OperatorLeaderless, eval_time: 5m, exp_alerts: []}

  - name: one of two releases is uninstalled, and is forgotten after an hour
    interval: 1m
    input_series:
      - series: group0_operator_leader{namespace="east", job="east/group0", pod="operator-0"}
        values: 1x5 stale
      - series: group0_operator_leader{namespace="west", job="west/group0", pod="operator-0"}
        values: 1x100
    alert_rule_test:
      - alertname: Group0OperatorLeaderless
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: east, job: east/group0}
            exp_annotations: *leaderless
      - {alertname: Group0OperatorLeaderless, eval_time: 70m, exp_alerts: []}

  - name: no operator was ever scraped
    interval: 15s
    input_series:
      - series: group0_ready{namespace="shop", pod="db-0"}
        values: 1x20
    alert_rule_test:
      - alertname: Group0OperatorLeaderless
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              runbook_url: https://docs.example.org/operator/troubleshooting.html#no-operator-is-active
              summary: No group0-operator is active
              description: "Upgrades and recoveries of database clusters do not continue. See the operator's pods and their logs."

  - name: one node stays in synchronize, and another one passes it quickly
    interval: 15s
    input_series:
      - series: group0_upgrade_state{namespace="shop", pod="db-0", state="synchronize"}
        values: 0x3 1x20
      - series: group0_upgrade_state{namespace="shop", pod="db-1", state="synchronize"}
        values: 0x3 1x1 0x20
      - series: group0_upgrade_state{namespace="shop", pod="db-1", state="use_post_raft_procedures"}
        values: 0x3 0x1 1x20
    alert_rule_test:
      - {alertname: Group0SchemaChangesRefused, eval_time: 1m45s, exp_alerts: []}
      - alertname: Group0SchemaChangesRefused
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: critical, namespace: shop, pod: db-0}
            exp_annotations:
              runbook_url: https://docs.example.org/operator/troubleshooting.html#schema-changes-are-refused
              summary: The database node shop/db-0 has refused every schema change for a minute
              description: "Normally this takes milliseconds. A node is down, or the schemas of the nodes do not become equal. The log of the pod names what it waits for."

  - name: one member knows no leader, one elects, one is not in group 0 yet
    interval: 15s
    input_series:
      - series: group0_raft_has_leader{namespace="shop", pod="db-0"}
        values: 1x3 0x20
      - series: group0_raft_voters{namespace="shop", pod="db-0"}
        values: 3x30
      - series: group0_raft_has_leader{namespace="shop", pod="db-1"}
        values: 1x3 0x1 1x20
      - series: group0_raft_voters{namespace="shop", pod="db-1"}
        values: 3x30
      - series: group0_raft_has_leader{namespace="shop", pod="db-2"}
        values: 0x30
      - series: group0_raft_voters{namespace="shop", pod="db-2"}
        values: 0x30
    alert_rule_test:
      - {alertname: Group0WithoutLeader, eval_time: 1m45s, exp_alerts: []}
      - alertname: Group0WithoutLeader
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: critical, namespace: shop, pod: db-0}
            exp_annotations:
              runbook_url: https://docs.example.org/node/stalls.html#noleader
              summary: "Schema changes through the database node shop/db-0 fail: it knows no leader of the Raft group"
              description: "Reads work. A majority of the voters is down, or the node cannot reach them."

  # Each minute 100 transactions. On db-0 two of them take 205 to 410 ms, on db-1 none takes more than
  # 205 ms.
  - name: one disk is slow, and another one is not
    interval: 1m
    input_series:
      - series: group0_fsync_seconds_bucket{namespace="shop", pod="db-0", le="0.2048"}
        values: 0+98x30
      - series: group0_fsync_seconds_bucket{namespace="shop", pod="db-0", le="0.4096"}
        values: 0+100x30
      - series: group0_fsync_seconds_bucket{namespace="shop", pod="db-0", le="+Inf"}
        values: 0+100x30
      - series: group0_fsync_seconds_bucket{namespace="shop", pod="db-1", le="0.2048"}
        values: 0+100x30
      - series: group0_fsync_seconds_bucket{namespace="shop", pod="db-1", le="+Inf"}
        values: 0+100x30
    alert_rule_test:
      - {alertname: Group0DiskSlow, eval_time: 10m, exp_alerts: []}
      - alertname: Group0DiskSlow
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: shop, pod: db-0}
            exp_annotations:
              runbook_url: https://docs.example.org/operator/troubleshooting.html#the-disk-of-a-node-is-slow
              summary: "The disk of the database node shop/db-0 is slow: one in a hundred transactions takes over 250 ms"
              description: "Schema changes may soon fail for moments: the nodes elect another leader if they receive nothing from it for half a second."

  - name: one drain hangs, and another waits for a restart
    interval: 1m
    input_series:
      - series: group0_operator_eviction_blocked{namespace="shop", name="db", value="db-1"}
        values: 1x40
      - series: group0_operator_eviction_blocked{namespace="blog", name="db", value="db-0"}
        values: 1x1 stale
    alert_rule_test:
      - {alertname: Group0EvictionBlocked, eval_time: 1m, exp_alerts: []}
      - alertname: Group0EvictionBlocked
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: shop, name: db, value: db-1}
            exp_annotations:
              runbook_url: https://docs.example.org/scylladb/drains.html#if-a-drain-waits-for-long
              summary: "A drain has waited for minutes to evict the database pod shop/db-1"
              description: "See why: kubectl events -n shop --for g0u/db. To overrule it: kubectl annotate -n shop pod/db-1 group0.dev/allow-eviction=true"
