//! REST routes that `nodetool` needs to describe the cluster and this node. All statistics about
//! stored data are 0, because a metadata node stores no user data.

use super::{Answer, Failed, Sources, login::LoggedIn, tables::Location};
use axum::{
    Json, Router,
    extract::{Path, Query, State},
    http::StatusCode,
    routing::{get, post},
};
use group0_core::{
    gossip::RingStatus,
    status::{PeerStatus, Status},
};
use serde::Deserialize;
use serde_json::{Value, json};
use std::{collections::BTreeMap, net::IpAddr};

const PARTITIONER: &str = "org.apache.cassandra.dht.Murmur3Partitioner";

/// The caches of ScyllaDB on which `nodetool info` reports.
const CACHES: [&str; 3] = ["counter", "key", "row"];

pub(super) fn routes() -> Router<Sources> {
    Router::new()
        .route("/snitch/name", get(snitch))
        .route("/snitch/datacenter", get(data_center))
        .route("/snitch/rack", get(rack))
        .route("/storage_service/partitioner_name", get(async || Json(json!(PARTITIONER))))
        .route("/storage_proxy/schema_versions", get(schema_versions))
        .route("/storage_service/nodes/joining", get(joining))
        .route("/storage_service/nodes/leaving", get(leaving))
        .route("/storage_service/nodes/moving", get(none))
        .route("/storage_service/nodes/excluded", get(none))
        .route("/storage_service/load", get(zero))
        .route("/storage_service/load_map", get(load_map))
        .route("/storage_service/keyspaces", get(keyspaces))
        .route("/storage_service/ownership", get(ownership))
        .route("/storage_service/ownership/{keyspace}", get(effective_ownership))
        .route("/storage_service/tokens_endpoint", get(tokens_endpoint))
        .route("/storage_service/tokens", get(own_tokens))
        .route("/storage_service/tokens/{address}", get(tokens_of))
        .route("/storage_service/removal_status", get(removal_status))
        .route("/storage_service/force_remove_completion", post(force_removal))
        .route("/storage_service/rpc_server", get(async || Json(json!(false))))
        .route("/storage_service/metrics/exceptions", get(zero))
        .route("/system/uptime_ms", get(uptime))
        .route("/column_family", get(tables))
        .route("/column_family/metrics/{name}/{table}", get(zero))
        .route("/cache_service/{setting}", get(cache_setting))
        .route("/cache_service/metrics/{cache}/{name}", get(cache_metric))
}

async fn none() -> Json<Value> {
    Json(json!([]))
}

async fn zero() -> Json<Value> {
    Json(json!(0))
}

/// A list of pairs, as ScyllaDB writes maps.
fn pairs<K: ToString>(pairs: impl IntoIterator<Item = (K, Value)>) -> Value {
    let pair = |(key, value): (K, _)| json!({ "key": key.to_string(), "value": value });
    pairs.into_iter().map(pair).collect()
}

async fn snitch(State(sources): State<Sources>) -> Answer {
    Ok(Json(json!(sources.snitch().await?)))
}

#[derive(Deserialize)]
struct Host {
    /// The address of a node. If it is absent or empty, the route is about this node.
    #[serde(default)]
    host: String,
}

impl Host {
    async fn location(&self, sources: &Sources) -> Result<Option<Location>, Failed> {
        let address = if self.host.is_empty() { None } else { Some(super::address(&self.host)?) };
        let locations = sources.locations().await?;
        Ok(locations.into_iter().find(|location| address.is_none_or(|ip| ip == location.address)))
    }
}

/// Answers `UNKNOWN_DC` for an unknown node, as ScyllaDB does: `nodetool` may ask for a node that
/// has just left.
async fn data_center(State(sources): State<Sources>, Query(host): Query<Host>) -> Answer {
    let location = host.location(&sources).await?;
    Ok(Json(json!(location.map_or_else(|| "UNKNOWN_DC".to_owned(), |found| found.data_center))))
}

async fn rack(State(sources): State<Sources>, Query(host): Query<Host>) -> Answer {
    let location = host.location(&sources).await?;
    Ok(Json(json!(location.map_or_else(|| "UNKNOWN_RACK".to_owned(), |found| found.rack))))
}

/// The addresses of the nodes with each schema version. Nodes that are down are `UNREACHABLE`.
async fn schema_versions(State(sources): State<Sources>) -> Answer {
    let status = sources.status().await?;
    let mut versions =
        BTreeMap::from([(status.schema_version.to_string(), vec![status.address.ip()])]);
    for peer in status.peers.values() {
        let version = peer.schema_version.filter(|_| peer.up);
        let version = version.map_or_else(|| "UNREACHABLE".to_owned(), |known| known.to_string());
        versions.entry(version).or_default().push(peer.address.ip());
    }
    let versions = versions.into_iter().map(|(version, nodes)| (version, json!(nodes)));
    Ok(Json(pairs(versions)))
}

fn in_state(status: &Status, state: RingStatus) -> Value {
    let is_in = |peer: &&PeerStatus| peer.status == state.to_string();
    let found = status.peers.values().filter(is_in);
    json!(found.map(|peer| peer.address.ip()).collect::<Vec<_>>())
}

async fn joining(State(sources): State<Sources>) -> Answer {
    Ok(Json(in_state(&*sources.status().await?, RingStatus::Joining)))
}

async fn leaving(State(sources): State<Sources>) -> Answer {
    Ok(Json(in_state(&*sources.status().await?, RingStatus::Leaving)))
}

async fn load_map(State(sources): State<Sources>) -> Answer {
    let status = sources.status().await?;
    Ok(Json(pairs(super::addresses(&status).map(|address| (address, json!(0))))))
}

