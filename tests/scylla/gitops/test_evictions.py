"""Tests evictions, which the API server sends to the operator's webhook."""
import re
import time
from concurrent.futures import ThreadPoolExecutor

from scylla.gitops.evicting import DRY_RUN, await_yes, expect_no, refusal, watched
from scylla.gitops.relay import Relay
from scylla.gitops.world import World, expect

PODS = ["db-0", "db-1", "db-2"]
RESERVED_SECONDS = 90


def restart(world: World, pod: str) -> None:
    count = len(world.kubelet.starts)
    await_yes(world, pod, query="")
    world.box.until(f"the restart of {pod}", lambda: pod in world.kubelet.starts[count:])


def commit(world: World, **spec: object) -> None:
    world.git.spec |= spec
    world.git.sync()
    world.until("the new spec", bool)


def test_eviction_asks_the_gate(box):
    world = watched(box)
    world.add_budget(1)
    # The pod stays ready, so the budget allows an eviction. The view behind the last yes is stale now.
    with world.servers.changing():
        world.database.nodes[1].is_seen_down = True
    expect_no(world, "db-0", "admission webhook.*QUORUM")
    expect_no(world, "db-0", "db-1", DRY_RUN)
    box.call("POST", "pods", {"metadata": {"name": "web-0"}, "spec": {"containers": [{"name": "web", "image": "web"}]}})
    await_yes(world, "web-0", query="")
    box.call("DELETE", "poddisruptionbudgets/db")

    with world.servers.changing():
        world.database.nodes[1].is_seen_down = world.database.nodes[1].runs = False
    expect_no(world, "db-0", "db-1")
    restart(world, "db-1")
    await_yes(world, "db-0")

    world.git.replicas = 4
    world.git.sync()
    box.until("a joining node", lambda: world.kubelet.pods.get("db-3", {}).get("status", {}).get("podIP"))
    expect_no(world, "db-3", "join|bootstrap")
    expect_no(world, "db-0", "join|bootstrap")
    with world.servers.changing():
        world.database.finish_join(world.database.nodes[3])
    restart(world, "db-3")

    volume = {"capacity": {"storage": "1Gi"}, "accessModes": ["ReadWriteOnce"], "hostPath": {"path": "/data"}}
    box.plane.call("POST", "/api/v1/persistentvolumes", {"metadata": {"name": box.name}, "spec": volume | {"storageClassName": "local"}})
    box.call("PATCH", "persistentvolumeclaims/data-db-0", {"spec": {"volumeName": box.name}})
    await_yes(world, "db-0")
    box.plane.call("PATCH", f"/api/v1/nodes/{box.name}-db-0", {"spec": {"taints": [{"key": "karpenter.sh/disrupted", "effect": "NoSchedule"}]}})
    expect_no(world, "db-0", "local volume data-db-0")


def test_eviction_of_an_orphan(box):
    world = watched(box, dryRun=False, rollout={"enabled": True})
    world.orphan_pods()
    expect_no(world, "db-0", "StatefulSet db does not exist", DRY_RUN)
    world.git.sync()
    await_yes(world, "db-0")


def race(world: World) -> None:
    for pod in PODS:
        await_yes(world, pod)
    # While the evicted node still serves, no reading of the cluster can refuse another eviction.
    world.kubelet.delays_stops, count = True, len(world.kubelet.starts)

    def evict_all() -> list[str]:
        with ThreadPoolExecutor() as pool:
            codes = [status for status, _ in pool.map(world.release.evict, PODS)]
        assert sorted(codes) in ([201, 429, 429], [429] * 3), codes
        return [pod for pod, code in zip(PODS, codes, strict=True) if code == 201]

    [winner] = world.box.until("one eviction", evict_all, 30, every=2)
    for pod in set(PODS) - {winner}:
        expect_no(world, pod, winner)
    world.kubelet.delays_stops = False
    world.box.until(f"the restart of {winner}", lambda: world.kubelet.starts[count:] == [winner])


def test_evictions_at_once(box):
    world = watched(box)
    box.until("a dry run by deleteOptions", lambda: world.release.evict("db-1", dryRun=["All"])[0] == 201, 60, every=2)
    race(world)

    world.release.start()
    bundle = world.release.webhook()["clientConfig"]["caBundle"]
    world.release.change_webhook(clientConfig={"url": world.release.url(0)})
    box.until("both certificates in caBundle", lambda: len(world.release.webhook()["clientConfig"].get("caBundle", "")) == len(bundle), 40)
    world.release.route_to_second_replica("db-1")
    for _ in range(2):
        race(world)


def test_eviction_is_reserved(box):
    """A precondition fails after the webhook's yes, so only the reservation records that yes. A used budget gets no yes."""
    world = watched(box)
    world.release.start()
    world.release.route_to_second_replica("db-1")
    await_yes(world, "db-1")
    world.add_budget(0)
    expect_no(world, "db-2", "disruption budget db allows no")
    box.call("DELETE", "poddisruptionbudgets/db")
    box.until("a yes without a stop", lambda: world.release.evict("db-0", preconditions={"uid": "another"})[0] == 409, 60, every=2)
    reserved = time.monotonic()
    expect_no(world, "db-1", 'webhook "second.*db-0')
    time.sleep(max(0, reserved + RESERVED_SECONDS - 25 - time.monotonic()))
    expect_no(world, "db-2", "db-0")
    await_yes(world, "db-1")


