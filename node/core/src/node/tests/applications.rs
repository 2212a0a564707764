//! Tests with schemas of well-known applications. Each test uses the features that one application
//! needs, but does not copy that application's schema.

use super::{agree, is_final, upgrade, upgraded, with_keyspace, world::World};
use crate::schema::{RowKey, SchemaTable};
use std::time::Duration;

/// Loads the statements into two clusters: one before its upgrade, and one after it. Both must end
/// with the same schema elements.
fn loads(statements: &[&str]) {
    let (mut before, mut after) = (with_keyspace(3), upgraded(3));
    for world in [&mut before, &mut after] {
        world.keyspace = Some("ks".into());
        for (number, statement) in statements.iter().enumerate() {
            let host = number % 3;
            let version = world.node(host).schema_version();
            world.execute(host, statement);
            assert_ne!(world.node(host).schema_version(), version, "no effect: {statement}");
        }
        agree(world);
    }
    let loaded = before.node(0).schema.rows().clone();
    upgrade(&mut before);
    before.until(Duration::from_secs(30), is_final);
    agree(&mut before);
    assert_eq!(before.node(0).schema.rows(), &loaded, "the upgrade has changed the schema");
    assert_eq!(elements(&before), elements(&after));
}

/// The keys of all rows, without the table versions, which only group 0 writes.
fn elements(world: &World) -> Vec<RowKey> {
    let rows = world.node(0).schema.rows();
    let tables = SchemaTable::ALL.into_iter().filter(|table| *table != SchemaTable::ScyllaTables);
    let live = tables.flat_map(|table| rows.live_below(&RowKey::new(table, [])));
    live.map(|(key, _)| key.clone()).collect()
}

#[test]
fn jaeger_orders_by_the_first_clustering_column() {
    loads(&[
        "CREATE KEYSPACE IF NOT EXISTS traces WITH replication = {'class': 'SimpleStrategy', \
         'replication_factor': '1'}",
        "CREATE TYPE IF NOT EXISTS tag (name text, number bigint, flag boolean, bytes blob)",
        "CREATE TYPE IF NOT EXISTS entry (at bigint, tags frozen<list<frozen<tag>>>)",
        "CREATE TABLE IF NOT EXISTS spans (trace blob, span bigint, hash bigint, tags \
         list<frozen<tag>>, notes list<frozen<entry>>, PRIMARY KEY (trace, span, hash)) WITH \
         compaction = {'compaction_window_size': '1', 'compaction_window_unit': 'HOURS', 'class': \
         'org.apache.cassandra.db.compaction.TimeWindowCompactionStrategy'} AND \
         dclocal_read_repair_chance = 0.0 AND default_time_to_live = 172800 AND speculative_retry \
         = 'NONE' AND gc_grace_seconds = 10800",
        "CREATE TABLE IF NOT EXISTS by_duration (service text, bucket timestamp, duration bigint, \
         start bigint, trace blob, PRIMARY KEY ((service, bucket), duration, start, trace)) WITH \
         CLUSTERING ORDER BY (duration DESC, start DESC) AND caching = {'keys': 'ALL'}",
        "CREATE CUSTOM INDEX ON spans (hash) USING 'org.apache.cassandra.index.sasi.SASIIndex' \
         WITH OPTIONS = {'mode': 'SPARSE'}",
    ]);
}

#[test]
fn zipkin_adds_columns_and_indexes_with_classes() {
    loads(&[
        "CREATE TYPE endpoint (service text, ipv4 inet, ipv6 inet, port int)",
        "CREATE TYPE annotation (ts bigint, v text)",
        "CREATE TABLE span (trace text, ts_uuid timeuuid, id text, ann list<frozen<annotation>>, \
         tags map<text, text>, l_ep endpoint, debug boolean, PRIMARY KEY (trace, ts_uuid, id)) \
         WITH CLUSTERING ORDER BY (ts_uuid DESC) AND compaction = {'class': \
         'org.apache.cassandra.db.compaction.TimeWindowCompactionStrategy', \
         'unchecked_tombstone_compaction': 'true', 'tombstone_threshold': '0.2'} AND \
         read_repair_chance = 0 AND speculative_retry = '95percentile' AND comment = 'spans'",
        "ALTER TABLE span ADD l_service text",
        "ALTER TABLE span ADD annotation_query text",
        "CREATE CUSTOM INDEX IF NOT EXISTS ON span (l_service) USING \
         'org.apache.cassandra.index.sasi.SASIIndex' WITH OPTIONS = {'mode': 'PREFIX'}",
        "CREATE CUSTOM INDEX IF NOT EXISTS ON span (annotation_query) USING \
         'org.apache.cassandra.index.sasi.SASIIndex' WITH OPTIONS = {'mode': 'PREFIX', 'analyzed': \
         'true', 'analyzer_class': \
         'org.apache.cassandra.index.sasi.analyzer.DelimiterAnalyzer', 'delimiter': '░'}",
    ]);
}

