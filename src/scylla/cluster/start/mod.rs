//! Says whether a member would start again, with the release and the [`options`] of its next start.
//!
//! [`table`] has the check of each condition. The checks are in [`settings`], [`release`], [`security`] and [`racks`].

mod racks;
mod release;
pub(crate) mod security;
mod settings;
mod table;

use super::{upgrade_path::usual_end, view::View};
use crate::{
    scylla::{
        facts::{
            cluster::Vitals,
            node::Facts,
            options::{self, Options},
        },
        instance::FileSource,
        release::{Release, catalog},
    },
    stored::request::Target,
};
use table::{Check, TABLE};

pub(crate) use release::is_optional_feature;

/// The reason why a server would not start.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Violation {
    /// A clause without a full stop.
    pub cause: String,
    /// Whole sentences.
    pub remedy: String,
    /// Whether no option fixes it, but only a change of the schema or the topology.
    pub needs_majority: bool,
}

impl Violation {
    fn of_options(cause: impl Into<String>, remedy: impl Into<String>) -> Self {
        Self { cause: cause.into(), remedy: remedy.into(), needs_majority: false }
    }
}

/// One start of a member that answers now.
#[derive(Clone)]
pub(crate) struct Start<'a> {
    pub release: Release,
    pub options: Options,
    pub running: Release,
    /// The names of the options on its command line, as far as they are known.
    arguments: Vec<&'a str>,
    /// The options of the running server.
    present: Options,
    facts: &'a Facts,
    vitals: &'a Vitals,
    view: &'a View<'a>,
}

impl View<'_> {
    /// Returns the next start of each node that answers, with the node's name.
    pub fn starts(&self) -> impl Iterator<Item = (&String, Start<'_>)> {
        self.cluster_facts.nodes.iter().filter_map(|node| {
            Some((&node.name, Start::next(self, &node.name, node.answer.as_ref().ok()?)?))
        })
    }
}

impl<'a> Start<'a> {
    /// Returns the next start of this node, as far as the facts show it. Without a file, the
    /// running options stand for the next ones. `None` for a server that is no known ScyllaDB.
    pub fn next(view: &'a View<'a>, name: &str, facts: &'a Facts) -> Option<Self> {
        let running =
            facts.version.parse::<Release>().ok().filter(|release| release.can_recover())?;
        let vitals = view.cluster_facts.vitals.get(&facts.host_id)?;
        let pod = view.cluster_facts.pods.get(name);

        // Facts that a former release has saved have no options.
        let unread = options::RunningOptions::default();
        let values = vitals.options.as_ref().unwrap_or(&unread);

        let options = match pod.and_then(|pod| Some((pod, pod.layout.as_ref()?))) {
            _ if vitals.options.is_none() => Options::default(),
            Some((pod, layout)) => {
                let is_exact =
                    matches!(layout.file, FileSource::Mounted(_)) && !layout.is_managed();
                values.in_pod(pod.options.as_ref(), is_exact, layout)
            }
            None => values.on_machine(view.cluster_facts.files.get(name)),
        };
        let target = pod.and_then(|pod| pod.next_release.as_ref()?.parse::<Target>().ok());

        let arguments = match pod.and_then(|pod| pod.layout.as_ref()?.next.as_ref().ok()) {
            Some(server) => server.arguments.0.keys().map(String::as_str).collect(),
            None => vitals.options.iter().flat_map(options::RunningOptions::arguments).collect(),
        };

        Some(Self {
            arguments,
            release: target.map_or(running, Target::release),
            options,
            running,
            present: values.present(),
            facts,
            vitals,
            view,
        })
    }

    pub fn with_release(self, target: Option<Target>) -> Self {
        Self { release: target.map_or(self.release, Target::release), ..self }
    }

    /// Returns the start with the release that `check` calls a cluster ready for.
    pub fn after_upgrade(&self) -> Option<(Target, Self)> {
        let target = match self.running.lineage() {
            series if series < (6, 0) => return None,
            series if series < (2026, 1) => Target { series: (2026, 1), patch: None },
            series if series < usual_end().series => usual_end(),
            _ => return None,
        };

        Some((target, self.clone().with_release(Some(target))))
    }

    /// Returns each reason why the server would refuse this start.
    pub fn violations(&self) -> Vec<Violation> {
        let present = Self { release: self.running, options: self.present.clone(), ..self.clone() };

        let mut violations = Vec::new();
        for (condition, check) in &TABLE {
            let releases = condition.releases();
            if !releases.contains(self.release) {
                continue;
            }

            let mut found = match check {
                // The server runs. If the check says that it could not, we misread its options.
                Check::Options(check)
                    if releases.contains(self.running) && check(&present).is_some() =>
                {
                    continue;
                }
                Check::Options(check) => Vec::from_iter(check(self)),
                Check::Keyspaces(check) => check(self),
            };

            // The condition may be gone in a series whose source nobody has read.
            if self.release.is_newer_than_catalog() && releases.contains(catalog::newest()) {
                let doubt = format!(
                    " (ScyllaDB refuses that up to {}, and later releases are assumed to do the same)",
                    usual_end()
                );
                for violation in &mut found {
                    violation.cause += &doubt;
                }
            }
            violations.extend(found);
        }

        violations
    }
}
