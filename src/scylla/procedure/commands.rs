//! Words each operation on a node as commands for bash: for a plan, the terminal, the status and the
//! advice of `health`. Each connects as this program did, and every name in it is one quoted word. A
//! line that is no command is a comment.

use super::{
    cqlsh,
    pods::{self, REPLACING_LABEL},
    request::{NodeRequest, Request, repair_arguments, snapshot_arguments},
    target::Target,
    writes::{LEADER_KEY, REPLACE_KEY, exclusion_path, removal_path},
};
use crate::{
    crd::ClusterRef,
    observation::HostId,
    scylla::{
        facts::answer::Node,
        findings::finding::NodeTask,
        instance::command_settings::{CommandSettings, CqlOptions, Role, Shell},
    },
    stored::{journal::DatabaseTask, table_name::TableName},
    text::shell_word,
};

/// The systemd unit of ScyllaDB's packages.
pub(crate) const UNIT: &str = "scylla-server";

/// The most bytes of table names in one command, which must fit into a line of the status.
const NAMES_MAX: usize = 100;

/// Whether the node's REST API has answered at the node's own address.
pub(crate) const fn has_open_api(node: &Node) -> bool {
    node.api.mode.is_some() && !node.api.is_local
}

/// Returns the arguments of `nodetool` for a task that it can do.
pub(crate) fn nodetool(task: &DatabaseTask) -> Option<String> {
    let ids = |hosts: &[_], between| {
        hosts.iter().map(ToString::to_string).collect::<Vec<_>>().join(between)
    };
    Some(match task {
        DatabaseTask::Exclude { hosts } => format!("excludenode {}", ids(hosts, " ")),
        DatabaseTask::RemoveHost { host, ignore } if !ignore.is_empty() => {
            format!("removenode --ignore-dead-nodes {} {host}", ids(ignore, ","))
        }
        DatabaseTask::RemoveHost { host, .. } | DatabaseTask::RemoveExcluded { host } => {
            format!("removenode {host}")
        }
        DatabaseTask::Repair { tablets } => repair_arguments(*tablets).into(),
        DatabaseTask::RepairTable { tablets, table, .. } => {
            let TableName { keyspace, table } = TableName::read(table);
            let tables = table.split(',').filter(|name| !name.is_empty());
            let names: Vec<_> = [keyspace].into_iter().chain(tables).map(shell_word).collect();
            format!("{} {}", repair_arguments(*tablets), names.join(" "))
        }
        // nodetool cannot leave dead nodes out of a repair.
        DatabaseTask::Refill { .. }
        | DatabaseTask::Load { .. }
        | DatabaseTask::Write { .. }
        | DatabaseTask::RestartPod { .. }
        | DatabaseTask::Configure { .. }
        | DatabaseTask::AddNode { .. }
        | DatabaseTask::Replace { .. } => return None,
    })
}

/// Writes the commands for the nodes of one cluster.
#[derive(Clone, Default)]
pub(crate) struct Commands(pub CommandSettings);

impl Commands {
    /// Returns the writer for pods that a `Group0Upgrade` in this namespace names.
    pub fn in_pods(namespace: &str, container: &str, cluster: &ClusterRef) -> Self {
        let access = cluster.scylla.clone().unwrap_or_default();
        let cql = CqlOptions {
            port: access.cql_port,
            role: access.credentials_secret_ref.map(Role::InSecret),
            has_tls: access.ca_config_map_ref.is_some() || cluster.tls_secret_ref.is_some(),
            ..CqlOptions::default()
        };

        let shell = Shell::Pod {
            namespace: namespace.into(),
            container: container.into(),
            options: String::new(),
        };
        Self(CommandSettings {
            shell,
            api_port: access.api_port,
            cql,
            ..CommandSettings::default()
        })
    }

    /// Returns the writer for the commands of the plugin alone. `options` are those of `kubectl`.
    pub fn of_plugin(namespace: &str, options: String, upgrade: Option<String>) -> Self {
        let shell = Shell::Pod { namespace: namespace.into(), container: String::new(), options };
        Self(CommandSettings { shell, upgrade, ..CommandSettings::default() })
    }

