"""Follows the commands that a page of the manual or a printed plan has."""
import re

from scylla.real.harness.cluster import Node
from scylla.real.harness.user import User
from support.paths import ROOT

PAGES = ROOT / "docs/scylladb"


def commands(page):
    blocks = re.findall(r"```sh\n(.*?)```", (PAGES / f"{page}.md").read_text(), re.DOTALL)
    return "".join(blocks).splitlines()


def carry_out(user: User, lost: list[str], program: str) -> None:
    """Runs each command of the printed plan, and does what its comments ask for."""
    plan = user.run("recovery-plan", "--lost", ",".join(lost))
    assert plan.returncode == 0, plan.stdout + plan.stderr
    (user.cluster.folder / "plan.txt").write_text(plan.stdout)
    by_address = {node.address: node for node in user.cluster.nodes}
    node: Node | None = None
    for line in (line.strip() for line in plan.stdout.splitlines()):
        if line.removeprefix("# ") in by_address:
            node = by_address[line.removeprefix("# ")]
        elif re.match(r"\d+\. ", line):
            user.say(line)
            node = None
        elif not node or line.startswith("- "):
            node = None
        elif setting := re.match(r"# add to scylla.yaml: (\w+): (.*)", line):
            node.settings[setting[1]] = setting[2]
        elif line.startswith("# remove from scylla.yaml: "):
            del node.settings[line.split()[-1]]
        elif "replace_node_first_boot" in line:
            successor = node.successor()
            successor.settings = node.settings | {"replace_node_first_boot": line.split()[-1]}
            successor.start(program)
        elif line.endswith("systemctl restart scylla-server"):
            node.configure(program)
            user.shell(line, node)
            if node.settings.get("recovery_leader") == node.host_id():
                user.record("new-group", "As majority-lost; only the recovery leader has restarted.")
        elif re.search(r"\b(cqlsh|curl|nodetool) ", line) and not line.startswith("#"):
            user.shell(line, node)
