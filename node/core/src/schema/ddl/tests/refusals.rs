//! Tests which statements are accepted or refused, and with which error code. ScyllaDB gives the
//! same answers.

use super::World;
use crate::cql::reply::CqlError;

/// The kinds of errors, which clients distinguish by code.
#[derive(Debug, PartialEq, Eq)]
enum Answer {
    Taken,
    /// 0x2000
    Syntax,
    /// 0x2200
    Invalid,
    /// 0x2300
    Config,
}
use Answer::{Config, Invalid, Syntax, Taken};

/// Checks the answer to each statement. Each one is executed on a new schema, after the statements
/// in `before`.
fn answers(before: &[&str], cases: &[(&str, Answer)]) {
    for (statement, expected) in cases {
        let answer = match World::with(before).run(statement) {
            Ok(_) => Taken,
            Err(CqlError::Syntax(_)) => Syntax,
            Err(CqlError::Invalid(_)) => Invalid,
            Err(CqlError::Config(_)) => Config,
            Err(other) => panic!("{statement}: {other:?}"),
        };
        assert_eq!(answer, *expected, "{statement}");
    }
}

#[test]
fn keyspaces() {
    let tablets = "CREATE KEYSPACE tablets WITH replication = {'class': \
                   'NetworkTopologyStrategy', 'dc1': 1} AND tablets = {'initial': 8}";
    let network = |options: &str| {
        format!(
            "CREATE KEYSPACE k WITH replication = {{'class': 'NetworkTopologyStrategy'{options}"
        )
    };
    answers(
        &[tablets],
        &[
            (&network(", 'dc1': 3}"), Taken),
            (&network(", 'replication_factor': 3}"), Taken),
            (&network(", 'dcl': 3}"), Config),
            (&network(", 'dc1': -1}"), Config),
            (&network("}"), Config),
            (&network(", 'dc1': 3, 'dc1': 3}"), Syntax),
            (&network(", 'dc1': 3} AND tablets = {'enabled': true}"), Taken),
            (&network(", 'dc1': 3} AND tablets = {'enabled': 'yes'}"), Config),
            (&network(", 'dc1': 3} AND tablets = {'initial': 'a'}"), Config),
            (&network(", 'dc1': 3} AND storage = {'type': 'S4'}"), Invalid),
            (&network(", 'dc1': 3} AND storage = {'type': 'S3', 'bucket': 'b'}"), Invalid),
            ("CREATE KEYSPACE k", Syntax),
            ("ALTER KEYSPACE ks WITH replication = {'class': 'SimpleStrategy'}", Config),
            (
                "ALTER KEYSPACE ks WITH replication = {'class': 'NetworkTopologyStrategy'} AND \
                 durable_writes = false",
                Taken,
            ),
            (
                "ALTER KEYSPACE tablets WITH replication = {'class': 'NetworkTopologyStrategy', \
                 'dc1': 2}",
                Taken,
            ),
            (
                "ALTER KEYSPACE tablets WITH replication = {'class': 'NetworkTopologyStrategy', \
                 'dc1': 3}",
                Invalid,
            ),
            ("ALTER KEYSPACE tablets WITH tablets = {'enabled': false}", Invalid),
            ("ALTER KEYSPACE nope WITH durable_writes = true", Invalid),
            ("DROP KEYSPACE nope", Config),
        ],
    );
}

