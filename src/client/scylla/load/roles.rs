//! Carries roles to another cluster, with the hashes of their passwords.
//!
//! Before 2025.1, ScyllaDB describes no roles, grants or service levels, and no statement takes a hash.

use super::loader::{Loader, Member, failed};
use crate::{
    client::{
        cql::{Cell, CqlFailure},
        scylla::{
            ask::Session,
            read::{keyspaces::quoted, placement::missing_is_empty},
        },
    },
    scylla::{
        facts::{
            node::{Facts, Migration},
            placement::AUTH,
        },
        release::Behavior,
    },
    text::cql_string,
};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::{collections::BTreeMap, time::Duration};
use tokio::time::sleep;

#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Role {
    can_login: bool,
    is_superuser: bool,
    salted_hash: Option<String>,
}

pub(super) type Roles = BTreeMap<String, Role>;

fn keyspace(facts: &Facts) -> &'static str {
    if facts.auth == Migration::Raft { "system" } else { AUTH }
}

impl Session {
    pub(super) async fn roles(&mut self, facts: &Facts) -> Result<Roles, CqlFailure> {
        let mut roles = Roles::new();
        let note = |[name, can_login, is_superuser, hash]: [Cell<'_>; 4]| {
            let role = Role {
                can_login: can_login.is_true(),
                is_superuser: is_superuser.is_true(),
                salted_hash: hash.text().map(str::to_owned),
            };
            roles.extend(name.text().map(|name| (name.to_owned(), role)));
        };

        let columns = ["role", "can_login", "is_superuser", "salted_hash"];
        self.cql.scan(&format!("{}.roles", keyspace(facts)), columns, 0, note).await?;
        Ok(roles)
    }

