//! Formats the verdict as a table for people, and as JSON for programs.

use crate::{
    cli::{
        options::commands::{self, plan_of_upgrade},
        terminal::{self, table, wrapped},
    },
    crd::Protection,
    plan::{
        finding::{FindingSummary, Outcome},
        quorum::Quorum,
    },
    scylla::{
        cluster::upgrade_path::{self, Leg, usual_end},
        facts::{
            answer::{Node, ReadFailure},
            node::{Facts, Migration},
            quorum::Gossip,
        },
        instance::command_settings::Shell,
        procedure::{commands::has_open_api, target::Target},
        readiness::verdict::{Next, Verdict},
        release::{Release, Rule},
    },
    text::{
        counted, listed, printable,
        runbook::{Deployment, Runbook},
    },
};
use serde::Serialize;
use std::{collections::BTreeMap, fmt::Write as _};

/// The report on one cluster.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub struct CheckReport {
    cluster: Option<String>,
    outcome: Outcome,
    summary: String,
    quorum: Option<Quorum>,
    nodes: Vec<Line>,
    findings: Vec<FindingSummary>,
    notes: Vec<FindingSummary>,
    /// Our command that ends all findings, or that shows how to.
    command: Option<String>,
    /// The request that moves the topology by hand, if nothing prevents it.
    next: Option<String>,
    /// The version upgrades that lead to the newest feature release.
    route: Vec<Leg>,
    /// The command that shows the plan of the first jump.
    route_command: Option<String>,
    /// What `spec.rollout` would guard in these pods.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) protection: Vec<Protection>,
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
    /// How many other nodes see it as `NORMAL` and up.
    seen_up_by: Option<usize>,
    /// How many other nodes have said which nodes they see.
    asked: usize,
    /// Why the node did not answer, or what is wrong with its REST API.
    remark: Option<String>,
}

const HEADINGS: [&str; 7] = ["NODE", "RELEASE", "SCHEMA", "TOPOLOGY", "AUTH", "VIEWS", "UP"];

/// In a larger cluster, more than [`ALIKE_MAX`] nodes with equal cells share a row.
const ROWS_MAX: usize = 24;
const ALIKE_MAX: usize = 3;

impl CheckReport {
    /// Creates the report on these nodes.
    pub fn new(nodes: &[Node], verdict: Verdict, api_port: u16, shell: &Shell) -> Self {
        let nodes: Vec<_> =
            nodes.iter().filter(|it| !matches!(it.answer, Err(ReadFailure::NoMember(_)))).collect();
        let usable = nodes.iter().filter(|node| node.api.complaint.is_none());
        let asked = usable.min_by_key(|node| node.api.mode.is_none());
        let next = verdict.next.zip(asked).map(|(Next::UpgradeTopology, node)| {
            Target::new(&node.name, has_open_api(node), api_port, shell)
                .post("/storage_service/raft_topology/upgrade")
        });
        let gossip = Gossip::of(nodes.iter().filter_map(|node| node.answer.as_ref().ok()));
        // A cluster with other troubles must not change its release.
        let is_curable = verdict.outcome == Outcome::Todo
            && verdict.findings.iter().all(|it| it.code.is_ended_by_upgrade())
            && nodes.iter().flat_map(|it| &it.answer).all(|it| !it.is_group0_node());
        let may_go_on = verdict.outcome == Outcome::Ready || is_curable;
        let deployment =
            if matches!(shell, Shell::Machine) { Deployment::Machines } else { Deployment::Pods };
        let page = Runbook::Upgrade.page(deployment);
        let answers = nodes.iter().filter_map(|it| it.answer.as_ref().ok()).filter(|_| may_go_on);
        Self {
            cluster: nodes.iter().find_map(|node| Some(node.answer.as_ref().ok()?.cluster.clone())),
            outcome: verdict.outcome,
            summary: verdict.summary,
            quorum: verdict.quorum,
            nodes: nodes.iter().map(|node| Line::new(node, &gossip)).collect(),
            findings: verdict.findings,
            notes: verdict.notes,
            next,
            route: upgrade_path::of(answers, usual_end(), !matches!(shell, Shell::Machine)),
            route_command: None,
            protection: Vec::new(),
            command: is_curable.then(|| format!("group0-operator explain {page}")),
        }
    }

    /// For a cluster on machines, which `upgrade` reaches with the options of this command.
    pub(super) fn add_commands(&mut self) {
        self.command = self.command.as_ref().map(|_| commands::upgrade());
        self.route_command = self.route.first().map(|it| plan_of_upgrade(it.to));
    }

    /// Returns the outcome, on which the exit code depends.
    pub fn outcome(&self) -> Outcome {
        self.outcome
    }