#[test]
fn table_options() {
    let with = |options: &str| format!("CREATE TABLE x (a int PRIMARY KEY) WITH {options}");
    for (options, expected) in [
        ("compression = {'sstable_compression': 'LZ4Compresor'}", Config),
        ("compression = {'chunk_length_in_kb': 4}", Config),
        ("compression = {'sstable_compression': 'LZ4Compressor', 'chunk_length_kb': 3}", Config),
        ("compression = {'sstable_compression': 'LZ4Compressor', 'chunk_length_kb': 'a'}", Syntax),
        ("compression = {}", Taken),
        ("compression = {'enabled': 'false'}", Taken),
        ("caching = {'keys': 'all'}", Config),
        ("caching = {'row_per_partition': 'ALL'}", Config),
        ("caching = 'KEYS_ONLY'", Config),
        ("caching = {'keys': 'NONE', 'rows_per_partition': 100}", Taken),
        (
            "compaction = {'class': 'TimeWindowCompactionStrategy', 'compaction_window_unit': \
             'days'}",
            Config,
        ),
        ("compaction = {'class': 'SizeTieredCompactionStrategy', 'min_threshold': 1}", Config),
        ("compaction = {'class': 'SizeTieredCompactionStrategy', 'min_threshold': 'a'}", Syntax),
        ("compaction = {'class': 'SizeTieredCompactionStrategy', 'sstable_size_in_mb': 1}", Config),
        ("compaction = {'class': 'LeveledCompactionStrategy', 'sstable_size_in_mb': 1}", Taken),
        (
            "compaction = {'class': 'SizeTieredCompactionStrategy', 'bucket_low': 0.9, \
             'bucket_high': 0.8}",
            Config,
        ),
        ("compaction = {'enabled': 'true'}", Config),
        ("compaction = {'class': 'LeveledCompaction'}", Config),
        ("tombstone_gc = {'mode': 'imediate'}", Config),
        ("tombstone_gc = {'mode': 'immediate', 'propagation_delay_in_seconds': 10}", Taken),
        ("cdc = {'enabled': 'yes please'}", Config),
        ("cdc = {'enabled':true,'preimage':'full','ttl':10}", Taken),
        ("cdc = {'enabled': true, 'ttl': -1}", Config),
        ("per_partition_rate_limit = {'max_read_per_second': 100}", Config),
        ("per_partition_rate_limit = {'max_reads_per_second': 100}", Taken),
        ("paxos_grace_seconds = 'abc'", Syntax),
        ("paxos_grace_seconds = -1", Config),
        ("synchronous_updates = true", Invalid),
        ("speculative_retry = ''", Config),
        ("speculative_retry = '99.0PERCENTILE'", Taken),
        ("speculative_retry = 'MIN(99p, 50ms)'", Taken),
        ("bloom_filter_fp_chance = 0.00001", Config),
        ("max_index_interval = 1", Config),
        ("default_time_to_live = -1", Config),
        ("comment = {}", Syntax),
        ("nope = 1", Syntax),
        ("comment = 'a' AND comment = 'b'", Syntax),
        ("index_interval = 128", Taken),
        ("scylla_tags = {'system:synchronous_view_updates': 'true'}", Taken),
    ] {
        answers(&[], &[(&with(options), expected)]);
    }
    answers(
        &["CREATE TABLE t (a int PRIMARY KEY)"],
        &[
            ("ALTER TABLE t WITH cdc = {'ttl': 1}", Invalid),
            ("ALTER TABLE t WITH id = 5a1c395e-b41f-11e5-9f22-ba0be0483c18", Config),
            ("ALTER TABLE t WITH synchronous_updates = true", Invalid),
            ("ALTER TABLE t WITH index_interval = 1", Taken),
        ],
    );
}

