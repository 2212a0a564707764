"""Clusters of real pods lose their majority. The administrator runs only what is printed."""
import json
import os
import pty
import re
import subprocess
import time

from kubernetes.e2e.kind import run, say, worker
from scylla.real.harness.cluster import until

CRASH = "pkill -KILL -x scylla"


def recover(database, *options, interrupt_at=None, answer=None, hosts=None):
    """Returns the exit code and the screen. With an `answer`, the command has a terminal, and neither `--yes` nor `--lost`."""
    line = [*database.plugin, "recover", *database.access, *options]
    keyboard, terminal = pty.openpty()
    os.write(keyboard, f"{answer}\n".encode())
    line, given = (line, terminal) if answer else ([*line, "--yes", "--lost", hosts or ",".join(database.lost)], subprocess.DEVNULL)
    text = ""
    with subprocess.Popen(["timeout", "1800", *line], stdout=subprocess.PIPE, stdin=given, text=True) as process:
        for printed in process.stdout:
            print(printed, end="", flush=True)
            text += printed
            if interrupt_at and interrupt_at in printed:
                process.terminate()
    os.close(keyboard)
    os.close(terminal)

    # No operator has seen these pods, and they have no IP left.
    if not hosts and process.returncode == 3 and (listed := re.findall(r"have no known pod: ([0-9a-f,-]+)", text)):
        return recover(database, *options, interrupt_at=interrupt_at, hosts=listed[-1])
    return process.returncode, text


def printed(screen):
    """Returns the commands of the last message. A refusal that was cleared stays in the status for a moment."""
    last = re.split(r"(?m)^\d\d:\d\d:\d\d  (?!Remove that cause)", screen)[-1]
    return re.findall(r"(?:: |^    )(kubectl (?!group0).*)", last, re.MULTILINE)


def lose_nodes(database, seconds=30):
    """The machines of the pods 0 and 1 are lost, and no Group0Upgrade exists."""
    database.fill()
    machines = [database.get(f"pod/{pod}")["spec"]["nodeName"] for pod in database.pods]
    assert len(set(machines)) == 3, machines
    for machine in machines[:2]:
        worker("lose", machine)
    time.sleep(seconds)
    return machines[:2]


def one_command(database):
    """The user runs the fence, and gives one answer. The command is interrupted once."""
    machines = lose_nodes(database)
    code, text = recover(database)
    fence = re.findall(r"^    (kubectl .*)", text, re.MULTILINE)
    assert code == 3 and sorted(fence) == sorted(f"kubectl delete node {it}" for it in machines), fence
    assert not database.get("g0u/db")["spec"]["recovery"].get("confirmDead"), "no declaration is left without an approval"
    health = subprocess.run([*database.plugin, "health"], capture_output=True, text=True).stdout
    say(health)
    assert "QuorumLost" in health and database.pods[0] in health and "systemctl" not in health
    run("bash", "-ec", "\n".join(fence))
    text = recover(database, interrupt_at="ClearLeader: ", answer="db")[1]
    assert "ClearLeader: " in text and text.count("To confirm") == 1
    if database.set == "db":
        crash_the_seed(database)
    assert recover(database)[0] == 0
    database.verify(database.pods[2])


def two_survivors(database):
    """Only a machine with two of the five pods is left. The operator connects with the certificates of scylla-operator."""
    database.access += ["--cql-port", "9142", "--tls-secret", "db-local-user-admin", "--ca-config-map", "db-local-serving-ca"]
    database.fill()
    machines = {pod: database.get(f"pod/{pod}")["spec"]["nodeName"] for pod in database.pods}
    left = next(it for it in reversed(machines.values()) if list(machines.values()).count(it) == 2)
    database.lost = [pod for pod, machine in machines.items() if machine != left]
    say(f"lost: {database.lost}")
    for machine in set(machines.values()) - {left}:
        worker("lose", machine)
    time.sleep(30)
    code, text = recover(database)
    fence = re.findall(r"^    (kubectl .*)", text, re.MULTILINE)
    assert code == 3 and sorted(fence) == sorted({f"kubectl delete node {machines[it]}" for it in database.lost}), fence
    run("bash", "-ec", "\n".join(fence))
    assert recover(database)[0] == 0
    database.verify(*(machines.keys() - database.lost))


