"""Draws the saved facts of a cluster of any size. The answers of each node are those of examples/lost-majority.json."""
import json
import random
import uuid
from dataclasses import dataclass
from typing import Any

from support.paths import ROOT

type Json = dict[str, Any]

RACKS, VOTERS = 3, 5


@dataclass(frozen=True)
class Shape:
    nodes: int = 6
    tokens: int = 256
    tables: int = 100
    tablets: int = 2_000
    views: int = 10


@dataclass(frozen=True)
class Host:
    id: str
    address: str
    rack: str


@dataclass(frozen=True)
class Cluster:
    facts: Json
    hosts: list[Host]
    lost: list[Host]


def draw(shape: Shape, seed: int, has_majority: bool) -> Cluster:
    """Without its majority, the cluster has lost three voters and a third of its other nodes."""
    dice = random.Random(seed)
    hosts = [Host(draw_id(dice), f"10.0.{number // 250}.{number % 250 + 1}", f"r{number % RACKS + 1}") for number in range(shape.nodes)]
    others = hosts[VOTERS:]
    lost = [] if has_majority else hosts[2:VOTERS] + dice.sample(others, len(others) // 3)

    facts: Json = json.loads((ROOT / "examples/lost-majority.json").read_text())
    cluster = facts["clusters"][0]
    replace_nodes(cluster, hosts, lost)
    replace_data(cluster["placement"]["Ok"], shape, hosts, dice)
    return Cluster(facts, hosts, lost)


def draw_id(dice: random.Random) -> str:
    return str(uuid.UUID(int=dice.getrandbits(128), version=4))


def replace_nodes(cluster: Json, hosts: list[Host], lost: list[Host]) -> None:
    survey = cluster["survey"]
    answering = next(node for node in survey["nodes"] if "Ok" in node["answer"])
    silent = next(node for node in survey["nodes"] if "Ok" not in node["answer"])
    model = answering["host_id"]

    ids, down = [host.id for host in hosts], {host.id for host in lost}
    leader = str(uuid.UUID(int=0)) if lost else ids[0]
    peers = [{"peer": host.address, "rpc_address": host.address, "host_id": host.id, "data_center": "dc1", "rack": host.rack} for host in hosts]
    members = [{"peer": host.address, "host_id": host.id, "status": "NORMAL", "up": host.id not in down} for host in hosts]
    lists = {"voters": sorted(ids[:VOTERS]), "non_voters": sorted(ids[VOTERS:]), "in_topology": sorted(ids), "members": members}

    survey["nodes"] = []
    for number, host in enumerate(hosts):
        node = silent
        if host.id not in down:
            own = {"host_id": host.id, "rack": host.rack, "peers": peers[:number] + peers[number + 1:]}
            node = {"answer": {"Ok": answering["answer"]["Ok"] | lists | own}, "api": answering["api"] | {"leader": leader}}
        survey["nodes"].append(node | {"name": host.address, "host_id": host.id})

    living = [host for host in ids if host not in down]
    vitals = survey["vitals"][model] | {"down": sorted(down), "leader": leader, "barrier": "NoQuorum" if lost else "Passed"}
    survey["vitals"] = survey["earlier"] = dict.fromkeys(living, vitals)
    survey["pulses"] = {host: survey["pulses"][model] | {"is_alive": host not in down} for host in ids}
    survey["activity"]["requests"] = []
    # A plan trusts the replicas only if they were read at the same change of group 0.
    details = cluster["details"][model] | {"history": cluster["placement"]["Ok"]["history"]}
    cluster["details"] = dict.fromkeys(living, details)


def replace_data(placement: Json, shape: Shape, hosts: list[Host], dice: random.Random) -> None:
    placement["tokens"] = {host.id: [dice.getrandbits(64) - 2**63 for _ in range(shape.tokens)] for host in hosts}

    racks = [hosts[first::RACKS] for first in range(RACKS)]
    count = max(1, shape.tablets // shape.tables)
    placement["tables"] = []
    for number in range(shape.tables):
        ends = ((position + 1) * 2**64 // count - 2**63 - 1 for position in range(count))
        tablets = [{"last": last, "replicas": [dice.choice(rack).id for rack in racks]} for last in ends]
        placement["tables"].append({"id": draw_id(dice), "keyspace": "shop", "name": f"t{number}", "base": None, "tablets": tablets})

    names = [f"shop.t{number}" for number in range(shape.tables)]
    placement["views"] = dice.sample(names, shape.views)
    placement["table_names"] = sorted({*names, "ring.rows"} - {*placement["views"]})
