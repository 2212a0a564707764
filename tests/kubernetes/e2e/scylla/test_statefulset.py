"""Real ScyllaDB pods in a StatefulSet that no other operator manages."""
import pytest

from kubernetes.e2e.scylla import drains, foreign, jump, lasting, membership, old, outages, upkeep, usual, writes
from kubernetes.e2e.scylla.marks import needs_next
from scylla.qualify.catalogue import Job, Next, qualifies


@pytest.mark.smoke
@qualifies(Job.KIND, "2026.1", "2026.4")
@pytest.mark.layout("plain")
def test_lost_seed(new_database):
    """The StatefulSet loses its only seed with its majority. The leader crashes during the recovery."""
    new_database.plain(is_seed_in_template=False)
    outages.one_command(new_database)


@qualifies(Job.KIND, "2026.1")
@pytest.mark.layout("seeded")
def test_seed_in_template(new_database):
    """The template names that seed. The recovery follows the refusals of that seed and of a full quota."""
    new_database.plain(is_seed_in_template=True)
    outages.seed_in_template(new_database)


@qualifies(Job.KIND, "6.0", "2026.1")
@pytest.mark.layout("usual")
class TestEntryPoint:
    """The StatefulSet has the image's entry point, and Kubernetes' defaults."""

    def test_health(self, new_database, options):
        usual.create(new_database, options.scylla_source)
        usual.read(new_database)

    def test_recovery(self, database):
        usual.recover(database)

    def test_stable_addresses(self, database):
        usual.fix_addresses(database)


@qualifies(Job.KIND, "2026.1")
@pytest.mark.layout("usual")
def test_recovery_without_operator(new_database, options):
    """The pods 0 and 1 are lost after the operator and its CRD have been uninstalled."""
    usual.create(new_database, options.scylla_source)
    usual.read(new_database)
    usual.recover_alone(new_database)


@qualifies(Job.KIND, "2026.1")
@pytest.mark.layout("usual")
def test_emptied_volumes(new_database, options):
    """Only the volumes of the pods 0 and 1 are lost, so the empty seed founds a second cluster."""
    usual.create(new_database, options.scylla_source)
    usual.read(new_database)
    usual.recover_emptied(new_database)


@qualifies(Job.KIND, "2026.1")
@pytest.mark.layout("members")
class TestMembers:
    """The StatefulSet of TestEntryPoint, with spec.rollout and the protection of its members."""

    def test_protection_begins(self, new_database):
        membership.create(new_database)

    def test_upkeep(self, database):
        """An ignored key, orphaned pods, a closed port of the webhook, and a node that comes and goes."""
        upkeep.change_without_restarts(database)

    def test_seed_loses_volume(self, database):
        membership.lose_seed(database)

    def test_volume_lost_in_rollout(self, database):
        membership.lose_in_rollout(database)

    def test_rack_comes_and_goes(self, database):
        membership.add_and_retire_rack(database)


@qualifies(Job.KIND, "5.4")
@pytest.mark.layout("old")
class TestWithoutRaft:
    """The cluster runs 5.2 or 5.4 without Raft."""

    def test_schema_upgrade(self, new_database):
        """Pod IPs are refused, a rolling restart is undone, and the next one moves the schema to Raft."""
        new_database.plain(is_seed_in_template=False)
        old.fix_addresses(new_database)
        old.roll_back(new_database)
        old.move(new_database)

    def test_drains(self, database):
        drains.all_at_once(database)

    def test_recovery(self, database):
        old.recover(database)


@qualifies(Job.KIND, "5.4", "2026.1", further=Next.SERIES)
@needs_next
@pytest.mark.layout("lasting")
def test_rollout(new_database, options):
    """One object with default values makes the upgrades to Raft, and that to --next-image. With --crashing-image, five bad commits come first."""
    lasting.create(new_database)
    lasting.jump(new_database, options.next_image, options.crashing_image)


@qualifies(Job.KIND, "2026.1", further=Next.SERIES)
@needs_next
@pytest.mark.layout("lasting")
class TestCurrentReleases:
    """The cluster of test_rollout is upgraded, and then loses one node and its majority. Nothing needs an override."""

    def test_upgrade(self, new_database, options):
        lasting.create(new_database)
        lasting.jump(new_database, options.next_image, crashing=None)

    def test_replacement(self, database):
        with writes.application(database):
            membership.lose_volume(database, "db-1")
            membership.replace(database, "db-1")
            membership.settled(database, 3)

    def test_recovery(self, database):
        writes.forget(database)
        usual.recover(database)


@qualifies(Job.KIND, "2025.1", further=Next.SERIES)
@needs_next
@pytest.mark.parametrize((), [pytest.param(id="three", marks=pytest.mark.layout("jump")), pytest.param(id="five", marks=pytest.mark.layout("jump5"))])
def test_rejoin_with_next_image(new_database, options):
    """On 2025.1 with tablets, three pods lose two, or five lose three."""
    usual.create(new_database, options.scylla_source)
    jump.recover(new_database, options.next_image)


@qualifies(Job.KIND, "2025.1", further=Next.SERIES)
@pytest.mark.layout("foreign")
class TestForeignChart:
    """The StatefulSet has the image's entry point, another name for the container, and settings as arguments."""

    def test_decommissioning_hook_is_removed(self, new_database):
        foreign.create(new_database)
        foreign.remove_hook(new_database)

    @needs_next
    def test_next_image_has_another_user(self, database, options):
        foreign.jump(database, options.next_image)

    def test_recovery_without_config_map(self, database):
        foreign.recover(database)
