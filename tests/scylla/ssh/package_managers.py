"""What the tests of apt and of dnf do differently."""
from support.hosts import packages

PUBLISH = {"apt": packages.publish_deb, "dnf": packages.publish_rpm}
SET_UP = {"apt": packages.set_apt_up, "dnf": packages.set_dnf_up}
LISTS = {"apt": "dpkg -l | grep '^.[^cn] ' | tr -s ' '; apt-mark showauto; cat /etc/apt/sources.list.d/*", "dnf": "rpm -qa | sort; cat /etc/yum.repos.d/*"}


def state(server, manager):
    return server.run(f"{LISTS[manager]}; grep -a . /{packages.PROGRAMS}/* /{packages.SETTINGS} | cat -v")
