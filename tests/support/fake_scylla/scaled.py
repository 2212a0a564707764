"""Serves a recording that is scaled to more nodes, in three racks."""
from __future__ import annotations

import argparse
import threading
import time
import uuid
from collections import Counter
from collections.abc import Iterator, Sequence
from typing import BinaryIO

from support.fake_scylla import cql, rest
from support.fake_scylla.query import Row, Table, with_rows
from support.fake_scylla.recording import GOSSIP, Json, Recording, load, moved_to_now, path_of
from support.fake_scylla.replay import Replay, loopback_net, print_request
from support.fake_scylla.server import Connection

HOST_ID = "GET /storage_service/hostid/local"


def healthy(net: str, count: int, tablets: int) -> Json:
    return scaled("2026.1.11/healthy-3-a", net, count, tablets)


def scaled(name: str, net: str, count: int, tablets: int, down: Sequence[int] = (), down_ports: str = "hangs") -> Json:
    """`down` numbers the unresponsive nodes from 0, and `down_ports` is the state of their ports."""
    def member(number: int, address: str) -> Row:
        tokens = [str(hash((address, token))) for token in range(256)]
        return {"host_id": str(uuid.UUID(int=(number + 1) << 96, version=4)), "rack": f"r{number % 3}", "tokens": tokens}

    addresses = [f"{net}.{number + 1}" for number in range(count)]
    members = {address: member(number, address) for number, address in enumerate(addresses)}
    host_ids = [member["host_id"] for member in members.values()]
    rows = {"system.tablets": [tablet(number, host_ids) for number in range(tablets)]}
    return with_members(moved_to_now(load(path_of(name), net)), members, rows, [addresses[number] for number in down], down_ports)


def with_members(data: Json, members: dict[str, Row], further_rows: dict[str, list[Row]], silent: Sequence[str], down_ports: str) -> Json:
    """Replaces the nodes of a recording. `members` has the host id, rack and tokens for each address, and the first five vote."""
    first = data["nodes"][0]
    addresses = list(members)
    hosts = {address: member["host_id"] for address, member in members.items()}

    def table_with(name: str, rows: list[Row]) -> Table:
        table: Table = data["tables"][name][first][1]
        return with_rows(table, rows) if table.get("rows") else table

    host_ids = list(hosts.values())
    shared_rows = further_rows | {
        "system.peers": [members[address] | {"peer": address, "rpc_address": address} for address in addresses],
        "system.cluster_status": [{"peer": address, "host_id": hosts[address], "up": address not in silent} for address in addresses],
        "system.topology": [{"host_id": host, "node_state": "normal"} for host in host_ids],
        "system.raft_state": [{"server_id": host, "can_vote": number < 5} for number, host in enumerate(host_ids)],
    }
    tables = {}
    for name, answers in data["tables"].items():
        table = table_with(name, shared_rows[name]) if name in shared_rows else answers[first][1]
        tables[name] = dict.fromkeys(addresses, [table] * 2)
    tables["system.local"] = {address: [table_with("system.local", [members[address] | {"broadcast_address": address}])] * 2 for address in addresses}

    shared_bodies = {
        GOSSIP: [endpoint(address, host, address not in silent) for address, host in hosts.items()],
        "GET /raft/leader_host": host_ids[0],
        "GET /gossiper/endpoint/down/": list(silent),
        "GET /gossiper/endpoint/live/": [address for address in addresses if address not in silent],
    }
    routes = {}
    for route, answers in data["rest"].items():
        answer = answers[first][1]
        routes[route] = dict.fromkeys(addresses, [answer | {"body": shared_bodies.get(route, answer["body"])}] * 2)
    routes[HOST_ID] = {address: [{"status": 200, "body": host}] * 2 for address, host in hosts.items()}

    states = {address: [down_ports if address in silent else "open"] * 2 for address in addresses}
    return data | {"nodes": addresses, "tables": tables, "rest": routes, "ports": {"cql": states, "rest": states, "metrics": {}}}


def endpoint(address: str, host: str, is_alive: bool) -> Json:
    states = {0: "NORMAL,1", 12: host, 13: ";".join(["-1234567890123456789"] * 256)}
    return {"addrs": address, "generation": 1, "version": 1, "update_time": 1, "is_alive": is_alive,
            "application_state": [{"application_state": key, "value": value} for key, value in states.items()]}


