"""The real server judges `ok-to-stop`: the nodes really stop, and clients try every tablet and range."""
import bisect
import gzip
import itertools
import json
import signal
from concurrent.futures import ThreadPoolExecutor

import pytest

from scylla.qualify.catalogue import Job, qualifies
from scylla.real.harness.cluster import Node, until
from scylla.real.harness.gates import check_gates
from scylla.real.harness.health import healthy
from scylla.real.harness.layouts import Layout
from scylla.real.harness.settings import ON_GOSSIP
from scylla.real.harness.user import User
from scylla.scenes import record

LEVELS = ["QUORUM", "LOCAL_QUORUM", "ONE", "LOCAL_ONE"]
UNAVAILABLE, WORD = 0x1000, 2**64


def token(key: int) -> int:
    """Murmur3 of the decimal digits of a key, of which there are at most eight."""
    def mixed(value: int) -> int:
        for factor in (0xFF51AFD7ED558CCD, 0xC4CEB9FE1A85EC53):
            value = (value ^ value >> 33) * factor % WORD
        return value ^ value >> 33

    data = str(key).encode()
    block = int.from_bytes(data, "little") * 0x87C37B91114253D5 % WORD
    first = (((block << 31 | block >> 33) * 0x4CF5AD432745937F % WORD ^ len(data)) + len(data)) % WORD
    return (mixed(first) + mixed((first + len(data)) % WORD) + WORD // 2) % WORD - WORD // 2


def one_key_each(last_tokens: list[int]) -> list[int]:
    ends, keys = sorted(last_tokens), {}
    for key in range(10**8):
        keys.setdefault(bisect.bisect_left(ends, token(key)) % len(ends), key)
        if len(keys) == len(ends):
            break
    return list(keys.values())


class Trial:
    def __init__(self, user: User, program: str, seed: int) -> None:
        self.user, self.program, self.seed, self.layout = user, program, seed, Layout(seed)
        self.nodes, self.keys = user.cluster.nodes, {}

    def build(self) -> None:
        cluster, layout = self.user.cluster, self.layout
        cluster.settings |= ON_GOSSIP if layout.is_on_gossip else {}
        if layout.has_tls:
            cluster.secure()
        for data_center, rack in layout.places:
            node = cluster.add(data_center, rack)
            node.settings |= {"join_ring": False} if data_center == "arbiter" else {}
            node.start(self.program)
        first = self.nodes[0]
        for it in layout.keyspaces:
            first.cql(f"CREATE KEYSPACE {it.name} WITH {it.options}")
            first.cql(f"CREATE TABLE {it.name}.t (id text PRIMARY KEY)")
        if not layout.is_on_gossip:
            # The tablets must stay where they were when the question was asked.
            first.rest("POST", "/storage_service/tablets/balancing?enabled=false")
        healthy(self.user)
        first.cql("INSERT INTO ring3.t (id) VALUES ('1234567')", "ALL")
        assert first.cql("SELECT token(id) FROM ring3.t") == [[token(1234567)]]
        ring = one_key_each([int(it) for node in self.nodes for it in node.cql("SELECT tokens FROM system.local")[0][0] or []])
        tablets = first.cql("SELECT keyspace_name, last_token FROM system.tablets")
        for it in layout.keyspaces:
            own = [last for name, last in tablets if name == it.name]
            self.keys[it.name] = one_key_each(own) if own else ring

    def settle(self) -> list[Node]:
        running = [it for it in self.nodes if it.runs()]
        addresses = {it.address for it in running}
        until("gossip", lambda: all(set(it.rest("GET", "/gossiper/endpoint/live/")) == addresses for it in running))
        return running

    def failures(self, stopped: list[Node]) -> set[tuple[str, ...]]:
        """Returns each thing that fails, with the place of its client and its key. No client uses a stopped data centre."""
        running, failed = self.settle(), set()
        place = {node: self.layout.places[index][0] for index, node in enumerate(self.nodes)}
        used = {place[it] for it in self.nodes if it not in stopped}
        try:
            links = {place[it]: it.connect() for it in running}
        except record.LoginRefused:
            return {("login",)}
        anyone = next(iter(links.values()))
        if self.layout.is_on_gossip and "error" in anyone.select("SELECT role FROM system_auth.roles", "QUORUM"):
            failed.add(("login",))
        for keyspace, level in itertools.product(self.layout.keyspaces, LEVELS):
            clients = [it for it in keyspace.data_centers if it in used and level.startswith("LOCAL")] or ["any"]
            for client, key in itertools.product(clients, self.keys[keyspace.name]):
                link = anyone if client == "any" else links.get(client)
                answer = link.select(f"INSERT INTO {keyspace.name}.t (id) VALUES ('{key}') USING TIMEOUT 60s", level) if link else None
                if not answer or "error" in answer:
                    assert not answer or answer["code"] == UNAVAILABLE or ("login",) in failed, answer
                    failed.add((f"{keyspace.name} {level}", client, str(key)))
        anyone.link.settimeout(25)
        try:
            has_changed = "rows" in anyone.select(f"ALTER TABLE ring3.t WITH comment = '{self.layout.random.random()}'")
        except TimeoutError:
            has_changed = False
        return failed | (set() if has_changed else {("schema",)})

    def judge(self, name: str, stops: list[list[int]]) -> None:
        facts, results = self.user.cluster.folder / "facts.json", []
        before, names = self.failures([]), list(self.keys)
        self.user.run("health", "--save", str(facts))
        for stop in stops:
            stopped = [self.nodes[it] for it in stop]
            addresses = [it.address for it in stopped]
            questions = [(level, self.layout.random.sample(names, 1) if number % 2 else [it for it in names if it.endswith("3")])
                         for number, level in enumerate(self.layout.random.sample(LEVELS, 4))]
            answers = [json.loads(self.user.run("ok-to-stop", *addresses, "-o", "json", "--gap", "1", "--consistency", level,
                                                "--ignore-keyspace", ",".join(set(names) - set(asked))).stdout) for level, asked in questions]
            with ThreadPoolExecutor() as pool:
                list(pool.map(Node.stop, stopped))
                after = self.failures(stopped)
                list(pool.map(lambda it: it.start(self.program), stopped))
            self.settle()
            until("group 0", lambda: [it.rest("POST", "/raft/read_barrier?timeout=20") for it in self.nodes if it.runs()])
            failing, new = ({it[0] for it in found} for found in (after, after - before))
            results.append({"stop": addresses, "failing": sorted(failing), "new": sorted(new)})
            for (level, asked), answer in zip(questions, answers, strict=True):
                grounds, data = {it["code"] for it in answer["reasons"]}, {"login", *(f"{it} {level}" for it in asked)}
                self.user.say(f"question: {stop} {level} {asked}: {grounds or 'yes'}; failed: {failing & {'schema', *data} or 'nothing'}")
                assert grounds <= {"Voters", "Replicas"}, answer
                assert "Replicas" in grounds or not new & data, answer
                assert "Replicas" not in grounds or failing & data, answer
                assert ("Voters" in grounds) == ("schema" in failing) or "login" in failing, answer
        if self.user.programs.scenes:
            path = self.user.programs.scenes / "stops" / f"{name}.facts.gz"
            path.parent.mkdir(exist_ok=True)
            path.write_bytes(gzip.compress(json.dumps(json.loads(facts.read_text()) | {"keyspaces": names, "stops": results}).encode(), mtime=0))


@pytest.mark.smoke
@qualifies(Job.HEALTH, "6.0", "2026.4")
def test_three_nodes(user: User, program: str) -> None:
    check_gates(user, program)


@qualifies(Job.HEALTH, "2026.1")
@pytest.mark.seeds(range(1, 7))
def test_real_stops(user: User, program: str, seed: int) -> None:
    """A seed from 1 to 24 draws the layout."""
    trial = Trial(user, program, seed)
    trial.build()
    layout, living = trial.layout, list(range(len(trial.nodes)))
    if layout.has_dead_node:
        trial.nodes[living.pop(layout.random.choice(living[1:]))].stop(signal.SIGKILL)
    stops = layout.stops(living)
    if layout.is_on_gossip:
        trial.judge(f"{seed}-default-logins", [stops.pop()])
        trial.nodes[0].cql("ALTER KEYSPACE system_auth WITH replication = {'class': 'NetworkTopologyStrategy', 'east': 3}")
        for node in trial.nodes:
            user.shell("nodetool repair system_auth", node)
    trial.judge(str(seed), stops)
