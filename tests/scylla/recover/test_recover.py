"""Stories of `recover` with the user's own commands: stories.py PROGRAM FIRST_ADDRESS STORY [ARGUMENT]"""
import json
import shlex
import subprocess
import sys
import time
from collections import Counter
from pathlib import Path

from nodes import NIL, TABLES, Cluster

PROGRAM, FIRST, STORY, *ARGUMENTS = sys.argv[1:]
JOURNAL = Path("group0-recovery.json")
cluster = Cluster(FIRST.rpartition(".")[0])
VARIABLES = "&".join(f"{it}=${it}" for it in ("NODE", "KEY", "VALUE", "HOST_ID", "SEEDS"))
HOOKS = [f'--{it}=curl -fsS --noproxy "*" -X POST "http://{cluster.net}.250:10000/{it}?{VARIABLES}"' for it in ("restart", "configure", "replace")]
RECOVER = [PROGRAM, "recover", "--hosts", f"{FIRST},{cluster.net}.2", "--gap", "0.1", "--timeout", "20", "--yes", "-o", "json",
           "--lost", ",".join(cluster.hosts[2:]), *HOOKS]


def run(line, kills=lambda _: False):
    """Returns the exit code and the events."""
    with subprocess.Popen(line, stdout=subprocess.PIPE, stdin=subprocess.DEVNULL, text=True) as process:
        cluster.on_write = lambda write: (cluster.harm or kills(write)) and process.kill()
        try:
            text = process.communicate(timeout=150)[0]
        except subprocess.TimeoutExpired:
            process.terminate()
            text = process.communicate()[0]
    print(text)
    assert not cluster.harm, cluster.harm
    return process.returncode, [json.loads(it) for it in text.splitlines()]


def stops(line, words):
    """Demands that the command stops with these words. Returns the command that it prints."""
    code, events = run(line)
    assert code == 2 and words in events[-1]["text"], code
    return shlex.split(events[-1]["commands"][0])


def count(what):
    return Counter(it for it in cluster.writes if it[1] == what)


def is_whole(code, events, nodes=5):
    members = cluster.members()
    assert code == 0 and len(members) == nodes, code
    assert all(it.serves and it.logs == {cluster.founded} and it.key == NIL and not any(it.file.values()) for it in members)
    assert [it[:14] for it in events[-1]["lines"] if it.startswith("Restore shop")] == ["Restore shop.b"]
    assert count("restart").total() == 2


def kills(former=PROGRAM):
    """The program of the previous release may begin the recovery, and gets the first twelve kills."""
    def is_new(write):
        # The later nodes repair as the first one does.
        return cluster.writes.count(write) == 1 and (write[1] != "repair" or write[0] == FIRST)

    killed = 0
    while (result := run([former if killed < 12 else PROGRAM, *RECOVER[1:]], is_new))[0] == -9:
        # This spares the 30 s before a task is repeated.
        journal, killed = json.loads(JOURNAL.read_text()), killed + 1
        last = journal["status"]["journal"]["databaseRecovery"]["last"]
        last["at"] = last["at"] if "restartPod" in last["task"] else "2020-01-01T00:00:00Z"
        JOURNAL.write_text(json.dumps(journal))
    is_whole(*result)
    assert killed >= 25 and list(count("replace").values()) == [1, 1, 1], killed
    assert len(count("repair")) == 6 * len(TABLES) and max(count("repair").values()) == 2, count("repair")


def slow_start():
    """After the kill, only the journal knows of the first replacement, because its node has not started yet."""
    cluster.fates = ["starts late"]
    line = [*RECOVER, "--skip-repair"]
    assert run(line, lambda write: write[1] == "replace")[0] == -9

    # This spares the 30 s before a task is repeated.
    journal = json.loads(JOURNAL.read_text())
    journal["status"]["journal"]["databaseRecovery"]["last"]["at"] = time.strftime("%FT%TZ", time.gmtime(time.time() - 30))
    JOURNAL.write_text(json.dumps(journal))

    is_whole(*run(line))
    assert list(count("replace").values()) == [1, 1, 1], count("replace")


def setbacks():
    cluster.fates = ["hook fails", "rolled back", "ends"]
    first_retry = stops([*RECOVER, "--skip-repair"], "your command ended")
    stops(first_retry, "Failed stream ranges")
    second_retry = stops(first_retry, "Failed stream ranges")
    assert count("replace").total() == 2, "a retry works once"
    code, events = run(stops(second_retry, "never starts again"))
    is_whole(code, events)
    assert any(it["event"] == "progress" for it in events) and not count("repair") and "Repair all data" in str(events[-1])


