"""A survivor is killed while it joins the new group 0, and the printed cure lets the recovery end."""
import json
import re
import shlex
import subprocess
import time

from cluster import Node, until
from health import health
from loss import fill, lose, start, verify, voters
from recover import PATIENCE, Agent
from user import User

HOLD = "error_injections_at_startup: [sleep_in_synchronize]"
HELD = "ensuring that the cluster has fully upgraded to use Raft"
# A start publishes this setting through group 0, as it does with a new release.
PUBLISHED = "murmur3_partitioner_ignore_msb_bits: 11"
FILE = "/etc/scylla/scylla.yaml"


def remove_key(node: Node, line: str) -> None:
    node.run(f"sed -i '/^{line.split(':')[0]}:/d' {FILE}")


def set_key(node: Node, line: str) -> None:
    remove_key(node, line)
    node.run(f"printf '\\n%s\\n' '{line}' >>{FILE}")


def cure_in_maintenance_mode(user: User, node: Node, advice: str) -> None:
    settings, socket = re.findall(r"`(maintenance_\w+: \w+)`", advice), node.folder / "data/cql.m"
    starts = node.log().count("initialization completed")
    for line in settings:
        set_key(node, line)
    node.run("systemctl reset-failed; systemctl restart --no-block scylla-server")
    until("the maintenance mode", lambda: node.log().count("initialization completed") > starts)
    user.shell(shlex.join(["cqlsh", str(socket), "-e", re.findall("(?:UPDATE|DELETE) .*?;", advice)[0]]), node)
    for line in settings:
        remove_key(node, line)
    node.run("systemctl restart --no-block scylla-server")


def story(user: User, program: str, kills_leader: bool = False, fails_to_start: bool = False) -> None:
    """Two of four nodes are lost. They are replaced only if a keyspace of ScyllaDB needs that."""
    start(user, program, ["dc1"] * 4)
    tables = fill(user, {"shop": "'dc1': 2"})
    loss = lose(user, program, tables, voters(user)[-2:])
    lost, journal, screen = ",".join(loss.lost), user.cluster.folder / "recovery.json", user.cluster.folder / "recover.txt"
    agent = Agent(user, loss)
    line = user.command("recover", "--lost", lost, "--remove-host", lost, "--journal", str(journal), "--yes", "-o", "json", *agent.options())

    plan = until("a plan", lambda: json.loads(user.run("recovery-plan", "--lost", lost, "-o", "json").stdout)["clusters"][0].get("plan"))
    victim = next(it for it in loss.survivors if (it.host_id() == plan["led"]["leader"]) == kills_leader)
    set_key(victim, HOLD)
    joins = victim.log().count(HELD)

    with screen.open("w") as output:
        process = subprocess.Popen(line, stdout=output, stdin=subprocess.DEVNULL)
    try:
        until("the join", lambda: victim.log().count(HELD) > joins or process.poll() is not None)
        assert process.poll() is None, screen.read_text()
        remove_key(victim, HOLD)
        if fails_to_start:
            set_key(victim, PUBLISHED)
        # The commit log is written every ten seconds.
        time.sleep(12)
        victim.run("systemctl kill -s KILL scylla-server")
        user.say(f"killed {victim.address} in its join")
        assert process.wait(600) == 2, screen.read_text()
    finally:
        process.kill()

    def recover(code: int) -> None:
        result = subprocess.run(line, capture_output=True, text=True, stdin=subprocess.DEVNULL, timeout=PATIENCE, check=False)
        assert result.returncode == code, result.stdout + result.stderr

    ending = json.loads(screen.read_text().splitlines()[-1])
    user.say(ending["text"])
    if fails_to_start:
        cure_in_maintenance_mode(user, victim, ending["text"])
    else:
        for text in user.run("recovery-plan", "--lost", lost).stdout, json.dumps(health(user)):
            assert "IF value = 'synchronize'" in text and "new cluster" not in text, text
        update, *restart = ending["commands"]
        user.shell(update, victim)
        # The tables now look well, but the process keeps its state.
        recover(2)
        user.shell(" && ".join(restart), victim)
    recover(0)

    agent.shutdown()
    victim.cql("CREATE TABLE shop.later (id int PRIMARY KEY)")
    verify(user, loss, json.loads(journal.read_text())["status"]["journal"]["databaseRecovery"]["loss"])
