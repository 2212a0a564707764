"""A bad change is refused or reaches one node, and the printed rollback undoes it."""
import os
import pty
import re
import signal
import subprocess

from scylla.ssh.cluster import INSTALL, SETTINGS, SHARES, UPGRADE, until


def test_a_failure_that_can_be_foreseen_stops_no_node(cluster):
    cluster.write("scylla.yaml", "client_encryption_options:\n  keyfile: a\nldap_bind_passwd: hidden\nseed_provider:\n- class_name: a\n")
    changes = "client_encryption_options.truststore=b", "ldap_bind_passwd=hidden2", "seed_provider=[{class_name: b}]"
    assert "hidden" not in cluster.expect(0, '+ client_encryption_options.truststore: "b"', "roll", "--dry-run", *cluster.ssh, *(f"--set={it}" for it in changes))
    for words, change in [("as integer", "--set=num_tokens=10s"), ("drops keyfile", "--set=client_encryption_options={a: b}"),
                          ("--user", "--set=authenticator=PasswordAuthenticator"), ("spelling", "--unset=num_token")]:
        cluster.expect(1, words, "roll", change, *cluster.yes)
    cluster.expect(1, "/opt/missing is missing", *UPGRADE, "/opt/missing", *cluster.yes)
    cluster.expect(2, "No node has the change yet", "roll", "--check", "false", *cluster.yes)
    cluster.servers[0].run("mkdir -p /var/lib/scylla; mount -t tmpfs -o size=300m data /var/lib/scylla; fallocate -l 30M /var/lib/scylla/rows")
    cluster.expect(0, "of the system tables", *UPGRADE, INSTALL, "--snapshot", "system", "--dry-run", *cluster.ssh)
    cluster.servers[1].run("echo ' - [' >>/etc/scylla/scylla.yaml")
    cluster.servers[2].run("echo 2026.1.12 >/etc/scylla/release")
    assert re.search("not valid YAML.*2026.1.12 is installed", cluster.expect(1, "--snapshot system", *UPGRADE, INSTALL, *cluster.yes))
    assert cluster.restarts() == [0, 0, 0]


def test_a_crash_ends_the_run_in_the_start_and_after_it(cluster):
    cluster.write("hook.py", 'if "compaction_static_shares" in settings: crash()\n'
                  'if "2026.2" in server.node.release: threading.Timer(4, crash).start()')
    cluster.undo(cluster.expect(2, "# Segmentation fault", "roll", *SHARES, *cluster.yes))
    text = cluster.expect(2, "has crashed", *UPGRADE, INSTALL, *cluster.yes)
    assert cluster.releases().count("2026.2") == 1
    assert "clearsnapshot" in text
    cluster.undo(text)
    assert cluster.files() == {SETTINGS}
    assert set(cluster.releases()) == {"2026.1.11"}
    assert cluster.restarts()[:2] == [0, 0]


def test_a_crash_right_after_the_reading_does_not_refuse_the_rollback(cluster):
    cluster.write("hook.py", 'if "compaction_static_shares" in settings: server.crash_at("hostid/local")')
    changed = cluster.servers[1]
    cluster.expect(0, "complete", "roll", changed.address, *SHARES, *cluster.yes)

    changed.run("rm /run/group0-roll.lock; touch /etc/scylla/armed")
    cluster.expect(0, "rollback is complete", "roll", "--rollback", *cluster.yes)
    assert "Segmentation fault" in changed.whole_log()
    assert cluster.files() == {SETTINGS}


def test_clients_and_a_check_have_a_say(cluster):
    cluster.write("hook.py", 'server.add_clients(40 if "compaction_static_shares" in settings else 2)', restarts=True)
    cluster.undo(cluster.expect(2, "its clients get more errors", "roll", *SHARES, "--watch", "2s", *cluster.yes))
    cluster.expect(2, "your --check has failed", "roll", "--watch", "2s", "--check", 'mkdir "$NODE"', *cluster.yes)
    assert cluster.restarts() == [1, 1, 4]
    assert cluster.files() == {SETTINGS}


def test_a_repair_is_awaited_and_an_unclean_stop_gets_no_install(cluster):
    cluster.write("hook.py", 'server.answer_with("GET /storage_service/active_repair", [7])\n'
                  "signal.signal(signal.SIGTERM, lambda *_: crash())", restarts=True)
    cluster.expect(0, "A repair is running", "ok-to-stop", cluster.servers[0].address, *cluster.ssh)
    cluster.expect(2, "--accept ended-repair", *UPGRADE, INSTALL, "--wait", "0", *cluster.yes)
    cluster.expect(2, "did not stop cleanly", *UPGRADE, INSTALL, "--accept", "ended-repair", *cluster.yes)
    assert cluster.restarts() == [1, 1, 2]
    assert set(cluster.releases()) == {"2026.1.11"}


def test_a_slow_start_fails_only_without_an_advance(cluster):
    cluster.write("hook.py", 'for it in range(9999 if "compaction_static_shares" in settings else 0): print("table", min(it, 25), flush=True); time.sleep(1)')
    text = cluster.expect(2, "without progress", "roll", *SHARES, "--return-within", "12s", *cluster.yes)
    assert any("table 25" in it.whole_log() for it in cluster.servers)
    cluster.undo(text)


def test_a_terminal_is_asked_before_the_last_node_and_gets_the_state_after_an_interrupt(cluster):
    keyboard, terminal = pty.openpty()
    screen = cluster.folder / "screen"
    line = [cluster.program, *UPGRADE, INSTALL, "--pause", "0", "--hosts", cluster.servers[0].address, *cluster.ssh]
    with screen.open("w") as output, subprocess.Popen(line, cwd=cluster.folder, stdin=terminal, stdout=output) as process:
        try:
            os.write(keyboard, b"yes\n")
            until(lambda: "Upgrade the last node?" in screen.read_text())
        finally:
            process.send_signal(signal.SIGINT)
    assert process.returncode == 130
    assert "Interrupted" in screen.read_text()
    assert cluster.restarts() == [0, 1, 1]
    cluster.undo(screen.read_text())
    assert set(cluster.releases()) == {"2026.1.11"}
