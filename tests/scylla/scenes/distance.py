#!/usr/bin/env python3
"""Measures a dry run on 60 replayed nodes behind a slow link: distance.py PROGRAM...

Each flight of requests waits 150 ms, and all answers share 50 Mbit/s. The floor is the time of the bytes on that link.
"""
import functools
import importlib
import json
import os
import socket
import sys
import threading
import time
from collections import Counter
from typing import Any

sys.dont_write_bytecode = True
import scale  # noqa: E402

replay: Any = importlib.import_module("replay")
NET, DELAY, BYTES_A_SECOND = f"127.{91 + os.getpid() % 100}.210", 0.15, 6.25e6
CQL, REST = 19042, 20000
DRY_RUN = f"upgrade --dry-run --to 2026.2 --install true --stop true --start true --watch 0 --hosts {NET}.1 --cql-port {CQL} --api-port {REST}"
link, counts = threading.Lock(), Counter[str]()


def copy(source: socket.socket, target: socket.socket, is_answer: bool) -> None:
    try:
        while data := source.recv(65536):
            if is_answer:
                with link:
                    counts["bytes"] += len(data)
                    time.sleep(len(data) / BYTES_A_SECOND)
            else:
                time.sleep(DELAY)
            target.sendall(data)
        target.shutdown(socket.SHUT_WR)
    except OSError:
        source.close()


def forward(listener: socket.socket, address: tuple[str, int]) -> None:
    while True:
        near, far = listener.accept()[0], socket.create_connection(address)
        near.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        replay.background(copy, near, far, False)
        replay.background(copy, far, near, True)


def main() -> None:
    scene, cached = scale.generated(NET, 60, 100, is_healthy=True), functools.cache(replay.select)
    endpoints, gossip = scene["rest"][replay.GOSSIP][f"{NET}.1"][1]["body"], b""

    def counted(reply: bytes) -> bytes:
        counts["requests"] += 1
        return gossip if reply.endswith(b'["gossip"]') else reply

    replay.report, replay.Replay.gossip = lambda *_: None, lambda *_: ["gossip"]
    replay.select = lambda it, node, query: cached(it, node if "system.local" in query else f"{NET}.1", query)
    for name, own in ("cql", CQL), ("rest", REST):
        port, serve = replay.SERVERS[name]
        replay.SERVERS[name] = port, lambda *given, serve=serve: map(counted, serve(*given))
        for node in scene["nodes"]:
            replay.background(forward, socket.create_server((node, own)), (node, port))
    replay.Replay(scene, 1).show(1)
    for tables in 200, 2000:
        rates = scale.hit_rates(tables)
        gossip = replay.response(200, json.dumps([it | {"application_state": [*it["application_state"], rates]} for it in endpoints]))
        for program in sys.argv[1:]:
            counts.clear()
            seconds, _, memory, text = scale.measure(program, *DRY_RUN.split(), "-o", "json")
            print(f"{tables:4} tables, {program}: {json.loads(text.splitlines()[-1])['outcome']} in {seconds:.1f} s, "
                  f"floor {counts['bytes'] / BYTES_A_SECOND:.1f} s, {counts['bytes'] / 1e6:.1f} MB, {counts['requests']} requests, memory {memory:.0f} MB", flush=True)


main()
