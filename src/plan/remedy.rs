//! What a person can do about a cause. The code that finds a cause chooses its remedy, and
//! [`ordered`] decides which remedies a person sees, and in which order.

use crate::{
    crd::{NextStep, RemedyKind},
    text::listed,
};
use k8s_openapi::{apimachinery::pkg::apis::meta::v1::Time, jiff::Timestamp};

/// One thing that a person can do.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Remedy {
    pub(crate) kind: RemedyKind,
    pub(crate) text: String,
    command: Option<Command>,
    until: Option<Timestamp>,
    role: Role,
}

/// The planners do not know the name of their object, so it is added when a command is shown.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Command {
    /// The words after `kubectl group0`, and the options that follow the name of the object.
    Plugin(String, &'static str),
    /// The words after `kubectl`, without the namespace.
    Kubectl(&'static str, String),
    /// A whole line for a shell.
    Line(String),
}

/// The part of a remedy in the audit of [`ordered`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Role {
    Plain,
    /// It takes back a change that may be the cause of an outage.
    Revert,
    /// It treats a node as permanently lost.
    GivesUpNode,
}

/// The observation that lets a remedy give a node up. Silence alone is none.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Evidence {
    /// Its volume is deleted, or its pod has got another one.
    LostVolume,
    /// Its server has started with an empty disk.
    EmptyDisk,
    /// The Kubernetes node of its local volume is deleted or out of service.
    LostKubernetesNode,
    /// It was down for so long that its start could bring deleted rows back.
    ExpiredTombstones,
    /// The cluster has excluded it, so that it can never start again.
    Excluded,
}

impl Evidence {
    const fn text(self) -> &'static str {
        match self {
            Self::LostVolume => "has lost its volume",
            Self::EmptyDisk => "has started with an empty disk",
            Self::LostKubernetesNode => "has lost the Kubernetes node of its local volume",
            Self::ExpiredTombstones => "could bring deleted rows back if it started again",
            Self::Excluded => "is excluded from the cluster",
        }
    }
}

impl Remedy {
    pub(crate) fn new(kind: RemedyKind, text: impl Into<String>) -> Self {
        Self { kind, text: text.into(), command: None, until: None, role: Role::Plain }
    }

    pub(crate) fn wait(text: impl Into<String>) -> Self {
        Self::new(RemedyKind::Wait, text)
    }

    pub(crate) fn wait_until(until: Timestamp) -> Self {
        // The API server keeps whole seconds.
        let until = Timestamp::from_second(until.as_second()).unwrap_or(until);
        Self { until: Some(until), ..Self::wait(format!("wait until {until:.0}")) }
    }

    pub(crate) fn look(text: impl Into<String>) -> Self {
        Self::new(RemedyKind::Look, text)
    }

    pub(crate) fn change(text: impl Into<String>) -> Self {
        Self::new(RemedyKind::Change, text)
    }

    pub(crate) fn revert(text: impl Into<String>) -> Self {
        Self { role: Role::Revert, ..Self::change(text) }
    }

    /// Returns an irreversible step of a procedure, such as its approval.
    pub(crate) fn irreversible(text: impl Into<String>) -> Self {
        Self::new(RemedyKind::Irreversible, text)
    }

    /// Returns the replacement of a node, which is named by its pod or its host id.
    pub(crate) fn replace(node: &str, evidence: Evidence) -> Self {
        let step = match evidence {
            Evidence::Excluded => "Replace it",
            Evidence::ExpiredTombstones => {
                "Unless no client has deleted rows since its stop, replace it"
            }
            _ => "Unless you can bring its data back, replace it",
        };

        let text = format!(
            "{node} {}. {step}. The command shows its plan, and asks first",
            evidence.text()
        );
        let remedy = Self::irreversible(text).plugin(format!("recover --lost {node}"));
        Self { role: Role::GivesUpNode, ..remedy }
    }

    /// Returns the recovery from the loss of several nodes, or of the majority.
    fn recover(lost: &[(&str, Evidence)]) -> Self {
        let mut sentences: Vec<_> =
            lost.iter().map(|(node, evidence)| format!("{node} {}", evidence.text())).collect();
        sentences.push(
            "If these nodes cannot return safely, recover the cluster without them. The command \
             shows its plan, and asks first"
                .into(),
        );

        let names: Vec<_> = lost.iter().map(|(node, _)| *node).collect();
        let command = format!("recover --lost {}", names.join(","));
        Self { role: Role::GivesUpNode, ..Self::irreversible(sentences.join(". ")).plugin(command) }
    }

    /// Returns the remedy for a pod that does not serve, although nothing names a cause.
    pub(crate) fn examine(pod: &str) -> Self {
        let text = format!("no remedy is known for {pod}. Read its events and its log");
        Self::new(RemedyKind::Unknown, text).describing(pod)
    }

    pub(crate) fn plugin(self, words: impl Into<String>) -> Self {
        self.plugin_with(words, "")
    }

    pub(crate) fn plugin_with(self, words: impl Into<String>, options: &'static str) -> Self {
        Self { command: Some(Command::Plugin(words.into(), options)), ..self }
    }

    pub(crate) fn kubectl(self, verb: &'static str, arguments: impl Into<String>) -> Self {
        Self { command: Some(Command::Kubectl(verb, arguments.into())), ..self }
    }

    pub(crate) fn describing(self, pod: &str) -> Self {
        self.kubectl("describe", format!("pod/{pod}"))
    }

    pub(crate) fn running(self, line: impl Into<Option<String>>) -> Self {
        Self { command: line.into().map(Command::Line), ..self }
    }

