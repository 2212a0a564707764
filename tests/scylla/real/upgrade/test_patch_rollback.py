"""A return to the earlier patch level after the end of an upgrade. --new is a later patch level of --old."""
from scylla.qualify.catalogue import Job, Next, qualifies
from scylla.real.harness import upgrade
from scylla.real.harness.cluster import Ended
from scylla.real.harness.health import healthy
from scylla.real.harness.marks import needs_new

INJECTIONS = "error_injections_at_startup"
# Before 2025.4, a view needs them.
VNODES = {"tablets_mode_for_new_keyspaces": "disabled"}
# With this injection, a server behaves like a release that does not know the feature.
WITHOUT_FEATURE = VNODES | {INJECTIONS: [{"name": "suppress_features", "value": "TABLET_MERGE"}]}


def roll_back(user, *more):
    code, events = upgrade.run(user, "--rollback", "--install", upgrade.installing(user.programs.old), "--pause", "2s", *more)
    return code, " ".join(str(events).replace("\\n", " ").split())


def releases(user):
    return {it.rest("GET", "/storage_service/scylla_release_version").partition("-")[0] for it in user.cluster.nodes}


@qualifies(Job.ROLL, "2026.1", further=Next.PATCH)
@needs_new
def test_rollback_with_same_features(user):
    user.cluster.found(user.programs.old, ["dc1"] * 3, VNODES)
    former = releases(user)
    assert upgrade.run(user, *upgrade.to_new(user))[0] == 0 and releases(user) == {upgrade.release(user)}

    code, text = roll_back(user)
    assert code == 1 and "has enabled no feature since" in text and "--accept earlier-patch" in text, text
    assert roll_back(user, "--accept", "earlier-patch")[0] == 0 and releases(user) == former

    healthy(user)
    assert user.cluster.nodes[0].cql("SELECT item FROM shop.orders", "ALL") == [["tea"]]


@qualifies(Job.ROLL, "2026.1", further=Next.PATCH)
@needs_new
def test_new_feature_forbids_rollback(user):
    """Needs error injection."""
    cluster = user.cluster
    cluster.found(user.programs.old, ["dc1"] * 3, WITHOUT_FEATURE)
    assert upgrade.run(user, *upgrade.to_new(user), "--prepare", f"sed -i /^{INJECTIONS}/d /etc/scylla/scylla.yaml")[0] == 0

    code, text = roll_back(user, "--accept", "earlier-patch")
    assert code == 1 and "has enabled 1 feature since" in text and upgrade.starts(user) == [2] * 3, text

    # The refusal is right.
    node = cluster.nodes[0]
    node.written = ""
    try:
        node.restart(user.programs.old)
    except Ended as error:
        user.say(str(error))
        assert "TABLET_MERGE" in str(error)
    else:
        raise AssertionError("a node has started without an enabled feature")
