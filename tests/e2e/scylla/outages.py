"""Clusters of real pods lose their majority. The administrator runs only what is printed."""
import json
import re
import subprocess
import time

from database import ROOT, run, say, until

MACHINE = ROOT / "tests/cluster/machine"
CRASH = "pkill -KILL -x scylla"


def recover(database, interrupt_at=None):
    line = [*database.plugin, "recover", "--credentials-secret", "login", "--yes", "--lost", ",".join(database.pods[:2])]
    text = ""
    with subprocess.Popen(["timeout", "1800", *line], stdout=subprocess.PIPE, stdin=subprocess.DEVNULL, text=True) as process:
        for printed in process.stdout:
            print(printed, end="", flush=True)
            text += printed
            if interrupt_at and interrupt_at in printed:
                process.terminate()
    return process.returncode, text


def one_command(database):
    """The machines of the pods 0 and 1 are lost, and no Group0Upgrade exists. The command is interrupted once."""
    database.fill()
    machines = [database.get(f"pod/{pod}")["spec"]["nodeName"] for pod in database.pods]
    assert len(set(machines)) == 3, machines
    for machine in machines[:2]:
        run(MACHINE, "lose", machine)
    time.sleep(30)
    code, text = recover(database)
    fence = re.findall(r"^    (kubectl .*)", text, re.MULTILINE)
    assert code == 3 and sorted(fence) == sorted(f"kubectl delete node {it}" for it in machines[:2]), fence
    assert not database.get("g0u/db")["spec"]["recovery"].get("confirmDead"), "no declaration is left without an approval"
    health = subprocess.run([*database.plugin, "health"], capture_output=True, text=True).stdout
    say(health)
    assert "QuorumLost" in health and database.pods[0] in health and "systemctl" not in health
    run("bash", "-ec", "\n".join(fence))
    assert "ClearLeader: " in recover(database, interrupt_at="ClearLeader: ")[1]
    if database.set == "db":
        until("the leader to be the seed", lambda: "replace_node" in str(database.get("configmap/scylla-config")["data"]))
        database.inside(database.pods[2], "kill 1")
    for _ in range(4):
        code, text = recover(database)
        if code == 0:
            break
        assert database.set == "db", "only the crash needs a person"
        run("bash", "-ec", re.findall(r"^    (kubectl .*)", text, re.MULTILINE)[-1])
        time.sleep(10)
    assert code == 0
    database.verify(database.pods[2])


def kubectl_alone(database):
    """The same object loses the disks of the pods 0 and 2. The leader crashes before and after it forgets its group,
    its pod is deleted, and a new node crashes while it rebuilds."""
    database.fill()
    survivor, lost = database.pods[1], database.pods[::2]
    database.kubectl("delete", "--wait=false", "--grace-period=1", *(name for pod in lost for name in (f"pvc/data-{pod}", f"pod/{pod}")))

    def edit(**recovery):
        database.kubectl("patch", "g0u/db", "--type=merge", "-p", json.dumps({"spec": {"recovery": recovery}}))

    def silent():
        hosts = [it for it in database.get("g0u/db")["status"].get("silent", []) if "since" in it]
        return sorted(it["podName"] for it in hosts) == lost and hosts

    declared = database.get("g0u/db")["spec"]["recovery"]["confirmDead"]
    edit(deleteLostClaims=False, confirmDead=declared + [{"hostID": it["hostID"], "reason": "wiped"} for it in until("two silent hosts", silent)])
    crashes, shown = ["NameLeader", "RestartLeader", "ClearLeader", "ReplaceHosts"], []

    def is_done():
        found = database.get("g0u/db")
        status = found["status"]
        recovery = status["recovery"]
        if status["observedGeneration"] < found["metadata"]["generation"]:
            return False
        if shown[-1:] != [status["message"]]:
            shown.append(status["message"])
            say(f"{recovery['step']}: {status['message'][:250]}")
        if "RestartWithLeader" in str(recovery.get("due")) and recovery["step"] in crashes:
            say(f"the leader crashes in {crashes.pop(0)}")
            database.inside(survivor, CRASH)
            time.sleep(45)
        elif "RestartWithoutLeader" in str(recovery.get("due")) and recovery["step"] in crashes:
            say(f"the leader's pod is deleted in {crashes.pop(0)}")
            database.kubectl("delete", "pod", survivor, "--grace-period=30")
        elif crashes == [recovery["step"]] and re.search(r" [1-9]\d* of \d+ replicas", status["message"]):
            say(f"a new node crashes in {crashes.pop(0)}")
            database.inside(lost[0], CRASH)
        elif due := recovery.get("due"):
            say(f"person: {due[0]['command']}")
            # The end of a container can end the command, too.
            assert subprocess.run(["bash", "-c", due[0]["command"]]).returncode in (0, 137)
            until("the command to leave the status", lambda: due[0] not in database.get("g0u/db")["status"]["recovery"].get("due", []), 120)
        elif status.get("blockedBy") == "AwaitingApproval":
            edit(approvedPlanHash=recovery["planHash"])
        return recovery["step"] == "Done" and not crashes

    until("the recovery", is_done, 2400)
    database.verify(survivor)
    edit(confirmDead=[])
    until("the loss to be dismissed", lambda: "toRestore" not in database.get("g0u/db")["status"]["recovery"], 60)
