//! Says which hosts store each range of tokens: by the list of tablets, or by the [`ring`].

pub(crate) mod index;
mod ring;

use super::{node::DATA_CENTERS_MAX, rows::kept};
use crate::stored::table_name::TableName;
use serde::{Deserialize, Serialize};
use std::{
    borrow::Cow,
    collections::{BTreeMap, BTreeSet},
    fmt,
};
use uuid::Uuid;

/// The key that the strategies use for the whole cluster instead of one data centre.
pub(crate) const WHOLE_CLUSTER: &str = "replication_factor";

/// The keyspace of ScyllaDB's audit records. Applications use this name, too.
pub(crate) const AUDIT: &str = "audit";
const AUDIT_LOG: &str = "audit_log";
/// The keyspace with the roles, until the topology is on Raft.
pub(crate) const AUTH: &str = "system_auth";

/// Ends the name of the table with the changes of another one.
pub(crate) const CDC_LOG: &str = "_scylla_cdc_log";
/// Follows each text that says that CDC's list of streams is lost.
pub(crate) const CDC_FIX: &str =
    "The next node that joins publishes a new list. Earlier changes stay unlisted.";

/// The keyspaces that ScyllaDB creates for itself. Some ignore racks or have one replica, by design.
pub(crate) const INTERNAL: [&str; 7] = [
    "system",
    AUTH,
    "system_distributed",
    "system_distributed_everywhere",
    "system_replicated_keys",
    "system_schema",
    "system_traces",
];

/// The keyspaces of which each node has its own rows.
const LOCAL: [&str; 2] = ["system", "system_schema"];

/// Returns the keyspace of `KEYSPACE.TABLE`.
pub(crate) fn keyspace_of(table: &str) -> &str {
    TableName::read(table).keyspace
}

/// How often a keyspace stores each row.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Replication(
    /// The number of replicas in each data centre. Empty if each node has its own data.
    pub(crate) BTreeMap<String, usize>,
    /// The racks that have these replicas, for each data centre in which the keyspace names them.
    pub(crate) BTreeMap<String, BTreeSet<String>>,
);

impl Replication {
    /// Reads the column `replication` of `system_schema.keyspaces`. The column gives each
    /// replication factor as a number or as a list of racks.
    pub fn read(column: &BTreeMap<String, String>) -> Self {
        let count = |text: &str| match text.trim().strip_prefix('[') {
            Some(racks) => racks
                .split(',')
                .filter(|rack| !rack.trim_end_matches(']').trim().is_empty())
                .count(),
            None => text.trim().parse().unwrap_or_default(),
        };
        let places = column.iter().filter(|(key, _)| *key != "class");
        let counts = places.map(|(place, text)| (kept(place), count(text)));
        let counts = counts.filter(|(_, count)| *count > 0).take(DATA_CENTERS_MAX);
        Self(counts.collect(), BTreeMap::new())
    }

    /// Whether the replicas have a place without a node at `own`. `others` are the nodes that stay and
    /// store data. Tablets need a node in each rack that they use.
    pub(crate) fn fits_without(
        &self,
        own: &Location,
        has_tablets: bool,
        others: &[&Location],
    ) -> bool {
        let nearby = || others.iter().filter(|at| at.data_center == own.data_center);
        self.0.iter().all(|(place, replicas)| match &own.data_center {
            _ if place == WHOLE_CLUSTER => others.len() >= *replicas,
            Some(data_center) if data_center != place || *replicas == 0 => true,
            Some(_) => {
                let named = self.1.get(place).zip(own.rack.as_ref());
                let needs_rack =
                    has_tablets && named.is_none_or(|(racks, rack)| racks.contains(rack));
                nearby().count() >= *replicas
                    && (!needs_rack || nearby().any(|at| at.rack == own.rack))
            }
            None => false,
        })
    }

    /// Reads the column `replication_v2`, which has a key `DATA_CENTRE:N` for each named rack.
    pub(crate) fn add_racks(&mut self, column: &BTreeMap<String, String>) {
        for (key, rack) in column.iter().take(DATA_CENTERS_MAX) {
            let place = key.rsplit_once(':').map(|(place, _)| place);
            if let Some(place) = place.filter(|place| self.0.contains_key(*place)) {
                self.1.entry(place.to_owned()).or_default().insert(kept(rack));
            }
        }
    }
}

/// Where a member is, as other nodes know it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Location {
    /// Its address.
    pub address: String,
    /// Its data centre.
    pub data_center: Option<String>,
    /// Its rack.
    pub rack: Option<String>,
}

