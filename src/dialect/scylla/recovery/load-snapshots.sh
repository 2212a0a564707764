# shellcheck shell=bash
# A person pastes this on a node of the new cluster. The schema has the ids of the tables, so their
# folders have the same names. ScyllaDB's own keyspaces, views and indexes are left out. Each archive has one
# snapshot, and gets a new folder, so that no earlier attempt is loaded with it.
(set -e; for archive in survivor-*.tar; do
  unpacked=$(mktemp -d "$archive.XXXXXX"); tar -xf "$archive" -C "$unpacked"
  for files in "$unpacked"/*/*/snapshots/*; do
    IFS=/ read -r _ keyspace folder _ <<<"$files"
    grep -qE "^CREATE TABLE \"?$keyspace\"?\\.\"?${folder%-*}\"? " schema.cql || continue
    upload=${DATA:-/var/lib/scylla/data}/$keyspace/$folder/upload
    sudo find "$files" -name '*-big-*' -exec install -o scylla -m 644 -t "$upload" {} +
    nodetool refresh --load-and-stream "$keyspace" "${folder%-*}"
  done
done; echo 'All tables are loaded.')