def provisioner(replicas):
    run("kubectl", "scale", "-n", "local-path-storage", "deployment/local-path-provisioner", f"--replicas={replicas}")


def crash_the_seed(database):
    """The only survivor loses its pod, and then its container, while the shared file names a host to replace.
    The new node gets no volume meanwhile, so that the crashes come at a certain moment."""
    survivor = database.pods[2]
    provisioner(0)
    until("the key", lambda: "\nreplace_node_first_boot:" in database.get("configmap/scylla-config")["data"]["scylla.yaml"])

    def has_started(restarts):
        containers = database.get(f"pod/{survivor}")["status"].get("containerStatuses", [])
        return any(it["ready"] and it["restartCount"] == restarts for it in containers)

    database.kubectl("delete", "pod", survivor)
    until("the survivor in a new pod", lambda: has_started(0), 300)
    assert "\nreplace_node_first_boot:" in database.inside(survivor, "cat /etc/scylla/scylla.yaml")
    database.inside(survivor, "kill 1")
    until("the survivor in a new container", lambda: has_started(1), 300)
    say("the survivor has started twice beside the key")
    provisioner(1)


def refusals(database):
    """The cluster has orphan cleanup, PodIP broadcast and a leftover label. Each refusal has the command that clears it."""
    lose_nodes(database)
    database.kubectl("label", "service", database.pods[0], "scylla/replace=")
    obeyed = ""
    for _ in range(10):
        code, text = recover(database)
        if code == 0:
            break
        commands = printed(text)
        assert code == 3 and commands and database.get("configmap/scylla-config")["data"]["scylla.yaml"] == database.settings
        for command in commands:
            say(f"person: {command}")
            subprocess.run(["bash", "-c", command], check=True)
            obeyed += command
    assert code == 0 and all(it in obeyed for it in ("automaticOrphanedNodeCleanup", "scylla/replace-", "delete node", "pvc/")), obeyed
    database.verify(database.pods[2])


def seed_in_template(database):
    """The template names the lost pod 0 as the seed, and a quota allows only the Service of the advice."""
    database.apply("v1", "ResourceQuota", "few", spec={"hard": {"services": "2"}})
    machines = lose_nodes(database)

    def refused():
        code, text = recover(database)
        assert code == 3 and database.get("configmap/scylla-config")["data"]["scylla.yaml"] == database.settings
        return text

    advice = "; ".join(re.findall(r"kubectl (?:expose|edit) .*", refused())[-2:])
    editor = "sed -i -E -e 's/seeds=db-0[^ ]*/seeds=db-seed/' -e 's/type: RollingUpdate/type: OnDelete/' -e '/ (rollingUpdate|partition):/d'"
    say(f"person: {advice}")
    subprocess.run(["bash", "-c", advice], env=os.environ | {"KUBE_EDITOR": editor}, check=True)
    database.kubectl("delete", "pod", database.pods[2])
    until("the survivor", lambda: database.kubectl("wait", "--for=condition=Ready", f"pod/{database.pods[2]}"), 300)
    assert "exceeded quota" in refused()
    database.kubectl("delete", "resourcequota", "few")
    assert sorted(re.findall(r"kubectl delete node (.*)", refused())) == sorted(machines)
    run("kubectl", "delete", "node", *machines)
    assert recover(database)[0] == 0
    database.verify(database.pods[2])


def kubectl_alone(database):
    """The same object loses the disks of the pods 0 and 2. The leader crashes before and after it forgets its group,
    its pod is deleted, and a new node crashes while it rebuilds."""
    database.fill()
    survivor, lost = database.pods[1], database.pods[::2]
    database.kubectl("annotate", *(f"pvc/data-{pod}" for pod in lost), "group0.dev/allow-member-loss=true")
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