/// The replicas of all data, as one node knows them.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Placement {
    /// The newest change of group 0 that the node had applied before this was read.
    pub history: Option<Uuid>,
    /// The replication of each keyspace.
    pub keyspaces: BTreeMap<String, Replication>,
    /// The keyspaces whose tables have tablets.
    pub with_tablets: BTreeSet<String>,
    /// Those tables.
    pub tables: Vec<TabletTable>,
    /// The tokens of each host. A host without any stores no data.
    pub tokens: BTreeMap<Uuid, Vec<i64>>,
    /// The tables of users and of `audit`, each as `KEYSPACE.TABLE`. Empty if they were not read.
    pub table_names: BTreeSet<String>,
    /// The same for views, which include indexes.
    pub views: BTreeSet<String>,
    /// The keyspaces whose SSTables are in object storage.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub in_object_storage: BTreeSet<String>,
    /// The keyspaces whose tablets have Raft groups of their own.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub strongly_consistent: BTreeSet<String>,
    /// The keyspaces that migrate from vnodes to tablets. ScyllaDB's manual forbids their repair and their snapshot.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub migrating: BTreeSet<String>,
    /// The data centre and the rack of each host that leaves or is being removed. `system.peers` lacks such a host.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub leaving: BTreeMap<Uuid, (String, String)>,
}

/// A table with tablets.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct TabletTable {
    /// Its id.
    pub id: Uuid,
    /// Its keyspace.
    pub keyspace: String,
    /// Its name.
    pub name: String,
    /// The table whose tablets it shares. It then lists none of its own.
    pub base: Option<Uuid>,
    /// Its tablets, in the order of their tokens.
    pub tablets: Vec<Range>,
}

/// The tokens after those of the previous range, up to `last`. The first range follows the last one.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Range {
    /// Its last token.
    pub last: i64,
    /// The hosts that store it.
    pub replicas: Vec<Uuid>,
}

/// Data that is spread over the hosts in one way.
pub(crate) struct Spread<'a> {
    /// Its keyspaces. With tablets there is one.
    pub keyspaces: Vec<&'a str>,
    /// Its tables. Empty for all tables of keyspaces without tablets.
    pub tables: Vec<&'a str>,
    pub replication: &'a Replication,
    pub ranges: Cow<'a, [Range]>,
}

/// The tablets are left out, because there may be a million.
impl fmt::Debug for Placement {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Placement").field("history", &self.history).finish_non_exhaustive()
    }
}

impl Placement {
    /// Returns the number of tablets that have a replica on this host.
    pub(crate) fn tablets_on(&self, host: Uuid) -> usize {
        let tablets = self.tables.iter().flat_map(|table| &table.tablets);
        tablets.filter(|tablet| tablet.replicas.contains(&host)).count()
    }

    /// Returns what a repair of tablets, or of vnodes, goes through: tables, and whole keyspaces whose
    /// tables are not known. A table that shares the tablets of another is repaired with it.
    pub(crate) fn to_repair(&self, of_tablets: bool) -> BTreeSet<String> {
        if of_tablets {
            // Raft keeps the replicas of a strongly consistent table equal.
            let tables = self.tables.iter().filter(|table| {
                table.base.is_none()
                    && !self.migrating.contains(&table.keyspace)
                    && !self.strongly_consistent.contains(&table.keyspace)
            });
            return tables.map(|table| format!("{}.{}", table.keyspace, table.name)).collect();
        }

        let has_vnodes = |keyspace: &str| {
            self.keyspaces.contains_key(keyspace)
                && !self.with_tablets.contains(keyspace)
                && !LOCAL.contains(&keyspace)
        };
        let tables =
            self.table_names.union(&self.views).filter(|name| has_vnodes(keyspace_of(name)));

        let known: BTreeSet<_> = tables.clone().map(|name| keyspace_of(name)).collect();
        let others =
            self.keyspaces.keys().filter(|name| has_vnodes(name) && !known.contains(name.as_str()));
        tables.chain(others).cloned().collect()
    }

    /// Whether the replicas of a node that leaves stay in its rack: if each of the `racks` of its data
    /// centre has a replica, or if a keyspace names its racks.
    pub(crate) fn keeps_rack(&self, data_center: &str, racks: usize) -> bool {
        self.keyspaces.iter().any(|(name, Replication(copies, named_racks))| {
            self.is_of_users(name)
                && (named_racks.contains_key(data_center)
                    || copies.get(data_center) >= Some(&racks))
        })
    }

    /// Whether a snapshot can have this `KEYSPACE.TABLE`. ScyllaDB takes none of object storage.
    pub(crate) fn is_on_disks(&self, table: &str) -> bool {
        !self.in_object_storage.contains(keyspace_of(table))
    }

