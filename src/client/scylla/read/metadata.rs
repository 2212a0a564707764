//! Compares the tables that the move to Raft has filled with those from which it has copied. ScyllaDB leaves the
//! latter as they were, so nothing has to be stored before the move.

use super::placement::missing_is_empty;
use crate::{
    client::{
        cql::{Cell, CqlFailure},
        route::Route,
        scylla::ask::{Access, Session},
    },
    stored::journal::Failure,
    text::listed,
};
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};
use tokio::time::sleep;

/// A node may apply the move a moment after the others, and refuse logins meanwhile.
const ATTEMPTS: usize = 3;
const PAUSE: Duration = Duration::from_secs(1);

struct Pair {
    noun: &'static str,
    before: &'static str,
    after: &'static str,
    keys: &'static [&'static str],
    values: &'static [&'static str],
    /// Whether ScyllaDB adds rows and values of its own.
    grows: bool,
}

#[rustfmt::skip]
const PAIRS: [Pair; 5] = [
    Pair { noun: "role", before: "system_auth.roles", after: "system.roles",
        keys: &["role"], values: &["can_login", "is_superuser", "member_of", "salted_hash"], grows: false },
    Pair { noun: "membership", before: "system_auth.role_members", after: "system.role_members",
        keys: &["role", "member"], values: &[], grows: false },
    Pair { noun: "grant", before: "system_auth.role_permissions", after: "system.role_permissions",
        keys: &["role", "resource"], values: &["permissions"], grows: false },
    Pair { noun: "attribute", before: "system_auth.role_attributes", after: "system.role_attributes",
        keys: &["role", "name"], values: &["value"], grows: false },
    Pair { noun: "service level", before: "system_distributed.service_levels", after: "system.service_levels_v2",
        keys: &["service_level"], values: &["timeout", "workload_type"], grows: true },
];

/// A digest of each value, by the key of its row.
type Rows = BTreeMap<Vec<String>, Vec<Option<u64>>>;

impl Pair {
    async fn read(&self, session: &mut Session, table: &str) -> Result<Rows, CqlFailure> {
        let mut rows = Rows::new();
        let mut note = |cells: [Cell<'_>; 5]| {
            let (key, values) = cells.split_at(self.keys.len());
            rows.insert(
                key.iter().map(|it| it.text().unwrap_or_default().into()).collect(),
                values.iter().map(|it| it.digest()).collect(),
            );
        };
        let statement =
            format!("SELECT {} FROM {table}", [self.keys, self.values].concat().join(", "));
        session.cql.each_row(&statement, &mut note).await.map(|()| rows)
    }

    fn differences(&self, before: &Rows, after: &Rows) -> Vec<String> {
        let each = |key: &Vec<String>| {
            let fault = match (before.get(key), after.get(key)) {
                (_, None) => "is missing".into(),
                (None, _) => (!self.grows).then_some("is new")?.into(),
                (Some(was), Some(is)) => {
                    let at = was
                        .iter()
                        .zip(is)
                        .position(|(was, is)| was != is && (was.is_some() || !self.grows))?;
                    format!("differs in {}", self.values.get(at)?)
                }
            };
            Some(format!("{} {} {fault}", self.noun, key.join(" / ")))
        };
        before
            .keys()
            .chain(after.keys())
            .collect::<BTreeSet<_>>()
            .into_iter()
            .filter_map(each)
            .collect()
    }
}