#[test]
fn columns_and_keys() {
    answers(
        &[
            "CREATE TYPE u (a int, l list<int>)",
            "CREATE TYPE d (a duration)",
            "CREATE TABLE t (k int, c int, m map<text, int>, s set<int>, v text, PRIMARY KEY (k, \
             c))",
            "CREATE TABLE n (k int PRIMARY KEY, a counter, b counter)",
            "ALTER TABLE n DROP a",
            "ALTER TABLE t DROP (m, s, v)",
        ],
        &[
            ("CREATE TABLE x (a int)", Invalid),
            ("CREATE TABLE x (a int PRIMARY KEY, b frozen<int>)", Syntax),
            ("CREATE TABLE x (a int PRIMARY KEY, b u)", Invalid),
            ("CREATE TABLE x (a int PRIMARY KEY, b frozen<u>)", Taken),
            ("CREATE TABLE x (a frozen<d> PRIMARY KEY)", Invalid),
            ("CREATE TABLE x (a frozen<list<duration>> PRIMARY KEY)", Invalid),
            ("CREATE TABLE x (a int PRIMARY KEY, b tuple<counter>)", Invalid),
            ("CREATE TABLE IF NOT EXISTS t (a nope PRIMARY KEY)", Invalid),
            ("CREATE TABLE x (a int PRIMARY KEY, select int)", Syntax),
            ("CREATE TABLE x (a int PRIMARY KEY, true int)", Syntax),
            ("CREATE TABLE x (a int PRIMARY KEY, key text, type int, desc text)", Taken),
            (
                "CREATE TABLE x (a int, b int, c int, PRIMARY KEY (a, b, c)) WITH CLUSTERING ORDER \
                 BY (b DESC)",
                Taken,
            ),
            (
                "CREATE TABLE x (a int, b int, c int, PRIMARY KEY (a, b, c)) WITH CLUSTERING ORDER \
                 BY (c DESC)",
                Invalid,
            ),
            ("ALTER TABLE n ADD a counter", Invalid),
            ("ALTER TABLE n ADD c counter", Taken),
            ("ALTER TABLE n ADD c int", Config),
            ("ALTER TABLE t ADD n counter", Config),
            ("ALTER TABLE t ADD m blob", Taken),
            ("ALTER TABLE t ADD m map<text, text>", Invalid),
            ("ALTER TABLE t ADD m map<text, varint>", Taken),
            ("ALTER TABLE t ADD s list<int>", Invalid),
            ("ALTER TABLE t ADD v int", Taken),
            ("ALTER TABLE t ADD IF NOT EXISTS c int", Taken),
            ("ALTER TABLE t DROP IF EXISTS nope", Taken),
            ("ALTER TABLE t RENAME IF EXISTS nope TO x", Taken),
            ("ALTER TABLE t RENAME k TO c", Invalid),
            ("ALTER TABLE t RENAME k TO a AND a TO b", Invalid),
            ("CREATE TYPE int (a int)", Syntax),
            ("CREATE TYPE \"odd name\" (a int)", Taken),
            ("CREATE TYPE x (a int, a int)", Invalid),
            ("CREATE TYPE x (a u)", Invalid),
            ("ALTER TYPE u ADD a int", Invalid),
            ("ALTER TYPE u ADD IF NOT EXISTS a int", Taken),
            ("ALTER TYPE u ALTER a TYPE varint", Taken),
            ("ALTER TYPE u ALTER a TYPE text", Invalid),
            ("ALTER TYPE u RENAME nope TO x", Invalid),
        ],
    );
    answers(
        &["CREATE TYPE u (a int)", "CREATE TABLE t (k frozen<u>, PRIMARY KEY (k))"],
        &[("ALTER TYPE u ADD b int", Invalid)],
    );
    answers(
        &["CREATE TYPE u (a int)", "CREATE TABLE t (k int, c frozen<u>, PRIMARY KEY (k, c))"],
        &[
            ("ALTER TYPE u ADD b int", Taken),
            ("ALTER TYPE u ADD b duration", Invalid),
            ("ALTER TYPE u ADD b frozen<list<duration>>", Invalid),
        ],
    );
}

#[test]
fn compact_storage() {
    let compact = |columns: &str| format!("CREATE TABLE x ({columns}) WITH COMPACT STORAGE");
    answers(
        &[
            "CREATE TABLE fixed (k int PRIMARY KEY, a int) WITH COMPACT STORAGE",
            "CREATE TABLE dense (k int, c int, v int, PRIMARY KEY (k, c)) WITH COMPACT STORAGE",
        ],
        &[
            (&compact("a int, b int, PRIMARY KEY (a, b)"), Taken),
            (&compact("a int, b int, c int, d int, PRIMARY KEY (a, b)"), Invalid),
            (&compact("a int PRIMARY KEY"), Invalid),
            (&compact("a int PRIMARY KEY, b list<int>"), Invalid),
            (&compact("a int, b int, c int static, PRIMARY KEY (a, b)"), Invalid),
            ("ALTER TABLE fixed ADD b int", Taken),
            ("ALTER TABLE fixed ADD b list<int>", Invalid),
            ("ALTER TABLE fixed DROP a", Invalid),
            ("ALTER TABLE dense ADD b int", Invalid),
            ("ALTER TABLE dense RENAME c TO b", Taken),
            ("CREATE INDEX ON fixed (a)", Taken),
            ("CREATE INDEX ON dense (v)", Invalid),
        ],
    );
}

