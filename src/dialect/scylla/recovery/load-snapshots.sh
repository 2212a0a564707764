# shellcheck shell=bash
# A person pastes this on a node of the new cluster. The schema has the ids of the tables, so their
# folders have the same names. ScyllaDB's own keyspaces, views and indexes are left out.
(set -e; for archive in survivor-*.tar; do
  mkdir -p "$archive.d"; tar -xf "$archive" -C "$archive.d"
  for files in "$archive.d"/*/*/snapshots/group0*; do
    IFS=/ read -r _ keyspace folder _ <<<"$files"
    grep -qE "^CREATE TABLE \"?$keyspace\"?\\.\"?${folder%-*}\"? " schema.cql || continue
    upload=${DATA:-/var/lib/scylla/data}/$keyspace/$folder/upload
    sudo find "$files" -name '*-big-*' -exec install -o scylla -m 644 -t "$upload" {} +
    nodetool refresh --load-and-stream "$keyspace" "${folder%-*}"
  done
done; echo 'All tables are loaded.')
