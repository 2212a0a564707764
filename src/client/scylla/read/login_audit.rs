//! Reads whether a node audits logins, and how many of those writes are pending. Also keeps our own login from
//! becoming such a write. [`crate::scylla::cluster::audit_writes`] explains the harm.

use crate::{
    client::{error::Error, rest::Connection, route::Route, scylla::ask::Access},
    scylla::{
        facts::{
            cluster::{LoginAudit, Vitals},
            fact::Fact,
            node::{Facts, Row},
        },
        release::Behavior,
    },
};
use hyper::Method;
use k8s_openapi::jiff::Timestamp;
use serde::Deserialize;
use serde_json::Value;
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout};

/// The options of `system.config` that [`of_node`] needs.
pub(crate) const KEYS: [&str; 4] =
    ["audit", "audit_categories", "authenticator", "prometheus_port"];

/// A login waits for its write in the foreground if a joining node is a pending replica.
const PENDING_WRITES: [&str; 2] =
    ["storage_proxy_coordinator_foreground_writes", "storage_proxy_coordinator_background_writes"];
/// From 2026.1 on, logins run in this group. Before 2026.1.13 and 2026.2.6, so do the statements that a driver sends on
/// its control connection.
const OF_LOGINS: &str = r#"scheduling_group_name="sl:driver""#;
/// A write to a living replica ends within this time.
const WRITE_MAX: Duration = Duration::from_millis(300);
/// The further readings within that time. A client's writes come and go, so one of several readings is likely to miss them.
const READINGS: u32 = 4;

/// A count stands in for failed readings for this time. A port that stays closed must not stop a recovery.
const COUNT_HOLDS_FOR: Duration = Duration::from_mins(3);

/// The node asks each peer that it sees up, and answers once all have answered or are marked down.
const ASK_PEERS: &str = "/storage_proxy/schema_versions";
/// By default, the failure detector needs about 23 s.
const DETECTION_MAX: Duration = Duration::from_secs(30);
const ASK_AGAIN_AFTER: Duration = Duration::from_secs(1);

#[derive(Deserialize)]
struct SchemaVersion {
    key: String,
}

fn audits_logins(audit: &str, categories: &str) -> bool {
    audit.contains("table") && categories.contains("AUTH")
}

/// Returns `None` if the node's release ends each audit write within seconds.
pub(crate) fn of_node(facts: &Facts, options: &[Row]) -> Option<LoginAudit> {
    of_options(options).filter(|_| facts.has(Behavior::AuditWritesBlockTopology))
}

/// Returns `None` unless these rows of `system.config` show that logins are audited into a table.
fn of_options(rows: &[Row]) -> Option<LoginAudit> {
    let value = |key: &str| {
        let row = rows.iter().find(|row| row.get("name").is_some_and(|name| name == key))?;
        row.get("value").and_then(Value::as_str)
    };

    let has_logins = !value("authenticator")?.contains("AllowAll");
    if !has_logins || !audits_logins(value("audit")?, value("audit_categories")?) {
        return None;
    }

    let metrics_port = value("prometheus_port")?.parse().ok()?;
    Some(LoginAudit { metrics_port, pending_writes: Fact::Absent })
}

/// Adds the shards. Returns `None` if no group has only the writes of logins.
#[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "the cast saturates")]
fn pending_writes(metrics: &str) -> Option<u64> {
    let lines = metrics.lines().filter(|line| line.contains(OF_LOGINS));
    let counts = lines.filter_map(|line| line.rsplit_once('}')?.1.trim().parse::<f64>().ok());
    counts.map(|count| count as u64).reduce(u64::saturating_add)
}

/// The last count of a node's pending writes. A reading that fails does not show that they have ended.
#[derive(Default)]
pub(crate) struct LastCount(Option<Count>);

struct Count {
    audit: LoginAudit,
    process: Option<Timestamp>,
    at: Instant,
}

impl LastCount {
    /// Remembers the count in these vitals. If they have none, they get the last one of the same process.
    pub fn complete(&mut self, vitals: &mut Vitals) {
        if let Some(count) = vitals.pending_audit_writes() {
            let audit = vitals.login_audit.clone().filter(|_| count > 0);
            self.0 =
                audit.map(|audit| Count { audit, process: vitals.started, at: Instant::now() });
            return;
        }

        let Some(last) = &self.0 else { return };
        let has_restarted = vitals.started.is_some() && vitals.started != last.process;
        if !has_restarted && last.at.elapsed() < COUNT_HOLDS_FOR {
            vitals.login_audit = Some(last.audit.clone());
        }
    }
}

impl Access {
    /// Adds the pending audit writes, if a peer has failed lately or a barrier waits. Each request makes the server
    /// evaluate all its metrics, so a healthy cluster is not asked.
    pub(crate) async fn add_audit_writes(&self, route: &Route, vitals: &mut Vitals) {
        let barrier_waits =
            vitals.transition.is_some() && vitals.topology_version > vitals.fence_version;
        if barrier_waits || vitals.audit_writes_end(Timestamp::now()).is_some() {
            self.count_audit_writes(route, vitals).await;
        }
    }

