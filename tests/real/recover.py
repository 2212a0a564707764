"""Stories of `recover` on real clusters. An agent on loopback stands in for ssh and systemd."""
import json
import random
import re
import shlex
import shutil
import signal
import subprocess
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qsl, urlsplit

from cluster import ON_GOSSIP, Node, until
from loss import Loss, lose, verify
from user import User

# The hooks, each with the variables that it passes on.
HOOKS = {"restart": [], "configure": ["KEY", "VALUE"], "replace": ["HOST_ID"]}
PATIENCE = 1800


class Agent(ThreadingHTTPServer):
    def __init__(self, user: User, loss: Loss) -> None:
        super().__init__((f"{user.cluster.net}.250", 0), Request)
        self.user, self.loss, self.lock = user, loss, threading.Lock()
        # The hooks that have run: the name, the node, and when each began and ended.
        self.calls: list[tuple[str, Node, float, float]] = []
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def options(self) -> list[str]:
        def command(hook: str) -> str:
            query = "&".join(f"{name}=${name}" for name in ["NODE", *HOOKS[hook]])
            return f'curl -fsS --noproxy "*" "http://{self.user.cluster.net}.250:{self.server_port}/{hook}?{query}"'

        return [word for hook in HOOKS for word in (f"--{hook}", command(hook))]

    def carry_out(self, hook: str, given: dict[str, str]) -> None:
        cluster, began = self.user.cluster, time.monotonic()
        node = next(it for it in cluster.nodes if it.address == given["NODE"])
        with self.lock:
            if hook == "restart":
                node.restart(self.loss.program)
            elif hook == "configure":
                node.settings = {key: value for key, value in (node.settings | {given["KEY"]: given.get("VALUE")}).items() if value}
            else:
                successor = cluster.add()
                shutil.copy(node.folder / "cassandra-rackdc.properties", successor.folder)
                successor.settings = {"replace_node_first_boot": given["HOST_ID"]}
                successor.spawn(self.loss.program)
                successor.has_served = True
        self.calls.append((hook, node, began, time.monotonic()))

    def crash(self, node: Node) -> None:
        with self.lock:
            node.stop(signal.SIGKILL)
            node.start(self.loss.program)


class Request(BaseHTTPRequestHandler):
    server: Agent

    def do_GET(self) -> None:
        url = urlsplit(self.path)
        self.server.carry_out(url.path[1:], dict(parse_qsl(url.query)))
        self.send_response(204)
        try:
            self.end_headers()
        except OSError:
            pass

    def log_message(self, *_: object) -> None:
        pass


def kind_of(line: str) -> str:
    """Returns a line of progress without its time, hosts and addresses."""
    return re.sub(r"[0-9a-f-]{36}|[0-9.:]{8,}", "", line).strip()


