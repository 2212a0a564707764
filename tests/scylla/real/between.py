"""A machine is lost between two releases. The administrator does only what is printed."""
import re

import journey
from cluster import until
from driver import Application
from health import healthy
from packages import set_apt_up
from upgrade import installing, run


def lose_a_machine(user):
    cluster, old = user.cluster, user.programs.old
    cluster.secure()
    cluster.found(old, ["dc1"] * 3, {})
    cluster.nodes[0].cql("CREATE TABLE shop.rows (id int PRIMARY KEY, item text)")
    journey.use_apt(user)
    release, application = journey.publish(user, user.programs.new), Application(cluster)
    line = "--to", release.rpartition(".")[0], "--install", "apt", "--pause", "2s", "--watch", "2s"
    healthy(user)
    assert run(user, *line, "--stop-after", "1", "--first", cluster.nodes[0].address)[0] == 0
    application.verify(user)
    lost = cluster.nodes.pop()
    lost.switch_off()
    # The audit row of an earlier login would hold the replacement up for an hour.
    until("the peers to notice", lambda: all(it.rest("GET", "/gossiper/endpoint/down/") for it in cluster.nodes))
    way = r"replace it with release (\S+)\. .*`(\w+): (\S+)`"
    until("the advice", lambda: re.search(way, " ".join(user.run("health").stdout.split())))
    wanted, key, host = re.search(way, " ".join(user.run("upgrade", *line, "--yes", "--wait", "0", "--journal", str(cluster.folder / "group0-roll.json")).stdout.split())).groups()
    assert wanted == journey.release_of(old)
    new = lost.successor()
    new.settings[key] = host
    new.start(old)
    new.run(f"{set_apt_up(cluster.folder / 'apt', wanted)}; {installing('/' + journey.PROGRAM)}")
    assert {it for it, in new.cql("SELECT id FROM shop.rows", "QUORUM")} >= application.written
    application = Application(cluster)
    assert run(user, *line)[0] == 0
    healthy(user)
    assert all(it.rest("GET", "/storage_service/scylla_release_version").startswith(release) for it in cluster.nodes)
    application.verify(user)