    /// Returns the statements that a later release describes itself, and the grants for which there
    /// is none.
    pub(super) async fn grants(
        &mut self,
        facts: &Facts,
    ) -> Result<(Vec<String>, Vec<String>), CqlFailure> {
        let auth = keyspace(facts);
        let (mut statements, mut left_out) = (Vec::new(), Vec::new());

        let note = |row: [Cell<'_>; 2]| {
            if let [Some(role), Some(member)] = row.map(|cell| cell.text().map(quoted)) {
                statements.push(format!("GRANT {role} TO {member};"));
            }
        };
        self.cql.scan(&format!("{auth}.role_members"), ["role", "member"], 0, note).await?;

        let note = |[role, name, permissions]: [Cell<'_>; 3]| {
            let (Some(role), Some(name)) = (role.text().map(quoted), name.text()) else { return };
            for permission in permissions.items().filter_map(Cell::text) {
                match resource(name) {
                    Some(object) => {
                        statements.push(format!("GRANT {permission} ON {object} TO {role};"));
                    }
                    None => left_out.push(format!("{permission} on {name} to {role}")),
                }
            }
        };
        let (table, columns) =
            (format!("{auth}.role_permissions"), ["role", "resource", "permissions"]);
        missing_is_empty(self.cql.scan(&table, columns, 0, note).await)?;

        let levels = if auth == AUTH {
            "SELECT JSON * FROM system_distributed.service_levels"
        } else {
            "SELECT JSON * FROM system.service_levels_v2"
        };
        let mut note = |[row]: [Cell<'_>; 1]| statements.extend(row.text().and_then(service_level));
        self.cql.each_row(levels, &mut note).await?;

        let note = |row: [Cell<'_>; 3]| {
            if let [Some(role), Some("service_level"), Some(level)] = row.map(Cell::text) {
                let (level, role) = (quoted(level), quoted(role));
                statements.push(format!("ATTACH SERVICE LEVEL {level} TO {role};"));
            }
        };
        self.cql
            .scan(&format!("{auth}.role_attributes"), ["role", "name", "value"], 0, note)
            .await?;

        Ok((statements, left_out))
    }
}

/// Returns the words of `GRANT` for the stored name of a resource. That of one function has the
/// server's own names of types, and gets none.
fn resource(name: &str) -> Option<String> {
    if let Some(role) = name.strip_prefix("roles/") {
        return Some(format!("ROLE {}", quoted(role)));
    }

    Some(match name.split('/').collect::<Vec<_>>()[..] {
        ["data"] => "ALL KEYSPACES".into(),
        ["data", keyspace] => format!("KEYSPACE {}", quoted(keyspace)),
        ["data", keyspace, table] => format!("TABLE {}.{}", quoted(keyspace), quoted(table)),
        ["roles"] => "ALL ROLES".into(),
        ["functions"] => "ALL FUNCTIONS".into(),
        ["functions", keyspace] => format!("ALL FUNCTIONS IN KEYSPACE {}", quoted(keyspace)),
        _ => return None,
    })
}

/// Returns the statement for a row of the service levels, which is JSON.
fn service_level(row: &str) -> Option<String> {
    let row: Value = serde_json::from_str(row).ok()?;

    let mut options = Vec::new();
    options.extend(row["timeout"].as_str().map(|timeout| format!("timeout = {timeout}")));
    options.extend(row["shares"].as_u64().map(|shares| format!("shares = {shares}")));
    if let Some(kind) = row["workload_type"].as_str().filter(|kind| *kind != "unspecified") {
        options.push(format!("workload_type = {}", cql_string(kind)));
    }

    let name = quoted(row["service_level"].as_str()?);
    let with = if options.is_empty() { "" } else { " WITH " };
    Some(format!("CREATE SERVICE LEVEL {name}{with}{};", options.join(" AND ")))
}

impl Loader {
    /// Creates the roles, and checks that each node has them. Returns those that had another
    /// password already, which they keep.
    pub(super) async fn create_roles(&mut self, roles: &Roles) -> Result<Vec<String>, String> {
        let takes_hash = self.nodes[0].facts.has(Behavior::DescribesRoles);

        let Member { route, session, .. } = &mut self.nodes[0];
        for (name, Role { can_login, is_superuser, salted_hash }) in roles {
            let password = match salted_hash {
                Some(hash) if takes_hash => format!("HASHED PASSWORD = {} AND ", cql_string(hash)),
                _ => String::new(),
            };
            let statement = format!(
                "CREATE ROLE IF NOT EXISTS {} WITH {password}LOGIN = {can_login} AND SUPERUSER = \
                 {is_superuser}",
                quoted(name)
            );

            let created = session.cql.execute_unlogged(&statement).await;
            created.map_err(|why| format!("{route}: the role {name} is not created: {why}"))?;
        }

        let mut kept = Vec::new();
        for node in &mut self.nodes {
            let present = node.await_roles(roles).await?;
            if !takes_hash {
                node.write_hashes(roles, &present).await?;
            }

            let present = node.await_roles(roles).await?;
            for (name, role) in roles.iter().filter(|(_, role)| role.salted_hash.is_some()) {
                match present.get(name).and_then(|role| role.salted_hash.as_ref()) {
                    None => {
                        return Err(format!(
                            "{}: the role {name} has no password. Drop that role, and load again",
                            node.route
                        ));
                    }
                    hash if hash != role.salted_hash.as_ref() && !kept.contains(name) => {
                        kept.push(name.clone());
                    }
                    Some(_) => {}
                }
            }
        }

        Ok(kept)
    }
}

impl Member {
    /// Returns the roles of this node, once it has applied the creation of the wanted ones.
    async fn await_roles(&mut self, wanted: &Roles) -> Result<Roles, String> {
        const ATTEMPTS: usize = 60;

        for _ in 0..ATTEMPTS {
            let present = self.session.roles(&self.facts).await.map_err(failed(&self.route))?;
            if wanted.keys().all(|name| present.contains_key(name)) {
                return Ok(present);
            }
            sleep(Duration::from_secs(1)).await;
        }

        Err(format!("{} does not get the new roles. `health` says more", self.route))
    }

    /// Gives each role without a password its hash. On Raft, each node has its own copy of the
    /// table, and a node that joins gets that of the leader.
    async fn write_hashes(&mut self, wanted: &Roles, present: &Roles) -> Result<(), String> {
        for (name, role) in wanted {
            if let Some(hash) = &role.salted_hash
                && present.get(name).is_some_and(|role| role.salted_hash.is_none())
            {
                let statement = format!(
                    "UPDATE {}.roles SET salted_hash = {} WHERE role = {}",
                    keyspace(&self.facts),
                    cql_string(hash),
                    cql_string(name)
                );
                self.session.cql.execute_unlogged(&statement).await.map_err(failed(&self.route))?;
            }
        }

        Ok(())
    }
}

#[test]
fn stored_grants_and_service_levels_become_statements() {
    assert_eq!(resource("data/shop/Rows").unwrap(), r#"TABLE "shop"."Rows""#);
    assert_eq!(resource(r#"roles/a/"b"#).unwrap(), r#"ROLE "a/""b""#);
    assert_eq!(resource("functions/shop/twice[org.apache.cassandra.db.marshal.Int32Type]"), None);

    let row = r#"{"service_level": "reports", "timeout": "5s", "workload_type": "batch"}"#;
    assert_eq!(
        service_level(row).unwrap(),
        r#"CREATE SERVICE LEVEL "reports" WITH timeout = 5s AND workload_type = 'batch';"#
    );
}
