#!/usr/bin/env -S PYTHONPATH=tests python3 -B
"""Measures the webhook's answer to a dry-run eviction, and `ok-to-stop` on the same replayed cluster.

    bench.py PROGRAM [NODES TABLETS [TABLES]]    200 nodes and 200,000 tablets by default

Three nodes have pods, and the operator reads the others at their addresses. The replica does not lead, so no
reconcile counts in its processor time. The time includes the API server. It also includes the replay, which is
one Python process for all nodes; the column replay has its processor time.

With TABLES, gossip has a figure for each, and every node has a pod. An operator then first watches for two minutes.
"""
import multiprocessing
import os
import resource
import statistics
import sys
import time
from collections.abc import Callable
from contextlib import suppress
from multiprocessing.connection import Connection
from pathlib import Path
from typing import NamedTuple

from scylla.gitops.git import Git
from scylla.gitops.kubelet import Kubelet
from scylla.gitops.release import Release
from scylla.scenes.scale import measure
from support.fake_scylla import scaled
from support.kube.kubelet_api import now
from support.kube.plane import control_plane
from support.kube.sandbox import Sandbox

REPEATS = 5
# `kubectl drain` retries at this interval.
PAUSE_SECONDS = 5
# One life of the shared list of gossip.
WATCH_SECONDS = 120


class ReplayedServers:
    """The replay runs regardless of the pods."""

    def start(self, address: str, disk: str, yaml: str, release: str) -> None:
        pass

    def stop(self, address: str) -> None:
        raise AssertionError("a dry run has evicted a pod")

    def is_ready(self, address: str) -> bool:
        return True


def serve(net: str, count: int, tablets: int, tables: int, parent: Connection) -> None:
    replay = scaled.ScaledReplay(scaled.healthy(net, count, tablets))
    replay.gossip_hit_rates(tables)
    parent.send("ready")
    with suppress(EOFError):
        while parent.poll(3600) and parent.recv():
            parent.send((replay.requests.total(), replay.bytes_sent))


class Server(NamedTuple):
    pid: int
    link: Connection

    def totals(self) -> tuple[int, int]:
        """Returns the requests so far, and the bytes of their answers."""
        self.link.send("totals")
        requests, size = self.link.recv()
        return requests, size


def start_replay(box: Sandbox, count: int, tablets: int, tables: int) -> Server:
    own, other = multiprocessing.Pipe()
    server = multiprocessing.get_context("spawn").Process(target=serve, args=(box.net, count, tablets, tables, other), daemon=True)
    server.start()
    other.close()
    box.callback(own.close)
    assert own.poll(600) and own.recv() and server.pid, "the replay has not started"
    return Server(server.pid, own)


def hold_lease(box: Sandbox, namespace: str) -> None:
    def renew() -> None:
        while not box.ended.wait(2):
            lease = box.plane.call("PATCH", f"{leases}/{box.name}", {"spec": {"renewTime": now(".000000")}})
            assert lease["spec"]["holderIdentity"] == "bench", "the replica has taken the Lease"

    leases = box.path("leases", namespace)
    spec = {"holderIdentity": "bench", "leaseDurationSeconds": 3600, "renewTime": now(".000000")}
    box.plane.call("POST", leases, {"metadata": {"name": box.name}, "spec": spec})
    box.background(renew)


def processor_seconds(pid: int) -> float:
    fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def peak_megabytes(pid: int) -> float:
    return int(Path(f"/proc/{pid}/status").read_text().partition("VmHWM:")[2].split()[0]) / 1024


def watch(box: Sandbox, pid: int, server: Server, count: int) -> None:
    # The operator calls a cluster idle after a calm minute.
    time.sleep(100)
    used, before = processor_seconds(pid), server.totals()
    time.sleep(WATCH_SECONDS)
    requests, size = ((end - start) / WATCH_SECONDS / count for start, end in zip(before, server.totals(), strict=True))
    health = box.call("GET", "group0upgrades/db").get("status", {}).get("health", {}).get("status")
    print(f"watching: {size / 1e3:.1f} KB and {requests:.1f} requests a second and node, {peak_megabytes(pid):.0f} MB, "
          f"{(processor_seconds(pid) - used) / WATCH_SECONDS:.2f} cores; the cluster is {health}", flush=True)


