//! Where a printed command runs: on a node's machine, or in its pod.

use super::pods;
use crate::{scylla::instance::command_settings::Shell, text::shell_word};
use std::net::Ipv6Addr;

/// The port of the REST API that `nodetool` uses unless it is given another.
const API_PORT: u16 = 10_000;

/// Where the commands for one node run.
pub(crate) struct Target<'a> {
    pub node: &'a str,
    /// The address at which the REST API answered from here, if it did.
    api_host: Option<&'a str>,
    api_port: u16,
    /// `kubectl` with its options, the namespace and the container, if the node runs in a pod.
    pub pod: Option<(String, String, String)>,
}

impl<'a> Target<'a> {
    pub fn new(name: &'a str, has_open_api: bool, api_port: u16, shell: &Shell) -> Self {
        let pod = match shell {
            Shell::Pod { namespace, container, options } if pods::is_pod(name) => {
                Some((format!("kubectl{options}"), shell_word(namespace), shell_word(container)))
            }
            _ => None,
        };
        let api_host = (has_open_api && pod.is_none()).then(|| without_port(name));
        Self { node: name, api_host, api_port, pod }
    }

    /// Returns the command so that it runs in the node's pod, if it has one.
    pub fn inside(&self, terminal: &str, command: &str) -> String {
        let Some((kubectl, namespace, container)) = &self.pod else { return command.to_owned() };
        let pod = shell_word(self.node);
        format!("{kubectl} exec{terminal} -n {namespace} {pod} -c {container} -- {command}")
    }

    pub fn post(&self, path: &str) -> String {
        self.rest("POST", path)
    }

    /// Returns the command that sends a request. By default the API listens on 127.0.0.1 alone.
    pub fn rest(&self, method: &str, path: &str) -> String {
        let host = match self.api_host {
            Some(host) if host.parse::<Ipv6Addr>().is_ok() => format!("[{host}]"),
            host => host.unwrap_or("127.0.0.1").to_owned(),
        };
        let url = shell_word(&format!("http://{host}:{}{path}", self.api_port));
        self.inside("", &format!("curl -sS -X {method} {url}"))
    }

    /// Returns `nodetool` with these arguments, for the machine or the container of the node.
    pub fn nodetool(&self, arguments: &str) -> String {
        let host = self.api_host.map(|host| format!(" -h {}", shell_word(host)));
        let port = (self.api_port != API_PORT).then(|| format!(" -p {}", self.api_port));
        format!("nodetool{}{} {arguments}", host.unwrap_or_default(), port.unwrap_or_default())
    }
}

/// Returns the host of a node that is named `HOST`, `HOST:PORT` or `[HOST]:PORT`.
pub(super) fn without_port(name: &str) -> &str {
    let host = name.rsplit_once(':').filter(|_| name.parse::<Ipv6Addr>().is_err());
    host.map_or(name, |(host, _)| host.trim_matches(['[', ']']))
}
