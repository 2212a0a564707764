"""Publishes the servers under test as packages, and installs them with apt."""
from scylla.real.harness import settings
from scylla.real.harness.recover import release_of
from scylla.real.harness.upgrade import installing
from support.hosts.packages import publish_deb, set_apt_up

PROGRAM = "var/opt/scylla-server"


def publish(user, program):
    """Returns the release of the new package."""
    release = release_of(program)
    publish_deb(user.cluster.folder / "apt", release, settings.shipped(program).read_text(), {PROGRAM: f'#!/bin/sh\nexec {program} "$@"\n'})
    return release


def use_apt(user):
    """Installs the package of --old."""
    release = publish(user, user.programs.old)
    for node in user.cluster.nodes:
        node.run(f"{set_apt_up(user.cluster.folder / 'apt', release)}; {installing('/' + PROGRAM)}")
