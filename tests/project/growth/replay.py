"""Serves a drawn cluster on loopback, from a process of its own. Its other answers are those of a recording."""
import multiprocessing
import resource
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import dataclass, replace
from multiprocessing.connection import Connection

from project.growth import facts, table
from project.growth.facts import Json, Shape
from support.fake_scylla import recording
from support.fake_scylla.query import Row, rows_of
from support.fake_scylla.scaled import ScaledReplay, with_members
from support.subnet import reserve_subnet

NODES_IN_SUBNET = 250
USUAL = Shape()
# A live cluster takes long to set up, so all sizes of its data grow together.
SHAPES: dict[str, Callable[[int], Shape]] = {
    "nodes": lambda factor: replace(USUAL, nodes=USUAL.nodes * factor),
    "data": lambda factor: Shape(USUAL.nodes, USUAL.tokens * factor, USUAL.tables * factor, USUAL.tablets * factor, USUAL.views * factor),
}
# A node without a majority answers these differently.
QUORUM_ROUTES = "GET /raft/leader_host", "POST /raft/read_barrier"


@dataclass(frozen=True)
class Replay:
    pid: int
    link: Connection
    addresses: list[str]
    # The host id of each node that `lose_majority` stops, by its position in `addresses`.
    lost: dict[int, str]

    def lose_majority(self) -> None:
        self.link.send("lose")
        self.link.recv()

    def bytes_sent(self) -> int:
        self.link.send("count")
        return int(self.link.recv())


@contextmanager
def started(shape: Shape, seed: int, net: str, losable: int) -> Iterator[Replay]:
    """The first nodes listen in the subnet `net`. Only the first `losable` nodes can be among the lost ones."""
    files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (files, files))

    with ExitStack() as stack:
        nets = [net, *(stack.enter_context(reserve_subnet()) for _ in range(shape.nodes // NODES_IN_SUBNET))]
        addresses = [f"{nets[number // NODES_IN_SUBNET]}.{number % NODES_IN_SUBNET + 1}" for number in range(shape.nodes)]

        own, other = multiprocessing.Pipe()
        server = multiprocessing.get_context("spawn").Process(target=serve, args=(shape, seed, addresses, losable, other))
        server.start()
        other.close()
        stack.callback(server.join)
        stack.callback(server.kill)
        assert server.pid
        yield Replay(server.pid, own, addresses, own.recv())


def serve(shape: Shape, seed: int, addresses: list[str], losable: int, parent: Connection) -> None:
    cluster = facts.draw(shape, seed, has_majority=False)
    placement = cluster.facts["clusters"][0]["placement"]["Ok"]
    lost = {number: host.id for number, host in enumerate(cluster.hosts[:losable]) if host in cluster.lost}
    members = {}
    for address, host in zip(addresses, cluster.hosts, strict=True):
        members[address] = {"host_id": host.id, "rack": host.rack, "tokens": list(map(str, placement["tokens"][host.id]))}

    net = addresses[0].rpartition(".")[0]
    recorded = recording.moved_to_now(recording.load(recording.path_of("2026.1.11/healthy-3-a"), net))
    views = {"columns": [["keyspace_name", "text"], ["view_name", "text"]], "rows": [name.split(".") for name in placement["views"]]}
    recorded["tables"]["system_schema.views"] = {addresses[0]: [views] * 2}
    recorded["superuser"] = True
    rows = data_rows(recorded, placement)

    server = ScaledReplay(with_members(recorded, members, rows, [], "refused"))
    parent.send(lost)

    with suppress(EOFError):
        while request := parent.recv():
            if request == "lose":
                outage = with_members(recorded, members, rows, [addresses[number] for number in lost], "refused")
                survivor = recording.load(recording.path_of("2026.1.11/majority-lost-a"), net)["rest"]
                outage["rest"] |= {route: dict.fromkeys(addresses, survivor[route][addresses[0]]) for route in QUORUM_ROUTES}
                server.change_liveness(outage)
            parent.send(server.bytes_sent)


def data_rows(recorded: Json, placement: Json) -> dict[str, list[Row]]:
    """The keyspace shop has the tablets, and the keyspace ring has the tokens."""
    keyspaces = rows_of(recorded["tables"]["system_schema.keyspaces"][recorded["nodes"][0]][1])
    shop = next(row for row in keyspaces if row["keyspace_name"] == "shop")

    tablets = []
    for drawn in placement["tables"]:
        for tablet in drawn["tablets"]:
            replicas = [[host, 0] for host in tablet["replicas"]]
            tablets.append({"table_id": drawn["id"], "table_name": drawn["name"], "last_token": tablet["last"], "replicas": replicas})

    return {
        "system.tablets": tablets,
        "system.load_per_node": [{"node": host} for host in placement["tokens"]],
        "system_schema.keyspaces": [*keyspaces, shop | {"keyspace_name": "ring"}],
        "system_schema.tables": [dict(zip(("keyspace_name", "table_name"), name.split("."), strict=True)) for name in placement["table_names"]],
    }


def tabulate(place: str, measure: Callable[[Shape], dict[str, table.Cost]]) -> None:
    """Prints a table for each of `SHAPES`."""
    usual = measure(USUAL)
    for title, shape_at in SHAPES.items():
        columns = [usual, *(measure(shape_at(factor)) for factor in table.FACTORS[1:])]

        table.heading(f"{place}, more {title}")
        for name in usual:
            table.row(name, [costs[name] for costs in columns])
