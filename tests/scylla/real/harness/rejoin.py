"""Recovers the survivors of a lost majority, also with a newer release. The administrator does only what is printed."""
import json
import re
import subprocess
import time

from scylla.real.harness import upgrade
from scylla.real.harness.cluster import until
from scylla.real.harness.health import healthy
from scylla.real.harness.loss import LATE, ROWS, await_rest, await_table, exposure, lose, read, start, verify, write
from scylla.real.harness.recover import PATIENCE, Agent, release_of
from scylla.real.harness.restarts import cure_in_maintenance_mode
from scylla.real.harness.settings import WITHOUT_HINTS

REPLICATION = "replication = {'class': 'NetworkTopologyStrategy', 'dc1': 3}"
TABLES = ["shop.rows", "ring.rows"]
# After so many runs of `recover`, the printed words have not been enough.
RUNS_MAX = 6


def found(user, count=5):
    """Nodes with a login, a table with tablets, one with vnodes, and a view."""
    user.cluster.secure()
    nodes = start(user, user.programs.old, ["dc1"] * count, **WITHOUT_HINTS)
    first = nodes[0]

    for name, tablets in ("shop", "{'initial': 8}"), ("ring", "{'enabled': false}"):
        first.cql(f"CREATE KEYSPACE {name} WITH {REPLICATION} AND tablets = {tablets}")
        first.cql(f"CREATE TABLE {name}.rows (id int PRIMARY KEY)")
    first.cql("CREATE MATERIALIZED VIEW ring.by_id AS SELECT * FROM ring.rows WHERE id IS NOT NULL PRIMARY KEY (id) "
              "WITH synchronous_updates = true")
    first.cql("CREATE ROLE clerk")
    first.cql("GRANT SELECT ON KEYSPACE shop TO clerk")

    for table in TABLES:
        await_table(user, table)
        write(first, table, range(ROWS), "ALL")
    await_rest(first)
    healthy(user)
    return nodes


def lose_with_unequal_logs(user, lagging, other, lost, **more):
    """The lagging survivor lacks a change of the schema, and rows that were written at QUORUM."""
    lagging.stop()
    other.cql("ALTER TABLE shop.rows ADD late int")
    write(other, "shop.rows", range(LATE, LATE + ROWS), "QUORUM")

    def return_without_leader():
        until("the end of the leader", lambda: set(other.rest("GET", "/raft/leader_host")) <= set("0-"))
        lagging.start(user.programs.old)

    loss = lose(user, user.programs.old, TABLES, lost, return_without_leader, **more)
    behind, ahead = (it.cql("SELECT commit_idx FROM system.raft LIMIT 1") for it in (lagging, other))
    assert behind < ahead
    return loss


class Recovery:
    def __init__(self, user, loss):
        self.user, self.loss, self.agent = user, loss, Agent(user, loss)
        self.journal = user.cluster.folder / "recovery.json"
        self.options = ["--lost", ",".join(loss.lost), "--journal", str(self.journal), *self.agent.options()]
        self.process, self.runs = None, 0

    def choose_release(self):
        """Takes the release from the refusal. The plan is only shown until the consent."""
        if not self.user.programs.new:
            return

        refused = self.user.run("recover", *self.options, "--yes")
        found = re.search(r"with --to (\S+) and --install", refused.stdout)
        assert refused.returncode == 2 and found, refused
        self.options += ["--to", found[1], "--install", upgrade.installing(self.user.programs.new)]

        shown = self.user.run("recover", *self.options, "--yes")
        (self.user.cluster.folder / "plan.txt").write_text(shown.stdout)
        assert shown.returncode == 2 and "does NOT document" in shown.stdout and "--accept undocumented" in shown.stdout, shown
        self.options += ["--accept", "undocumented"]

    def run(self, on_event):
        """Returns the exit code, and the last event that has a text."""
        hosts = [it for it in self.loss.survivors if it.runs()] or self.loss.survivors
        line = ["timeout", str(PATIENCE), *self.user.command("recover", *self.options, "--yes", "-o", "json", hosts=hosts)]
        last = {}
        self.runs += 1

        with subprocess.Popen(line, stdout=subprocess.PIPE, stdin=subprocess.DEVNULL, text=True, start_new_session=True) as self.process:
            for event in map(json.loads, self.process.stdout):
                if "text" in event:
                    self.user.say(" ".join(event["text"].split()))
                    last = event
                    self.end_slow_stop(event)
                on_event(event)
        return self.process.returncode, last

    def end_slow_stop(self, event):
        """Runs the printed kill if the survivor hangs where the advice says."""
        stop = re.match(r"(\S+) is still stopping(.*?)A large", " ".join(event["text"].split()))
        if stop and "native transport server." in stop[2]:
            [node] = [it for it in self.loss.survivors if it.address == stop[1]]
            for command in event["commands"]:
                self.user.shell(command, node)

    def follow_advice(self, ending):
        text = ending.get("text", "")
        node = next((it for it in self.loss.survivors if it.address in text), None)

        if "maintenance_mode" in text:
            cure_in_maintenance_mode(self.user, node, text)
            if leader := re.search(r"restart the leader, host (\S+),", text):
                time.sleep(20)
                [other] = [it for it in self.loss.survivors if it is not node]
                assert other.host_id() == leader[1]
                assert "kill its server" in text
                other.run("timeout 60 systemctl restart scylla-server || { systemctl kill -s KILL scylla-server; systemctl start scylla-server; }")
        elif "interrupted while it joined" in text:
            for command in ending["commands"]:
                self.user.shell(command, node)
        else:
            time.sleep(10)

    def finish(self, on_event=lambda _: None):
        while self.runs < RUNS_MAX:
            code, ending = self.run(on_event)
            if code == 0:
                self.agent.shutdown()
                return
            self.follow_advice(ending)
        raise AssertionError(f"{RUNS_MAX} runs have not ended the recovery")

    def verify(self):
        """Exactly the predicted rows are missing, also after a restart of all nodes."""
        predicted = json.loads(self.journal.read_text())["status"]["journal"]["databaseRecovery"]["loss"]
        verify(self.user, self.loss, predicted)

        nodes = [it for it in self.user.cluster.nodes if it.runs()]
        rows = {table: read(nodes[0], table) for table in [*TABLES, "ring.by_id"]}
        assert len(nodes) == len(self.loss.survivors) + len(self.loss.lost)
        assert rows["ring.by_id"].keys() == {key for key, token in self.loss.tokens["ring.rows"].items()
                                             if exposure(predicted, "ring.rows", token) != "LOST"}

        for node in nodes:
            node.stop()
        for node in nodes:
            node.run("systemctl start --no-block scylla-server")
        until("all nodes", lambda: all("rows" in it.try_cql("SELECT key FROM system.local") for it in nodes))
        healthy(self.user)

        assert rows == {table: read(nodes[-1], table) for table in rows}
        assert nodes[-1].cql("LIST ALL PERMISSIONS OF clerk")
        nodes[-1].cql("CREATE TABLE shop.later (id int PRIMARY KEY)")
        assert releases(self.user) == {release_of(self.user.programs.new or self.user.programs.old)}


def releases(user):
    return {it.rest("GET", "/storage_service/scylla_release_version").partition("-")[0] for it in user.cluster.nodes if it.runs()}
