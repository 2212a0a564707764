"""A cluster of five servers that has lost some, the user's own commands for it, and the runs of `recover`."""
import json
import shlex
import subprocess
from collections import Counter
from typing import NamedTuple

from support.fake_scylla import cql, rest
from support.fake_scylla.cluster import GB, Cluster, Keyspace
from support.fake_scylla.cluster_server import ClusterServer
from support.fake_scylla.node import LEADER_KEY, RELEASE, REPLACE_KEY
from support.listener import Listener

TABLES = ["a", "b", "c"]
KILLED = -9
HOOK_VARIABLES = "&".join(f"{name}=${name}" for name in ("NODE", "KEY", "VALUE", "HOST_ID", "SEEDS"))


class Action(NamedTuple):
    """A change of the cluster, other than a snapshot."""
    address: str
    # A hook, "repair", "statement", or the last word of a REST path.
    kind: str
    details: str


class Run(NamedTuple):
    code: int
    events: list


class Outage:
    def __init__(self, program, folder, net, survivors):
        self.program = str(program)
        self.folder = folder
        self.net = net
        self.actions = []
        self.on_action = lambda action: None
        # The scylla.yaml of each server, by its address.
        self.files = {}
        # The outcomes of the next replacements: "hook fails", "starts late", "rolled back" or "crashes". Later ones work.
        self.setbacks = []

        self.cluster = five_nodes(net, survivors)
        self.hosts = [node.host for node in self.cluster.nodes]
        self.lost = self.hosts[survivors:]

        self.server = ClusterServer(self.cluster, f"{RELEASE}/healthy-3-a")
        self.server.after_write = self.notice
        # A recovery must go on without a copy of the schema.
        self.server.before_query = lambda _, statement: cql.error(cql.INVALID, "no schema") if statement.startswith("DESCRIBE") else None
        self.server.update_ports()
        self.hooks = Listener((f"{net}.250", 10000), self.serve_hooks, self.server.background)

    def close(self):
        self.hooks.close()
        self.server.close()

    def count(self, kind):
        return Counter(action for action in self.actions if action.kind == kind)

    def record(self, action):
        self.actions.append(action)
        self.on_action(action)

    def notice(self, write):
        target = write.text.partition(" ")[2]
        path = target.partition("?")[0]
        if not path.startswith("/"):
            self.record(Action(write.address, "statement", write.text))
        elif "repair" in path:
            self.record(Action(write.address, "repair", target))
        elif not path.endswith("/snapshots"):
            self.record(Action(write.address, path.rpartition("/")[2], target))

    # The program

    def command(self, *options, timeout=20):
        hooks = [f'--{hook}=curl -fsS --noproxy "*" -X POST "http://{self.net}.250:10000/{hook}?{HOOK_VARIABLES}"' for hook in ("restart", "configure", "replace")]
        return [self.program, "recover", "--hosts", f"{self.net}.1,{self.net}.2", "--gap", "0.1", "--timeout", str(timeout), "--yes", "-o", "json",
                "--lost", ",".join(self.lost), *hooks, *options]

    def recover(self, *options, kill_at=lambda action: False):
        return self.run(self.command(*options), kill_at)

    def run(self, command, kill_at=lambda action: False):
        with subprocess.Popen(command, cwd=self.folder, stdout=subprocess.PIPE, stdin=subprocess.DEVNULL, text=True) as process:
            self.on_action = lambda action: (self.cluster.failures or kill_at(action)) and process.kill()
            try:
                text = process.communicate(timeout=150)[0]
            except subprocess.TimeoutExpired:
                process.terminate()
                text = process.communicate()[0]

        print(text)
        assert not self.cluster.failures, self.cluster.failures
        assert not self.cluster.failed_starts, self.cluster.failed_starts
        return Run(process.returncode, [json.loads(line) for line in text.splitlines()])

    def expect_stop(self, command, words):
        """Returns the command that the stopped run prints."""
        code, events = self.run(command)
        assert code == 2 and words in events[-1]["text"], (code, events[-1])
        return shlex.split(events[-1]["commands"][0])

    # The user's commands

    def serve_hooks(self, link):
        with link.makefile("rb") as file:
            for request in rest.requests(file):
                link.sendall(self.run_hook(request.path.lstrip("/"), request.parameters).encode())

    def run_hook(self, hook, variables):
        with self.server.changing():
            [node] = [node for node in self.cluster.nodes if node.address == variables["NODE"]]
            has_worked = True
            if hook == "configure":
                self.files.setdefault(node.address, {})[variables["KEY"]] = variables.get("VALUE")
            elif hook == "restart":
                self.restart(node)
            else:
                has_worked = self.replace(node, variables)

            self.record(Action(node.address, hook, " ".join(value for name, value in variables.items() if name != "SEEDS")))
        return rest.ok() if has_worked else rest.failure(500, "the command has failed")

    def restart(self, node):
        settings = self.files.get(node.address, {})
        self.cluster.demand(node.stored_group is None and settings.get(LEADER_KEY), "a restart is out of order")

        yaml = "".join(f"{key}: {value}\n" for key, value in settings.items() if value)
        self.cluster.stop(node.address)
        self.server.later(0.5, lambda: self.cluster.start(node.address, node.address, yaml, node.release))

    def replace(self, lost, variables):
        cluster = self.cluster
        serving = {node.address for node in cluster.members() if node.serves}
        cluster.demand(lost.host == variables["HOST_ID"] and lost.host in cluster.excluded and lost.state == "normal", "a wrong host is replaced")
        cluster.demand(set(variables["SEEDS"].split(",")) <= serving, "a seed is dead")
        for node in cluster.members():
            cluster.demand(LEADER_KEY not in node.settings and (node.serves or node.is_lost), "a replacement begins too early")

        setback = self.setbacks.pop(0) if self.setbacks else None
        if setback == "starts late":
            self.server.later(8, lambda: self.replace(lost, variables))
        elif setback == "rolled back":
            cluster.finish_replace_request("Rolled back: Failed stream ranges")
        elif setback != "hook fails":
            cluster.finish_replace_request()
            self.server.later(2, lambda: self.join(lost, variables["SEEDS"], crashes=setback == "crashes"))
        return setback != "hook fails"

    def join(self, lost, seeds, crashes):
        address = f"{self.net}.{len(self.cluster.nodes) + 1}"
        node = self.cluster.start(address, address, f"seeds: {seeds}\n{REPLACE_KEY}: {lost.host}\n", lost.release)
        self.cluster.take_tokens(node)

        if crashes:
            node.lose()
        else:
            self.server.later(1, lambda: self.cluster.finish_join(node))


def five_nodes(net, survivors):
    """The table shop.b has both of its replicas on the last two nodes."""
    cluster = Cluster(net, size=5)
    for node in cluster.nodes:
        cluster.start(node.address, node.address, "", RELEASE)
        node.generation -= 900
    for node in cluster.nodes[survivors:]:
        node.lose()

    hosts = [node.host for node in cluster.nodes]
    tablets = {"a": [hosts[0], hosts[2]], "b": [hosts[3], hosts[4]], "c": [hosts[1], hosts[4]]}
    cluster.keyspaces = {"ring": Keyspace(2, TABLES), "shop": Keyspace(2, TABLES, tablets)}
    cluster.has_system_keyspaces = False
    cluster.data_bytes = 100 * GB
    cluster.repairs.seconds = lambda address, table: 3 if (address, table) == (f"{net}.1", "b") else 0.05
    return cluster
