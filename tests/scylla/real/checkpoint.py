"""Saves the disks of a running cluster, so that a long story can continue from there."""
import shutil
from pathlib import Path

from cluster import Cluster, until
from hosts import output

# Stands for the folder of a run.
FOLDER = "@FOLDER@"


def save(cluster: Cluster, place: Path) -> None:
    """The nodes only pause, because a restart could cure what the story should find."""
    draft = place.with_name(place.name + ".part")
    shutil.rmtree(draft, ignore_errors=True)
    for node in cluster.nodes:
        for keyspace in node.rest("GET", "/storage_service/keyspaces"):
            node.rest("POST", f"/storage_service/keyspace_flush/{keyspace}")
    for node in cluster.nodes:
        node.run("systemctl kill -s STOP scylla-server")
    for node in cluster.nodes:
        (disk := draft / node.address).mkdir(parents=True)
        output("cp", "-a", "--sparse=always", node.folder / "data", node.folder / "cassandra-rackdc.properties", disk)
        (disk / "scylla.yaml").write_text((node.folder / "scylla.yaml").read_text().replace(str(cluster.folder), FOLDER))
    for node in cluster.nodes:
        node.run("systemctl kill -s CONT scylla-server")
    shutil.rmtree(place, ignore_errors=True)
    draft.rename(place)


def restore(cluster: Cluster, place: Path, program: str) -> None:
    """All nodes start together, as after a power loss."""
    for _ in place.iterdir():
        node = cluster.add()
        disk = place / node.address
        assert disk.exists(), f"{place} has other addresses: give this story the same position among the stories as before"
        node.configure(program)
        output("cp", "-a", *disk.iterdir(), node.folder)
        (node.folder / "scylla.yaml").write_text((disk / "scylla.yaml").read_text().replace(FOLDER, str(cluster.folder)))
        node.spawn(program)
        node.has_served = True
    until("all nodes", lambda: all("rows" in it.try_cql("SELECT key FROM system.local") for it in cluster.nodes))
