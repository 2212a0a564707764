"""Serves a recording on loopback, as if its cluster were running.

The node recorded at x.y.z.N listens on NET.N (NET is 127.a.b): CQL on 9042, REST on 10000, metrics on 9180.
A node that was down does not listen; one that hung accepts connections and stays silent. Prints "ready" when it
listens, and then each request that it gets. A recording with "login" asks for a password, accepts any, and prints its sender.

The first sample is served until --switch seconds after the first connection, then the second one for ever.
Times are moved so that the first sample is now, and heartbeats that rose between the samples go on rising.
Nothing else changes after the switch: an operation that was under way in the second sample stays there.
"""
from __future__ import annotations

import argparse
import re
import sys
import threading
import time
from collections.abc import Iterator
from pathlib import Path
from typing import BinaryIO

from support.fake_scylla import cql, query, rest
from support.fake_scylla.recording import Json, RecordedNode, Recording, load, moved_to_now
from support.fake_scylla.server import Connection, Port, Server

# The product tests its permissions with this write, whose condition never holds.
REHEARSAL = "'group0_operator_rehearsal' IF value = 'never'"


class Replay(Server):
    def __init__(self, data: Json, by_connection: bool = False) -> None:
        """With `by_connection`, only the first connection to a port gets the first sample."""
        super().__init__()
        self.recording = Recording(data)
        self.by_connection = by_connection
        self.asks_for_password = bool(data.get("login"))
        self.sample = 0
        self.has_client = threading.Event()

    def show(self, sample: int) -> None:
        self.sample = sample
        self.recording.since = time.time()
        self.update_ports()

    def port_states(self, port: Port) -> dict[str, list[str]]:
        return dict(self.recording.data["ports"][port.name.lower()])

    def wanted_ports(self) -> set[tuple[str, Port]]:
        return {(address, port) for port in Port for address, states in self.port_states(port).items() if states[self.sample] != "refused"}

    def node(self, connection: Connection) -> RecordedNode:
        sample = int(not connection.is_first) if self.by_connection else self.sample
        return RecordedNode(self.recording, connection.address, sample)

    def replies(self, connection: Connection, file: BinaryIO) -> Iterator[bytes]:
        self.has_client.set()
        states = self.port_states(connection.port)[connection.address]

        for reply in super().replies(connection, file):
            state = states[self.node(connection).sample]
            if state == "refused":
                return
            if state == "open":
                yield reply

    def query(self, connection: Connection, statement: str) -> cql.Answer | None:
        if query.is_select(statement):
            return query.select(statement, self.node(connection).table)
        if REHEARSAL in statement and self.recording.data.get("superuser"):
            return cql.VOID
        return cql.error(cql.UNAUTHORIZED, "a replay is read-only")

    def request(self, connection: Connection, request: rest.Request) -> rest.Response | None:
        return self.node(connection).response(request)

    def metrics(self, connection: Connection) -> list[str]:
        node = self.node(connection)
        return self.recording.data["metrics"][node.address][node.sample] or []


def print_request(address: str, request: str) -> None:
    # One write keeps the lines of several threads apart.
    sys.stdout.write(f"{address} {request}\n")
    sys.stdout.flush()


def loopback_net(text: str) -> str:
    if not re.fullmatch(r"127\.\d+\.\d+", text):
        raise argparse.ArgumentTypeError("it must be 127.a.b")
    return text


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("recording", type=Path)
    parser.add_argument("net", metavar="NET", type=loopback_net)
    parser.add_argument("--switch", type=float, default=3, help="seconds from the first connection to the second sample")
    parser.add_argument("--sample", type=int, choices=(1, 2), help="serve this sample only")
    parser.add_argument("--by-connection", action="store_true", help="only the first connection to a port gets the first sample")
    parser.add_argument("--as-recorded", action="store_true", help="do not move the times")
    options = parser.parse_args()

    data = load(options.recording, options.net)
    replay = Replay(data if options.as_recorded else moved_to_now(data), options.by_connection)
    replay.on_request = print_request
    replay.show(1 if options.sample == 2 else 0)
    print("ready", flush=True)

    if options.sample is None and not options.by_connection:
        replay.has_client.wait()
        time.sleep(options.switch)
        replay.show(1)
    threading.Event().wait()


if __name__ == "__main__":
    main()
