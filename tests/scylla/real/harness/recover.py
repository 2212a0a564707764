"""Runs `recover` on a real cluster. An agent stands in for the user's tool that provides servers."""
import json
import random
import re
import shlex
import signal
import subprocess
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qsl, urlsplit

from scylla.real.harness.cluster import Node, until
from scylla.real.harness.health import healthy
from scylla.real.harness.loss import Loss, verify
from scylla.real.harness.user import User

# The recovery of `test_distant_data_center` takes over an hour.
PATIENCE = 7200


def release_of(program: str) -> str:
    return subprocess.check_output([program, "--version"], text=True).partition("-")[0]


class Agent(ThreadingHTTPServer):
    def __init__(self, user: User, loss: Loss) -> None:
        super().__init__((f"{user.cluster.net}.250", 0), Request)
        self.user, self.loss, self.lock = user, loss, threading.Lock()
        self.replaced: list[str] = []
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def options(self) -> list[str]:
        url = f"http://{self.user.cluster.net}.250:{self.server_port}/?NODE=$NODE&HOST_ID=$HOST_ID&SEEDS=$SEEDS&RELEASE=$RELEASE&IGNORE=$IGNORE&JOIN_RING=$JOIN_RING"
        return ["--replace", f'curl -fsS --noproxy "*" "{url}"']

    def replace(self, given: dict[str, str]) -> None:
        with self.lock:
            successor = next(it for it in self.user.cluster.nodes if it.address == given["NODE"]).successor()
            successor.settings = {"replace_node_first_boot": given["HOST_ID"]} | ({"seeds": given["SEEDS"]} if "SEEDS" in given else {})
            if "IGNORE" in given:
                successor.settings["ignore_dead_nodes_for_replace"] = given["IGNORE"]
            if given.get("JOIN_RING") == "false":
                successor.settings["join_ring"] = False
            new = self.user.programs.new
            successor.spawn(new if new and given.get("RELEASE") == release_of(new) else self.loss.program)
            successor.has_served = True
            self.replaced.append(given["HOST_ID"])

    def crash(self, node: Node) -> None:
        with self.lock:
            node.stop(signal.SIGKILL)
            node.start(self.loss.program)


class Request(BaseHTTPRequestHandler):
    server: Agent

    def do_GET(self) -> None:
        self.server.replace(dict(parse_qsl(urlsplit(self.path).query)))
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


def own_hooks(user: User) -> list[str]:
    ssh = f'ssh -F {user.cluster.ssh_config} "$NODE"'
    edit = """"sudo sed -i -e '/^$KEY:/d' ${VALUE:+-e '1i $KEY: $VALUE'} /etc/scylla/scylla.yaml\""""
    return ["--restart", f"{ssh} sudo systemctl restart scylla-server", "--nodetool", f"{ssh} nodetool $ARGUMENTS",
            "--configure", f"{ssh} {edit}"]


def as_user_of(node: Node, line: list[str]) -> list[str]:
    """Returns the command for a user who is logged in on this machine, and whose key works on all others."""
    folder = node.cluster.folder
    node.run(f"cp {line[0]} /usr/local/bin; install -o dba -m 600 {folder}/key ~dba/.ssh/id_ed25519; "
             f"ln -sf {folder}/known_hosts ~dba/.ssh; rm -f ~dba/.ssh/authorized_keys; chown -R dba {folder}/journal")
    words = [word for word in line[1:] if word not in node.cluster.ssh[1:]]
    return node.inside("sudo", "-u", "dba", "/usr/local/bin/group0-operator", *words)


def starts(loss: Loss) -> int:
    return sum(it.log().count("Starting scylla-server") for it in loss.survivors)


def replace_one(user: User, loss: Loss) -> str:
    """Replaces a node beside a living majority, which no survivor may restart for. Returns the output in one line."""
    agent, before = Agent(user, loss), starts(loss)
    journal = user.cluster.folder / "replacement.json"

    result = user.run("recover", "--lost", ",".join(loss.lost), "--journal", str(journal), "--yes", *agent.options())
    agent.shutdown()
    user.say(result.stdout + result.stderr)
    assert result.returncode == 0 and agent.replaced == list(loss.lost) and starts(loss) == before

    healthy(user)
    return " ".join(result.stdout.split())