    fn unit(&self) -> String {
        shell_word(self.0.unit.as_deref().unwrap_or(UNIT))
    }

    fn target<'n>(&self, name: &'n str) -> Target<'n> {
        Target::new(name, self.0.with_open_api.contains(name), self.0.api_port, &self.0.shell)
    }

    /// Returns this program's command `snapshot` for the cluster of these nodes. `arguments` are words of a shell.
    pub fn snapshot(&self, arguments: &str, nodes: &[String]) -> String {
        if let Shell::Pod { namespace, .. } = &self.0.shell {
            let object =
                self.0.upgrade.as_ref().map(|name| format!(" --upgrade {}", shell_word(name)));
            return self.snapshot_at(arguments, &shell_word(namespace))
                + &object.unwrap_or_default();
        }

        let with_port = |node: &String| match self.0.cql.ports.get(node) {
            Some(port) if *port != self.0.cql.port && !node.contains(':') => {
                format!("{node}:{port}")
            }
            _ => node.clone(),
        };
        let hosts: Vec<_> = nodes.iter().map(with_port).collect();
        self.snapshot_at(arguments, &shell_word(&hosts.join(",")))
    }

    /// The same for the cluster at this word of a shell, which is an address or a namespace.
    pub fn snapshot_at(&self, arguments: &str, place: &str) -> String {
        match (&self.0.shell, &self.0.own_options) {
            (Shell::Machine, own) => format!(
                "group0-operator snapshot {arguments} --hosts {place} --ssh{}",
                own.as_deref().unwrap_or_default()
            ),
            (Shell::Pod { options, .. }, Some(own)) => {
                format!("group0-operator snapshot {arguments} -n {place}{options}{own}")
            }
            (Shell::Pod { options, .. }, None) => {
                format!("kubectl group0 snapshot {arguments} -n {place}{options}")
            }
        }
    }

    /// Returns the variable by which a person names another cluster, and its meaning.
    pub const fn cluster_variable(&self) -> (&'static str, &'static str) {
        match self.0.shell {
            Shell::Machine => ("NODE", "address"),
            Shell::Pod { .. } => ("NAMESPACE", "namespace"),
        }
    }

    /// Returns the commands that load these tables from a snapshot which this node and others have.
    pub fn load(&self, node: &str, snapshot: &str, tables: &[String]) -> Vec<String> {
        let mut lists = Vec::<String>::new();
        for table in tables {
            match lists.last_mut().filter(|list| list.len() + table.len() < NAMES_MAX) {
                Some(list) => list.extend([",", table]),
                None => lists.push(table.clone()),
            }
        }

        let command = |list: String| {
            let arguments =
                format!("load --name {} --table {}", shell_word(snapshot), shell_word(&list));
            self.snapshot(&arguments, &[node.to_owned()])
        };
        lists.into_iter().map(command).collect()
    }

    /// Returns a command so that it runs beside the node, with the right to use its files.
    pub fn as_owner(&self, node: &str, command: &str) -> String {
        let target = self.target(node);
        match target.pod {
            Some(_) => target.inside("", command),
            None => format!("sudo {command}  # on {node}"),
        }
    }

    /// Returns the lines for a task of the journal that CQL cannot do, as its plan has them.
    pub fn task(&self, node: &str, task: &DatabaseTask) -> Vec<String> {
        let ids = |hosts: &[HostId]| hosts.iter().map(|host| host.0).collect();
        let request = match task {
            DatabaseTask::RestartPod { .. } => Request::Restart,
            DatabaseTask::Configure { key, value: Some(value) } => {
                Request::AddSetting(format!("{key}: {value}"))
            }
            DatabaseTask::Configure { key, value: None } => Request::RemoveSetting(key.clone()),
            DatabaseTask::Replace { host, .. } => {
                Request::Replace { host: host.0, ignore: Vec::new() }
            }
            DatabaseTask::Exclude { hosts } => Request::Exclude(ids(hosts)),
            DatabaseTask::RemoveHost { host, ignore } => {
                Request::Remove { host: host.0, ignore: ids(ignore) }
            }
            DatabaseTask::RemoveExcluded { host } => {
                Request::Remove { host: host.0, ignore: Vec::new() }
            }
            DatabaseTask::Refill { ignore, .. } => Request::Refill(ignore.clone()),
            DatabaseTask::Repair { .. } | DatabaseTask::RepairTable { .. } => {
                Request::Nodetool(nodetool(task).unwrap_or_default())
            }
            DatabaseTask::Write { .. }
            | DatabaseTask::AddNode { .. }
            | DatabaseTask::Load { .. } => return Vec::new(),
        };

        self.of(&NodeRequest::new(node, request), false)
    }

    /// Returns the lines that apply a remedy to a node.
    pub fn remedy(&self, node: &str, remedy: &NodeTask) -> Vec<String> {
        let (target, pod, unit) = (self.target(node), shell_word(node), self.unit());
        let line = match (remedy, &target.pod) {
            (
                NodeTask::Restart
                | NodeTask::Log
                | NodeTask::Start
                | NodeTask::Stop
                | NodeTask::Kill,
                None,
            ) if let Shell::Pod { namespace, options, .. } = &self.0.shell => {
                // Its pod is unknown.
                format!("kubectl{options} get pods -n {} -o wide", shell_word(namespace))
            }
            (NodeTask::AnnouncedKill, _) => {
                let both = [NodeTask::Nodetool("disablegossip"), NodeTask::Kill];
                both.map(|remedy| self.remedy(node, &remedy).concat()).join("; ")
            }
            (NodeTask::Restart, _) => return self.restart(&target, None),
            (NodeTask::Nodetool(arguments), _) => target.inside("", &target.nodetool(arguments)),
            (NodeTask::Cql(statement), _) => {
                cqlsh::command(&self.0.cql, &target, &[(*statement).into()])
            }
            (NodeTask::Remove(host), _) => {
                target.inside("", &target.nodetool(&format!("removenode {host}")))
            }
            (NodeTask::Exclude(hosts), _) => {
                let ids: Vec<_> = hosts.iter().map(ToString::to_string).collect();
                target.inside("", &target.nodetool(&format!("excludenode {}", ids.join(" "))))
            }
            (NodeTask::Log, None) => format!("sudo journalctl -u {unit} -n 100 --no-pager"),
            (NodeTask::Log, Some((kubectl, namespace, container))) => {
                format!("{kubectl} logs -n {namespace} {pod} -c {container} --tail=100")
            }
            (NodeTask::Forget(address), _) => {
                target.rest("POST", &format!("/gossiper/force_remove_endpoint/{address}"))
            }
            (NodeTask::Load { snapshot, tables }, _) => return self.load(node, snapshot, tables),
            (NodeTask::Rest(method, path), _) => target.rest(method, path),
            (NodeTask::Start, None) => format!("sudo systemctl start {unit}"),
            (NodeTask::Stop, None) => format!("sudo systemctl stop {unit}"),
            (NodeTask::Kill, None) => {
                format!("sudo systemctl kill -s KILL {unit}; sudo systemctl restart {unit}")
            }
            // Kubernetes starts a pod by itself, unless something keeps it from that.
            (NodeTask::Start, Some((kubectl, namespace, _))) => {
                format!("{kubectl} describe pod -n {namespace} {pod}")
            }
            (NodeTask::Stop, Some((kubectl, namespace, _))) => {
                pods::isolation_by(kubectl, namespace, node, &[])
            }
            (NodeTask::Kill, Some((kubectl, namespace, _))) => {
                format!("{kubectl} delete pod -n {namespace} {pod} --grace-period=1")
            }
        };

        vec![line]
    }

    /// Returns the lines that carry out a request. `is_led` says that a node needs `recovery_leader` to start.
    pub fn of(&self, order: &NodeRequest, is_led: bool) -> Vec<String> {
        let target = self.target(&order.node);
        let config_map = self.0.config_maps.get(&order.node);
        let file = config_map.map_or_else(
            || "scylla.yaml".into(),
            |name| format!("scylla.yaml in the ConfigMap {name} (create it if it is missing)"),
        );

        let is_managed = config_map.is_some();
        let label = |key: &str, change: &str| {
            let (kubectl, namespace, _) =
                target.pod.as_ref().filter(|_| is_managed && key == REPLACE_KEY)?;
            let (service, change) =
                (shell_word(&order.node), shell_word(&format!("{REPLACING_LABEL}{change}")));
            Some(format!("{kubectl} label -n {namespace} service/{service} --overwrite {change}"))
        };

        match (&order.request, &target.pod) {
            (Request::Cql(statements) | Request::Write { statements, .. }, _) => {
                vec![cqlsh::command(&self.0.cql, &target, statements)]
            }
            (Request::Refill(dead), _) if dead.is_empty() => {
                vec![target.inside("", &target.nodetool("repair"))]
            }
            (Request::Refill(_), _) => vec![
                "# repair all its vnodes by the REST API, with the lost nodes in ignore_nodes"
                    .into(),
            ],
            (Request::Remove { host, ignore }, _) => vec![target.post(&removal_path(host, ignore))],
            (Request::Exclude(hosts), _) => vec![target.post(&exclusion_path(hosts))],
            (Request::Repair { tablets }, _) => {
                vec![target.inside("", &target.nodetool(repair_arguments(*tablets)))]
            }
            (Request::Snapshot { tag, keyspaces }, _) => {
                vec![target.inside("", &target.nodetool(&snapshot_arguments(tag, keyspaces)))]
            }
            (Request::Load { snapshot, tables, .. }, _) => self.load(&order.node, snapshot, tables),
            (Request::Nodetool(arguments), _) => {
                vec![target.inside("", &target.nodetool(arguments))]
            }
            (Request::Restart | Request::Rejoin, None) => {
                [self.restart(&target, None), vec![self.await_clients(&target)]].concat()
            }
            (Request::Restart | Request::Rejoin, Some(_)) => {
                self.restart(&target, is_led.then_some(true))
            }
            (Request::RestartWithoutLeader, _) => self.restart(&target, Some(false)),
            (Request::Isolate, Some(_)) if self.0.upgrade.is_some() && is_led => {
                vec!["# status.recovery.due has the command, as long as one is needed".into()]
            }
            (Request::Isolate, Some((kubectl, namespace, _))) => vec![
                pods::isolation_by(kubectl, namespace, &order.node, &[]),
                "# then check that the policy is enforced, or that the pod's Kubernetes node is \
                 off"
                .into(),
            ],
            (Request::Isolate, None) => vec![
                "# make sure that this node's server is off and stays off, or block the node in \
                 the firewall of every survivor"
                    .into(),
            ],
            (Request::AddSetting(line), _) => {
                let (key, value) = line.split_once(": ").unwrap_or((line, line));
                vec![
                    label(key, &format!("={value}"))
                        .unwrap_or_else(|| format!("# add to {file}: {line}")),
                ]
            }
            (Request::RemoveSetting(key), _) => {
                vec![label(key, "-").unwrap_or_else(|| format!("# remove from {file}: {key}"))]
            }
            (Request::Replace { host, ignore }, in_pod) => {
                let ignore = pods::ignore_setting(ignore)
                    .map(|setting| format!("# add to {file}: {setting}"));
                let pvcs = self.0.pvcs.get(&order.node).filter(|pvcs| !pvcs.is_empty());
                if let Some(((kubectl, namespace, _), pvcs)) = in_pod.as_ref().zip(pvcs) {
                    let empty = pods::emptying(
                        kubectl,
                        namespace,
                        &order.node,
                        pvcs.iter().map(String::as_str),
                    );
                    return ignore.into_iter().chain(empty).collect();
                }
                let start = format!(
                    "# start a node with an empty disk in the same rack, without {LEADER_KEY}, \
                     and with this in scylla.yaml: {REPLACE_KEY}: {host}"
                );
                let open = in_pod.as_ref().map(|(kubectl, namespace, _)| {
                    let first =
                        "# once the former disk is gone, so that the lost node cannot return:";
                    [first.into(), pods::end_of_isolation(kubectl, namespace, &order.node)]
                });
                ignore.into_iter().chain([start]).chain(open.into_iter().flatten()).collect()
            }
        }
    }

    fn restart(&self, target: &Target<'_>, has_leader: Option<bool>) -> Vec<String> {
        let Some((kubectl, namespace, _)) = &target.pod else {
            // systemd finishes this job even if the caller goes away. A node drains itself when it stops.
            // After a separate drain, a broken connection would leave a node that serves nobody.
            return vec![format!("sudo systemctl restart {}", self.unit())];
        };
        let pod = shell_word(target.node);
        let wait = |is_ready| {
            let condition = format!("--for=condition=Ready={is_ready}");
            format!("{kubectl} wait -n {namespace} {condition} pod/{pod} --timeout=24h")
        };

        if !self.0.config_maps.contains_key(target.node) {
            return vec![format!("{kubectl} delete pod -n {namespace} {pod}"), wait(true)];
        }

        // scylla-operator's StatefulSet would not recreate a pod while an earlier one is lost.
        let stop = shell_word(&pods::restart_script(has_leader, &target.nodetool("drain")));
        vec![target.inside("", &format!("bash -c {stop}")), wait(false), wait(true)]
    }

    /// Returns the line that waits until a machine's server has opened CQL, or has ended. ScyllaDB
    /// tells systemd that it has started before it joins its cluster.
    fn await_clients(&self, target: &Target<'_>) -> String {
        let (unit, status) = (self.unit(), target.nodetool("statusbinary"));
        format!(
            "while systemctl -q is-active {unit} && ! {status} 2>&1 | grep -qx running; do sleep 2; done"
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::process::Command;

    /// Runs the lines for a pod of scylla-operator in bash. Returns each call of kubectl, with every
    /// argument in brackets.
    fn calls(request: Request) -> String {
        let (namespace, container) = ("n $(s)".into(), "scylla".into());
        let place = CommandSettings {
            shell: Shell::Pod { namespace, container, options: String::new() },
            config_maps: [("db-0".into(), "scylla-config".into())].into(),
            api_port: 10_000,
            cql: CqlOptions {
                port: 9042,
                role: Some(Role::InSecret("login".into())),
                ..CqlOptions::default()
            },
            ..CommandSettings::default()
        };
        let order = NodeRequest { node: "db-0".into(), request, done: false };
        let lines = Commands(place).of(&order, true).join("\n");
        let secret = "[ $1 != get ] || { printf '%s' '-a $(b)' | base64; return; }";
        let script = format!("kubectl() {{ {secret}; printf '[%s]' \"$@\"; echo; }}\n{lines}");
        let output = Command::new("bash").args(["-ec", &script]).output().unwrap();
        assert!(output.status.success(), "{lines}");
        String::from_utf8(output.stdout).unwrap()
    }

    #[test]
    fn commands_for_a_pod_keep_text_as_text() {
        let requests = [
            Request::Cql(vec!["SELECT '\"$(id)`id`!'".into()]),
            Request::AddSetting("replace_node_first_boot: 1a".into()),
            Request::Restart,
        ];
        expect_test::expect![[r#"
            [exec][-it][-n][n $(s)][db-0][-c][scylla][--][bash][-c][exec cqlsh "$HOSTNAME" "$@"][cqlsh][9042][--username=-a $(b)][-e][SELECT '"$(id)`id`!';]
            [label][-n][n $(s)][service/db-0][--overwrite][internal.scylla-operator.scylladb.com/replacing-node-hostid=1a]
            [exec][-n][n $(s)][db-0][-c][scylla][--][bash][-c][until grep -qs '^ *recovery_leader:' /mnt/scylla-config/scylla.yaml; do sleep 2; done; nodetool drain; kill 1]
            [wait][-n][n $(s)][--for=condition=Ready=false][pod/db-0][--timeout=24h]
            [wait][-n][n $(s)][--for=condition=Ready=true][pod/db-0][--timeout=24h]
        "#]]
        .assert_eq(&requests.map(calls).concat());
    }
}