def tablet(number: int, hosts: list[str]) -> Row:
    """Each table has 1,000 tablets. Only the first tablet keeps the recorded migration."""
    table, index = divmod(number, 1000)
    row = {"table_id": str(uuid.UUID(int=table)), "table_name": f"t{table}", "last_token": (index + 1) * (2**64 // 1000) - 2**63,
           "replicas": [[hosts[(number + replica) % len(hosts)], 0] for replica in range(3)]}
    if number == 0:
        return row
    return row | dict.fromkeys(["stage", "transition", "new_replicas", "session", "migration_task_info"])


class ScaledReplay(Replay):
    """Encodes each answer once for all nodes, so that a benchmark measures the product.

    For benchmarks in another process, `POST /restart` gives a node a new generation, and `GET /load` returns the counters.
    """

    def __init__(self, data: Json) -> None:
        super().__init__(data)
        self.answers: dict[str, cql.Answer | None] = {}
        self.responses: dict[str, rest.Response | None] = {}
        self.encoding = threading.Lock()
        self.requests = Counter[str]()
        self.logins = Counter[str]()
        self.bytes_sent = 0
        self.show(1)

    def gossip_hit_rates(self, tables: int) -> None:
        """Each node gossips a figure for each of so many tables."""
        [first, *_] = self.recording.data["nodes"]
        rates = {"application_state": 15, "value": "tenant_001.events_by_user_01:0.912345;" * tables}
        endpoints = self.recording.data["rest"][GOSSIP][first][1]["body"]
        self.responses[GOSSIP.rstrip("/")] = rest.ok([each | {"application_state": [*each["application_state"], rates]} for each in endpoints])

    def change_liveness(self, data: Json) -> None:
        """Serves the same cluster with other unresponsive nodes. The large tables stay encoded."""
        self.recording = Recording(data)
        self.answers = {statement: answer for statement, answer in self.answers.copy().items() if "cluster_status" not in statement}
        self.responses = {}
        self.update_ports()

    def replies(self, connection: Connection, file: BinaryIO) -> Iterator[bytes]:
        for reply in super().replies(connection, file):
            self.bytes_sent += len(reply)
            yield reply

    def answer(self, connection: Connection, frame: cql.Frame) -> cql.Answer | None:
        self.logins[connection.address] += frame.opcode == cql.STARTUP
        return super().answer(connection, frame)

    def query(self, connection: Connection, statement: str) -> cql.Answer | None:
        self.requests[connection.address] += 1
        if "system.local" in statement:
            return super().query(connection, statement)

        if statement not in self.answers:
            # All nodes get a statement at the same time, and a large table takes seconds.
            with self.encoding:
                if statement not in self.answers:
                    self.answers[statement] = super().query(connection, statement)
        return self.answers[statement]

    def request(self, connection: Connection, request: rest.Request) -> rest.Response | None:
        self.requests[connection.address] += 1
        if request.route == "GET /load":
            return rest.ok({"requests": self.requests, "logins": self.logins})
        if request.route == "POST /restart":
            self.restart(connection.address)
            return rest.ok()
        if request.route == HOST_ID:
            return super().request(connection, request)

        if request.route not in self.responses:
            self.responses[request.route] = super().request(connection, request)
        return self.responses[request.route]

    def restart(self, address: str) -> None:
        local = self.recording.data["tables"]["system.local"]
        table = local[address][1]
        local[address] = [with_rows(table, [{"gossip_generation": int(time.monotonic() * 10)}])] * 2


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("recording", help="such as 2026.1.11/healthy-3-a")
    parser.add_argument("count", type=int)
    parser.add_argument("lost_racks", type=int)
    parser.add_argument("net", type=loopback_net)
    options = parser.parse_args()

    lost = [number for number in range(options.count) if number % 3 >= 3 - options.lost_racks]
    replay = ScaledReplay(scaled(options.recording, options.net, options.count, 100, lost, "refused"))
    replay.on_request = print_request
    print("ready", flush=True)
    threading.Event().wait()


if __name__ == "__main__":
    main()