def recover(user: User, loss: Loss, kills: str | None = None, has_rest: bool = True) -> None:
    """`kills` is the victim at each kind of step: the `command`, or the `survivor` that the step names."""
    agent, journal = Agent(user, loss), user.cluster.folder / "journal.json"
    first = loss.survivors[0]
    refused = user.run("recover", "--journal", str(journal), "--yes")
    assert refused.returncode == 2 and all(host in refused.stdout for host in loss.lost), refused
    arguments = ["--lost", ",".join(loss.lost), "--journal", str(journal), "--yes", *agent.options()]
    if not has_rest:
        arguments += ["--api-port", "1", "--nodetool", f'{shlex.quote(loss.program)} nodetool -h "$NODE" $ARGUMENTS']
    seen: set[str] = set()
    if not kills:
        threading.Thread(target=measure, args=(user, loss, agent), daemon=True).start()
    while True:
        line = user.command("recover", *arguments, hosts=[it for it in loss.survivors if it.runs()] or [first])
        with subprocess.Popen(line, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, stdin=subprocess.DEVNULL) as process:
            limit = threading.Timer(PATIENCE, process.terminate)
            limit.start()
            for text in process.stdout or ():
                with open(user.cluster.folder / "recover.txt", "a") as log:
                    log.write(text)
                if not re.match(r"\d\d:\d\d:\d\d  ", text):
                    continue
                user.say(text[10:].rstrip())
                named = next((it for it in loss.survivors if re.search(rf"{it.address}\b", text)), None)
                if kills and kind_of(text) not in seen and "waiting" not in text and "complete" not in text:
                    seen.add(kind_of(text))
                    time.sleep(1 if "replace" in text else random.uniform(0, 0.05))
                    if kills == "command":
                        process.kill()
                    else:
                        agent.crash(named or first)
            limit.cancel()
        if process.returncode != -signal.SIGKILL:
            break
        with agent.lock:
            if len(seen) in (3, 4):
                is_recognised(user, loss)
    assert process.returncode == 0, (user.cluster.folder / "recover.txt").read_text()[-2000:]
    agent.shutdown()
    assert len([it for it in agent.calls if it[0] == "replace"]) in (0, len(loss.lost)), "no node is replaced twice"
    if kills:
        user.say(f"killed the {kills} at {len(seen)} steps")
    else:
        assert sum(it[0] == "restart" for it in agent.calls) == len(loss.survivors), "one restart each"
    verify(user, loss, json.loads(journal.read_text())["status"]["journal"]["databaseRecovery"]["loss"])
    assert user.run("recover", "--journal", str(journal)).returncode == 1, "a second run has nothing to do"


def is_recognised(user: User, loss: Loss) -> None:
    """Without the journal, the commands that only read see the recovery, and what is left of it."""
    plan = user.run("recovery-plan", "--lost", ",".join(loss.lost))
    assert plan.returncode == 0 and "leader only  [done]" in plan.stdout and "Repair the data\n" in plan.stdout, plan.stdout
    for command in ("health", "check"):
        result = user.run(command)
        assert result.returncode != 0 and "recovery-plan" in result.stdout, result.stdout


def measure(user: User, loss: Loss, agent: Agent) -> None:
    """Reports the time from the first write until all survivors agree on a new change of the schema."""
    while len([it for it in agent.calls if it[0] == "restart"]) < len(loss.survivors):
        time.sleep(0.02)
    calls = list(agent.calls)
    loss.survivors[0].cql("ALTER TABLE shop.rows ADD back int")
    until("the survivors to agree", lambda: len({it.cql("SELECT schema_version FROM system.local")[0][0] for it in loss.survivors}) == 1)
    whole = time.monotonic() - calls[0][2]
    restarts = sum(end - begin for hook, _, begin, end in calls if hook == "restart")
    user.say(f"TIME: {whole:.1f} s, of which {len(loss.survivors)} restarts took {restarts:.1f} s, and the rest {whole - restarts:.1f} s")


def on_gossip(user: User) -> None:
    """`recover` runs the procedure with the state `recovery`, and `move-topology` then moves the cluster."""
    cluster, old = user.cluster, user.programs.old
    cluster.found(old, ["dc1"] * 4, ON_GOSSIP)
    first = cluster.nodes[0]
    loss = lose(user, old, [], cluster.nodes[2:])
    agent, journal = Agent(user, loss), str(cluster.folder / "journal.json")
    result = user.run("recover", "--lost", ",".join(loss.lost), "--journal", journal, "--yes", *agent.options())
    assert result.returncode == 0, result.stdout + result.stderr
    user.say(f"recovered with {len(agent.calls)} restarts")
    for keyspace in ("shop", "system_auth"):
        first.cql(f"ALTER KEYSPACE {keyspace} WITH replication = {{'class': 'NetworkTopologyStrategy', 'dc1': 2}}")
    cluster.allow_the_move(old)
    user.expect(1, "TopologyNotOnRaft")
    journal = str(cluster.folder / "move.json")
    assert user.run("move-topology", "--journal", journal).returncode == 3
    result = user.run("move-topology", "--journal", journal, "--yes")
    assert result.returncode == 0, result.stdout + result.stderr
    user.say(result.stdout)
    user.expect(0)
    assert first.cql("SELECT item FROM shop.orders") == [["tea"]]
