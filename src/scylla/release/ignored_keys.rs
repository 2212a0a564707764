//! The keys of `scylla.yaml` that a server accepts without any effect, and the keys with a second name.
//!
//! `db/config.cc` marks the former as unused, invalid or deprecated. Those that the code reads all the
//! same are left out, and so are those that a move to Raft changes.

use super::Release;

#[rustfmt::skip]
const ALWAYS: [&str; 69] = [
    "auto_adjust_flush_quota", "background_writer_scheduling_quota", "commit_failure_policy",
    "commitlog_reuse_segments", "compaction_preheat_key_cache", "concurrent_compactors",
    "concurrent_counter_writes", "concurrent_reads", "concurrent_writes",
    "counter_cache_keys_to_save", "counter_cache_save_period", "counter_cache_size_in_mb",
    "cross_node_timeout", "disk_failure_policy", "dynamic_snitch_badness_threshold",
    "dynamic_snitch_reset_interval_in_ms", "dynamic_snitch_update_interval_in_ms",
    "enable_sstables_mc_format", "enable_sstables_md_format", "file_cache_size_in_mb",
    "hinted_handoff_throttle_in_kb", "in_memory_compaction_limit_in_mb",
    "index_summary_capacity_in_mb", "index_summary_resize_interval_in_minutes",
    "inter_dc_stream_throughput_outbound_megabits_per_sec", "internode_authenticator",
    "internode_recv_buff_size_in_bytes", "internode_send_buff_size_in_bytes",
    "key_cache_keys_to_save", "key_cache_save_period", "key_cache_size_in_mb", "listen_interface",
    "load_balance", "max_hints_delivery_threads", "memory_allocator", "memtable_allocation_type",
    "memtable_cleanup_threshold", "memtable_flush_queue_size", "memtable_flush_writers",
    "memtable_heap_space_in_mb", "memtable_offheap_space_in_mb", "memtable_total_space_in_mb",
    "native_transport_max_frame_size_in_mb", "native_transport_max_threads",
    "preheat_kernel_page_cache", "reduce_cache_capacity_to", "reduce_cache_sizes_at",
    "request_scheduler", "request_scheduler_id", "request_scheduler_options", "restrict_dtcs",
    "row_cache_keys_to_save", "row_cache_save_period", "row_cache_size_in_mb", "rpc_interface",
    "rpc_max_threads", "rpc_min_threads", "rpc_recv_buff_size_in_bytes",
    "rpc_send_buff_size_in_bytes", "rpc_server_type", "saved_caches_directory",
    "snapshot_before_compaction", "sstable_preemptive_open_interval_in_mb",
    "stream_throughput_outbound_megabits_per_sec", "streaming_socket_timeout_in_ms",
    "thrift_framed_transport_size_in_mb", "tombstone_failure_threshold", "trickle_fsync",
    "trickle_fsync_interval_in_kb",
];

/// Each key with the first series that ignores it.
const LATER: [(&str, (u32, u32)); 10] = [
    ("commitlog_use_hard_size_limit", (2025, 1)),
    ("cpu_scheduler", (2025, 4)),
    ("override_decommission", (6, 0)),
    ("permissions_cache_max_entries", (2026, 2)),
    ("restrict_replication_simplestrategy", (6, 0)),
    ("rpc_port", (6, 1)),
    ("skip_wait_for_gossip_to_settle", (2026, 2)),
    ("sstable_compression_dictionaries_allow_in_ddl", (2025, 4)),
    ("start_rpc", (6, 1)),
    ("uuid_sstable_identifiers_enabled", (2025, 3)),
];

/// Each alias with the name that `system.config` shows.
const ALIASES: [(&str, &str); 4] = [
    ("cql_port", "native_transport_port"),
    ("datadir", "data_file_directories"),
    ("max_memory_for_unlimited_query", "max_memory_for_unlimited_query_hard_limit"),
    ("thrift_port", "rpc_port"),
];

/// Without a release, only the keys count that each one ignores.
pub(crate) fn is_ignored(key: &str, release: Option<Release>) -> bool {
    let has_begun = |first| release.is_some_and(|release| release.lineage() >= first);
    ALWAYS.contains(&key) || LATER.iter().any(|(name, first)| *name == key && has_begun(*first))
}

pub(crate) fn real_name(key: &str) -> &str {
    ALIASES.iter().find(|(alias, _)| *alias == key).map_or(key, |(_, name)| name)
}