def without_journal():
    assert run(RECOVER, lambda write: write[1] == "repair")[0] == -9
    code, events = run([*RECOVER, "--journal", "other.json"])
    assert code == 2 and "the loss is not known" in str(events) and "repair" in events[-1]["text"], code


def room():
    cluster.used = 850
    line = stops([*RECOVER, "--remove-host", ",".join(cluster.hosts[3:])], "850.0 GB")
    cluster.used = 100
    is_whole(*run(line), nodes=4)


def dropped():
    """Nothing announces that the new group drops the survivor from the tablet of shop.a. Without ssh, a person loads it."""
    cluster.after_exclusion = lambda: cluster.tablets[0].remove(cluster.hosts[0])
    first, early = cluster.nodes[FIRST], []

    def load():
        early.extend(count("repair"))
        for node in cluster.members():
            node.snapshots = {f"{it}-loaded" for it in node.snapshots}

    def on_write(write):
        if write[1] == "replace" and count("replace").total() == 3:
            cluster.later(25, load)

    code, events = run(RECOVER, on_write)
    [loaded] = first.snapshots
    assert code == 0 and count("repair") and not early, (code, early)
    assert f"snapshot load --name {loaded.removesuffix('-loaded')} --table shop.a --hosts" in str(events)
    assert f"clearsnapshot -t {loaded}`" in str(events[-1]) and "snapshot load" not in str(events[-1])


def late_answer():
    """A declared host misses the first reading, and then answers slowly. The survivors see it down."""
    slow = cluster.members()[2]
    delays = iter([60, 4])
    cluster.before_query = lambda node: node is slow and time.sleep(next(delays, 0))
    slow.serves = True
    cluster.open_ports()

    code, events = run([it if it != "20" else "6" for it in RECOVER])
    assert code == 2 and "declared lost, but it answers" in str(events), code
    assert not cluster.writes, cluster.writes

    # The answer can arrive before the plan is shown, or after it. Either text proves that the first reading missed it.
    assert "Plan for" in str(events) or "read which nodes have the replicas" in str(events), "a later guard stops the recovery"


def newer():
    cluster.version = "2027.1.0"
    assert run([*RECOVER, "--dry-run"])[0] == 2
    code, events = run([*RECOVER, "--dry-run", "--accept", "newer-release"])
    assert code == 0 and "can never return" in str(events[-1]) and not any(Path().iterdir()), code
    assert run(RECOVER)[0] == 2 and not cluster.writes
    is_whole(*run([*RECOVER, "--accept", "newer-release", "--skip-repair"]))


def minority():
    """Three nodes live. One lost host is replaced, and the other one is removed."""
    cluster.founded, cluster.former = cluster.former, None
    vars(cluster.members()[2]).update(serves=True, lives=True)
    cluster.open_ports()
    line = [",".join(cluster.hosts[3:]) if cluster.hosts[2] in it else it for it in RECOVER]

    # Scripts for release 0.5 pass these options.
    for options in [], ["--add-nodes", "--accept", "living-majority"]:
        code, events = run([*line, *options, "--dry-run"])
        assert code == 0 and "Group 0 has its majority, and stays" in str(events) and "is removed" not in str(events) and not cluster.writes, code

    code, events = run([*line, "--shrink", "--dry-run"])
    assert code == 0 and "is removed" in str(events) and not cluster.writes, code

    # The choice in the journal needs no option again.
    assert run([*line, "--remove-host", cluster.hosts[4]], lambda write: write[1] == "replace")[0] == -9
    code, events = run(line)
    assert code == 0 and len(cluster.members()) == 4 and "Restore shop.b" in str(events[-1]), code
    assert {it[1] for it in cluster.writes} == {"exclude_node", "replace", "remove_node", "repair"}
    assert count("replace").total() == 1 and run(line)[0] == 1
    assert [len(it.snapshots) for it in cluster.members()] == [1, 1, 1, 0]


def late_shrink():
    assert run([*RECOVER, "--skip-repair"], lambda write: write[1] == "exclude_node")[0] == -9

    code, events = run([*RECOVER, "--skip-repair", "--shrink"])
    is_whole(code, events, nodes=2)
    assert "is removed" in str(events), "the changed plan is shown"


globals()[STORY](*ARGUMENTS)