impl Session {
    /// Names the views that this node has built, but that group 0 does not list as built there.
    async fn unlisted_views(&mut self) -> Result<Vec<String>, CqlFailure> {
        let (mut own, mut has_moved, mut built) = (None, false, BTreeSet::new());
        let name = |parts: [Cell<'_>; 2]| parts.map(|it| it.text().unwrap_or_default()).join(".");
        self.cql
            .scan("system.scylla_local", ["key", "value"], 0, |it| {
                has_moved |= name(it) == "view_builder_version.20";
            })
            .await?;
        if has_moved {
            self.cql.scan("system.local", ["host_id"], 0, |[it]| own = it.uuid()).await?;
            missing_is_empty(
                self.cql
                    .scan("system.built_views", ["keyspace_name", "view_name"], 0, |it| {
                        built.extend([name(it)]);
                    })
                    .await,
            )?;
        }
        if !built.is_empty() {
            let note = |[host, status, view @ ..]: [Cell<'_>; 4]| {
                if host.uuid() == own && status.text() == Some("SUCCESS") {
                    built.remove(&name(view));
                }
            };
            self.cql
                .scan(
                    "system.view_build_status_v2",
                    ["host_id", "status", "keyspace_name", "view_name"],
                    0,
                    note,
                )
                .await?;
        }
        Ok(built.iter().map(|it| format!("view {it} is not listed as built")).collect())
    }
}

impl Access {
    /// Fails with [`Failure::Refused`] if rows differ, and with [`Failure::Unknown`] if they cannot be read.
    pub(crate) async fn compare_metadata(&self, routes: &[Route]) -> Result<(), Failure> {
        self.compare(&PAIRS, routes).await
    }

    /// The same for built views alone.
    pub(crate) async fn compare_views(&self, routes: &[Route]) -> Result<(), Failure> {
        self.compare(&[], routes).await
    }

    async fn compare(&self, pairs: &[Pair], routes: &[Route]) -> Result<(), Failure> {
        for _ in 1..ATTEMPTS {
            if self.compare_once(pairs, routes).await.is_ok() {
                return Ok(());
            }
            sleep(PAUSE).await;
        }
        self.compare_once(pairs, routes).await
    }

    async fn compare_once(&self, pairs: &[Pair], routes: &[Route]) -> Result<(), Failure> {
        let (mut former, mut found) = (Vec::new(), BTreeMap::<_, Vec<_>>::new());
        for route in routes {
            let unread = |why: CqlFailure| Failure::Unknown(format!("{route}: {why}"));
            let mut session = self
                .open(route)
                .await
                .map_err(|why| Failure::Unknown(format!("{route}: {why}")))?;
            for pair in pairs.iter().skip(former.len()) {
                former.push(match pair.read(&mut session, pair.before).await {
                    // A cluster without an authorizer has no table of grants.
                    Err(why) if why.is_missing() && !former.is_empty() => None,
                    rows => Some(rows.map_err(unread)?),
                });
            }
            let mut lines = session.unlisted_views().await.map_err(unread)?;
            for (pair, before) in pairs.iter().zip(&former) {
                let Some(before) = before else { continue };
                lines.extend(pair.differences(
                    before,
                    &pair.read(&mut session, pair.after).await.map_err(unread)?,
                ));
            }
            for line in lines {
                found.entry(line).or_default().push(route.to_string());
            }
        }
        let placed = |(line, nodes): (String, Vec<_>)| {
            if nodes.len() == routes.len() { line } else { format!("{line} on {}", listed(&nodes)) }
        };
        let lines: Vec<_> = found.into_iter().map(placed).collect();
        if lines.is_empty() { Ok(()) } else { Err(Failure::Refused(listed(&lines))) }
    }
}

#[test]
fn a_difference_names_its_row_and_no_value() {
    let rows = |all: &[(&str, Option<u64>)]| {
        all.iter().map(|it| (vec![it.0.into()], vec![Some(1), it.1])).collect()
    };
    let before = rows(&[("same", Some(1)), ("gone", None), ("other", Some(1)), ("filled", None)]);
    let after = rows(&[("same", Some(1)), ("new", None), ("other", Some(2)), ("filled", Some(1))]);
    assert_eq!(
        PAIRS[0].differences(&before, &after),
        [
            "role filled differs in is_superuser",
            "role gone is missing",
            "role new is new",
            "role other differs in is_superuser"
        ]
    );
    assert_eq!(
        PAIRS[4].differences(&before, &after),
        ["service level gone is missing", "service level other differs in workload_type"]
    );
}
