#!/usr/bin/env -S python3 -B
"""Tests --ssh with a real sshd, sudo and systemd before replayed nodes: run.py PROGRAM [-k PATTERN]"""
import json
import os
import re
import shlex
import subprocess
import sys
import unittest

from case import Case, until
from changes import BadChanges  # noqa: F401
from installs import Installs, Jumps  # noqa: F401
from machines import Forms, Locks  # noqa: F401
from mixed import Mixed  # noqa: F401
from records import Records, Surroundings  # noqa: F401
from replayed import SETTINGS, prepare
from rolls import Rolls  # noqa: F401


class Reading(Case):
    def test_each_node_gets_one_connection(self):
        machines = self.cluster.serve("healthy-3-a", 1, 2, 3)
        self.expect(0, "NoRestApi", "health")
        self.assertNotIn("NoRestApi", self.expect(0, "leader", "health", *self.ssh))
        self.assertEqual([it.whole_log().count("Accepted publickey") for it in machines], [1, 1, 1])
        self.expect_nothing_left()

    def test_an_alias_behind_a_jump_host_is_read_and_a_kill_leaves_nothing(self):
        first, *_ = self.cluster.serve("healthy-3-a", 1, 2, 3)
        self.cluster.behind_jump_host()
        self.cluster.configure_ssh(f"Host db1\nHostName {first.address}\nRemoteCommand tmux\nLogLevel QUIET\nControlPersist 1h")
        self.expect(0, "yes", "ok-to-stop", "db1", *self.ssh, host="db1")
        watch = self.spawn("health", "--watch", *self.ssh)
        until(lambda: len(self.clients()) == 6)
        watch.kill()
        self.expect_nothing_left()

    def test_a_jump_host_with_default_limits_accepts_all_logins(self):
        self.cluster.serve_many(30)
        jump = self.cluster.behind_jump_host()
        self.assertNotIn("NoRestApi", self.expect(0, "healthy", "health", "--timeout", "30", *self.ssh))
        self.assertEqual((jump.whole_log().count("Accepted publickey"), "MaxStartups" in jump.whole_log()), (30, False))

    def test_each_failure_has_its_message_and_is_no_death(self):
        _, second, _ = self.cluster.serve("healthy-3-a", 1, 2, 3)
        known = self.cluster.folder / "known_hosts"
        first_key = known.read_text().splitlines()[0].partition(" ")[2]
        others = "".join(known.read_text().splitlines(keepends=True)[::2])
        for words, spoil in [
            ("forbids port forwarding", lambda: second.configure_sshd("AllowTcpForwarding no")),
            ("refuses your key", lambda: second.run("rm ~dba/.ssh/authorized_keys")),
            ("does not know the host key", lambda: known.write_text(others)),
            ("because it has changed", lambda: known.write_text(f"{others}{second.address} {first_key}\n")),
            ("does not reach the machine", lambda: second.run("systemctl stop ssh")),
        ]:
            spoil()
            trusted = known.read_text()
            self.expect(0, words, "health", *self.ssh)
            self.assertEqual(known.read_text(), trusted)
        second.drop("9042")
        self.expect(2, "unreadable", "health", *self.ssh)
        self.expect(1, "no:", "ok-to-stop", second.address, *self.ssh)

    def test_a_password_without_tls_goes_only_through_the_tunnel(self):
        machines = self.cluster.serve("healthy-3-a", 1, 2, 3)
        (self.cluster.folder / "password").write_text("hunter2")
        login = "--user", "ops", "--password-file", "password", *self.ssh
        machines[1].configure_sshd("AllowTcpForwarding no")
        self.expect(0, "forbids port forwarding", "health", *login)

        for machine in machines:
            machine.run("echo 'ask_for_passwords(served)' > /etc/scylla/hook.py && systemctl restart scylla-server")
        self.assertNotIn("NodeDown", self.expect(2, "goes only through ssh or TLS", "health", *login))

        senders = [set(re.findall(r"password from (\S+)", machine.whole_log())) for machine in machines]
        self.assertEqual(senders, [{machines[0].address}, set(), {machines[2].address}])

    def test_the_move_names_ssh_at_once_and_sends_its_request_through_it(self):
        machines = self.cluster.serve("healthy-gossip-b", 1, 2, 3)
        self.expect(1, "Add --ssh", "upgrade", "--only-topology", "--yes")
        self.spawn("upgrade", "--only-topology", "--yes", *self.ssh)
        until(lambda: any("POST /storage_service/raft_topology/upgrade" in it.whole_log() for it in machines))


