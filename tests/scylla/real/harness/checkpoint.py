"""Saves the disks of a running cluster, so that a long test can continue from there."""
import shutil
import tempfile
from pathlib import Path

from scylla.real.harness.cluster import Cluster, until
from support.hosts.hosts import output

# Stands for the folder of a run.
FOLDER = "@FOLDER@"


def copy(*paths: Path) -> None:
    output("cp", "-a", "--sparse=always", *paths)


def save(cluster: Cluster, place: Path, replaces: bool = True) -> None:
    """The nodes only pause, because a restart could cure what the test should find."""
    place.parent.mkdir(parents=True, exist_ok=True)
    draft = Path(tempfile.mkdtemp(".part", place.name, place.parent))
    for node in cluster.nodes:
        for keyspace in node.rest("GET", "/storage_service/keyspaces"):
            node.rest("POST", f"/storage_service/keyspace_flush/{keyspace}")
    for node in cluster.nodes:
        node.run("systemctl kill -s STOP scylla-server")
    for node in cluster.nodes:
        (disk := draft / node.address).mkdir(parents=True)
        copy(node.folder / "data", node.folder / "cassandra-rackdc.properties", disk)
        (disk / "scylla.yaml").write_text((node.folder / "scylla.yaml").read_text().replace(str(cluster.folder), FOLDER))
    for node in cluster.nodes:
        node.run("systemctl kill -s CONT scylla-server")
    if replaces:
        shutil.rmtree(place, ignore_errors=True)
    try:
        draft.rename(place)
    except OSError:
        # Another test has saved the same cluster meanwhile.
        assert place.exists() and not replaces
        shutil.rmtree(draft)


def restore(cluster: Cluster, place: Path, program: str) -> None:
    """All nodes start together, as after a power loss."""
    for _ in place.iterdir():
        node = cluster.add()
        disk = place / node.address
        assert disk.exists(), f"{place} has other addresses: give this test the same position among the tests as before"
        node.configure(program)
        copy(*disk.iterdir(), node.folder)
        (node.folder / "scylla.yaml").write_text((disk / "scylla.yaml").read_text().replace(FOLDER, str(cluster.folder)))
        node.spawn(program)
        node.has_served = True
    until("all nodes", lambda: all("rows" in it.try_cql("SELECT key FROM system.local") for it in cluster.nodes))