#[test]
fn views() {
    let view = |rest: &str| format!("CREATE MATERIALIZED VIEW v AS SELECT * FROM t WHERE {rest}");
    answers(
        &[
            "CREATE TABLE t (id int PRIMARY KEY, d int, n int, s set<text>, x duration)",
            "CREATE TABLE two (a int, b int, v int, PRIMARY KEY ((a, b)))",
            "CREATE TABLE counts (k int PRIMARY KEY, n counter)",
            "CREATE TABLE hasty (k int PRIMARY KEY, v int) WITH gc_grace_seconds = 0",
        ],
        &[
            (&view("id IS NOT NULL AND d IS NOT NULL PRIMARY KEY (d, id)"), Taken),
            (&view("d IS NOT NULL PRIMARY KEY (d, id)"), Taken),
            (&view("d > 3 PRIMARY KEY (d, id)"), Taken),
            (&view("id IS NOT NULL PRIMARY KEY (d, id)"), Invalid),
            (&view("d IS NOT NULL AND nope IS NOT NULL PRIMARY KEY (d, id)"), Invalid),
            (&view("d IS NOT NULL AND n = 1 PRIMARY KEY (d, id)"), Invalid),
            (&view("d IS NOT NULL AND n IS NOT NULL PRIMARY KEY (d, id)"), Taken),
            (&view("d != 3 PRIMARY KEY (d, id)"), Invalid),
            (&view("d = 'three' PRIMARY KEY (d, id)"), Invalid),
            (&view("d = ? PRIMARY KEY (d, id)"), Invalid),
            (&view("d IS NOT 3 PRIMARY KEY (d, id)"), Syntax),
            (&view("s IS NOT NULL PRIMARY KEY (s, id)"), Invalid),
            (&view("x IS NOT NULL PRIMARY KEY (x, id)"), Invalid),
            (&view("d IS NOT NULL PRIMARY KEY (d, id) WITH cdc = {'enabled': true}"), Invalid),
            (&view("d IS NOT NULL PRIMARY KEY (d, id) WITH COMPACT STORAGE"), Invalid),
            (&view("d IS NOT NULL PRIMARY KEY (d, id) WITH default_time_to_live = 1"), Invalid),
            (&view("d IS NOT NULL PRIMARY KEY (d, id) WITH synchronous_updates = true"), Taken),
            (&view("d IS NOT NULL PRIMARY KEY (d, id) WITH CLUSTERING ORDER BY (d ASC)"), Invalid),
            ("CREATE MATERIALIZED VIEW v AS SELECT * FROM t PRIMARY KEY (id)", Taken),
            ("CREATE MATERIALIZED VIEW v AS SELECT id AS i FROM t PRIMARY KEY (id)", Invalid),
            ("CREATE MATERIALIZED VIEW v AS SELECT count(*) FROM t PRIMARY KEY (id)", Invalid),
            (
                "CREATE MATERIALIZED VIEW v AS SELECT * FROM two WHERE b IS NOT NULL PRIMARY KEY \
                 (a, b)",
                Invalid,
            ),
            ("CREATE MATERIALIZED VIEW v AS SELECT * FROM counts PRIMARY KEY (k)", Invalid),
            ("CREATE MATERIALIZED VIEW v AS SELECT * FROM hasty PRIMARY KEY (k)", Invalid),
            ("CREATE MATERIALIZED VIEW v AS SELECT * FROM other.t PRIMARY KEY (id)", Invalid),
        ],
    );
    answers(
        &[
            "CREATE TABLE t (k int, c int, v int, w int, PRIMARY KEY (k, c))",
            "CREATE MATERIALIZED VIEW by_c AS SELECT v FROM t WHERE c IS NOT NULL PRIMARY KEY (c, \
             k)",
        ],
        &[
            ("ALTER TABLE t WITH gc_grace_seconds = 0", Invalid),
            ("ALTER MATERIALIZED VIEW by_c WITH gc_grace_seconds = 0", Invalid),
            ("ALTER MATERIALIZED VIEW by_c WITH gc_grace_seconds = 1", Taken),
            ("ALTER MATERIALIZED VIEW IF EXISTS nope WITH comment = 'x'", Taken),
            // The view does not select this column, but the column decides whether a row of the
            // view exists.
            ("ALTER TABLE t DROP w", Invalid),
            ("DROP TABLE t", Invalid),
        ],
    );
}