    /// Returns the keyspaces that the request for a snapshot must name. Empty if it can take all.
    pub(crate) fn keyspaces_for_snapshot(&self) -> Vec<String> {
        let left_out = &self.in_object_storage | &self.migrating;
        if left_out.is_empty() {
            return Vec::new();
        }

        self.keyspaces.keys().filter(|name| !left_out.contains(*name)).cloned().collect()
    }

    /// Whether a tablet has a replica on this host.
    pub(crate) fn names(&self, host: Uuid) -> bool {
        self.tables
            .iter()
            .flat_map(|table| &table.tablets)
            .any(|tablet| tablet.replicas.contains(&host))
    }

    /// Whether this host may have data. An arbiter has none.
    pub(crate) fn stores(&self, host: Uuid) -> bool {
        self.tokens.get(&host).is_none_or(|tokens| !tokens.is_empty())
    }

    /// Whether this keyspace has data of users.
    pub(crate) fn is_of_users(&self, keyspace: &str) -> bool {
        if keyspace != AUDIT {
            return !INTERNAL.contains(&keyspace);
        }

        // ScyllaDB itself has only one table there.
        let with_tablets = self.tables.iter().filter(|table| table.keyspace == AUDIT);
        let listed =
            self.table_names.iter().filter_map(|name| name.strip_prefix(AUDIT)?.strip_prefix('.'));
        with_tablets.map(|table| table.name.as_str()).chain(listed).any(|name| name != AUDIT_LOG)
    }

    /// Returns each way in which the wanted keyspaces are spread. A ring is computed only when its turn comes.
    pub(crate) fn spreads<'a>(
        &'a self,
        members: &'a BTreeMap<Uuid, Location>,
        is_wanted: impl Fn(&str) -> bool + Copy,
    ) -> impl Iterator<Item = Spread<'a>> {
        let mut sharing = BTreeMap::<Uuid, Vec<&str>>::new();
        for table in &self.tables {
            sharing.entry(table.base.unwrap_or(table.id)).or_default().push(&table.name);
        }
        let of_tablets = self.tables.iter().filter_map(move |table| {
            if table.tablets.is_empty() || !is_wanted(&table.keyspace) {
                return None;
            }

            Some(Spread {
                keyspaces: vec![&table.keyspace],
                tables: sharing.remove(&table.id)?,
                replication: self.keyspaces.get(&table.keyspace)?,
                ranges: Cow::Borrowed(&table.tablets),
            })
        });

        let mut rings = BTreeMap::<_, Vec<&str>>::new();
        for (name, replication) in self.keyspaces.iter().filter(|(name, _)| is_wanted(name)) {
            if !self.with_tablets.contains(name) && !replication.0.is_empty() {
                // The approval of a recovery leaves `audit` out, so it shares no entry.
                rings.entry((replication, name == AUDIT)).or_default().push(name);
            }
        }

        let mut owners = Cow::Borrowed(members);
        for (host, (data_center, rack)) in &self.leaving {
            let location = owners.to_mut().entry(*host).or_default();
            location.data_center = Some(data_center.clone());
            location.rack = Some(rack.clone());
        }

        of_tablets.chain(rings.into_iter().map(move |((replication, _), keyspaces)| Spread {
            keyspaces,
            tables: Vec::new(),
            replication,
            ranges: Cow::Owned(ring::ranges(&self.tokens, &owners, replication)),
        }))
    }
}

impl Spread<'_> {
    /// Returns each range with the last token before it, and with its share of all tokens.
    pub fn parts(&self) -> impl Iterator<Item = (i64, &Range, f64)> {
        const TOKENS: f64 = 18_446_744_073_709_551_616.0;
        let before =
            self.ranges.last().into_iter().chain(self.ranges.iter()).map(|range| range.last);
        before.zip(self.ranges.iter()).map(|(before, range)| {
            #[expect(clippy::cast_precision_loss, reason = "a share is shown with few digits")]
            let width = range.last.wrapping_sub(before).cast_unsigned() as f64;
            (before, range, if self.ranges.len() == 1 { 1.0 } else { width / TOKENS })
        })
    }
}

/// Returns a share for people. A share that is neither nothing nor all is never rounded to either.
pub(crate) fn percent(share: f64) -> String {
    match share * 100.0 {
        all if all > 99.999_999 => "100 %".into(),
        most if most > 99.9 => "over 99.9 %".into(),
        little if little < 0.1 && little > 0.0 => "under 0.1 %".into(),
        other => format!("{other:.1} %"),
    }
}
