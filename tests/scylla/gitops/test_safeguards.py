"""Tests what the operator must never do by itself: revive deleted rows, or send its password to a stranger."""
import struct
import time

from scylla.gitops.evicting import DRY_RUN, expect_no
from scylla.gitops.kubelet import Kubelet
from scylla.gitops.rolling import commit, complete, guarded
from scylla.gitops.world import World, expect, findings
from support.fake_scylla import cluster_api

DAY_SECONDS = 86400
SHORT_GRACE = {
    "columns": [["keyspace_name", "text"], ["table_name", "text"], ["gc_grace_seconds", "int"], ["extensions", ["map", "text", "text"]]],
    "rows": [["shop", "orders", 5, {"tombstone_gc": "\x01\0\0\0\x04\0\0\0mode\x07\0\0\0timeout"}]],
}
# The opcodes of CQL.
ERROR, STARTUP, AUTHENTICATE, OPTIONS, SUPPORTED, AUTH_RESPONSE = 0, 1, 3, 5, 6, 15


def test_nothing_starts_a_node_whose_tombstones_have_expired(box, monkeypatch):
    world = guarded(box, 0)
    complete(world)
    node = world.database.nodes[1]

    table, state, endpoint = world.servers.table, Kubelet.state, cluster_api.endpoint
    cannot_start = {"waiting": {"reason": "CreateContainerConfigError", "message": "secret not found"}}
    last_heard = {"update_time": time.time_ns()}
    world.servers.table = lambda asked, name: SHORT_GRACE if name == "system_schema.tables" else table(asked, name)
    monkeypatch.setattr(Kubelet, "state", lambda self, pod, container: cannot_start if pod == "db-1" and not node.runs else state(self, pod, container))
    monkeypatch.setattr(cluster_api, "endpoint", lambda observer, member: endpoint(observer, member) | ({} if member.runs else last_heard))

    with world.servers.changing():
        for each in world.database.nodes:
            each.generation -= 30 * DAY_SECONDS
        node.runs = False
    world.until("TombstonesExpired", lambda it: "TombstonesExpired" in findings(it), 200)
    expect_no(world, "db-1", "gc_grace_seconds", DRY_RUN)

    commit(world, container={"env": [{"name": "A", "value": "1"}]})
    found = world.until("the refusal", lambda it: it.get("blockedBy") == "StopRefused" and "deleted rows" in it.get("message", ""))
    expect(found["status"]["message"], "db-1")
    assert not node.runs and not world.kubelet.starts


def test_no_password_goes_to_a_former_address(box):
    box.plane.run("kubectl", "-n", box.name, "create", "secret", "generic", "login", "--from-literal=username=ops", "--from-literal=password=made-up")
    world = World(box, {"dryRun": True, "clusterRef": {"dialect": "ScyllaDB", "statefulSets": ["db"], "scylla": {"credentialsSecretRef": "login"}}})
    world.healthy()

    address = world.kubelet.address("db-1")
    world.kubelet.start = lambda *_: None
    box.call("DELETE", "pods/db-1")
    world.until("a missing member", lambda it: sum(member["answers"] for member in it["members"]) == 2)
    box.until("the next pod", lambda: "podIP" not in box.plane.request("GET", box.path("pods/db-1"))[1].get("status", {}))
    requests = []

    def ask_for_password(peer):
        stream, name = peer.makefile("rb"), b"org.apache.cassandra.auth.PasswordAuthenticator"
        answers = {OPTIONS: (SUPPORTED, b"\0\0"), STARTUP: (AUTHENTICATE, struct.pack(">H", len(name)) + name)}
        while len(head := stream.read(9)) == 9:
            version, _, number, code, length = struct.unpack(">BBhBI", head)
            stream.read(length)
            requests.append(code)
            code, answer = answers.get(code, (ERROR, b"\0\0\1\0\0\2no"))
            peer.sendall(struct.pack(">BBhBI", version | 0x80, 0, number, code, len(answer)) + answer)

    box.listen((address, 9042), ask_for_password)
    box.until("two attempts", lambda: requests.count(STARTUP) >= 2)
    assert AUTH_RESPONSE not in requests