#[test]
fn temporal_keeps_everything_in_one_table() {
    loads(&[
        "CREATE TYPE serialized (encoding text, version int, data blob)",
        "CREATE TABLE executions (shard int, type int, namespace uuid, run uuid, visible \
         timestamp, task bigint, range bigint, timers map<text, blob>, requested set<text>, \
         buffered list<frozen<serialized>>, state blob, PRIMARY KEY (shard, type, namespace, run, \
         visible, task)) WITH COMPACTION = {'class': \
         'org.apache.cassandra.db.compaction.LeveledCompactionStrategy'}",
        "CREATE TABLE history (tree uuid, branch uuid, node bigint, txn bigint, data blob, PRIMARY \
         KEY ((tree), branch, node, txn)) WITH CLUSTERING ORDER BY (branch ASC, node ASC, txn \
         DESC)",
        "CREATE INDEX cm_lastheartbeat_idx ON history (data)",
        "ALTER TABLE executions ADD (db_version bigint, checksum frozen<serialized>)",
    ]);
}

#[test]
fn thingsboard_keeps_telemetry_by_partition() {
    loads(&[
        "CREATE TABLE IF NOT EXISTS ts_kv_cf (entity_type text, entity_id timeuuid, key text, \
         partition bigint, ts bigint, bool_v boolean, str_v text, long_v bigint, dbl_v double, \
         json_v text, PRIMARY KEY ((entity_type, entity_id, key, partition), ts))",
        "CREATE TABLE IF NOT EXISTS ts_kv_latest_cf (entity_type text, entity_id timeuuid, key \
         text, ts bigint, PRIMARY KEY ((entity_type, entity_id), key)) WITH compaction = {'class': \
         'LeveledCompactionStrategy'}",
    ]);
}

#[test]
fn killrvideo_counts_and_orders() {
    loads(&[
        "CREATE TABLE latest (yyyymmdd text, added timestamp, videoid uuid, name text, PRIMARY \
         KEY (yyyymmdd, added, videoid)) WITH CLUSTERING ORDER BY (added DESC, videoid ASC)",
        "CREATE TABLE comments (videoid uuid, commentid timeuuid, userid uuid, comment text, \
         PRIMARY KEY (videoid, commentid, userid)) WITH CLUSTERING ORDER BY (commentid DESC)",
        "CREATE TABLE rating (videoid uuid PRIMARY KEY, rating_counter counter, rating_total \
         counter)",
        "CREATE TABLE videos (videoid uuid PRIMARY KEY, tags set<text>)",
        "CREATE INDEX ON videos (tags)",
    ]);
}

#[test]
fn reaper_migrates_its_tables() {
    loads(&[
        "CREATE TABLE IF NOT EXISTS repair_run (id timeuuid, segment_id timeuuid, cluster_name \
         text STATIC, state int STATIC, tables set<text> STATIC, start_token varint, \
         segment_state int, PRIMARY KEY (id, segment_id)) WITH compaction = {'class': \
         'LeveledCompactionStrategy'} AND caching = {'rows_per_partition': 5000}",
        "ALTER TABLE repair_run ADD adaptive_schedule boolean static",
        "ALTER TABLE repair_run DROP state",
        "ALTER TABLE repair_run ADD state text static",
        "ALTER TABLE repair_run WITH compaction = {'class': 'TimeWindowCompactionStrategy', \
         'compaction_window_size': 10, 'compaction_window_unit': 'MINUTES'} AND \
         default_time_to_live = 3600",
    ]);
}

