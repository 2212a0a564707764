//! Writes the commands that a person runs, for bash. Each connects as this program did, and every
//! name in it is one quoted word. A line that is no command is a comment.

use super::{pods::Found, settings::Settings, shell::Shell};
use crate::{
    dialect::scylla::{
        client::route::Route,
        cluster::answer::Node,
        findings::finding::Remedy,
        recovery::{
            pods::{self, MANAGED_FILE},
            steps::{NodeRequest, Request, repair_arguments},
            writes::{REPLACE_KEY, exclusion_path, removal_path},
        },
    },
    model::text::shell_word,
};
use std::{fmt::Write as _, net::Ipv6Addr, path::Path};

/// The port of the REST API that `nodetool` uses unless it is given another.
const API_PORT: u16 = 10_000;
/// The port on this machine that is forwarded to a pod for `cqlsh`.
const FORWARDED_PORT: u16 = 29_042;

/// Where the commands for one node run.
pub(super) struct Target<'a> {
    pub node: &'a str,
    /// The address at which the REST API answered from here, if it did.
    api_host: Option<&'a str>,
    api_port: u16,
    /// `kubectl` with its options, the namespace and the container, if the node runs in a pod.
    pod: Option<(String, String, String)>,
}

impl<'a> Target<'a> {
    pub fn new(name: &'a str, node: Option<&Node>, api_port: u16, shell: &Shell) -> Self {
        let answers = node.is_some_and(|node| node.api.mode.is_some() && !node.api.is_local);
        let pod = match shell {
            Shell::Pod { namespace, container, options } if pods::is_pod(name) => {
                Some((format!("kubectl{options}"), shell_word(namespace), shell_word(container)))
            }
            _ => None,
        };
        let api_host = (answers && pod.is_none()).then(|| without_port(name));
        Self { node: name, api_host, api_port, pod }
    }

    /// Returns the command so that it runs in the node's pod, if it has one.
    fn inside(&self, terminal: &str, command: &str) -> String {
        let Some((kubectl, namespace, container)) = &self.pod else { return command.to_owned() };
        let pod = shell_word(self.node);
        format!("{kubectl} exec{terminal} -n {namespace} {pod} -c {container} -- {command}")
    }

    pub fn post(&self, path: &str) -> String {
        self.rest("POST", path)
    }

    /// Returns the command that sends a request. By default the API listens on 127.0.0.1 alone.
    fn rest(&self, method: &str, path: &str) -> String {
        let host = match self.api_host {
            Some(host) if host.parse::<Ipv6Addr>().is_ok() => format!("[{host}]"),
            host => host.unwrap_or("127.0.0.1").to_owned(),
        };
        let url = shell_word(&format!("http://{host}:{}{path}", self.api_port));
        self.inside("", &format!("curl -sS -X {method} {url}"))
    }

    /// Returns `nodetool` with these arguments, for the machine or the container of the node.
    fn nodetool(&self, arguments: &str) -> String {
        let host = self.api_host.map(|host| format!(" -h {}", shell_word(host)));
        let port = (self.api_port != API_PORT).then(|| format!(" -p {}", self.api_port));
        format!("nodetool{}{} {arguments}", host.unwrap_or_default(), port.unwrap_or_default())
    }
}

/// Returns the host of a node that is named `HOST`, `HOST:PORT` or `[HOST]:PORT`.
fn without_port(name: &str) -> &str {
    let host = name.rsplit_once(':').filter(|_| name.parse::<Ipv6Addr>().is_err());
    host.map_or(name, |(host, _)| host.trim_matches(['[', ']']))
}

fn path_word(path: &Path) -> String {
    shell_word(&std::path::absolute(path).as_deref().unwrap_or(path).to_string_lossy())
}

/// Writes the commands for the nodes of one cluster.
pub(crate) struct Commands<'a> {
    pub settings: &'a Settings,
    pub found: &'a Found,
    pub nodes: &'a [Node],
}

