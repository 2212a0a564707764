"""Changes the scylla.yaml of one node, and starts the node with it."""
import re
import shlex

from scylla.real.harness.cluster import Ended, Node, until
from scylla.real.harness.user import User

HELD = "ensuring that the cluster has fully upgraded to use Raft"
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


def refusal(node, program, settings):
    node.settings = settings
    try:
        node.start(program)
    except Ended:
        last_start = node.whole_log().rpartition("command used")[2]
        return next((line for line in last_start.splitlines() if "Startup failed" in line), last_start)

    node.stop()
    return None