#[test]
fn indexes() {
    answers(
        &[
            "CREATE TYPE u (a int)",
            "CREATE TABLE t (a int, b int, c int, v int, s int static, l list<int>, e set<int>, f \
             frozen<list<int>>, u u, PRIMARY KEY ((a, b), c))",
            "CREATE INDEX old ON t (v)",
        ],
        &[
            ("CREATE INDEX ON t ((a, b), v)", Taken),
            ("CREATE INDEX ON t ((a, b), c)", Taken),
            ("CREATE INDEX ON t ((a), v)", Invalid),
            ("CREATE INDEX ON t ((b, a), v)", Invalid),
            ("CREATE INDEX ON t ((a, b, c), v)", Invalid),
            ("CREATE INDEX ON t ((a, b))", Invalid),
            ("CREATE INDEX ON t ((a, b), s)", Invalid),
            ("CREATE INDEX ON t ((a, b), l)", Invalid),
            ("CREATE INDEX ON t ((a, b), a)", Invalid),
            ("CREATE INDEX ON t (v, (a, b))", Invalid),
            ("CREATE INDEX ON t (v, c)", Invalid),
            ("CREATE INDEX ON t ()", Invalid),
            ("CREATE INDEX ON t (a)", Taken),
            ("CREATE INDEX ON t (s)", Taken),
            ("CREATE INDEX ON t (f)", Invalid),
            ("CREATE INDEX ON t (full(f))", Taken),
            ("CREATE INDEX ON t (full(l))", Invalid),
            ("CREATE INDEX ON t (keys(e))", Invalid),
            ("CREATE INDEX ON t (values(v))", Invalid),
            ("CREATE INDEX ON t (u)", Invalid),
            ("CREATE INDEX ks.i ON t (c)", Syntax),
            ("CREATE INDEX old ON t (c)", Invalid),
            ("CREATE INDEX IF NOT EXISTS old ON t (v)", Taken),
            ("CREATE INDEX IF NOT EXISTS other ON t (v)", Taken),
            ("CREATE INDEX IF NOT EXISTS old ON t (c)", Invalid),
            ("CREATE INDEX i ON t (c) USING 'x'", Invalid),
            ("ALTER TABLE t RENAME a TO x", Taken),
            ("ALTER TABLE t WITH gc_grace_seconds = 0", Invalid),
        ],
    );
}

#[test]
fn options_that_depend_on_the_table_or_its_keyspace() {
    answers(
        &[
            "CREATE KEYSPACE one WITH replication = {'class': 'NetworkTopologyStrategy', 'dc1': 1} \
             AND tablets = {'initial': 8}",
            "CREATE TABLE one.t (k int PRIMARY KEY)",
            "CREATE TABLE n (k int PRIMARY KEY, n counter)",
            "CREATE TABLE t (k int PRIMARY KEY) WITH cdc = {'enabled': true}",
            "CREATE TABLE u_scylla_cdc_log (k int PRIMARY KEY)",
        ],
        &[
            ("ALTER TABLE one.t WITH tombstone_gc = {'mode': 'repair'}", Config),
            ("ALTER TABLE one.t WITH cdc = {'enabled': true}", Invalid),
            ("ALTER TABLE n WITH cdc = {'enabled': true}", Invalid),
            ("ALTER TABLE n WITH cdc = {'enabled': false}", Taken),
            ("CREATE TABLE u (k int PRIMARY KEY) WITH cdc = {'enabled': true}", Invalid),
            ("ALTER TABLE t_scylla_cdc_log WITH comment = 'from a dump'", Taken),
            ("ALTER TABLE n_scylla_cdc_log WITH comment = 'from a dump'", Invalid),
        ],
    );
}

#[test]
fn rare_forms_of_the_grammar_and_of_cassandra() {
    let with = |option: &str| format!("ALTER TABLE t WITH {option}");
    let view = |filter: &str| {
        format!(
            "CREATE MATERIALIZED VIEW v AS SELECT * FROM t WHERE {filter} PRIMARY KEY (v, k) \
             WITH cdc = false"
        )
    };
    answers(
        &["CREATE TABLE t (k int PRIMARY KEY, v double)"],
        &[
            (&with("comment = keys /*/ */ AND crc_check_chance = 1."), Taken),
            (&with("comment = nokeyword"), Syntax),
            (&with("read_repair = 'x'"), Config),
            (&with("compression = {'class': 'LZ4Compressor', 'chunk_length_in_kb': 256}"), Taken),
            (&with("compression = {'class': 'LZ4Compressor', 'compression_level': 3}"), Config),
            (&with("compaction = {'class': 'LeveledCompactionStrategy', 'bucket_low': 0}"), Config),
            (&view("((v > -Infinity)) AND k = system.blobAsInt(0x00000001)"), Taken),
            (&view("(v > 1"), Syntax),
            (&view("v[1] = 1"), Invalid),
            ("CREATE TABLE u (k counter PRIMARY KEY) WITH min_index_interval = 0", Config),
        ],
    );
}

