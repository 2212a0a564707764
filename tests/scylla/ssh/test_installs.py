"""--install apt and --install dnf, with repositories in the shape of ScyllaDB's. JUMPS=all tries every jump of the table."""
import os
import re
from pathlib import Path

from case import Case
from changes import UPGRADE, Changed
from replayed import SETTINGS

import packages  # isort: skip
from hosts import Machine  # isort: skip

ROOT = Path(__file__).resolve().parents[3]
PUBLISH = {"apt": packages.publish_deb, "dnf": packages.publish_rpm}
SET_UP = {"apt": packages.set_apt_up, "dnf": packages.set_dnf_up}
LISTS = {"apt": "dpkg -l | grep '^.[^cn] ' | tr -s ' '; apt-mark showauto; cat /etc/apt/sources.list.d/*", "dnf": "rpm -qa | sort; cat /etc/yum.repos.d/*"}
# cqlsh moves, nodetool moves, the packages are renamed without any relation, and renamed with relations.
KINDS = [("5.2", "5.4"), ("5.4", "6.0"), ("5.4", "2024.1"), ("2024.1", "2025.1")]


def state(machine, manager):
    return machine.run(f"{LISTS[manager]}; grep -a . /{packages.PROGRAMS}/* /{packages.SETTINGS} | cat -v")


def jumps():
    rows = [re.findall(r"\((\d+), (\d+)\)", it) for it in (ROOT / "src/scylla/release/version_upgrade.rs").read_text().splitlines() if "Row { series" in it]
    table = [(".".join(first), ".".join(it)) for first, *others in rows for it in others]
    assert set(KINDS) < set(table)
    return table if os.environ.get("JUMPS") == "all" else KINDS


class Jumps(Case):
    maxDiff = None

    def there_and_back(self, manager):
        root = self.cluster.folder / manager
        for release in {f"{it}.3" for jump in jumps() for it in jump} | {"5.4.10"}:
            PUBLISH[manager](root, release, f"# {release}\n", {})
        for number, (old, new) in enumerate(jumps(), 1):
            machine = Machine(self.cluster, number)

            def script(release, *tasks, machine=machine):
                return machine.run(";".join(f"RELEASE={release} PRODUCT={packages.product(release)} {ROOT}/packaging/install/{manager}.sh {it}" for it in tasks))

            with self.subTest(f"{old} to {new}"):
                old, new = "5.4.10" if old == "5.4" else f"{old}.3", f"{new}.3"
                # The packages make a folder there, where a test machine has a link.
                machine.run(f"rm /etc/scylla; {SET_UP[manager](root, old)}; {packages.trust(manager, root, new)}; echo 'my: key' >/{packages.SETTINGS}")
                before, plan = state(machine, manager), script(new, "plan")
                self.assertNotRegex(plan, "(?m)^(error|lacks)")
                script(new, "keep", "download")
                self.assertEqual(state(machine, manager), before)
                machine.run(f"mount -t tmpfs gone {root}")
                script(new, "install")
                after = state(machine, manager)
                for line in f"nodetool:{new}", f"cqlsh:{new}", f"scylla-server:{new}", "my: key":
                    self.assertIn(line, after)
                self.assertRegex(after, f"/{packages.product(new)}/.*/scylladb-{new[:-2]}")
                names = [set(re.findall(f"(?m)^{it} (\\S+)", plan)) for it in ("has", "gets", "drops")]
                self.assertEqual(set(re.findall(r"(?m)^(?:ii )?(scylla[a-z3-]*)[ -]\d", after)), (names[0] | names[1]) - names[2])
                script(old, "download", "install")
                self.assertEqual(state(machine, manager), before)
            machine.switch_off()

    def test_apt_goes_there_and_back_without_the_repository(self):
        self.there_and_back("apt")

    def test_dnf_goes_there_and_back_without_the_repository(self):
        self.there_and_back("dnf")