impl Commands<'_> {
    fn target<'n>(&self, name: &'n str) -> Target<'n> {
        let node = self.nodes.iter().find(|node| node.name == name);
        Target::new(name, node, self.settings.access.api_port, &self.found.shell)
    }

    /// Returns the lines that apply a remedy to a node.
    pub fn remedy(&self, node: &str, remedy: &Remedy) -> Vec<String> {
        let (target, pod) = (self.target(node), shell_word(node));
        let line = match (remedy, &target.pod) {
            // A node drains itself when it stops, and a drain by nodetool fails on a damaged one.
            (Remedy::Restart, None) => "sudo systemctl restart scylla-server".into(),
            (Remedy::Restart, _) => return self.of(&NodeRequest::new(node, Request::Restart)),
            (Remedy::Nodetool(arguments), _) => target.inside("", &target.nodetool(arguments)),
            (Remedy::Remove(host), _) => {
                target.inside("", &target.nodetool(&format!("removenode {host}")))
            }
            (Remedy::Exclude(hosts), _) => {
                let ids: Vec<_> = hosts.iter().map(ToString::to_string).collect();
                target.inside("", &target.nodetool(&format!("excludenode {}", ids.join(" "))))
            }
            (Remedy::Log, None) => "sudo journalctl -u scylla-server -n 100 --no-pager".into(),
            (Remedy::Log, Some((kubectl, namespace, container))) => {
                format!("{kubectl} logs -n {namespace} {pod} -c {container} --tail=100")
            }
            (Remedy::Rest(method, path), _) => target.rest(method, path),
            (Remedy::Start, None) => "sudo systemctl start scylla-server".into(),
            (Remedy::Stop, None) => "sudo systemctl stop scylla-server".into(),
            (Remedy::Kill, None) => "sudo systemctl kill -s KILL scylla-server; sudo systemctl \
                                     restart scylla-server"
                .into(),
            // Kubernetes starts a pod by itself, unless something keeps it from that.
            (Remedy::Start, Some((kubectl, namespace, _))) => {
                format!("{kubectl} describe pod -n {namespace} {pod}")
            }
            (Remedy::Stop, Some((kubectl, namespace, _))) => {
                pods::isolation_by(kubectl, namespace, node)
            }
            (Remedy::Kill, Some((kubectl, namespace, _))) => {
                format!("{kubectl} delete pod -n {namespace} {pod} --grace-period=1")
            }
        };
        vec![line]
    }

    /// Returns the lines that carry out a request.
    pub fn of(&self, order: &NodeRequest) -> Vec<String> {
        let target = self.target(&order.node);
        let file = match self.found.config_maps.get(&order.node) {
            Some(name) => {
                format!("scylla.yaml in the ConfigMap {name} (create it if it is missing)")
            }
            None => "scylla.yaml".into(),
        };
        let is_managed = self.found.config_maps.contains_key(&order.node);
        let pod = shell_word(&order.node);
        // A change of a ConfigMap takes a minute to reach a pod. A restart before that misses it.
        // A replacement runs in a new pod, which has the change at once.
        let edit = |comment: String, key: &str, word: &str, text: &str| {
            let wait =
                format!("{word} grep -qsF {} {MANAGED_FILE}; do sleep 2; done", shell_word(text));
            let wait = target.inside("", &format!("bash -c {}", shell_word(&wait)));
            [comment]
                .into_iter()
                .chain((is_managed && key != REPLACE_KEY).then_some(wait))
                .collect()
        };
        match (&order.request, &target.pod) {
            (Request::Cql(statements) | Request::Write { statements, .. }, _) => {
                vec![self.cqlsh(&target, statements)]
            }
            (Request::Refill(_), _) => vec![target.inside("", &target.nodetool("repair"))],
            (Request::Post(path), _) => vec![target.post(path)],
            (Request::Remove { host, ignore }, _) => vec![target.post(&removal_path(host, ignore))],
            (Request::Exclude(hosts), _) => vec![target.post(&exclusion_path(hosts))],
            (Request::Repair { tablets }, _) => {
                vec![target.inside("", &target.nodetool(repair_arguments(*tablets)))]
            }
            (Request::Nodetool(arguments), _) => {
                vec![target.inside("", &target.nodetool(arguments))]
            }
            (Request::Restart | Request::Rejoin, None) => {
                vec![format!(
                    "{} && sudo systemctl restart scylla-server",
                    target.nodetool("drain")
                )]
            }
            (Request::Restart | Request::Rejoin, Some((kubectl, namespace, _))) => {
                let wait = |is_ready| {
                    let condition = format!("--for=condition=Ready={is_ready}");
                    format!("{kubectl} wait -n {namespace} {condition} pod/{pod} --timeout=24h")
                };
                if is_managed {
                    // Its StatefulSet would not recreate a pod while an earlier one is lost.
                    let stop = shell_word(&format!("{}; kill 1", target.nodetool("drain")));
                    vec![target.inside("", &format!("bash -c {stop}")), wait(false), wait(true)]
                } else {
                    vec![format!("{kubectl} delete pod -n {namespace} {pod}"), wait(true)]
                }
            }
            (Request::Isolate, Some((kubectl, namespace, _))) => vec![
                pods::isolation_by(kubectl, namespace, &order.node),
                "# then check that the policy is enforced, or that the pod's machine is off".into(),
            ],
            (Request::Isolate, None) => vec![
                "# make sure that this node's machine is off and stays off, or block the node in \
                 the firewall of every survivor"
                    .into(),
            ],
            (Request::AddSetting(line), _) => {
                let (key, value) = line.split_once(": ").unwrap_or((line, line));
                edit(format!("# add to {file}: {line}"), key, "until", value)
            }
            (Request::RemoveSetting(key), _) => {
                edit(format!("# remove from {file}: {key}"), key, "while", key)
            }
            (Request::Replace { host, ignore }, in_pod) => {
                let ignore =
                    pods::ignore_setting(ignore).map(|it| format!("# add to {file}: {it}"));
                if let Some((kubectl, namespace, _)) = in_pod.as_ref().filter(|_| is_managed) {
                    let claim = format!("data-{}", order.node);
                    let empty = pods::emptying(kubectl, namespace, &order.node, [claim.as_str()]);
                    return ignore.into_iter().chain(empty).collect();
                }
                let start = format!(
                    "# start a node with an empty disk in the same rack, with this in \
                     scylla.yaml: {REPLACE_KEY}: {host}"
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

    /// Returns a `cqlsh` command with the port, the role and the certificates that this program
    /// used. `cqlsh` asks for the password, unless a cqlshrc has it.
    fn cqlsh(&self, target: &Target<'_>, statements: &[String]) -> String {
        let access = &self.settings.access;
        let script = shell_word(&format!("{};", statements.join("; ")));
        let route = self.found.routes.get(target.node);
        let port = route.and_then(Route::cql_port).unwrap_or(access.cql_port);
        let Some((kubectl, namespace, _)) = &target.pod else {
            return self.cqlsh_here(without_port(target.node), port, &script);
        };
        if self.settings.has_identity {
            // The client's certificate is on this machine, not in the pod.
            let (pod, ports) = (shell_word(target.node), format!("{FORWARDED_PORT}:{port}"));
            let cqlsh = self.cqlsh_here("127.0.0.1", FORWARDED_PORT, &script);
            return format!(
                "{kubectl} port-forward -n {namespace} pod/{pod} {ports} & sleep 3; {cqlsh}; kill \
                 $!"
            );
        }
        let user = access.login.as_ref().map(|login| user_option(&login.user));
        // Within the pod, the connection does not leave the loopback interface.
        let (env, tls) =
            if access.tls.is_some() { ("env SSL_VALIDATE=false ", " --ssl") } else { ("", "") };
        let terminal = if user.is_some() { " -it" } else { "" };
        let user = user.unwrap_or_default();
        target.inside(terminal, &format!("{env}cqlsh 127.0.0.1 {port}{user}{tls} -e {script}"))
    }

    /// The same for a `cqlsh` on this machine.
    fn cqlsh_here(&self, host: &str, port: u16, script: &str) -> String {
        let Settings { access, cqlshrc, user, identity, ca, .. } = self.settings;
        let mut line = format!("cqlsh {} {port}", shell_word(host));
        line += &user.as_deref().map(user_option).unwrap_or_default();
        line += if access.tls.is_some() { " --ssl" } else { "" };
        if let Some(ca) = ca {
            line = format!("SSL_CERTFILE={} {line}", path_word(ca));
        }
        match (identity, cqlshrc) {
            // cqlsh takes a client's certificate only from a file of settings.
            (Some((cert, key)), _) => {
                let (cert, key) = (path_word(cert), path_word(key));
                line = format!(
                    "rc=$(mktemp) && printf '[ssl]\\nusercert = %s\\nuserkey = %s\\n' {cert} \
                     {key} > \"$rc\" && {line} --cqlshrc \"$rc\""
                );
            }
            (_, Some(path)) => drop(write!(line, " --cqlshrc {}", path_word(path))),
            _ => {}
        }
        format!("{line} -e {script}")
    }
}

fn user_option(user: &str) -> String {
    // A name that begins with a hyphen would be taken for an option.
    let option = if user.starts_with('-') { "--username=" } else { "-u " };
    format!(" {option}{}", shell_word(user))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::check::args::CheckArguments;
    use clap::{Args as _, FromArgMatches as _};
    use std::process::Command;

    /// Runs the lines for a pod of scylla-operator in bash. Returns each call of kubectl, with every
    /// argument in brackets.
    fn calls(request: Request) -> String {
        let command = CheckArguments::augment_args(clap::Command::new("check"));
        let matches = command.get_matches_from(["check", "--namespace", "x"]);
        let settings = Settings::new(&CheckArguments::from_arg_matches(&matches).unwrap(), None);
        let (namespace, container) = ("n $(s)".into(), "scylla".into());
        let found = Found {
            shell: Shell::Pod { namespace, container, options: String::new() },
            config_maps: [("db-0".into(), "scylla-config".into())].into(),
            ..Found::of_machines(Vec::new())
        };
        let order = NodeRequest { node: "db-0".into(), request, done: false };
        let lines = Commands { settings: &settings.unwrap(), found: &found, nodes: &found.nodes }
            .of(&order)
            .join("\n");
        let script = format!("kubectl() {{ printf '[%s]' \"$@\"; echo; }}\n{lines}");
        let output = Command::new("bash").args(["-ec", &script]).output().unwrap();
        assert!(output.status.success(), "{lines}");
        String::from_utf8(output.stdout).unwrap()
    }

    #[test]
    fn commands_for_a_pod_keep_text_as_text() {
        let requests = [
            Request::Cql(vec!["SELECT '\"$(id)`id`!'".into()]),
            Request::AddSetting("recovery_leader: 1a".into()),
            Request::Restart,
        ];
        expect_test::expect![[r#"
            [exec][-n][n $(s)][db-0][-c][scylla][--][cqlsh][127.0.0.1][9042][-e][SELECT '"$(id)`id`!';]
            [exec][-n][n $(s)][db-0][-c][scylla][--][bash][-c][until grep -qsF 1a /mnt/scylla-config/scylla.yaml; do sleep 2; done]
            [exec][-n][n $(s)][db-0][-c][scylla][--][bash][-c][nodetool drain; kill 1]
            [wait][-n][n $(s)][--for=condition=Ready=false][pod/db-0][--timeout=24h]
            [wait][-n][n $(s)][--for=condition=Ready=true][pod/db-0][--timeout=24h]
        "#]]
        .assert_eq(&requests.map(calls).concat());
    }
}