def evict(release: Release) -> tuple[float, float, float]:
    """Returns the seconds, the seconds of processor time and the peak megabytes of the newest replica."""
    pid = release.replicas[-1].process.pid
    used, began = processor_seconds(pid), time.monotonic()
    status, message = release.evict("db-1", "?dryRun=All")
    seconds = time.monotonic() - began
    assert status == 201, f"{status} after {seconds:.1f} s: {message}"
    return seconds, processor_seconds(pid) - used, peak_megabytes(pid)


def ask_command(box: Sandbox) -> tuple[float, float, float]:
    seconds, processor, memory, text = measure(box.plane.program, "ok-to-stop", f"{box.net}.2", "--hosts", f"{box.net}.1", "--timeout", "60")
    assert text.startswith("yes"), text
    return seconds, processor, memory


def report(title: str, sample: Callable[[], tuple[float, float, float]], runs: int, server: Server) -> None:
    samples, before = [], server.totals()
    for _ in range(runs):
        time.sleep(PAUSE_SECONDS)
        used = processor_seconds(server.pid)
        samples.append((*sample(), processor_seconds(server.pid) - used))
    seconds, processor, memory, replayed = map(statistics.median, zip(*samples, strict=True))
    requests, size = ((end - start) / runs for start, end in zip(before, server.totals(), strict=True))
    print(f"{title:18}  {runs:4}  {seconds:5.2f} s  {max(samples)[0]:5.2f} s  {processor:7.2f} s  {memory:3.0f} MB  {replayed:5.2f} s"
          f"  {requests:8.0f}  {size / 1e6:5.1f} MB", flush=True)


def main(program: str, count: int = 200, tablets: int = 200_000, tables: int = 0) -> None:
    assert 3 <= count <= 250, "the subnet has room for 3 to 250 nodes"
    files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (files, files))
    with control_plane(program) as plane, Sandbox(plane, "bench", plane.folder / "bench.log") as box:
        server = start_replay(box, count, tablets, tables)
        Kubelet(box, ReplayedServers())
        release = Release(box)
        git = Git(box, {"dryRun": True})
        git.replicas = count if tables else 3
        git.sync()
        box.until("all pods", lambda: box.call("GET", "statefulsets/db")["status"].get("readyReplicas") == git.replicas)

        # The admission policy refuses each eviction until a leader has written the status.
        leader = release.start().process
        box.until("the status", lambda: box.call("GET", "group0upgrades/db").get("status", {}).get("admission"), 600)
        if tables:
            watch(box, leader.pid, server, count)
        leader.kill()
        leader.wait()
        release.replicas.clear()
        box.plane.call("DELETE", box.path(f"leases/{box.name}", release.namespace))
        hold_lease(box, release.namespace)

        # The replay encodes each answer once. Other processes cause that, so that the measured replica starts cold.
        ask_command(box)
        warming = release.start()
        box.until("a yes of the webhook", lambda: release.evict("db-1", "?dryRun=All")[0] == 201, every=2)
        warming.process.kill()
        release.change_webhook(clientConfig={"url": release.url(1)})
        release.start()

        print(f"{count} nodes, {tablets} tablets\n{'':18}  runs   median  slowest  processor  memory   replay  requests  received")
        report("webhook, first", lambda: evict(release), 1, server)
        report("webhook, repeated", lambda: evict(release), REPEATS, server)
        report("ok-to-stop --hosts", lambda: ask_command(box), REPEATS, server)
        box.check()


if __name__ == "__main__":
    if len(sys.argv) not in (2, 4, 5):
        sys.exit(__doc__)
    main(sys.argv[1], *map(int, sys.argv[2:]))
