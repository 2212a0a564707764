//! `ok-to-stop` and `ok-to-remove`: finds the nodes that the user means, and prints the answer.

use super::args::{Remove, Stop};
use crate::{
    cli::{
        connection::{
            chosen::{in_place, named},
            source::{ClusterReading, Purpose, Source},
        },
        options::stop_check::StopCheckOptions,
        terminal::{self, Output, text_width, wrapped},
    },
    crd::Consistency,
    error::Error,
    kubernetes::observe::next_pod::NextPod,
    scylla::{
        cluster::view::View,
        findings::{self, STUCK_AFTER},
        stop_check::{
            self, StopCheck,
            verdict::{StopCode, StopReason, Verdict, WarningCode},
        },
    },
    text::{listed, printable, printable_json, span},
};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use std::{collections::BTreeSet, time::Duration};
use tokio::time::{Instant, sleep};
use uuid::Uuid;

/// The pause between two readings of `--wait`.
const ASK_EVERY: Duration = Duration::from_secs(1);

#[derive(Clone, Copy)]
pub(crate) enum Question<'a> {
    Stop(&'a Stop),
    Remove(&'a Remove),
}

struct Answer {
    hosts: BTreeSet<Uuid>,
    /// The pods that would stop, and whose nodes are not down already.
    running_pods: Vec<String>,
    /// The subject of the question, as in `stop 10.0.0.1`.
    deed: String,
    verdict: Verdict,
    /// When the facts were read.
    at: Timestamp,
}

/// Prints the answer. Returns exit code 0 for yes, and 1 for no.
pub(crate) async fn answer(
    mut source: Source,
    question: Question<'_>,
    output: Output,
) -> Result<u8, Error> {
    let (began, wait) = (Instant::now(), question.options().wait.filter(|_| source.is_live()));
    let mut told = None;
    let answer = loop {
        let mut clusters = source.read(Purpose::StopCheck).await?;
        for cluster in clusters.iter_mut().filter(|_| matches!(question, Question::Remove(_))) {
            source.add_volumes(cluster).await;
        }
        let mut answer = question.judge(&clusters, &source).await?;
        let is_drain = matches!(question, Question::Stop(stop) if stop.drain);
        answer.add_next_pods(&source, is_drain).await;

        let Some(StopReason { message, .. }) = answer.verdict.reasons.first() else {
            break answer;
        };
        if wait.is_none_or(|wait| began.elapsed() + ASK_EVERY >= wait) {
            break answer;
        }
        if told.replace(message.clone()).as_ref() != Some(message) {
            eprintln!("Not yet: {}", printable(message));
        }
        sleep(ASK_EVERY).await;
    };
    terminal::write(&if output == Output::Json {
        answer.json()
    } else {
        answer.text(source.is_live())
    });
    Ok((!answer.verdict.reasons.is_empty()).into())
}

impl Answer {
    async fn add_next_pods(&mut self, source: &Source, is_drain: bool) {
        for next in source.next_pods(&self.running_pods, is_drain).await {
            match next {
                NextPod::Returns => {}
                NextPod::Blocked(reason) => self.verdict.refuse(StopCode::Unhealthy, reason),
                NextPod::Unknown(reason) => self.verdict.warn(WarningCode::Configuration, reason),
            }
        }
    }

    fn json(&self) -> String {
        let Verdict { reasons, covers, warnings } = &self.verdict;
        let is_ok = reasons.is_empty();
        let covers = if is_ok { &covers[..] } else { &[] };
        let report = serde_json::json!({
            "ok": is_ok, "hosts": self.hosts, "reasons": reasons,
            "covers": covers, "notCovered": warnings, "time": self.at,
        });
        printable_json(&format!("{report:#}\n"))
    }

    fn text(&self, is_live: bool) -> String {
        let (Self { deed, verdict, at, .. }, width) = (self, text_width());
        let (line, item) = (
            |text: &str| wrapped(text, "", "  ", width),
            |text: &str| wrapped(text, "- ", "  ", width),
        );
        let mut text;
        if verdict.reasons.is_empty() {
            text = line(&format!("yes: you may {deed}."));
            text.extend(verdict.covers.iter().map(|it| item(it)));
            text.extend(verdict.warnings.first().map(|_| line("Not covered:")));
            text.extend(verdict.warnings.iter().map(|it| item(&it.message)));
        } else {
            text = line(&format!("no: do not {deed} now."));
            text.extend(verdict.reasons.iter().map(|it| item(&it.message)));
        }
        if !is_live {
            text += &line(&format!(
                "These facts were saved {} ago, at {at:.0}. Ask the cluster before you act.",
                span(*at, Timestamp::now())
            ));
        }
        text
    }
}

impl Question<'_> {
    const fn options(&self) -> &StopCheckOptions {
        match self {
            Self::Stop(Stop { options, .. }) | Self::Remove(Remove { options, .. }) => options,
        }
    }

    /// Answers for the one cluster that has the nodes.
    async fn judge(self, clusters: &[ClusterReading], source: &Source) -> Result<Answer, Error> {
        let (mut answers, mut mistake) = (Vec::new(), None);
        for cluster in clusters {
            let Some(view) = cluster.view() else {
                let deed =
                    if matches!(self, Self::Stop(_)) { "stop any node" } else { "remove any node" };
                let verdict = stop_check::doubts(&findings::of_unread(&cluster.cluster_facts));
                answers.push(Answer {
                    hosts: BTreeSet::new(),
                    running_pods: Vec::new(),
                    deed: deed.into(),
                    verdict,
                    at: cluster.cluster_facts.at,
                });
                continue;
            };
            match self.hosts(&view, source).await {
                Ok(hosts) => answers.push(self.of(&view, hosts, source)),
                Err(why) => mistake = Some(why),
            }
        }
        // Without an answer of any node, a cluster seems to have every name.
        if answers.iter().any(|answer| !answer.hosts.is_empty()) {
            answers.retain(|answer| !answer.hosts.is_empty());
        }
        if answers.len() > 1 && !answers[0].hosts.is_empty() {
            return Err(Error::mistake("several clusters have such nodes; name the pods instead"));
        }
        answers.pop().ok_or_else(|| Error::mistake(printable(&mistake.unwrap_or_default())))
    }

    fn of(self, view: &View<'_>, hosts: BTreeSet<Uuid>, source: &Source) -> Answer {
        let StopCheckOptions { consistency, ignore_keyspace, .. } = self.options();
        let allowed = if let Self::Stop(stop) = self { &stop.allow[..] } else { &[] };
        // A user who allows a finding may have seen it with a shorter --stuck-after.
        let findings = &findings::of(
            view,
            if allowed.is_empty() { STUCK_AFTER } else { SignedDuration::ZERO },
        );

        // A removal lasts, so it gets none of the exceptions that the object makes for a stop.
        let (mut levels, mut ignored, mut allowed) =
            (consistency, ignore_keyspace.clone(), allowed.to_vec());
        if let (Self::Stop(_), Some(needs)) = (self, &source.client_needs) {
            if *levels == Consistency::USUAL {
                levels = &needs.consistency;
            }
            ignored.extend(needs.ignore_keyspaces.clone());
            allowed.extend(needs.allowed());
        }

        let gate = StopCheck { view, findings, levels, ignored: &ignored, allowed: &allowed };
        let mut names: Vec<_> = hosts.iter().map(|host| view.name(*host)).collect();
        names.sort();
        let (verb, verdict) = match (self, hosts.first()) {
            (Self::Remove(_), Some(&host)) => {
                let mut verdict = gate.removal(host);
                verdict.covers.push("It can then never return.".into());
                verdict.covers.push(how_to_remove(view, host));
                ("remove", verdict)
            }
            _ => ("stop", gate.stop(&hosts)),
        };

        let running = view.those(|member| {
            matches!(self, Self::Stop(_))
                && hosts.contains(&member.host_id)
                && !member.state.is_dead()
                && view.cluster_facts.pods.contains_key(&member.node)
        });
        Answer {
            running_pods: running.iter().map(|member| member.node.clone()).collect(),
            hosts,
            deed: format!("{verb} {}", listed(&names)),
            verdict,
            at: view.cluster_facts.at,
        }
    }

    /// Returns the hosts that the question is about.
    async fn hosts(self, view: &View<'_>, source: &Source) -> Result<BTreeSet<Uuid>, String> {
        let list = match self {
            Self::Stop(stop) if stop.nodes.is_empty() => {
                return in_place(&view.members, stop.data_center.as_deref(), stop.rack.as_deref());
            }
            Self::Stop(Stop { nodes, .. }) => nodes.as_slice(),
            Self::Remove(Remove { host, .. }) => std::slice::from_ref(host),
        };
        named(view, source, list).await
    }
}

fn how_to_remove(view: &View<'_>, host: Uuid) -> String {
    let Some(member) = view.member(host).filter(|member| !member.state.is_dead()) else {
        if !view.cluster_facts.pods.is_empty() {
            return format!("It is down, so run: kubectl group0 recover --lost {host} --shrink");
        }
        return format!("Run this on a node that is up: nodetool removenode {host}");
    };

    if view.cluster_facts.pods.contains_key(&member.node) {
        return format!("It is up, so run: kubectl group0 decommission {}", member.node);
    }
    "It is up, so run this on it: nodetool decommission".into()
}