class Installs(Changed):
    def install(self, manager, *releases):
        self.root = self.cluster.folder / manager
        for it in releases:
            PUBLISH[manager](self.root, it, f"# {it}\n", {"etc/scylla/release": it})
        self.each(SET_UP[manager](self.root, releases[0]) + "; systemctl restart scylla-server")

    def each(self, script):
        for machine in self.machines:
            machine.run(script)

    def there_and_back(self, manager, words):
        line, states = ["upgrade", "--to", "2026.1", "--install", manager], lambda: [state(it, manager) for it in self.machines]
        before = states()
        text = self.expect(1, "of 2026.1 is missing", *line, *self.yes)
        self.assertEqual(states(), before)
        commands = re.search(r"(gpg --keyserver .*) (gpg --export .* --import(?: \w+\.asc)?)", text).groups()
        self.each(packages.follow_key_advice(self.root, "2026.1.11", list(commands)))
        before = states()
        text = self.expect(0, "The version is 2026.1.11-", *line, "--pause", "0", "--stop-after", "1", *self.yes)
        self.assertRegex(text, f"{words}.*rm -rf /var/lib/group0-packages")
        self.assertEqual(self.releases(), ["2025.1.14", "2025.1.14", "2026.1.11"])
        self.root.rename(self.root.with_name("gone"))
        self.undo(text)
        self.assertEqual((states(), self.files()), (before, {SETTINGS}))

    def test_apt_names_the_key_and_the_pin_and_goes_back(self):
        self.install("apt", "2025.1.14", "2026.1.5", "2026.1.11")
        self.each(r"apt-get install -y scylla-tools; apt-mark hold scylla; printf 'Package: scylla*\nPin: version 2025.*\nPin-Priority: 1001\n' >/etc/apt/preferences.d/99")
        self.there_and_back("apt", "Left over: scylla-tools, scylla-tools-core. Held again afterwards: scylla.*pinned in /etc/apt/preferences.d/99")

    def test_dnf_trusts_no_key_unasked_and_goes_back(self):
        self.install("dnf", "2025.1.14", "2026.1.11")
        self.each(f"echo gpgkey=file://{packages.key(self.root, '2026.1.11')} >>/etc/yum.repos.d/scylla.repo")
        self.there_and_back("dnf", "The former ones stay")

    def test_an_own_install_that_fails_is_undone_from_the_kept_packages(self):
        self.install("apt", "2026.1.11", "2026.2.5")
        before = [state(it, "apt") for it in self.machines]
        usual = "sed -i s/2026.1/2026.2/ /etc/apt/sources.list.d/*; apt-get update; apt-get install -y scylla # no $RELEASE"
        text = self.expect(2, "conffile prompt", *UPGRADE, usual, *self.yes)
        self.assertIn("a rollback uses --install apt", text)
        (self.cluster.folder / "my script").write_bytes(b"\xef\xbb\xbf#!/bin/bash\r\n[[ $RELEASE ]] && echo >/etc/scylla/scylla.yaml\r\n")
        self.expect(2, "The former file is back", *UPGRADE, "@my script", *self.yes)
        text = self.expect(0, "the change on 1 node", *UPGRADE, "apt", "--pause", "0", "--stop-after", "1", *self.yes)
        self.root.rename(self.root.with_name("gone"))
        self.undo(text)
        self.assertEqual([state(it, "apt") for it in self.machines], before)

    def test_an_install_that_would_fail_or_have_no_way_back_is_refused(self):
        self.install("apt", "2026.1.11", "2026.3.1")

        def plan(code, words, to, *more):
            return self.expect(code, words, "upgrade", "--dry-run", "--install", "apt", "--to", to, *more, *self.ssh)

        plan(1, "Give --to one of 2026.3.1", "2026.3.99")
        former = packages.address(self.root, "deb/debian-ubuntu", "2026.1.11").rename(self.root / "saved")
        packages.publish_deb(self.root, "2026.1.12", "", {})
        plan(0, "give --to 2026.1.12", "2026.1")
        self.machines[0].run("sed s/avx2// /proc/cpuinfo >/run/cpu; mount --bind /run/cpu /proc/cpuinfo")
        self.assertEqual("lacks avx2" in plan(1, "--accept no-rollback", "2026.3"), os.uname().machine == "x86_64")
        self.machines[0].run(f"install -Dt /var/lib/group0-packages/2026.1.11 {former}/*.deb")
        self.assertIn("The former ones stay", plan(0, "so there is no rollback", "2026.1.12", "--accept", "no-rollback"))
        packages.run(self.root, "export GNUPGHOME=gpg; key=$(gpg -k --with-colons | grep -m 1 ^fpr | cut -d: -f10);"
                                "gpg --faked-system-time 20200102T000000 --quick-set-expire $key 1d; gpg --export >expired")
        self.each(f"cp {self.root}/expired {packages.KEYRING}")
        plan(1, "of 2026.1 has expired", "2026.1.12")
