"""Interrupts the commands that release volumes at each of their steps. Only an approved plan may leave a PVC unprotected."""
import os
import pty
import re
import signal
import subprocess
import threading

from scylla.gitops.git import KUBECTL
from scylla.gitops.local_disks import WorldOnLocalDisks
from scylla.gitops.recovering import lose_majority
from scylla.gitops.test_decommission import finish_join, start_fourth_pod
from scylla.gitops.test_protection import dry_run
from support.kube.plane import TIED
from support.kube.status import journal_of

SIGNALS = signal.SIGINT, signal.SIGKILL
QUESTION = "To confirm, type"


def interrupt(world, number, step, has_reached, *arguments):
    """Runs the plugin on a terminal, and sends it the signal once `has_reached` accepts its screen."""
    box, screen = world.box, ""
    terminal, child = pty.openpty()
    os.set_blocking(terminal, False)

    def is_due():
        nonlocal screen
        try:
            screen += os.read(terminal, 1 << 20).decode(errors="replace")
        except BlockingIOError:
            assert process.poll() is None, f"the command has ended before {step}: {screen}"
        return has_reached(screen)

    command = ["env", "--default-signal=INT", *TIED, "kubectl-group0", "-n", box.name, *arguments]
    with subprocess.Popen(command, stdin=child, stdout=child, stderr=child, env=box.plane.environment) as process:
        try:
            box.until(step, is_due, every=0.05)
            process.send_signal(number)
            assert process.wait(30) != 0
        finally:
            process.kill()
            os.close(terminal)
            os.close(child)

    box.say(f"{number.name} after {step}:\n{screen}")
    world.until("a current status", lambda status: status)
    return screen


def released(box, pods):
    return {pod for pod in pods if not dry_run(box, "delete", f"pvc/data-{pod}", "--ignore-not-found")}


def test_interrupted_recover(box):
    world = WorldOnLocalDisks(box, {"dryRun": True}, tool=KUBECTL)
    world.until("the volumes", lambda it: [len(member.get("volumes", [])) for member in it.get("members", [])] == [1, 1, 1])
    lose_majority(world)
    command = "recover", "--lost", "db-0,db-1"

    def is_declared(_=""):
        return box.call("GET", "group0upgrades/db")["spec"].get("recovery", {}).get("confirmDead")

    def interrupt_twice(step, has_reached):
        for number in SIGNALS:
            screen = interrupt(world, number, step, has_reached, *command)
            assert not released(box, ["db-0", "db-1", "db-2"])
            assert number == signal.SIGKILL or not is_declared()
        box.call("PATCH", "group0upgrades/db", {"spec": {"recovery": {"confirmDead": None}}})
        return screen

    interrupt_twice("the declaration", is_declared)
    screen = interrupt_twice("the fence", lambda screen: "in another terminal" in screen)
    for fence in re.findall(r"(?m)^    (kubectl .*?)\r?$", screen.partition("in another terminal")[2]):
        world.shell(fence)
    interrupt_twice("the question", lambda screen: QUESTION in screen)

    for number in SIGNALS:
        interrupt(world, number, "the approval", lambda screen: screen and "databaseRecovery" in journal_of(world.object["status"]), *command, "--yes")
        assert not released(box, ["db-2"])


def test_interrupted_decommission(box):
    world = start_fourth_pod(box)
    finish_join(world)
    world.until("the end of the first run", lambda it: it["phase"] == "Complete")
    pods = ["db-0", "db-1", "db-2", "db-3"]

    # The node accepts each request, but leaves only when the test says so.
    leave, requested = world.database.decommission, threading.Event()
    world.database.decommission = lambda _: requested.set()

    for number in SIGNALS:
        interrupt(world, number, "the question", lambda screen: QUESTION in screen, "decommission", "db-3")
        assert not released(box, pods) and not requested.is_set()

        interrupt(world, number, "the request", lambda _: requested.is_set(), "decommission", "db-3", "--yes")
        assert not released(box, pods)
        requested.clear()

    with world.servers.changing():
        leave(world.kubelet.address("db-3"))
    box.until("the release of the node that has left", lambda: released(box, pods) == {"db-3"})