#[test]
fn of_two_faults_the_one_that_scylladb_finds_first_is_reported() {
    let view = |option: &str| {
        format!("CREATE MATERIALIZED VIEW m AS SELECT * FROM missing PRIMARY KEY (k) WITH {option}")
    };
    answers(
        &["CREATE TABLE t (k int PRIMARY KEY, v int)", "CREATE TYPE u (a int)"],
        &[
            ("CREATE KEYSPACE k WITH comment = 'a'", Syntax),
            ("ALTER KEYSPACE missing WITH comment = 'a'", Syntax),
            (
                "ALTER KEYSPACE ks WITH replication = {'class': 'NetworkTopologyStrategy', 'dcl': 3} \
              AND tablets = {'initial': 8}",
                Invalid,
            ),
            ("ALTER KEYSPACE missing WITH replication = {'replication_factor': 2}", Config),
            (&view("bloom_filter_fp_chance = ''"), Syntax),
            (&view("compression = {'crc_check_chance': 1}"), Config),
            (&view("comment = 'a'"), Invalid),
            ("ALTER TABLE t WITH cdc = {'colour': 'red'}", Config),
            ("CREATE TABLE n (k int PRIMARY KEY, a counter, b int)", Config),
            (
                "CREATE TABLE n (k int PRIMARY KEY, a counter, b int) WITH default_time_to_live = 1",
                Invalid,
            ),
            ("CREATE TYPE IF NOT EXISTS u (a u)", Invalid),
            ("CREATE TYPE IF NOT EXISTS u (a frozen<missing>)", Taken),
        ],
    );
}

#[test]
fn borderline_statements() {
    let column = |kind: &str| format!("CREATE TABLE n (k int PRIMARY KEY, v {kind})");
    let view = |base: &str, filter: &str| {
        format!(
            "CREATE MATERIALIZED VIEW m AS SELECT * FROM {base} WHERE {filter} PRIMARY KEY (v, k, c)"
        )
    };
    let level = |level: &str| {
        format!(
            "ALTER TABLE t WITH compression = {{'sstable_compression': 'ZstdCompressor', \
             'compression_level': {level}}}"
        )
    };
    answers(
        &[
            "CREATE TABLE t (k int, c int, v int, l list<int>, PRIMARY KEY (k, c))",
            "CREATE TABLE dense (k int, c int, v int, PRIMARY KEY (k, c)) WITH COMPACT STORAGE",
        ],
        &[
            (&column("'Int32Type'"), Syntax),
            (&column("'org.apache.cassandra.db.marshal.UTF8Type'"), Syntax),
            (&view("t", "c IS NOT NULL AND v IS NOT NULL"), Taken),
            (&view("t", "c IS NOT NULL AND v IS NOT NULL AND l IS NOT NULL"), Invalid),
            (&view("dense", "c IS NOT NULL AND v IS NOT NULL"), Invalid),
            (&level("22"), Taken),
            (&level("23"), Config),
            (&level("''"), Syntax),
            ("CREATE KEYSPACE system WITH replication = {'class': 'LocalStrategy'}", Invalid),
            ("CREATE KEYSPACE k WITH replication = {'class': 'LocalStrategy'}", Taken),
            ("CREATE INDEX \"a-b\" ON t (v)", Taken),
            ("DROP INDEX IF EXISTS missing.i", Invalid),
            ("DROP TABLE IF EXISTS missing.t", Taken),
            ("CREATE TYPE complex (a int)", Syntax),
            ("CREATE TYPE Complex (a int)", Taken),
            ("CREATE TYPE Text (a int)", Syntax),
            ("DROP TABLE t -- at last", Syntax),
            ("DROP TABLE t -- at last\n", Taken),
        ],
    );
}
