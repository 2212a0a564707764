//! The one rule for a return to an earlier release, once every node has started with a later one.
//!
//! A node does not start if its cluster has enabled a feature that it does not know. A cluster never
//! disables a feature, so the number of its features shows whether it has gained one. For a release in the catalog,
//! their names show that, too.

use super::view::View;
use crate::{scylla::release::Release, stored::request::Target, text::counted};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Downgrade {
    /// ScyllaDB knows no way back to another series.
    OtherSeries,
    /// The cluster has enabled so many features since it ran that patch level.
    NewFeatures(usize),
    /// It has enabled none. ScyllaDB's guide covers only an unfinished upgrade, so a person consents.
    SameFeatures,
    /// Nobody has recorded its features under that patch level. A person can still consent.
    UnknownFeatures,
}

impl Downgrade {
    /// Returns `None` unless the target is earlier than the oldest release that runs.
    /// `former_features` is the number of features when the cluster last ran the target.
    pub fn of(
        target: Target,
        oldest: Release,
        former_features: Option<usize>,
        view: &View<'_>,
    ) -> Option<Self> {
        if target.release() >= oldest {
            return None;
        }
        if target.series != oldest.series() {
            return Some(Self::OtherSeries);
        }

        let vitals = view.cluster_facts.vitals.values();
        let missing =
            vitals.map(|vitals| vitals.features_missing_in(target.release()).count()).max();
        if let Some(count @ 1..) = missing {
            return Some(Self::NewFeatures(count));
        }

        let features =
            view.cluster_facts.vitals.values().filter_map(|vitals| vitals.features).max();
        Some(match (former_features, features) {
            (Some(former), Some(present)) if present > former => {
                Self::NewFeatures(present - former)
            }
            (Some(_), Some(_)) => Self::SameFeatures,
            _ => Self::UnknownFeatures,
        })
    }

    pub const fn is_open_to_consent(self) -> bool {
        matches!(self, Self::SameFeatures | Self::UnknownFeatures)
    }

    /// Says what speaks against it, without a remedy.
    pub fn cause(self, target: Target, oldest: Release) -> String {
        let consent = format!(
            "ScyllaDB's guide has no rollback to {target} once every node has run {oldest}"
        );
        let refusal =
            format!("it is too late for a rollback to {target}: every node has run {oldest}");

        match self {
            Self::OtherSeries => format!(
                "{refusal}, so the cluster may have enabled features without which no node starts"
            ),
            Self::NewFeatures(count) => format!(
                "{refusal}, and the cluster has enabled {} since, without which no node starts",
                counted(count, "feature")
            ),
            Self::SameFeatures => {
                format!("{consent}. But the cluster has enabled no feature since")
            }
            Self::UnknownFeatures => format!(
                "{consent}. It is unknown whether the cluster has enabled a feature since. If it \
                 has, the first node does not start until it gets {oldest} again"
            ),
        }
    }
}

/// Returns the oldest release that runs, with the number of features that its nodes report.
pub(crate) fn features_of_oldest(view: &View<'_>) -> Option<(Release, usize)> {
    let release = |version: &str| version.parse::<Release>().ok();
    let oldest = view.oldest_release()?;

    let nodes = view.facts().filter(|facts| release(&facts.version) == Some(oldest));
    let count =
        nodes.filter_map(|facts| view.cluster_facts.vitals.get(&facts.host_id)?.features).max()?;

    Some((oldest, count))
}