    /// Returns the entry of the status. `object` has the namespace and the name of the `Group0Upgrade`.
    /// Without one, no command of kubectl can help.
    pub(crate) fn shown(self, object: Option<(&str, &str)>) -> NextStep {
        let command = self.command.and_then(|command| match (command, object) {
            (Command::Line(line), _) => Some(line),
            (Command::Plugin(words, options), Some((namespace, name))) => {
                Some(format!("kubectl group0 {words} -n {namespace} {name}{options}"))
            }
            (Command::Kubectl(verb, arguments), Some((namespace, _))) => {
                Some(format!("kubectl {verb} -n {namespace} {arguments}"))
            }
            (_, None) => None,
        });

        NextStep { kind: self.kind, text: self.text, command, until: self.until.map(Time) }
    }
}

/// Returns the remedy for the members that are down. Each comes with the evidence of its loss, if there is any.
pub(crate) fn of_outage(down: &[(String, Option<Evidence>)], lacks_quorum: bool) -> Option<Remedy> {
    let lost: Vec<_> =
        down.iter().filter_map(|(node, evidence)| Some((node.as_str(), (*evidence)?))).collect();
    let may_return: Vec<_> =
        down.iter().filter(|(_, evidence)| evidence.is_none()).map(|(node, _)| node).collect();

    // Each node that returns may restore the majority, which is better than any recovery.
    if lacks_quorum && !may_return.is_empty() {
        let text = format!(
            "bring {} back, which may restore the majority. To see the cause of the outage, and \
             what to do after a permanent loss",
            listed(&may_return)
        );
        return Some(Remedy::look(text).plugin("health"));
    }

    match lost[..] {
        [] => None,
        [(node, evidence)] if !lacks_quorum => Some(Remedy::replace(node, evidence)),
        _ => Some(Remedy::recover(&lost)),
    }
}

/// Returns the remedies in the order in which a person should follow them: first what changes
/// something, and then what only shows more. Remedies of the same rank keep their order, so pass
/// the remedy of a cause before those of its effects.
///
/// No node is given up while a revert is open. A wait, or a remedy that is unknown, stays only if
/// there is nothing better to do, and then only the first.
pub(crate) fn ordered(candidates: impl IntoIterator<Item = Remedy>) -> Vec<Remedy> {
    let mut remedies: Vec<Remedy> = Vec::new();
    for candidate in candidates {
        let is_same = |known: &Remedy| {
            known.text == candidate.text
                || (known.command.is_some()
                    && (&known.command, known.kind) == (&candidate.command, candidate.kind))
        };
        if !remedies.iter().any(is_same) {
            remedies.push(candidate);
        }
    }

    if remedies.iter().any(|remedy| remedy.role == Role::Revert) {
        remedies.retain(|remedy| remedy.role != Role::GivesUpNode);
    }
    remedies.sort_by_key(rank);

    let best = remedies.first().map(rank);
    remedies.retain(|remedy| rank(remedy) <= Rank::Look || Some(rank(remedy)) == best);
    if best > Some(Rank::Look) {
        remedies.truncate(1);
    }
    remedies
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Rank {
    Revert,
    Action,
    Look,
    Unknown,
    Wait,
}

fn rank(remedy: &Remedy) -> Rank {
    match remedy.kind {
        _ if remedy.role == Role::Revert => Rank::Revert,
        RemedyKind::Change | RemedyKind::Irreversible => Rank::Action,
        RemedyKind::Look => Rank::Look,
        RemedyKind::Unknown => Rank::Unknown,
        RemedyKind::Wait => Rank::Wait,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn kinds(candidates: &[Remedy]) -> Vec<RemedyKind> {
        ordered(candidates.to_vec()).iter().map(|remedy| remedy.kind).collect()
    }

    #[test]
    fn no_node_is_given_up_while_a_revert_is_open() {
        let (replace, revert) =
            (Remedy::replace("db-1", Evidence::LostVolume), Remedy::revert("a"));

        assert_eq!(ordered([replace.clone(), revert.clone()]), [revert]);
        assert_eq!(ordered([replace.clone(), Remedy::change("b")])[0], replace);
    }

    #[test]
    fn a_wait_and_an_unknown_remedy_stay_only_without_a_better_one() {
        let all =
            [Remedy::wait("a"), Remedy::wait("b"), Remedy::examine("db-1"), Remedy::look("c")];

        assert_eq!(kinds(&all), [RemedyKind::Look]);
        assert_eq!(kinds(&all[..3]), [RemedyKind::Unknown]);
        assert_eq!(kinds(&all[..2]), [RemedyKind::Wait]);
    }

    #[test]
    fn only_a_node_that_may_return_safely_is_to_be_brought_back() {
        let down = [("db-0".into(), Some(Evidence::ExpiredTombstones)), ("db-1".into(), None)];
        let text = of_outage(&down, true).unwrap().text;

        assert!(text.starts_with("bring db-1 back") && !text.contains("db-0"), "{text}");
    }

    #[test]
    fn the_command_names_each_lost_node() {
        let down = ["db-0", "db-1"].map(|pod| (pod.into(), Some(Evidence::LostVolume)));

        for lacks_quorum in [false, true] {
            let step = of_outage(&down, lacks_quorum).unwrap().shown(Some(("shop", "db")));
            assert_eq!(step.command.unwrap(), "kubectl group0 recover --lost db-0,db-1 -n shop db");
        }
    }

    #[test]
    fn two_signs_of_one_loss_give_one_step() {
        let signs = [Evidence::LostVolume, Evidence::EmptyDisk];
        let [step] = &ordered(signs.map(|sign| Remedy::replace("db-1", sign)))[..] else {
            panic!()
        };

        let command = step.clone().shown(Some(("shop", "db"))).command.unwrap();
        assert_eq!(command, "kubectl group0 recover --lost db-1 -n shop db");
    }
}