#[derive(Deserialize)]
struct Keyspaces {
    /// `tablets` or `vnodes`. No keyspace of a metadata node has tablets.
    #[serde(default)]
    replication: String,
    /// `user` leaves out the keyspaces of the system, and `non_local_strategy` does the same here.
    #[serde(default, rename = "type")]
    kind: String,
}

async fn keyspaces(
    State(sources): State<Sources>,
    login: LoggedIn,
    Query(asked): Query<Keyspaces>,
) -> Answer {
    if asked.replication == "tablets" {
        return Ok(none().await);
    }
    let mut names = sources.keyspaces(login).await?;
    if matches!(asked.kind.as_str(), "user" | "non_local_strategy") {
        names.retain(|name| !name.starts_with("system"));
    }
    Ok(Json(json!(names)))
}

/// The share of the token ring that each node has.
async fn ownership(State(sources): State<Sources>) -> Answer {
    let shares = shares(&sources.tokens().await?);
    let text = |(address, share): (IpAddr, f64)| (address, json!(share.to_string()));
    Ok(Json(pairs(shares.into_iter().map(text))))
}

/// The number of possible tokens.
const RING: f64 = 18_446_744_073_709_551_616.0;

#[expect(clippy::cast_precision_loss, reason = "people read the share with two digits")]
fn shares(tokens: &BTreeMap<i64, IpAddr>) -> BTreeMap<IpAddr, f64> {
    let mut shares = BTreeMap::new();
    let Some(mut previous) = tokens.keys().next_back().copied() else { return shares };
    for (token, address) in tokens {
        // The size of the token range from the previous token to this one. For the first token,
        // this range wraps around the end of the ring.
        let range = token.wrapping_sub(previous).cast_unsigned() as f64;
        let range = if tokens.len() == 1 { RING } else { range };
        *shares.entry(*address).or_default() += range / RING;
        previous = *token;
    }
    shares
}

/// Reports that each node owns the whole keyspace. A metadata node stores only the schema, and
/// every node has all of it, regardless of the keyspace's replication settings.
async fn effective_ownership(
    State(sources): State<Sources>,
    login: LoggedIn,
    Path(keyspace): Path<String>,
) -> Answer {
    if !sources.keyspaces(login).await?.contains(&keyspace) {
        let why = format!("Can't find a keyspace {keyspace}");
        return Err(Failed(StatusCode::BAD_REQUEST, why));
    }
    let status = sources.status().await?;
    Ok(Json(pairs(super::addresses(&status).map(|address| (address, json!("1"))))))
}

async fn tokens_endpoint(State(sources): State<Sources>) -> Answer {
    let tokens = sources.tokens().await?;
    Ok(Json(pairs(tokens.into_iter().map(|(token, address)| (token, json!(address))))))
}

async fn tokens_at(sources: &Sources, address: IpAddr) -> Answer {
    let tokens = sources.tokens().await?;
    let of_node = tokens.iter().filter(|(_, node)| **node == address);
    Ok(Json(of_node.map(|(token, _)| json!(token.to_string())).collect()))
}

async fn own_tokens(State(sources): State<Sources>) -> Answer {
    tokens_at(&sources, sources.status().await?.address.ip()).await
}

async fn tokens_of(State(sources): State<Sources>, Path(address): Path<String>) -> Answer {
    tokens_at(&sources, super::address(&address)?).await
}

async fn removal_status() -> Json<Value> {
    Json(json!("No token removals in process."))
}

async fn force_removal() -> Failed {
    let why = "the removal of a node cannot be forced to complete. Run nodetool removenode HOST_ID \
               again. If other nodes are dead too, list them with --ignore-dead-nodes";
    Failed(StatusCode::INTERNAL_SERVER_ERROR, format!("std::runtime_error ({why})"))
}

async fn uptime(State(sources): State<Sources>) -> Json<Value> {
    let uptime = sources.start.0.elapsed().as_millis();
    Json(json!(u64::try_from(uptime).unwrap_or(u64::MAX)))
}

async fn tables(State(sources): State<Sources>, login: LoggedIn) -> Answer {
    let table = |(keyspace, table): (String, String)| json!({ "ks": keyspace, "cf": table, "type": "ColumnFamilies" });
    Ok(Json(sources.tables(login).await?.into_iter().map(table).collect()))
}

async fn cache_setting(Path(setting): Path<String>) -> Answer {
    let cache = setting.strip_suffix("_cache_save_period");
    if cache.is_some_and(|cache| CACHES.contains(&cache)) {
        Ok(zero().await)
    } else {
        Err(Failed::not_found())
    }
}

async fn cache_metric(Path((cache, name)): Path<(String, String)>) -> Answer {
    match name.as_str() {
        _ if !CACHES.contains(&cache.as_str()) => Err(Failed::not_found()),
        // ScyllaDB spells it like this.
        "hits_moving_avrage" | "requests_moving_avrage" => {
            Ok(Json(json!({ "rates": [0, 0, 0], "mean_rate": 0, "count": 0 })))
        }
        "entries" | "size" | "capacity" | "hits" | "requests" | "hit_rate" => Ok(zero().await),
        _ => Err(Failed::not_found()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_shares_of_the_ring_add_up() {
        let node = |last| IpAddr::from([127, 0, 0, last]);
        let tokens = BTreeMap::from([(i64::MIN / 2, node(1)), (0, node(2)), (i64::MAX, node(1))]);
        let found = shares(&tokens);
        assert!((found[&node(2)] - 0.25).abs() < 1e-9 && (found[&node(1)] - 0.75).abs() < 1e-9);
        assert!((shares(&BTreeMap::from([(5, node(1))]))[&node(1)] - 1.0).abs() < 1e-9);
        assert!(shares(&BTreeMap::new()).is_empty());
    }
}
