"""--install apt and --install dnf, with repositories in the shape of ScyllaDB's."""
import os
import re

from scylla.ssh.cluster import SETTINGS, UPGRADE
from scylla.ssh.package_managers import PUBLISH, SET_UP, state
from support.hosts import packages


def install(cluster, manager, *releases):
    """Returns the folder of the repositories."""
    root = cluster.folder / manager
    for it in releases:
        PUBLISH[manager](root, it, f"# {it}\n", {"etc/scylla/release": it})
    cluster.run_on_each(SET_UP[manager](root, releases[0]) + "; systemctl restart scylla-server")
    return root


def there_and_back(cluster, manager, words):
    root = cluster.folder / manager
    line, states = ["upgrade", "--to", "2026.1", "--install", manager], lambda: [state(it, manager) for it in cluster.servers]
    before = states()
    text = cluster.expect(1, "of 2026.1 is missing", *line, *cluster.yes)
    assert states() == before
    commands = re.search(r"(gpg --keyserver .*) (gpg --export .* --import(?: \w+\.asc)?)", text).groups()
    cluster.run_on_each(packages.follow_key_advice(root, "2026.1.11", list(commands)))
    before = states()
    text = cluster.expect(0, "The version is 2026.1.11-", *line, "--pause", "0", "--stop-after", "1", *cluster.yes)
    assert re.search(f"{words}.*rm -rf /var/lib/group0-packages", text)
    assert cluster.releases() == ["2025.1.14", "2025.1.14", "2026.1.11"]
    root.rename(root.with_name("gone"))
    cluster.undo(text)
    assert states() == before
    assert cluster.files() == {SETTINGS}


def test_apt_names_the_key_and_the_pin_and_goes_back(cluster):
    install(cluster, "apt", "2025.1.14", "2026.1.5", "2026.1.11")
    cluster.run_on_each(r"apt-get install -y scylla-tools; apt-mark hold scylla; printf 'Package: scylla*\nPin: version 2025.*\nPin-Priority: 1001\n' >/etc/apt/preferences.d/99")
    there_and_back(cluster, "apt", "Left over: scylla-tools, scylla-tools-core. Held again afterwards: scylla.*pinned in /etc/apt/preferences.d/99")


def test_dnf_trusts_no_key_unasked_and_goes_back(cluster):
    root = install(cluster, "dnf", "2025.1.14", "2026.1.11")
    cluster.run_on_each(f"echo gpgkey=file://{packages.key(root, '2026.1.11')} >>/etc/yum.repos.d/scylla.repo")
    there_and_back(cluster, "dnf", "The former ones stay")


def test_an_own_install_that_fails_is_undone_from_the_kept_packages(cluster):
    root = install(cluster, "apt", "2026.1.11", "2026.2.5")
    before = [state(it, "apt") for it in cluster.servers]
    usual = "sed -i s/2026.1/2026.2/ /etc/apt/sources.list.d/*; apt-get update; apt-get install -y scylla # no $RELEASE"
    text = cluster.expect(2, "conffile prompt", *UPGRADE, usual, *cluster.yes)
    assert "a rollback uses --install apt" in text
    (cluster.folder / "my script").write_bytes(b"\xef\xbb\xbf#!/bin/bash\r\n[[ $RELEASE ]] && echo >/etc/scylla/scylla.yaml\r\n")
    cluster.expect(2, "The former file is back", *UPGRADE, "@my script", *cluster.yes)
    text = cluster.expect(0, "the change on 1 node", *UPGRADE, "apt", "--pause", "0", "--stop-after", "1", *cluster.yes)
    root.rename(root.with_name("gone"))
    cluster.undo(text)
    assert [state(it, "apt") for it in cluster.servers] == before


def test_an_install_that_would_fail_or_have_no_way_back_is_refused(cluster):
    root = install(cluster, "apt", "2026.1.11", "2026.3.1")

    def plan(code, words, to, *more):
        return cluster.expect(code, words, "upgrade", "--dry-run", "--install", "apt", "--to", to, *more, *cluster.ssh)

    plan(1, "Give --to one of 2026.3.1", "2026.3.99")
    former = packages.address(root, "deb/debian-ubuntu", "2026.1.11").rename(root / "saved")
    packages.publish_deb(root, "2026.1.12", "", {})
    plan(0, "give --to 2026.1.12", "2026.1")
    cluster.servers[0].run("sed s/avx2// /proc/cpuinfo >/run/cpu; mount --bind /run/cpu /proc/cpuinfo")
    assert ("lacks avx2" in plan(1, "--accept no-rollback", "2026.3")) == (os.uname().machine == "x86_64")
    cluster.servers[0].run(f"install -Dt /var/lib/group0-packages/2026.1.11 {former}/*.deb")
    assert "The former ones stay" in plan(0, "so there is no rollback", "2026.1.12", "--accept", "no-rollback")
    packages.run(root, "export GNUPGHOME=gpg; key=$(gpg -k --with-colons | grep -m 1 ^fpr | cut -d: -f10);"
                 "gpg --faked-system-time 20200102T000000 --quick-set-expire $key 1d; gpg --export >expired")
    cluster.run_on_each(f"cp {root}/expired {packages.KEYRING}")
    plan(1, "of 2026.1 has expired", "2026.1.12")
