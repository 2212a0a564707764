//! Formats the verdict as a table for people, and as JSON for programs.

use crate::readiness::{
    facts::{Facts, Progress},
    release::{Release, Rule},
    verdict::{Finding, Next, Node, Outcome, Quorum, Unanswered, Verdict, is_up},
};
use serde::Serialize;
use std::{fmt::Write as _, net::IpAddr};

/// The place where the user runs the commands for a node.
#[derive(Clone, Debug)]
pub enum Shell {
    /// On the machine of the node.
    Machine,
    /// In the container of a pod.
    Pod {
        /// The pod's namespace.
        namespace: String,
        /// The container of the server.
        container: String,
    },
}

/// The report on one cluster.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Report {
    cluster: Option<String>,
    outcome: Outcome,
    summary: String,
    quorum: Option<Quorum>,
    nodes: Vec<Line>,
    findings: Vec<Finding>,
    /// The exact command to run next, if there is one.
    next: Option<String>,
}

/// Describes one node in one line of the report's table. A field is `None` if the node did not
/// answer, or if its ScyllaDB release does not store that information.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Line {
    node: String,
    host_id: Option<String>,
    release: Option<String>,
    schema: Option<String>,
    topology: Option<String>,
    auth: Option<String>,
    views: Option<String>,
    /// How many of the other nodes that answered see it as `NORMAL` and up.
    seen_up_by: Option<usize>,
    asked: usize,
    /// Why the node did not answer, or what is wrong with its REST API.
    remark: Option<String>,
}

const HEADINGS: [&str; 7] = ["NODE", "RELEASE", "SCHEMA", "TOPOLOGY", "AUTH", "VIEWS", "UP"];

impl Report {
    /// Creates the report on these nodes.
    pub fn new(nodes: &[Node], verdict: Verdict, api_port: u16, shell: &Shell) -> Self {
        let asked = nodes.iter().find(|node| node.api.complaint.is_none());
        let next = verdict.next.zip(asked).map(|(Next::UpgradeTopology, node)| {
            // By default the REST API listens on 127.0.0.1 alone.
            let address = match (shell, &node.api.mode, node.name.parse()) {
                (Shell::Machine, Some(_), Ok(IpAddr::V6(address))) => format!("[{address}]"),
                (Shell::Machine, Some(_), _) => node.name.clone(),
                _ => "127.0.0.1".to_owned(),
            };
            let post = format!(
                "curl -sS -X POST http://{address}:{api_port}/storage_service/raft_topology/upgrade"
            );
            match shell {
                Shell::Machine => post,
                Shell::Pod { namespace, container } => {
                    format!("kubectl exec -n {namespace} {} -c {container} -- {post}", node.name)
                }
            }
        });
        Self {
            cluster: nodes.iter().find_map(|node| Some(node.answer.as_ref().ok()?.cluster.clone())),
            outcome: verdict.outcome,
            summary: verdict.summary,
            quorum: verdict.quorum,
            nodes: nodes.iter().map(|node| Line::new(node, nodes)).collect(),
            findings: verdict.findings,
            next,
        }
    }

    /// Returns the outcome, on which the exit code depends.
    pub fn outcome(&self) -> Outcome {
        self.outcome
    }

    /// Returns the report as text for people.
    pub fn text(&self) -> String {
        let mut text =
            self.cluster.as_ref().map(|name| format!("cluster {name}\n\n")).unwrap_or_default();
        let rows: Vec<_> = [HEADINGS.map(str::to_owned).to_vec()]
            .into_iter()
            .chain(self.nodes.iter().map(Line::cells))
            .collect();
        for line in aligned(&rows) {
            let _ = writeln!(text, "{line}");
        }
        if let Some(Quorum { up, voters }) = self.quorum {
            let _ = writeln!(text, "\nquorum: {up} of {voters} voters of group 0 are seen up");
        }
        let _ = writeln!(text, "\n{}", self.summary);
        for Finding { nodes, message, .. } in &self.findings {
            let about = if nodes.is_empty() || nodes.len() == self.nodes.len() {
                "all nodes".to_owned()
            } else {
                nodes.join(", ")
            };
            let _ = writeln!(text, "- {about}: {message}");
        }
        if let Some(command) = &self.next {
            let _ = writeln!(
                text,
                "\nNext, on one node, once:\n\n  {command}\n\nBefore you run this command, make \
                 sure that nobody changes the schema and that no repair runs. Do not add, replace, \
                 remove or start a node in the 2 minutes before the command, or while it runs. A \
                 node that is still starting would be left out of the cluster permanently."
            );
            let _ = writeln!(
                text,
                "Afterwards, run this check again. Do not add, replace or remove nodes until one \
                 minute after the last node has moved its topology to Raft."
            );
        }
        text
    }
}

