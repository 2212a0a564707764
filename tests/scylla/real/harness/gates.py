"""The first checks for a release that has not run yet."""
import json
import signal

from scylla.real.harness.cluster import Node
from scylla.real.harness.health import follow, healthy, named
from scylla.real.harness.loss import fill, start
from scylla.real.harness.user import User


def check_gates(user: User, program: str) -> list[str]:
    """Real stops judge `ok-to-stop`. `health` names a dead node, and its remedy works. Returns the tables."""
    first, second, third = start(user, program, ["dc1"] * 3)
    tables = fill(user, {"shop": "'dc1': 3", "ring": "'dc1': 3"})
    user.record("three", "Three nodes with tablets and vnodes.")

    def grounds(command: str, node: Node) -> set[str]:
        return {it["code"] for it in json.loads(user.run(command, node.address, "-o", "json").stdout)["reasons"]}

    def serving() -> list[bool]:
        return ["rows" in first.try_cql(f"SELECT id FROM {table}", "QUORUM") for table in tables]

    assert not grounds("ok-to-stop", third)
    assert grounds("ok-to-remove", third), "three replicas need three nodes"
    host = third.host_id()
    third.stop(signal.SIGKILL)
    finding = named(user, "NodeDown", host)
    user.record("two-of-three", "As three; .3 was killed.")
    assert all(serving())
    assert {"Voters", "Replicas"} <= grounds("ok-to-stop", second)
    second.stop()
    assert not any(serving())
    second.start(program)
    follow(user, finding)
    healthy(user)
    return tables
