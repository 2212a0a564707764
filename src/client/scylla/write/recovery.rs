//! Carries out the tasks of a recovery on one ScyllaDB node. Each task first reads the state of the
//! node again, and refuses to run if the task is unsafe in that state.

use super::repair::Scope;
use crate::{
    client::{
        cql::Cell,
        route::Route,
        scylla::ask::{Access, Session},
    },
    scylla::{
        facts::{node::Migration, quorum},
        procedure::writes::{exclusion_path, is_in_recovery_mode, removal_path},
        release::Behavior,
    },
    stored::journal::{DatabaseTask, Failure, Write},
    text::cql_string,
};
use std::net::IpAddr;
use uuid::Uuid;

/// Substrings of the error that ScyllaDB returns when asked to remove a host that is no longer a
/// member: `Node … not found in the cluster`. The similar error `Host ID … not found` has a
/// different meaning: a host in `ignore_nodes` is no longer a member.
const REMOVED: [&str; 2] = ["Node ", "not found"];

impl Access {
    /// Carries out this task on the node. After [`Failure::Unknown`] the task may still take effect.
    pub async fn recover(&self, route: &Route, task: &DatabaseTask) -> Result<(), Failure> {
        let refused = |why: String| Failure::Refused(format!("{route}: {why}"));
        let mut session = self.open(route).await.map_err(|why| refused(why.to_string()))?;
        match task {
            DatabaseTask::Write { write, group } => session.write(*write, group.0).await,
            DatabaseTask::RemoveHost { host, ignore } => {
                let facts = session.facts().await.map_err(|why| refused(why.to_string()))?;
                let is_left = |voter| voter != host.0 && ignore.iter().all(|lost| lost.0 != voter);
                let has_quorum =
                    facts.schema == Migration::Raft && quorum::count(&facts, is_left).is_majority();
                if !is_in_recovery_mode(&facts) && !has_quorum {
                    // Without a quorum, the request would hang, and block all later ones.
                    return Err(refused("the node does not run in recovery mode".into()));
                }
                let ignore: Vec<_> = ignore.iter().map(|host| host.0).collect();
                let mut rest = self.loopback(route).await?.patient();
                match rest.order(&removal_path(&host.0, &ignore)).await.map_err(Failure::from) {
                    Err(Failure::Refused(why)) if REMOVED.iter().all(|it| why.contains(it)) => {
                        Ok(())
                    }
                    Err(Failure::Refused(why)) => Err(refused(why)),
                    other => other,
                }
            }
            DatabaseTask::Exclude { hosts } => {
                let hosts: Vec<_> = hosts.iter().map(|host| host.0).collect();
                Ok(self.loopback(route).await?.patient().order(&exclusion_path(&hosts)).await?)
            }
            DatabaseTask::RemoveExcluded { host } => {
                let facts = session.facts().await.map_err(|why| refused(why.to_string()))?;
                if !facts.in_topology.contains(&host.0) {
                    return Ok(());
                }
                let is_unaware = !facts.has(Behavior::ExcludeNode) && facts.is_left_out(host.0);
                if !facts.excluded.contains(&host.0) && !is_unaware {
                    return Err(refused(format!("host {host} is not excluded")));
                }
                let path = removal_path(&host.0, &facts.to_ignore(host.0));
                Ok(self.loopback(route).await?.patient().order(&path).await?)
            }
            DatabaseTask::RepairTable { tablets, table, .. } => {
                self.repair(route, table, &Scope::of(*tablets)).await
            }
            DatabaseTask::Repair { tablets } => {
                self.repair_all(route, session, &Scope::of(*tablets), &[].into()).await
            }
            DatabaseTask::Refill { ignore, except } => {
                self.repair_all(route, session, &Scope::AllRanges(ignore), except).await
            }
            DatabaseTask::RestartPod { .. }
            | DatabaseTask::Configure { .. }
            | DatabaseTask::AddNode { .. }
            | DatabaseTask::Load { .. }
            | DatabaseTask::Replace { .. } => Err(refused("only its platform can do that".into())),
        }
    }

    /// Moves a row of `system.peers` to another address. The new row comes first, so that the node
    /// knows its peer after a kill in between.
    pub(crate) async fn move_peer(
        &self,
        route: &Route,
        former: IpAddr,
        present: IpAddr,
    ) -> Result<(), Failure> {
        let failed = |why| Failure::Refused(format!("{route}: {why}"));
        let mut session = self.patient_session(route).await?;

        let mut rows = Vec::new();
        let mut note = |[row]: [Cell<'_>; 1]| rows.extend(row.text().map(str::to_owned));
        let reading = format!("SELECT JSON * FROM system.peers WHERE peer = '{former}'");
        session.cql.each_row(&reading, &mut note).await.map_err(failed)?;

        for row in rows {
            let moved =
                cql_string(&row.replace(&format!("\"{former}\""), &format!("\"{present}\"")));
            let insertion = format!("INSERT INTO system.peers JSON {moved}");
            session.cql.execute(&insertion).await.map_err(failed)?;
        }

        let deletion = format!("DELETE FROM system.peers WHERE peer = '{former}'");
        session.cql.execute(&deletion).await.map_err(failed)
    }
}

impl Session {
    async fn write(&mut self, write: Write, group: Uuid) -> Result<(), Failure> {
        let facts = self.facts().await.map_err(|why| Failure::Refused(why.to_string()))?;
        if write == Write::ForgetMembership && facts.group.is_none() {
            return Ok(());
        }
        if let Some(why) = write.objection(&facts, group) {
            return Err(Failure::Refused(why));
        }
        for statement in write.statements_for(&facts, group) {
            self.cql
                .execute(&statement)
                .await
                .map_err(|failure| Failure::Unknown(format!("{statement}: {failure}")))?;
        }
        Ok(())
    }
}
