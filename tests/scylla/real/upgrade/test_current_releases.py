"""A cluster goes from the long-term release to the newest one, and is recovered there. No command accepts a risk."""
import pytest

from scylla.qualify.catalogue import Job, Next, qualifies
from scylla.real.harness import apt, settings, upgrade
from scylla.real.harness.application import Application
from scylla.real.harness.cluster import Ended, until
from scylla.real.harness.health import health, healthy
from scylla.real.harness.loss import fill, lose, start
from scylla.real.harness.marks import needs_new
from scylla.real.harness.recover import recover, replace_one

pytestmark = needs_new

FUNCTIONS = {"experimental_features": ["udf"], "enable_user_defined_functions": True}


def codes(user):
    return {finding["code"] for finding in health(user)["findings"]}


def refusal(user, release):
    result = user.run("upgrade", "--dry-run", "--to", release, "--install", "true")
    assert result.returncode != 0, result.stdout
    return " ".join((result.stdout + result.stderr).split())


@qualifies(Job.ROLL, "2026.1", further=Next.SERIES)
def test_upgrade_replacement_and_recovery(user, program):
    """Needs the driver, 2026.1.16 or a later patch release, and 2026.4. The cluster also has a function and settings in its schema."""
    first, second, third = start(user, program, ["dc1"] * 3, **FUNCTIONS)
    fill(user, {"shop": "'dc1': 3", "ring": "'dc1': 3"})
    first.cql("CREATE FUNCTION shop.twice(number int) RETURNS NULL ON NULL INPUT RETURNS int LANGUAGE lua AS 'return 2 * number'")
    application = Application(user.cluster)

    assert "LoginsAudited" not in codes(user)
    assert [leg["to"] for leg in user.expect(0)["route"]] == ["2026.4"]
    assert "lacks TABLET_REBUILD_INCREMENTAL_REPAIR" in refusal(user, "2026.3.4")

    apt.use_apt(user)
    assert upgrade.run(user, "--to", apt.publish(user, user.programs.new), "--install", "apt")[0] == 0
    healthy(user)
    assert not codes(user) & {"LoginsAudited", "UntestedRelease"}
    first.cql("ALTER KEYSPACE shop WITH auto_repair_enabled = false")

    replace_one(user, lose(user, user.programs.new, [], [second]))
    application.verify(user)

    recover(user, lose(user, user.programs.new, ["ring.rows"], [first, user.cluster.nodes[-1]]))
    assert third.cql("SELECT shop.twice(id) FROM ring.rows WHERE id = 21", "QUORUM") == [[42]]


@qualifies(Job.ROLL, "2026.1", further=Next.SERIES)
def test_settings_that_the_next_release_rejects(user, program):
    """Needs 2026.4. The upgrade is refused for each setting with which the real server then does not start."""
    [node] = start(user, program, ["dc1"], experimental_features=["broadcast-tables"])
    release, new = upgrade.release(user), user.programs.new

    assert "broadcast-tables" in user.expect(1, "UpgradeRefused")["codes"]["UpgradeRefused"]
    assert "Remove broadcast-tables" in refusal(user, release)
    with pytest.raises(Ended):
        node.restart(new)
    assert "broadcast-tables' has been removed" in node.log()

    def start_with_argument(server):
        node.stop()
        node.configure(server)
        node.install(server, f"{settings.options(1, user.cluster.shard_mebibytes)} --permissions-cache-max-entries 500")
        node.run("systemctl reset-failed scylla-server || true; systemctl start --no-block scylla-server")
        until("CQL", node.serves)

    user.cluster.settings.clear()
    start_with_argument(program)
    assert "Remove --permissions-cache-max-entries" in refusal(user, release)
    with pytest.raises(Ended):
        start_with_argument(new)
    assert "unrecognised option '--permissions-cache-max-entries'" in node.log()
