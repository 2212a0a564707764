"""Real ScyllaDB pods under scylla-operator."""
import pytest

from kubernetes.e2e.scylla import drains, lasting, managed, move, outages, synced, writes
from kubernetes.e2e.scylla.marks import needs_next, needs_scylla_operator
from scylla.qualify.catalogue import Job, Next, qualifies

pytestmark = needs_scylla_operator


@qualifies(Job.KIND, "2026.1", scylla_operator=True)
class TestManaged:
    def test_topology_upgrade_and_recovery(self, new_database, scylla_operator, options):
        """The operator watches, restarts and upgrades. Then `kubectl group0 recover` follows the loss of two Kubernetes nodes."""
        new_database.managed(options.agent_image, is_on_gossip=not options.on_raft)
        if not options.on_raft:
            move.watch_roll_and_move(new_database)
        outages.one_command(new_database)

    def test_second_recovery_by_kubectl(self, database):
        """The leader, its pod and a new node crash on the way."""
        database.configure()
        outages.kubectl_alone(database)


@qualifies(Job.KIND, "2026.1", scylla_operator=True)
class TestBesideFlux:
    def test_topology_upgrade(self, new_database, scylla_operator, options):
        """A restarted pod crashes on the way."""
        new_database.managed(options.agent_image, is_on_gossip=True)
        synced.move(new_database)

    def test_drains_with_rejected_packets(self, database):
        """The network rejects packets for a former pod, so no request needs a retry."""
        drains.with_routes(database)

    def test_drains(self, database):
        """All Kubernetes nodes are drained at once, under clients."""
        drains.all_at_once(database)

    def test_recovery(self, database):
        synced.recovery(database)


@qualifies(Job.KIND, "2026.1", scylla_operator=True)
@pytest.mark.layout("racks")
def test_three_racks(new_database, scylla_operator, options):
    """Each rack has one pod. The recovery follows the refusals of orphan cleanup, a leftover label and PodIP broadcast."""
    new_database.managed(options.agent_image, is_on_gossip=False)
    outages.refusals(new_database)


@qualifies(Job.KIND, "2026.1", scylla_operator=True)
@pytest.mark.layout("five")
def test_two_of_five_over_tls(new_database, scylla_operator, options):
    new_database.managed(options.agent_image, is_on_gossip=False)
    outages.two_survivors(new_database)


@qualifies(Job.KIND, "2026.1", further=Next.SERIES, scylla_operator=True)
@needs_next
class TestHeldCluster:
    """The pods have the readiness gate, and the Group0Upgrade has rollouts."""

    def test_held_rollout(self, new_database, scylla_operator, options):
        """The upgrade to --next-image is held at a crashed pod and before the last one. A revert does not end it."""
        lasting.create_managed(new_database, options.agent_image)
        lasting.hold(new_database, options.next_image)

    def test_parallel_operations(self, database):
        managed.enable_parallel_operations(database)

    def test_replacement(self, database):
        managed.replace_node(database)

    def test_scaling(self, database):
        managed.scale_out_and_in(database)

    def test_drain(self, database):
        managed.drain(database)

    def test_recovery(self, database):
        database.configure()
        writes.forget(database)
        outages.one_command(database)
