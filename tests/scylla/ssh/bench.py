#!/usr/bin/env -S PYTHONPATH=tests python3 -B
"""Measures `health --ssh` on 50 replayed nodes against its floor: bench.py PROGRAM

The floor is 50 parallel `ssh HOST true`, plus `health` with every REST API open to the network.
"""
import statistics
import subprocess
import sys
import time
from collections.abc import Callable
from contextlib import closing
from pathlib import Path

from scylla.ssh.cluster import SshCluster
from support.hosts.hosts import isolate, lacking

NODES, ROUNDS = 50, 5


def seconds(work: Callable[[], None]) -> float:
    began = time.monotonic()
    work()
    return time.monotonic() - began


def measure(cluster: SshCluster) -> None:
    def logins() -> None:
        each = [subprocess.Popen(["ssh", "-nF", cluster.ssh_config, f"{cluster.net}.{it + 1}", "true"]) for it in range(NODES)]
        assert not any(it.wait() for it in each)

    def health(*options: str) -> None:
        code, text = cluster.run("health", "--timeout", "30", *options)
        assert code == 0 and "NoRestApi" not in text, text

    server = cluster.serve_many(NODES)
    health()
    rounds = [(seconds(logins), seconds(health), seconds(lambda: health(*cluster.ssh))) for _ in range(ROUNDS)]
    assert server.whole_log().count("Accepted publickey") == 2 * NODES * ROUNDS
    for name, times in zip([f"{NODES} x ssh HOST true", "health", "health --ssh"], zip(*rounds, strict=True), strict=True):
        print(f"{name:20} {statistics.median(times):5.2f} s")
    ratios = [ours / (ssh + plain) for ssh, plain, ours in rounds]
    print(f"ratio to the floor   {statistics.median(ratios):5.2f}, from {min(ratios):.2f} to {max(ratios):.2f} in {ROUNDS} rounds")


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    if why := lacking():
        sys.exit(why)
    isolate()
    with closing(SshCluster(Path(sys.argv[1]), 1)) as cluster:
        measure(cluster)
