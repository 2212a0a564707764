#!/usr/bin/env python3
"""Measures `health` and `ok-to-stop` on generated clusters: scale.py PROGRAM

Each cluster is a recorded scene with more nodes and tablets. A tenth of its nodes accept connections and stay
silent, and a tablet moves. Each command runs twice, and the second run counts: the replay then has its answers ready.
"""
import functools
import json
import multiprocessing
import os
import subprocess
import sys
import time
import uuid
from collections.abc import Sequence
from multiprocessing.synchronize import Event
from pathlib import Path
from typing import Any

sys.dont_write_bytecode = True
import replay  # noqa: E402

TIMEOUT, GAP = 5, 5
SIZES = [(20, 20_000), (200, 20_000), (20, 200_000), (200, 200_000)]


def generated(net: str, count: int, tablets: int, is_healthy: bool = False) -> dict[str, Any]:
    if is_healthy:
        return grown("2026.1.11/healthy-3-a", net, count, tablets, range(0), "hangs")
    return grown("2026.1.11/tablet-stuck-a", net, count, tablets, range(count - count // 10, count), "hangs")


def grown(name: str, net: str, count: int, tablets: int, away: Sequence[int], ports: str) -> dict[str, Any]:
    """Returns a scene with `count` nodes in three racks. `away` numbers the silent ones from 0, and `ports` is their state."""
    scene = replay.load(Path(__file__).parent / f"{name}.json.gz", net, False)
    first = scene["nodes"][0]
    nodes = {f"{net}.{number + 1}": str(uuid.UUID(int=(number + 1) << 96, version=4)) for number in range(count)}
    hosts, silent = list(nodes.values()), [f"{net}.{number + 1}" for number in away]
    rack = {address: f"r{number % 3}" for number, address in enumerate(nodes)}

    def like(name: str, rows: list[dict[str, Any]], which: int = 0) -> dict[str, Any]:
        """Returns a table whose rows are a recorded one, each with some other values."""
        table = scene["tables"][name][first][1]
        if not table.get("rows"):
            return table
        columns = [column for column, _ in table["columns"]]
        return table | {"rows": [[row.get(column, cell) for column, cell in zip(columns, table["rows"][which])] for row in rows]}

    def endpoint(address: str) -> dict[str, Any]:
        states = [(0, "NORMAL,1"), (12, nodes[address]), (13, ";".join(["-1234567890123456789"] * 256))]
        return {"addrs": address, "generation": 1, "version": 1, "update_time": 1, "is_alive": address not in silent,
                "application_state": [{"application_state": key, "value": value} for key, value in states]}

    def tablet(number: int) -> dict[str, Any]:
        last = (number % 1000 + 1) * (2**64 // 1000) - 2**63
        row = {"table_id": str(uuid.UUID(int=number // 1000)), "table_name": f"t{number // 1000}", "last_token": last,
               "replicas": [[hosts[(number + next) % count], 0] for next in range(3)]}
        return row | ({} if number == 0 else dict.fromkeys(["stage", "transition", "new_replicas", "session", "migration_task_info"]))

    tokens = {address: [str(hash((address, number))) for number in range(256)] for address in nodes}
    shared = {
        "system.peers": like("system.peers", [{"peer": it, "rpc_address": it, "host_id": nodes[it], "rack": rack[it], "tokens": tokens[it]} for it in nodes]),
        "system.cluster_status": like("system.cluster_status", [{"peer": it, "host_id": nodes[it], "up": it not in silent} for it in nodes]),
        "system.topology": like("system.topology", [{"host_id": host, "node_state": "normal"} for host in hosts]),
        "system.raft_state": like("system.raft_state", [{"server_id": host, "can_vote": number < 5} for number, host in enumerate(hosts)]),
        "system.tablets": like("system.tablets", [tablet(number) for number in range(tablets)]),
    }
    own = {it: like("system.local", [{"host_id": nodes[it], "broadcast_address": it, "rack": rack[it], "tokens": tokens[it]}]) for it in nodes}
    for name, answers in scene["tables"].items():
        scene["tables"][name] = {it: [own[it] if name == "system.local" else shared.get(name, answers[first][1])] * 2 for it in nodes}
    endpoints = [endpoint(address) for address in nodes]
    for route, answers in scene["rest"].items():
        bodies = {replay.GOSSIP: endpoints, "GET /raft/leader_host": hosts[0], "GET /gossiper/endpoint/down/": silent,
                  "GET /gossiper/endpoint/live/": [it for it in nodes if it not in silent]}
        scene["rest"][route] = {it: [answers[first][1] | {"body": nodes[it] if route.endswith("hostid/local") else bodies.get(route, answers[first][1]["body"])}] * 2 for it in nodes}
    states = {it: [ports if it in silent else "open"] * 2 for it in nodes}
    scene["ports"] = {"cql": states, "rest": states, "metrics": {}}
    return scene | {"nodes": list(nodes)}


def hit_rates(tables: int) -> dict[str, Any]:
    """Returns the state in which one node gossips a figure for each table."""
    return {"application_state": 15, "value": "tenant_001.events_by_user_01:0.912345;" * tables}


def serve(net: str, count: int, tablets: int, ready: Event) -> None:
    served, select = replay.Replay(generated(net, count, tablets), 1), functools.cache(replay.select)
    replay.report = lambda *_: None
    replay.select = lambda it, node, query: select(it, node if "system.local" in query else f"{net}.1", query)
    served.show(1)
    ready.set()
    time.sleep(600)


def measure(*command: str) -> tuple[float, float, float, str]:
    """Returns the seconds, the seconds of processor time, the megabytes and the output of a command."""
    began = time.monotonic()
    process = subprocess.Popen(command, stdout=subprocess.PIPE, text=True)
    assert process.stdout
    text, (_, _, usage) = process.stdout.read(), os.wait4(process.pid, 0)
    return time.monotonic() - began, usage.ru_utime + usage.ru_stime, usage.ru_maxrss / 1024, text


def main() -> None:
    print(f"floor: {TIMEOUT + GAP} s, which is one time-out and one gap\nnodes  tablets  command     time      processor  memory")
    for number, (count, tablets) in enumerate(SIZES):
        net, ready = f"127.{91 + os.getpid() % 100}.{200 + number}", multiprocessing.Event()
        server = multiprocessing.Process(target=serve, args=(net, count, tablets, ready), daemon=True)
        server.start()
        assert ready.wait(300), "the replay has not started"
        options = ["--hosts", f"{net}.1", "--gap", str(GAP), "-o", "json", "--timeout"]
        for command in [["health"], ["ok-to-stop", f"{net}.2"]]:
            measure(sys.argv[1], *command, *options, "20")
            seconds, processor, memory, text = measure(sys.argv[1], *command, *options, str(TIMEOUT))
            if command == ["health"]:
                report = json.loads(text)
                assert len(report["findings"][0]["hosts"]) == count // 10 and "1 tablet" in text, [(it["code"], len(it["hosts"]), it["evidence"]) for it in report["findings"]]
            else:
                assert {it["code"] for it in json.loads(text)["reasons"]} <= {"Replicas"}, text
            print(f"{count:5}  {tablets:7}  {command[0]:10}  {seconds:5.1f} s   {processor:5.2f} s    {memory:3.0f} MB", flush=True)
        server.kill()


if __name__ == "__main__":
    main()