def recover(user: User, loss: Loss, kills: str | None = None, hooks: list[str] | None = None, is_on_survivor: bool = False) -> None:
    """`kills` is the victim at each kind of step: the `command`, or the `survivor` that the step names."""
    agent, journal = Agent(user, loss), user.cluster.folder / "journal/recovery.json"
    journal.parent.mkdir()
    first, started = loss.survivors[0], starts(loss)
    refused = user.run("recover", "--journal", str(journal), "--yes")
    assert refused.returncode == 2 and all(host in refused.stdout for host in loss.lost), refused
    arguments = ["--lost", ",".join(loss.lost), "--journal", str(journal), "--yes", *agent.options(), "--remove-host", ",".join(loss.lost)]
    if hooks:
        arguments, user.ssh = arguments + hooks, []
    seen: set[str] = set()
    last_step, stops, retries = "", 0, []
    while True:
        line = retries[-1] if retries else user.command("recover", *arguments, hosts=[it for it in loss.survivors if it.runs()] or [first])
        line = as_user_of(first, line) if is_on_survivor else line
        with subprocess.Popen(line, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, stdin=subprocess.DEVNULL) as process:
            limit = threading.Timer(PATIENCE, process.terminate)
            limit.start()
            for text in process.stdout or ():
                with open(user.cluster.folder / "recover.txt", "a") as log:
                    log.write(text)
                if not re.match(r"\d\d:\d\d:\d\d  \D", text):
                    continue
                user.say(text[10:].rstrip())
                named = next((it for it in loss.survivors if re.search(rf"{it.address}\b", text)), None)
                if kills and kind_of(text) not in seen and "waiting" not in text and "complete" not in text:
                    last_step = kind_of(text)
                    seen.add(last_step)
                    time.sleep(1 if "replace" in text else random.uniform(0, 0.05))
                    if kills == "command":
                        process.kill()
                    else:
                        agent.crash(named or first)
            limit.cancel()

        # The kill can make a snapshot fail, or ScyllaDB reject a new node. Each such ending names its way on.
        if kills == "survivor" and process.returncode == 2 and stops < len(seen):
            stops += 1
            *_, before, last = (user.cluster.folder / "recover.txt").read_text().splitlines()
            if "--retry" in last:
                retries.append(shlex.split(last))
            else:
                assert "run this command again" in " ".join(f"{before} {last}".split()), last
            continue

        if process.returncode != -signal.SIGKILL:
            break
        with agent.lock:
            if last_step.startswith(("restart", "exclude")):
                is_recognised(user, loss)
    assert process.returncode == 0, (user.cluster.folder / "recover.txt").read_text()[-2000:]
    agent.shutdown()
    assert "refuses your key" not in (user.cluster.folder / "recover.txt").read_text()
    assert len(agent.replaced) in (0, len(loss.lost) + len(retries)), "only a printed retry replaces a node twice"
    if kills:
        user.say(f"killed the {kills} at {len(seen)} steps")
    else:
        assert starts(loss) - started == len(loss.survivors), "one restart each"
    for survivor in loss.survivors:
        expect_former_file(survivor, loss)
    verify(user, loss, json.loads(journal.read_text())["status"]["journal"]["databaseRecovery"]["loss"])
    assert user.run("recover", "--journal", str(journal)).returncode == 1, "a second run has nothing to do"


def expect_former_file(survivor: Node, loss: Loss) -> None:
    """Only the seeds may differ, and only if they named a lost node."""
    text = (survivor.folder / "scylla.yaml").read_text()
    seeds = re.compile(r'^ +- seeds: "(.*)"$', re.M)
    assert seeds.sub("", text) == seeds.sub("", survivor.written), "the file is as before"

    if text != survivor.written:
        lost = {node.address for node in loss.lost.values()}
        [before], [after] = seeds.findall(survivor.written), seeds.findall(text)
        assert lost & set(before.split(",")) and not lost & set(after.split(",")), (before, after)


def is_recognised(user: User, loss: Loss) -> None:
    """Without the journal, the commands that only read see the recovery, and what is left of it."""
    # The restart outlives the killed command.
    plan = until("a plan", lambda: (it := user.run("recovery-plan", "--lost", ",".join(loss.lost))).returncode == 0 and it)
    assert "leader only  [done]" in plan.stdout and "Repair the data\n" in plan.stdout, plan.stdout
    for command in ("health", "check"):
        result = user.run(command)
        # A command that has read the record on the machines names that run instead.
        ways_on = "recovery-plan", "the recovery from the loss"
        screen = " ".join(result.stdout.split()).lower()
        assert result.returncode != 0 and any(way in screen for way in ways_on) and "manual procedure" not in screen, result.stdout
