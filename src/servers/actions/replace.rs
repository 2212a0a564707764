//! Describes the new node for a lost host, and starts it by the user's `--replace`.

use super::Execution;
use crate::{
    observation::HostId,
    scylla::{facts::node::Facts, release::Release},
    servers::host::{Location, Replacement},
    stored::journal::{Failure, Mark},
};
use uuid::Uuid;

impl Execution<'_> {
    pub(super) async fn replace(&mut self, host: HostId) -> Result<(), Failure> {
        let replacement = self.replacement(host.0)?;
        if replacement.seeds.is_empty() {
            return Err(Failure::Refused(
                "no survivor answers, so the new node has no seed".into(),
            ));
        }

        // A command that runs twice could wipe the new node. So its record comes first, and stays
        // after a failure.
        self.journal.update_recovery(|state| state.note(Mark::Replacement(host)));
        self.journal.save().await?;
        self.journal.store.confirm().await?;

        let outcome = self.host.replace(&replacement).await;
        self.executor.hook_failure = outcome.err().map(|failure| failure.reason().to_owned());
        Ok(())
    }

    /// Returns what the new node for this lost host must know.
    pub(super) fn replacement(&self, lost: Uuid) -> Result<Replacement, Failure> {
        let reader = self.reader.polled()?;
        let survivors = reader.survivors(&self.journal.lost_hosts());
        let survivors: Vec<_> = survivors.iter().map(|survivor| &survivor.facts).collect();

        let peers = survivors.iter().flat_map(|facts| &facts.peers);
        let location = peers.filter(|peer| peer.host_id == Some(lost)).find_map(|peer| {
            Some(Location { data_center: peer.data_center.clone()?, rack: peer.rack.clone()? })
        });

        let seeds: Vec<_> = survivors.iter().copied().filter_map(own_address).collect();
        let releases = survivors.iter().filter_map(|facts| facts.version.parse::<Release>().ok());

        let is_arbiter = reader
            .answers()
            .filter_map(|answer| answer.details)
            .any(|details| details.without_tokens.contains(&lost));
        let options = reader.answers().find_map(|answer| answer.samples.vitals?.options);

        Ok(Replacement {
            lost,
            is_arbiter,
            seeds: seeds.join(","),
            release: releases.min().map_or_default(|release| release.to_string()),
            ignored: self.ignored_hosts(lost)?,
            location,
            settings: options.map_or_default(|options| options.shared_by_members()),
        })
    }

    /// Returns the other lost hosts, which the removal or the replacement of this one must ignore.
    pub(super) fn ignored_hosts(&self, host: Uuid) -> Result<Vec<Uuid>, Failure> {
        let lost = self.journal.lost_hosts();
        let survivors = self.reader.polled()?.survivors(&lost);
        let Some(survivor) = survivors.first() else { return Ok(Vec::new()) };

        if !self.keeps_group() {
            return Ok(survivor.facts.to_ignore(host));
        }
        let others = lost.into_iter().filter(|other| *other != host);
        Ok(others.filter(|other| survivor.facts.admits(*other)).collect())
    }
}

fn own_address(facts: &Facts) -> Option<String> {
    let own = facts.members.iter().find(|member| member.host_id == Some(facts.host_id))?;
    Some(own.peer.to_string())
}