class Recovery(Case):
    def setUp(self):
        super().setUp()
        self.survivors = self.cluster.serve("voters-lost-a", 1, 2, 6, 7)
        # These addresses refuse at once, where a missing machine would cost a time-out.
        for number in (3, 4, 5):
            subprocess.run(["ip", "route", "add", "unreachable", f"{self.cluster.net}.{number}"], check=True)
        self.nodes = json.loads(self.cluster.run("health", "-o", "json", *self.ssh)[1])["clusters"][0]["nodes"]
        self.recover = ["recover", "--lost", ",".join(it["hostId"] for it in self.nodes if it["state"] == "down")]

    def status(self, of_lost):
        return "".join(f"{'UN' if it['state'] == 'up' else of_lost} {it['node']} ? 8 ? {it['hostId']} r\n" for it in self.nodes)

    def written(self):
        return [it for it in self.survivors if "write:" in it.whole_log()]

    def test_a_route_that_fails_is_named_before_the_first_write(self):
        first, second, third, last = self.survivors
        second.run("sed -i s/NOPASSWD:// /etc/sudoers")
        (third.folder / "scylla.yaml").write_text('{"num_tokens": 256}')
        self.cluster.configure_ssh(f"Host {last.address}\nHostName {first.address}")
        text = self.expect(2, f"{second.address}: sudo wants a password", *self.recover, "--yes", *self.ssh)
        self.assertIn(f"{third.address}: /etc/scylla/scylla.yaml cannot be changed", text)
        self.assertIn(f"{last.address}: on the machine that ssh reaches", text)
        self.assertEqual(((first.folder / "scylla.yaml").read_bytes(), self.written()), (SETTINGS, []))

    def test_without_a_view_only_the_users_word_gives_a_plan(self):
        self.expect(2, "No survivor says", *self.recover, "--yes")
        self.expect(2, "No survivor says", *self.recover, "--yes", "--nodetool", "true")
        self.expect(2, "there is no route", *self.recover, "--yes", "--assume-down")
        self.expect(2, "sees it up", *self.recover, "--yes", "--assume-down", "--nodetool", f"echo '{self.status('UN')}'")
        self.assertEqual(self.written(), [])

    def test_nodetool_stands_in_for_forbidden_forwarding_and_a_hook_wins(self):
        for machine in self.survivors:
            machine.configure_sshd("AllowTcpForwarding no")
            (machine.folder / "nodetool").write_text(self.status("DN"))
        text = self.expect(3, "forbids port forwarding", *self.recover, *self.ssh, "--restart", "mine")
        self.assertRegex(text, "nodetool on its machine .* restarts: your --restart, which was not tried: mine")

    def test_a_host_that_returns_before_the_deletion_or_the_restart_stops_it(self):
        logs = ";".join(shlex.join(it.inside("sh", "-c", "journalctl --sync; journalctl")) for it in self.survivors)
        for sign, deletions in [("test -e configured", 0), (f"({logs}) | grep -q raft_group0_id", 1)]:
            nodetool = f"if {sign}; then echo '{self.status('UN')}'; else echo '{self.status('DN')}'; fi"
            hooks = ["--nodetool", nodetool, "--configure", "touch configured", "--restart", "touch restarted"]
            process = self.spawn(*self.recover, "--yes", "--journal", f"journal{deletions}", *hooks)
            self.assertIn("waiting", next(it for it in process.stdout if re.match(r"\S+  (restart|waiting: [0-9a-f]{8}-)", it)))
            process.kill()
            self.assertEqual((len(self.written()), (self.cluster.folder / "restarted").exists()), (deletions, False))

    def test_the_file_keeps_all_else_and_the_restart_outlives_ssh(self):
        for machine in self.survivors:
            machine.run("cd /etc/scylla; mv scylla.yaml 'my file'; ln -s 'my file' scylla.yaml; chown scylla 'my file'; chmod 640 'my file';"
                        "echo 'ExecStop=sleep 3' >>/run/units/scylla-server.service; systemctl daemon-reload")
        process = self.spawn(*self.recover, "--yes", *self.ssh)
        until(lambda: any("Stopping scylla-server" in it.whole_log() for it in self.written()))
        process.kill()
        self.assertIn("sudo systemctl restart scylla-server", " ".join(process.stdout.read().split()))
        [leader] = self.written()
        until(lambda: leader.whole_log().count("Started scylla-server") == 2)
        for machine in self.survivors:
            rest = re.subn(rb"recovery_leader: [-0-9a-f]{36}\r\n", b"", (machine.folder / "my file").read_bytes())
            self.assertEqual(rest, (SETTINGS, 1))
            self.assertEqual([it.read_bytes() for it in machine.folder.glob("my file.*")], [SETTINGS])
            self.assertEqual(machine.run("stat -c '%U %a' /etc/scylla/my*"), "scylla 640\n" * 2)
        self.expect_nothing_left()
        text = self.cluster.run("health", *self.ssh)[1]
        self.assertRegex(text, "belongs to an unfinished run.* RunOpen .* loss of 3 nodes.* recover --hosts")
        self.assertNotRegex(text, "systemctl start|Bring these voters")
        self.expect(0, "have the record of the recovery", "recover", "--dry-run", "--journal", "other.json", *self.ssh)

    def test_a_survivor_whose_key_is_removed_during_its_stop_is_started_again(self):
        for machine in self.survivors:
            (machine.folder / "source").write_bytes(SETTINGS)
            machine.run("echo 'ExecStopPost=-+mv /etc/scylla/source /etc/scylla/scylla.yaml' >>/run/units/scylla-server.service; systemctl daemon-reload")
        self.spawn(*self.recover, "--yes", *self.ssh)
        until(lambda: any(re.search("ID is not present.*Started scylla-server", it.log(), re.S) for it in self.survivors))


def load_tests(_, suites, __):
    """With HALF=0 or HALF=1, only every second test runs. `make ssh` runs both halves at once."""
    tests, half = [test for suite in suites for test in suite], os.environ.get("HALF")
    return unittest.TestSuite(tests[int(half)::2] if half else tests)


if __name__ == "__main__":
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    prepare()
    result = unittest.main(argv=[sys.argv[0], "-v", *sys.argv[2:]], exit=False).result
    failed = len(result.failures + result.errors)
    print(f"test result: {'FAILED' if failed else 'ok'}. {result.testsRun - failed} passed; {failed} failed; ssh")
    sys.exit(bool(failed))