/// Formats the rows of a table. The first row has the headings.
///
/// If a node did not answer, its row has only two cells: the name of the node, and the reason. The
/// reason may extend over all columns. So such a row affects the width of the first column only.
pub fn aligned(rows: &[Vec<String>]) -> Vec<String> {
    let columns = rows.first().map_or(0, Vec::len);
    let names = rows.iter().filter_map(|row| row.first()).map(String::len).max();
    let width = |column| {
        let whole = rows.iter().filter(|row| row.len() == columns);
        whole.filter_map(|row| row.get(column)).map(String::len).max()
    };
    let widths: Vec<_> = std::iter::once(names)
        .chain((1..columns).map(width))
        .map(Option::unwrap_or_default)
        .collect();
    let line = |row: &Vec<String>| {
        let cells = row.iter().zip(&widths).map(|(cell, &width)| format!("{cell:width$}"));
        cells.collect::<Vec<_>>().join("  ").trim_end().to_owned()
    };
    rows.iter().map(line).collect()
}

impl Line {
    fn new(node: &Node, all: &[Node]) -> Self {
        let others = || {
            all.iter()
                .filter(|other| other.name != node.name)
                .filter_map(|other| other.answer.as_ref().ok())
        };
        let sees = |host| {
            others().filter(|facts| facts.members.iter().any(|member| is_up(member, host))).count()
        };
        let facts = node.answer.as_ref().ok();
        let remark = match &node.answer {
            Ok(_) => node.api.complaint.clone(),
            Err(Unanswered::NoRights(_)) => Some("may not read the system keyspace".into()),
            Err(Unanswered::Other(why)) => Some(why.clone()),
        };
        let moves = facts.is_some_and(|facts| moves_topology(&facts.version));
        let word = |of: fn(&Facts) -> &Progress| facts.and_then(|facts| word(of(facts)));
        Self {
            node: node.name.clone(),
            host_id: node.host_id.map(|id| id.to_string()),
            release: facts.map(|facts| {
                facts
                    .version
                    .parse::<Release>()
                    .map_or_else(|()| facts.version.clone(), |it| it.to_string())
            }),
            schema: word(|facts| &facts.schema),
            topology: word(|facts| &facts.topology).filter(|_| moves),
            auth: word(|facts| &facts.auth).filter(|_| moves),
            views: word(|facts| &facts.views).filter(|_| moves),
            seen_up_by: node.host_id.map(sees),
            asked: others().count(),
            remark,
        }
    }

    /// Returns the cells of the node's row. If the node did not answer, these are its name and the
    /// reason.
    fn cells(&self) -> Vec<String> {
        let Some(release) = &self.release else {
            return vec![
                self.node.clone(),
                format!("unknown: {}", self.remark.as_deref().unwrap_or_default()),
            ];
        };
        let or_dash = |cell: &Option<String>| cell.clone().unwrap_or_else(|| "-".into());
        let seen = self
            .seen_up_by
            .map_or_else(|| "-".into(), |count| format!("{count} of {}", self.asked));
        let up = self.remark.as_ref().map_or(seen.clone(), |remark| format!("{seen}  {remark}"));
        vec![
            self.node.clone(),
            release.clone(),
            or_dash(&self.schema),
            or_dash(&self.topology),
            or_dash(&self.auth),
            or_dash(&self.views),
            up,
        ]
    }
}

/// Whether the topology can be on Raft in this release. Unknown releases are assumed to allow it.
fn moves_topology(version: &str) -> bool {
    let rule = version.parse::<Release>().ok().and_then(Release::rule);
    !matches!(rule, Some(Rule::Move { topology: false, .. }))
}

fn word(progress: &Progress) -> Option<String> {
    match progress {
        Progress::NotYet => Some("not yet".into()),
        Progress::Moving(_) => Some("moving".into()),
        Progress::Raft => Some("Raft".into()),
        Progress::Recovery => Some("recovery".into()),
        Progress::Absent => None,
    }
}
