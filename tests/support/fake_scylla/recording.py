"""Loads a recording of tests/scylla/scenes/record.py, and gives the answers of its nodes."""
from __future__ import annotations

import datetime
import gzip
import json
import re
import time
import uuid
from collections.abc import Iterator
from pathlib import Path
from typing import Any, NamedTuple

from support.fake_scylla import cql, rest
from support.fake_scylla.query import Table
from support.paths import SCENES

Json = dict[str, Any]
GOSSIP = "GET /failure_detector/endpoints/"
TIME_UUID = re.compile(r"[0-9a-f]{8}-[0-9a-f]{4}-1[0-9a-f]{3}-[0-9a-f]{4}-[0-9a-f]{12}")
ISO_TIME = re.compile(r"20\d\d-\d\d-\d\dT\d\d:\d\d:\d\dZ")


def path_of(name: str) -> Path:
    return SCENES / f"{name}.json.gz"


def load(path: Path, net: str) -> Json:
    """The node that was recorded at x.y.z.N gets the address `net`.N."""
    with gzip.open(path, "rt") as file:
        text = file.read()

    recorded_net = json.loads(text)["nodes"][0].rpartition(".")[0]
    return dict(json.loads(re.sub(rf"(?<![\d.]){re.escape(recorded_net)}(?=\.\d)", net, text)))


class Recording:
    def __init__(self, data: Json) -> None:
        self.data = data
        self.routes = {route.rstrip("/"): answers for route, answers in data["rest"].items()}
        # Heartbeats rise from this time on.
        self.since = time.time()


class RecordedNode(NamedTuple):
    """One node in one of the two samples. Its methods return None where that node gave no answer."""
    recording: Recording
    address: str
    sample: int = 1

    def table(self, name: str) -> Table | None:
        tables = self.recording.data["tables"]
        if name not in tables:
            return {"code": cql.INVALID, "error": f"unconfigured table {name.rpartition('.')[2]}"}

        table = tables[name][self.address][self.sample]
        return table if isinstance(table, dict) else None

    def response(self, request: rest.Request) -> rest.Response | None:
        if request.route not in self.recording.routes:
            return rest.failure(404, "Not found") if request.method == "GET" else rest.failure(403, "a replay is read-only")

        answer = self.recording.routes[request.route][self.address][self.sample]
        if not isinstance(answer, dict):
            return None
        if answer["status"] == 200 and request.route == GOSSIP.rstrip("/"):
            return rest.ok(list(self.with_heartbeats(answer["body"])))
        return rest.Response(answer["status"], "" if answer["body"] is None else json.dumps(answer["body"]))

    def with_heartbeats(self, endpoints: list[Json]) -> Iterator[Json]:
        """A heartbeat goes on if it has risen between the samples."""
        data = self.recording.data
        first, second = map(heartbeats, data["rest"][GOSSIP][self.address])

        seconds = time.time() - self.recording.since
        if self.sample == 0:
            # The first sample must never overtake the second.
            seconds = min(seconds, (data["times"][1] - data["times"][0]) / 2000)

        for endpoint in endpoints:
            key = endpoint["addrs"], endpoint["generation"]
            rises = second[key] > first[key] if key in first and key in second else endpoint["is_alive"]
            yield endpoint | {"version": endpoint["version"] + int(seconds), "update_time": time.time_ns()} if rises else endpoint


def heartbeats(answer: Any) -> dict[tuple[str, int], int]:
    if not isinstance(answer, dict) or answer["status"] != 200:
        return {}
    return {(endpoint["addrs"], endpoint["generation"]): endpoint["version"] for endpoint in answer["body"]}


def moved_to_now(data: Json) -> Json:
    """Shifts timestamps, time UUIDs and gossip generations so that the first sample is now. The ids of groups stay."""
    seconds = int(time.time() - data["times"][0] / 1000)
    rows = [row for table in real_answers(data["tables"]["system.scylla_local"]) for row in table.get("rows", [])]
    groups = {value for key, value in rows if key == "raft_group0_id"}

    text = TIME_UUID.sub(lambda found: found[0] if found[0] in groups else later_uuid(found[0], seconds), json.dumps(data))
    moved: Json = json.loads(ISO_TIME.sub(lambda found: later_iso_time(found[0], seconds), text))

    for answers in moved["tables"].values():
        for table in real_answers(answers):
            move_table(table, seconds)

    for answer in real_answers(moved["rest"][GOSSIP]):
        for endpoint in answer["body"] if answer["status"] == 200 else []:
            if endpoint["generation"] > 0:
                endpoint["generation"] += seconds
            endpoint["update_time"] += seconds * 10**9
    return moved


def real_answers(answers_by_node: Json) -> list[Json]:
    return [answer for samples in answers_by_node.values() for answer in samples if isinstance(answer, dict)]


def move_table(table: Table, seconds: int) -> None:
    for place, (name, kind) in enumerate(table.get("columns", [])):
        for row in table["rows"]:
            if name == "gossip_generation" and row[place]:
                row[place] += seconds
            else:
                row[place] = later_value(kind, row[place], seconds)


def later_value(kind: Any, value: Any, seconds: int) -> Any:
    if not value:
        return value
    if isinstance(kind, str):
        return value + seconds * 1000 if kind == "timestamp" else value

    if kind[0] == "udt":
        return {field: later_value(part, value[field], seconds) for field, part in kind[3]}
    if kind[0] == "tuple":
        return [later_value(part, value[place], seconds) for place, part in enumerate(kind[1:])]
    if kind[0] == "map":
        return value
    return [later_value(kind[1], item, seconds) for item in value]


def later_uuid(text: str, seconds: int) -> str:
    former = uuid.UUID(text)
    ticks = former.time + seconds * 10**7
    return str(uuid.UUID(fields=(ticks & 0xFFFFFFFF, ticks >> 32 & 0xFFFF, ticks >> 48 | 0x1000, *former.fields[3:])))


def later_iso_time(text: str, seconds: int) -> str:
    form = "%Y-%m-%dT%H:%M:%SZ"
    return (datetime.datetime.strptime(text, form) + datetime.timedelta(seconds=seconds)).strftime(form)
