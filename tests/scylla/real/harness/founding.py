"""Founds a cluster, or starts it from the disks of an earlier test that has founded the same one."""
import hashlib
import json
import os
from pathlib import Path

from scylla.real.harness import checkpoint, settings
from scylla.real.harness.cluster import SALTED, Cluster, until


def identity(cluster: Cluster, program: str) -> str:
    """Covers all that a node stores when it joins. The salt of the password differs in each run."""
    built = os.stat(program)
    parts: list[object] = [program, built.st_size, built.st_mtime]
    for node in cluster.nodes:
        file = settings.text(program, node.own | cluster.settings | node.settings)
        parts += [file.replace(str(cluster.folder), "").replace(SALTED, ""), (node.folder / "cassandra-rackdc.properties").read_text()]

    return hashlib.sha256(json.dumps(parts).encode()).hexdigest()[:16]


def start_all(cluster: Cluster, program: str, store: Path | None) -> bool:
    """No node may have run yet. Returns whether the `store` had the cluster."""
    place = store and store / identity(cluster, program)
    if place and place.exists():
        resume(cluster, place, program)
        return True

    for node in cluster.nodes:
        node.start(program)
    if place:
        checkpoint.save(cluster, place, replaces=False)
    return False


def resume(cluster: Cluster, place: Path, program: str) -> None:
    for node in cluster.nodes:
        checkpoint.copy(place / node.address / "data", node.folder)
        node.spawn(program)
        node.has_served = True

    addresses = {node.address for node in cluster.nodes}
    for node in cluster.nodes:
        until("CQL", node.serves, cluster.start_seconds)
    for node in cluster.nodes:
        until("all peers", lambda node=node: set(node.rest("GET", "/gossiper/endpoint/live/")) == addresses)
