CREATE KEYSPACE audit WITH replication = {'class': 'org.apache.cassandra.locator.NetworkTopologyStrategy', 'dc1': '3'} AND durable_writes = true AND tablets = {'enabled': false};

CREATE TABLE audit.audit_log (
    date timestamp,
    node inet,
    event_time timeuuid,
    category text,
    consistency text,
    error boolean,
    keyspace_name text,
    operation text,
    source inet,
    table_name text,
    username text,
    PRIMARY KEY ((date, node), event_time)
) WITH ID = dfc81bcc-633a-3940-a2b4-4510234e9d1b
AND CLUSTERING ORDER BY (event_time ASC)
    AND bloom_filter_fp_chance = 0.01
    AND caching = {'keys': 'ALL', 'rows_per_partition': 'ALL'}
    AND comment = ''
    AND compaction = {'class': 'IncrementalCompactionStrategy'}
    AND compression = {'sstable_compression': 'LZ4WithDictsCompressor'}
    AND crc_check_chance = 1
    AND default_time_to_live = 0
    AND gc_grace_seconds = 864000
    AND max_index_interval = 2048
    AND memtable_flush_period_in_ms = 0
    AND min_index_interval = 128
    AND speculative_retry = '99.0PERCENTILE'
    AND tombstone_gc = {'mode': 'timeout', 'propagation_delay_in_seconds': '3600'};


CREATE KEYSPACE ring WITH replication = {'class': 'org.apache.cassandra.locator.NetworkTopologyStrategy', 'dc1': '1'} AND durable_writes = true AND tablets = {'enabled': false};

CREATE TABLE ring.rows (
    id int,
    PRIMARY KEY (id)
) WITH ID = 281b8910-0caf-11f2-b765-14cb4aa3e21d
AND bloom_filter_fp_chance = 0.01
    AND caching = {'keys': 'ALL', 'rows_per_partition': 'ALL'}
    AND comment = ''
    AND compaction = {'class': 'IncrementalCompactionStrategy'}
    AND compression = {'sstable_compression': 'LZ4WithDictsCompressor'}
    AND crc_check_chance = 1
    AND default_time_to_live = 0
    AND gc_grace_seconds = 864000
    AND max_index_interval = 2048
    AND memtable_flush_period_in_ms = 0
    AND min_index_interval = 128
    AND speculative_retry = '99.0PERCENTILE'
    AND tombstone_gc = {'mode': 'timeout', 'propagation_delay_in_seconds': '3600'};


CREATE KEYSPACE shop WITH replication = {'class': 'org.apache.cassandra.locator.NetworkTopologyStrategy', 'dc1': '1'} AND durable_writes = true AND tablets = {'enabled': true, 'initial': 1};

CREATE TABLE shop.rows (
    id int,
    PRIMARY KEY (id)
) WITH ID = 278a1e80-0caf-11f2-b765-14cb4aa3e21d
AND bloom_filter_fp_chance = 0.01
    AND caching = {'keys': 'ALL', 'rows_per_partition': 'ALL'}
    AND comment = ''
    AND compaction = {'class': 'IncrementalCompactionStrategy'}
    AND compression = {'sstable_compression': 'LZ4WithDictsCompressor'}
    AND crc_check_chance = 1
    AND default_time_to_live = 0
    AND gc_grace_seconds = 864000
    AND max_index_interval = 2048
    AND memtable_flush_period_in_ms = 0
    AND min_index_interval = 128
    AND speculative_retry = '99.0PERCENTILE'
    AND tombstone_gc = {'mode': 'timeout', 'propagation_delay_in_seconds': '3600'};


CREATE ROLE admin WITH LOGIN = true AND SUPERUSER = true;

CREATE ROLE clerk WITH LOGIN = true AND SUPERUSER = false;

GRANT ALTER ON KEYSPACE ring TO admin;

GRANT ALTER ON KEYSPACE shop TO admin;

GRANT ALTER ON ROLE clerk TO admin;

GRANT ALTER ON ring.rows TO admin;

GRANT ALTER ON shop.rows TO admin;

GRANT AUTHORIZE ON KEYSPACE ring TO admin;

GRANT AUTHORIZE ON KEYSPACE shop TO admin;

GRANT AUTHORIZE ON ROLE clerk TO admin;

GRANT AUTHORIZE ON ring.rows TO admin;

GRANT AUTHORIZE ON shop.rows TO admin;

GRANT CREATE ON KEYSPACE ring TO admin;

GRANT CREATE ON KEYSPACE shop TO admin;

GRANT DROP ON KEYSPACE ring TO admin;

GRANT DROP ON KEYSPACE shop TO admin;

GRANT DROP ON ROLE clerk TO admin;

GRANT DROP ON ring.rows TO admin;

GRANT DROP ON shop.rows TO admin;

GRANT MODIFY ON KEYSPACE ring TO admin;

GRANT MODIFY ON KEYSPACE shop TO admin;

GRANT MODIFY ON ring.rows TO admin;

GRANT MODIFY ON shop.rows TO admin;

GRANT SELECT ON KEYSPACE ring TO admin;

GRANT SELECT ON KEYSPACE shop TO admin;

GRANT SELECT ON ring.rows TO admin;

GRANT SELECT ON shop.rows TO admin;

GRANT SELECT ON shop.rows TO clerk;

CREATE SERVICE LEVEL IF NOT EXISTS driver WITH WORKLOAD_TYPE = 'batch' AND SHARES = 200;

ALTER SERVICE LEVEL driver WITH WORKLOAD_TYPE = 'batch' AND SHARES = 200;
