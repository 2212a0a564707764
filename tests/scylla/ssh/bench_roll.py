#!/usr/bin/env -S PYTHONPATH=tests python3 -B
"""Measures what `roll --ssh` itself costs on 20 and on 200 replayed nodes: bench_roll.py PROGRAM

A restart takes no time, so all time between two finished nodes is the program's, and that of the replay. The floor is
one `ok-to-stop` without ssh, which a script would run for each node.
"""
import json
import re
import sys
import time
import urllib.request
from contextlib import closing
from pathlib import Path

from scylla.ssh.cluster import SshCluster
from support.hosts.hosts import isolate, lacking

SIZES, RESTARTS = (20, 200), 6


def measure(cluster: SshCluster, count: int) -> None:
    def load() -> dict[str, dict[str, int]]:
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        return dict(json.load(direct.open(f"http://{server.address}:10000/load")))

    server = cluster.serve_many(count)
    nodes = [f"{cluster.net}.{count - it}" for it in range(RESTARTS)]
    for _ in range(2):
        began = time.monotonic()
        assert cluster.run("ok-to-stop", nodes[0], "--timeout", "60")[0] == 0
        floor = time.monotonic() - began
    restart = 'curl -fso /dev/null --noproxy "*" -X POST "http://$NODE:10000/restart"'
    process = cluster.spawn("roll", *nodes, "--yes", "--timeout", "60", "-o", "json", "--restart", restart, *cluster.ssh)
    marks, memory, line = [], 0, ""
    assert process.stdout
    for line in process.stdout:
        if json.loads(line).get("state") == "done":
            marks.append((time.monotonic(), load()))
            memory = max([memory, *map(int, re.findall(r"VmHWM:\s*(\d+)", Path(f"/proc/{process.pid}/status").read_text()))])
    assert process.wait() == 0 and len(marks) == RESTARTS, line
    (start, before), (end, after) = marks[0], marks[-1]
    requests, logins = (max(it - before[kind][node] for node, it in after[kind].items()) for kind in ("requests", "logins"))
    each = (end - start) / (RESTARTS - 1)
    print(f"{count} nodes: {each:.2f} s a node, {each / floor:.1f} x the floor; {memory / 1024:.0f} MB without ssh; the busiest server gets "
          f"{requests / (RESTARTS - 1):.0f} requests a restart, which are {requests / (end - start):.1f} requests and "
          f"{logins / (end - start):.2f} logins a second; {server.whole_log().count('connect_to')} failed forwardings", flush=True)


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    if why := lacking():
        sys.exit(why)
    isolate()
    for number, size in enumerate(SIZES, 1):
        with closing(SshCluster(Path(sys.argv[1]), number)) as cluster:
            measure(cluster, size)