#[test]
fn cadence_changes_user_types_in_use() {
    loads(&[
        "CREATE TYPE task (domain uuid, schedule_id bigint)",
        "CREATE TABLE tasks (domain uuid, name text, type int, task_id bigint, task frozen<task>, \
         PRIMARY KEY ((domain, name, type), task_id)) WITH COMPACTION = {'class': \
         'org.apache.cassandra.db.compaction.LeveledCompactionStrategy'} AND GC_GRACE_SECONDS = \
         172800",
        "ALTER TYPE task ADD created timestamp",
        "ALTER TYPE task ADD config map<text, text>",
    ]);
}

/// Wire publishes a schema that was exported from Cassandra 4.
#[test]
fn wire_is_a_dump_of_cassandra() {
    loads(&[
        "CREATE KEYSPACE brig WITH replication = {'class': 'SimpleStrategy', 'replication_factor': \
         '1'}  AND durable_writes = true",
        "CREATE TYPE brig.asset (typ int, key text, size int)",
        "CREATE TABLE brig.user (id uuid PRIMARY KEY, assets list<frozen<asset>>, accent list<float>) \
         WITH additional_write_policy = '99p'
            AND bloom_filter_fp_chance = 0.1
            AND caching = {'keys': 'ALL', 'rows_per_partition': 'NONE'}
            AND cdc = false
            AND comment = ''
            AND compaction = {'class': \
         'org.apache.cassandra.db.compaction.LeveledCompactionStrategy'}
            AND compression = {'chunk_length_in_kb': '64', 'class': \
         'org.apache.cassandra.io.compress.LZ4Compressor'}
            AND memtable = 'default'
            AND crc_check_chance = 1.0
            AND default_time_to_live = 0
            AND extensions = {}
            AND gc_grace_seconds = 864000
            AND max_index_interval = 2048
            AND memtable_flush_period_in_ms = 0
            AND min_index_interval = 128
            AND read_repair = 'BLOCKING'
            AND speculative_retry = '99p'",
    ]);
}

#[test]
fn scylla_manager_drops_columns_that_return() {
    loads(&[
        "CREATE TABLE cluster (id uuid PRIMARY KEY, name text, hosts set<text>, properties \
         map<text, text>)",
        "CREATE TABLE run (cluster uuid, type text, task uuid, id timeuuid, PRIMARY KEY ((cluster, \
         type, task), id)) WITH CLUSTERING ORDER BY (id DESC) AND default_time_to_live = 15552000",
        "ALTER TABLE cluster DROP properties",
        "ALTER TABLE cluster ADD properties blob",
        "CREATE MATERIALIZED VIEW by_name AS SELECT id, name FROM cluster WHERE name IS NOT NULL \
         PRIMARY KEY (name, id)",
    ]);
}

#[test]
fn care_pet_measures() {
    loads(&[
        "CREATE KEYSPACE IF NOT EXISTS carepet WITH replication = {'class': \
         'NetworkTopologyStrategy', 'replication_factor': '3'} AND durable_writes = TRUE",
        "CREATE TABLE IF NOT EXISTS carepet.measurement (sensor_id UUID, ts TIMESTAMP, value \
         FLOAT, PRIMARY KEY (sensor_id, ts)) WITH compaction = {'class': \
         'TimeWindowCompactionStrategy'}",
        "CREATE TABLE IF NOT EXISTS carepet.sensor_avg (sensor_id UUID, date DATE, hour INT, value \
         FLOAT, PRIMARY KEY (sensor_id, date, hour)) WITH compaction = {'class': \
         'TimeWindowCompactionStrategy'}",
    ]);
}

/// Schemas from the time of Cassandra 2.
#[test]
fn old_schemas_have_compact_storage() {
    loads(&[
        "CREATE TABLE graph (key blob, column1 blob, value blob, PRIMARY KEY (key, column1)) WITH \
         COMPACT STORAGE AND CLUSTERING ORDER BY (column1 ASC) AND bloom_filter_fp_chance = 0.01 \
         AND caching = '{\"keys\":\"ALL\", \"rows_per_partition\":\"NONE\"}' AND compression = \
         {'sstable_compression': 'org.apache.cassandra.io.compress.LZ4Compressor', \
         'chunk_length_kb': '64'} AND replicate_on_write = true AND index_interval = 128",
    ]);
}
