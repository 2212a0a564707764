#!/usr/bin/env -S PYTHONPATH=tests python3 -B
"""Measures a dry run on 60 replayed nodes behind a slow link: distance.py PROGRAM...

Each flight of requests waits 150 ms, and all answers share 50 Mbit/s. The floor is the time of the bytes on that link.
"""
import json
import os
import socket
import sys
import threading
import time

from scylla.scenes.scale import measure
from support.fake_scylla import scaled
from support.fake_scylla.server import Port
from support.listener import in_thread

NET, DELAY, BYTES_A_SECOND = f"127.{91 + os.getpid() % 100}.210", 0.15, 6.25e6
CQL, REST = 19042, 20000
DRY_RUN = f"upgrade --dry-run --to 2026.2 --install true --stop true --start true --watch 0 --hosts {NET}.1 --cql-port {CQL} --api-port {REST}"
link = threading.Lock()


def copy(source: socket.socket, target: socket.socket, is_answer: bool) -> None:
    try:
        while data := source.recv(65536):
            if is_answer:
                with link:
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
        in_thread(copy, near, far, False)
        in_thread(copy, far, near, True)


def main() -> None:
    replay = scaled.ScaledReplay(scaled.healthy(NET, 60, 100))
    for address, port in replay.wanted_ports():
        in_thread(forward, socket.create_server((address, CQL if port == Port.CQL else REST)), (address, port.value))

    for tables in 200, 2000:
        replay.gossip_hit_rates(tables)
        for program in sys.argv[1:]:
            replay.requests.clear()
            replay.bytes_sent = 0
            seconds, _, memory, text = measure(program, *DRY_RUN.split(), "-o", "json")

            outcome = json.loads(text.splitlines()[-1])["outcome"]
            print(f"{tables:4} tables, {program}: {outcome} in {seconds:.1f} s, floor {replay.bytes_sent / BYTES_A_SECOND:.1f} s, "
                  f"{replay.bytes_sent / 1e6:.1f} MB, {replay.requests.total()} requests, memory {memory:.0f} MB", flush=True)


if __name__ == "__main__":
    main()