    pub(crate) async fn count_audit_writes(&self, route: &Route, vitals: &mut Vitals) {
        // A topology on gossip has no barriers.
        if let Some(audit) = &mut vitals.login_audit
            && vitals.topology_version.is_some()
        {
            audit.pending_writes = match self.lasting_writes(route, audit.metrics_port).await {
                Ok(Some(count)) => Fact::Known(count),
                Ok(None) => Fact::Unread { why: "logins have no scheduling group".into() },
                Err(why) => Fact::Unread { why: why.to_string() },
            };
        }
    }

    async fn lasting_writes(&self, route: &Route, port: u16) -> Result<Option<u64>, Error> {
        // A firewall may drop the packets, and the node's other facts must not grow old meanwhile.
        let stream = route.open(port, self.limit / 2).await?;
        let mut link = Connection::start(stream, self.limit).await?.named(route);

        let mut lasting = read_writes(&mut link).await?;
        for _ in 0..READINGS {
            if lasting.is_none_or(|count| count == 0) {
                break;
            }

            sleep(WRITE_MAX / READINGS).await;
            lasting = lasting.min(read_writes(&mut link).await?);
        }
        Ok(lasting)
    }

    /// Waits while this node audits logins on an affected release, and sees a peer up that does not answer it. Without the REST API, nothing
    /// shows that before a login.
    pub(crate) async fn await_harmless_login(&self, route: &Route) {
        if let Ok((Ok(rest), _)) = timeout(self.limit, self.open_rest(route)).await {
            drop(timeout(DETECTION_MAX, await_peers(rest)).await);
        }
    }
}

async fn read_writes(link: &mut Connection) -> Result<Option<u64>, Error> {
    let mut metrics = String::new();
    for family in PENDING_WRITES {
        metrics += &link.text(Method::GET, &format!("/metrics?__name__={family}")).await?;
    }

    Ok(pending_writes(&metrics))
}

async fn await_peers(mut rest: Connection) -> Result<(), Error> {
    let audit = rest.read("/v2/config/audit").await?.to_string();
    let categories = rest.read("/v2/config/audit_categories").await?.to_string();
    if !audits_logins(&audit, &categories) {
        return Ok(());
    }

    let version = rest.read("/storage_service/scylla_release_version").await.unwrap_or_default();
    if version.as_str().and_then(|text| Behavior::AuditWritesBlockTopology.of(text)) == Some(false)
    {
        return Ok(());
    }

    let mut rest = rest.patient();
    let is_unreachable = |version: SchemaVersion| version.key == "UNREACHABLE";
    while rest.list(ASK_PEERS, is_unreachable).await?.contains(&true) {
        sleep(ASK_AGAIN_AFTER).await;
    }

    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn only_the_group_of_logins_counts() {
        let line = |group, shard, count| {
            format!(
                "scylla_storage_proxy_coordinator_background_writes{{scheduling_group_name=\"{group}\",shard=\"{shard}\"}} {count}.000000\n"
            )
        };
        let of_clients = line("sl:default", 0, 900);

        assert_eq!(pending_writes(&of_clients), None);
        assert_eq!(
            pending_writes(&(of_clients + &line("sl:driver", 0, 15) + &line("sl:driver", 1, 1))),
            Some(16)
        );
    }

    #[tokio::test(start_paused = true)]
    async fn pending_writes_outlast_a_failed_reading_but_no_restart() {
        let mut last = LastCount::default();
        let mut read = |pending_writes, started| {
            let mut vitals = Vitals {
                started: Timestamp::from_second(started).ok(),
                login_audit: Some(LoginAudit { metrics_port: 9180, pending_writes }),
                ..Vitals::default()
            };
            last.complete(&mut vitals);
            vitals.pending_audit_writes()
        };
        let failed = || Fact::Unread { why: "no answer within 5 s".into() };

        assert_eq!(
            [read(Fact::Known(2), 1), read(failed(), 1), read(failed(), 9)],
            [Some(2), Some(2), None]
        );
        assert_eq!([read(Fact::Known(0), 1), read(failed(), 1)], [Some(0), None]);

        read(Fact::Known(2), 1);
        sleep(COUNT_HOLDS_FOR).await;
        assert_eq!(read(failed(), 1), None);
    }

    #[test]
    fn logins_are_audited_only_with_a_table_the_category_and_an_authenticator() {
        for (values, is_audited) in [
            (["table", "DCL,DDL,AUTH,ADMIN", "PasswordAuthenticator"], true),
            (["syslog,table", "AUTH", "PasswordAuthenticator"], true),
            (["table", "DCL,DDL,ADMIN", "PasswordAuthenticator"], false),
            (["syslog", "AUTH", "PasswordAuthenticator"], false),
            (["table", "AUTH", "AllowAllAuthenticator"], false),
        ] {
            let values = values.map(|value| json!(value).to_string());
            let values = values.into_iter().chain(["9180".into()]);
            let row = |(name, value)| serde_json::from_value(json!({"name": name, "value": value}));
            let rows: Vec<Row> =
                KEYS.into_iter().zip(values).map(row).map(Result::unwrap).collect();

            assert_eq!(of_options(&rows).is_some(), is_audited, "{rows:?}");
        }
    }
}