    /// Returns the report as text for people.
    pub fn text(&self, width: usize) -> String {
        let mut text = title(self.cluster.as_deref());
        let mut rows = vec![HEADINGS.map(str::to_owned).to_vec()];
        rows.extend(summarized(self.nodes.iter().map(Line::cells).collect()));
        let paragraph = |text: &str| "\n".to_owned() + &wrapped(text, "", "", width);
        text += &table(&rows, width);
        if rows.len() <= self.nodes.len() {
            text += "-o json lists each node.\n";
        }
        if let Some(Quorum { up, voters }) = self.quorum {
            let _ = writeln!(text, "\nquorum: {up} of {voters} voters of group 0 take part");
        }
        text += &paragraph(&self.summary);
        text.extend(self.findings.iter().map(|finding| self.line(finding, width)));
        if !self.notes.is_empty() {
            text += "\nNotes:\n";
            text.extend(self.notes.iter().map(|finding| self.line(finding, width)));
        }
        if !self.protection.is_empty() {
            text += "\nWith spec.rollout of a Group0Upgrade:\n";
            text += &terminal::protection(&self.protection, width);
        }
        // The summary names a single jump.
        if self.route.len() > 1 {
            let _ = writeln!(text, "\nThe upgrade path to {}:", usual_end());
            text.extend(
                self.route
                    .iter()
                    .zip(1..)
                    .map(|(leg, number)| wrapped(&format!("{number}. {leg}"), "", "   ", width)),
            );
            text.extend(
                self.route_command
                    .iter()
                    .map(|it| format!("The plan of the first version upgrade:\n  {it}\n")),
            );
        }
        if let Some(command) = &self.command {
            let _ = writeln!(
                text,
                "\nNext, let group0 do what is left. It shows its plan, and asks first:\n\n  {}",
                printable(command)
            );
        }
        if let Some(command) = &self.next {
            let _ = writeln!(
                text,
                "\nOr by hand, without its checks, on one node, once:\n\n  {command}"
            );
            text += &paragraph(
                "Before you run this command, make sure that nobody changes the schema, that no repair \
                 runs, and that `nodetool status` shows no node that leaves. Do not add, replace, \
                 remove or start a node in the 2 minutes before the command, or while it runs. A \
                 node that is still starting would be left out of the cluster permanently.",
            );
            text += &paragraph(
                "Afterwards, run this check again. Do not add, replace or remove nodes until one \
                 minute after the last node has upgraded its topology to Raft.",
            );
        }
        text
    }

    fn line(&self, FindingSummary { nodes, message, .. }: &FindingSummary, width: usize) -> String {
        let are_all = nodes.is_empty()
            || (nodes.len() == self.nodes.len()
                && self.nodes.iter().all(|it| nodes.contains(&it.node)));
        let about = if are_all {
            "all nodes".to_owned()
        } else if nodes.len() > ROWS_MAX {
            listed(nodes)
        } else {
            nodes.join(", ")
        };
        wrapped(&format!("{about}: {message}"), "- ", "  ", width)
    }
}

/// Joins the rows of a large cluster that differ only in the name of their node.
fn summarized(rows: Vec<Vec<String>>) -> Vec<Vec<String>> {
    if rows.len() <= ROWS_MAX {
        return rows;
    }

    let mut groups = BTreeMap::<&[String], Vec<&Vec<String>>>::new();
    for row in &rows {
        groups.entry(&row[1..]).or_default().push(row);
    }

    let mut summary = Vec::new();
    for (cells, alike) in groups {
        if alike.len() > ALIKE_MAX {
            summary.push([&[counted(alike.len(), "node")], cells].concat());
        } else {
            summary.extend(alike.into_iter().cloned());
        }
    }
    summary
}

/// Returns the first lines of a text about the cluster with this name.
pub(super) fn title(cluster: Option<&str>) -> String {
    cluster
        .filter(|it| !it.is_empty())
        .map_or_default(|name| format!("cluster {}\n\n", printable(name)))
}

impl Line {
    fn new(node: &Node, gossip: &Gossip) -> Self {
        let (seen_up_by, asked) = gossip.others(node.host_id.unwrap_or_default());
        let facts = node.answer.as_ref().ok();
        let remark = match &node.answer {
            Ok(_) => node.api.complaint.clone(),
            Err(ReadFailure::NoRights(_)) => Some("may not read the system keyspace".into()),
            Err(why) => Some(why.to_string()),
        };
        let moves = facts.is_some_and(|facts| moves_topology(&facts.version));
        let word = |of: fn(&Facts) -> &Migration| facts.and_then(|facts| word(of(facts)));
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
            seen_up_by: node.host_id.map(|_| seen_up_by),
            asked,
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
            .filter(|_| self.asked > 0)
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

fn word(progress: &Migration) -> Option<String> {
    match progress {
        Migration::NotYet => Some("not yet".into()),
        Migration::Moving(_) => Some("moving".into()),
        Migration::Raft => Some("Raft".into()),
        Migration::Recovery => Some("recovery".into()),
        Migration::Unknown => Some("unknown".into()),
        Migration::Absent => None,
    }
}