def test_eviction_options(box):
    world = watched(box, deadlines={"noProgress": "10s"})

    def is_blocked() -> bool:
        return bool(re.search(r"(?m)^group0_operator_eviction_blocked\S* [1-9]", world.release.replicas[0].get("/metrics")[1]))

    def events() -> list[str]:
        return [it["message"] for it in box.call("GET", "events?fieldSelector=reason=EvictionBlocked")["items"]]

    with world.servers.changing():
        world.database.set_replication("pair", 2)
    expect_no(world, "db-0", "pair", DRY_RUN)
    for options in {"consistency": ["ONE"]}, {"ignoreKeyspaces": ["pair"]}:
        commit(world, eviction=options)
        await_yes(world, "db-0")
    commit(world, eviction={"ignoreKeyspaces": ["shop"]})

    assert not is_blocked() and not events()
    expect_no(world, "db-0", "pair")
    box.until("the event and the metric", lambda: refusal(world, "db-0") and is_blocked() and events(), every=3)
    expect(events()[0], "db-0", "pair", "group0.dev/allow-eviction=true")
    box.call("PATCH", "pods/db-0", {"metadata": {"annotations": {"group0.dev/allow-eviction": "true"}}})
    restart(world, "db-0")
    box.until("the end of the metric", lambda: not is_blocked())
    expect_no(world, "db-0", "pair")


def test_eviction_with_a_slow_api_server(box):
    """A late or failed answer would have status 500, which ends a drain without a reason."""
    world, relay = watched(box), Relay(box)
    world.release.start(relay.address)
    world.release.route_to_second_replica("db-1")
    # Only the second replica hangs, so its refusal also shows that the route is in effect.
    await_yes(world, "db-1")
    relay.is_open.clear()
    box.until("a refusal", lambda: world.release.evict("db-1", DRY_RUN)[0] == 429, 60, every=2)
    expect(refusal(world, "db-1"), 'webhook "second.', "could not be read within", "allow-eviction")
    relay.is_open.set()
    await_yes(world, "db-0")
    restart(world, "db-1")


def test_eviction_without_operator(box):
    def misses_operator() -> bool:
        return bool(re.search(r"(?i)no operator", world.plugin("status")))

    world = watched(box)
    assert not misses_operator()
    world.release.replicas[0].process.kill()
    world.release.replicas[0].process.wait()
    assert world.release.evict("db-0")[0] == 500, "an eviction has passed without a verdict"
    box.until("a note on the missing operator", misses_operator, every=5)


def test_deleted_claim_keeps_its_pod(box):
    world = watched(box)
    box.call("DELETE", "persistentvolumeclaims/data-db-1")
    expect_no(world, "db-1", "DataNotKept.*data-db-1 is being deleted")
    expect(world.plugin("health"), "risk DataNotKept db-1")
    world.until("the code in the status", lambda it: "DataNotKept" in [finding["code"] for finding in it["health"].get("findings", [])])

    for other in "BadConfiguration", "StopHook":
        assert "--allow" not in world.plugin("ok-to-stop", "db-1", "--allow", other, code=1)
    world.plugin("ok-to-stop", "db-1", "--allow", "DataNotKept", "--wait", "30s")


def test_scylla_operator_may_evict_the_pod_that_it_replaces(box):
    """It deletes the PVC first. Once it has marked the Service for the next pod, that pod is protected again."""
    world = watched(box)
    owner = {"apiVersion": "scylla.scylladb.com/v1alpha1", "kind": "ScyllaDBDatacenter", "name": "db", "uid": "1"}
    box.call("POST", "services", {"metadata": {"name": "db-1", "ownerReferences": [owner]}, "spec": {"clusterIP": "None"}})
    box.call("PATCH", "pods/db-1", {"metadata": {"labels": {"scylla/cluster": "db"}}})
    box.call("DELETE", "persistentvolumeclaims/data-db-1")
    expect_no(world, "db-1", "data-db-1 is being deleted")

    box.call("PATCH", "services/db-1", {"metadata": {"labels": {"scylla/replace": ""}}})
    await_yes(world, "db-1")

    box.call("PATCH", "services/db-1", {"metadata": {"labels": {"internal.scylla-operator.scylladb.com/replacing-node-hostid": "1"}}})
    expect_no(world, "db-1", "data-db-1 is being deleted")


def test_a_rollout_that_waits_for_long_lets_drains_pass(box):
    world = World(box, {"rollout": {"enabled": True, "watchSeconds": 0, "requireClients": True}, "pacing": {"bakeSeconds": 1}})
    world.servers.clients.switch(False)
    clock = world.release.restart_with_clock("+0")
    world.healthy()
    world.git.container = {"env": [{"name": "A", "value": "1"}]}
    world.git.sync()
    world.until("the wait for clients", lambda it: "unwatched@" in it.get("message", ""), 240)
    waiting = min({"db-0", "db-1", "db-2"} - set(world.kubelet.starts))
    expect_no(world, waiting, "before its turn", DRY_RUN)

    clock.write_text("+15m")
    await_yes(world, waiting)
