"""A survivor is killed while it joins the new group 0, and the printed cure lets the recovery end."""
import json
import subprocess
import time

import pytest

from scylla.qualify.catalogue import Job, qualifies
from scylla.real.harness.cluster import until
from scylla.real.harness.health import health
from scylla.real.harness.loss import fill, lose, start, verify, voters
from scylla.real.harness.recover import PATIENCE, Agent
from scylla.real.harness.restarts import HELD, cure_in_maintenance_mode, remove_key, set_key
from scylla.real.harness.user import User

HOLD = "error_injections_at_startup: [sleep_in_synchronize]"
# A start publishes this setting through group 0, as it does with a new release.
PUBLISHED = "murmur3_partitioner_ignore_msb_bits: 11"


@qualifies(Job.RECOVERY, "2026.1")
@pytest.mark.parametrize(("kills_leader", "fails_to_start"), [(False, False), (True, False), (False, True)], ids=["follower", "leader", "failing_start"])
def test_killed_in_join(user: User, program: str, kills_leader: bool, fails_to_start: bool) -> None:
    """Two of four nodes are lost. They are replaced only if a keyspace of ScyllaDB needs that. Needs error injection and cqlsh."""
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
