//! Reads between two reconciles what only a rollout needs: the requests of clients, and the settings of a server.

use crate::{
    dialect::{
        follow::Follow,
        scylla::{
            ScyllaNode,
            client::{ask::Access, copying::METRICS_PORT, route::Route, sessions::Sessions},
        },
    },
    model::{
        guidance::Needs,
        observe::{Hosting, InEffect, Part, PodName, Traffic},
    },
};
use futures::future::join_all;
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::Duration,
};
use tokio::{
    sync::RwLock,
    time::{Instant, sleep, sleep_until},
};

const ASK_EVERY: Duration = Duration::from_millis(100);

#[derive(Default)]
pub(super) struct Measurements {
    pub quiet: Arc<RwLock<()>>,
    sessions: Sessions,
    traffic: BTreeMap<PodName, Result<Traffic, String>>,
    settings: BTreeMap<PodName, Option<InEffect>>,
}

impl Measurements {
    pub async fn take(
        &mut self,
        access: &Access,
        nodes: &[(&PodName, &Route, &Follow<ScyllaNode>)],
        needs: &Needs,
    ) {
        if needs.machines.is_empty() {
            self.sessions = Sessions::default();
        }
        for &(name, route, _) in nodes.iter().filter(|it| needs.machines.contains(it.0)) {
            self.settings.insert(
                name.clone(),
                self.sessions.in_effect(access, route, &BTreeSet::new()).await,
            );
        }
        let Some(time) = needs.traffic else { return };
        let (quiet, began) = (self.quiet.write().await, Instant::now());
        let counts = nodes.iter().map(|&(name, route, _)| async move {
            (
                name.clone(),
                access.traffic(route, METRICS_PORT, time, false).await.map_err(|it| it.to_string()),
            )
        });
        self.traffic = join_all(counts).await.into_iter().collect();
        drop(quiet);
        sleep_until(began + time).await;
        // The answers have grown old meanwhile, and an old answer counts as none.
        let ended = Instant::now();
        let is_old = |it: &Follow<_>| matches!(it.last(), Part::Known { age, .. } if age.unsigned_abs() >= began.elapsed());
        while ended.elapsed() < access.limit && nodes.iter().any(|it| is_old(it.2)) {
            sleep(ASK_EVERY).await;
        }
    }

    /// Each measurement counts for one observation.
    pub fn hand_over(&mut self, hosting: &mut Hosting) {
        let (mut traffic, mut settings) =
            (std::mem::take(&mut self.traffic), std::mem::take(&mut self.settings));
        for (name, home) in &mut hosting.homes {
            home.traffic = traffic.remove(name);
            home.inspection.get_or_insert_default().in_effect = settings.remove(name).flatten();
        }
    }
}
