"""Servers with other units, files and permissions, and the lock on a cluster."""
import re
import shlex
import signal

from scylla.ssh.cluster import until


def test_another_unit_with_another_file_is_rolled_through_a_single_session(cluster):
    server = cluster.servers[0]
    server.configure_sshd("MaxSessions 1")
    server.run("""systemctl stop scylla-server; mv /run/units/scylla-server.service /run/units/db@a.service
        echo 'num_tokens: 8' >/etc/other.yaml; sed -i "/^OPTIONS/s|'$| --options-file /etc/other.yaml'|" /etc/scylla/service
        systemctl daemon-reload; systemctl start db@a""")
    line = ["roll", server.address, *cluster.yes, "--unset", "compaction_static_shares"]
    cluster.expect(1, "with --unit", *line)
    cluster.expect(2, "one systemd unit", *line, "--unit", "db*")
    cluster.expect(0, "Release 2026.1.11 is installed", *line, "--details", "--unit", "db@a")
    assert server.whole_log().count("Stopping db@a") == 1
    assert server.run("cat /etc/other.yaml.before-group0-*") == "num_tokens: 8\n"
    cluster.expect(0, "- num_tokens: 8", "roll", server.address, "--dry-run", "--unset=num_tokens", "--restart=true", "--config-file=/etc/other.yaml", *cluster.ssh)


def hook(cluster, option, script):
    """Enters the server of $NODE as `docker exec` would."""
    cases = "".join(f"{it.address}) {shlex.join(it.inside('sh', '-c', script))};;" for it in cluster.servers)
    return [option, f"case $NODE in {cases} esac"]


def test_hooks_change_restart_and_install_without_sudo(cluster):
    for server in cluster.servers:
        server.run("sed -i 's,NOPASSWD: ALL,NOPASSWD: /usr/bin/systemctl,' /etc/sudoers")
    cluster.expect(1, "needs a root shell", "roll", *cluster.yes)
    hooks = [*cluster.yes, *hook(cluster, "--stop", "systemctl stop scylla-server"), *hook(cluster, "--start", "systemctl start scylla-server; true"),
             *hook(cluster, "--configure", 'echo "$KEY: $VALUE" >/etc/scylla/scylla.yaml')]
    assert "Not covered" in cluster.expect(0, "Add --show-config", "roll", "--set", "num_tokens=8", *hooks)
    hooks += [*hook(cluster, "--show-config", "cat /etc/scylla/scylla.yaml"), *hook(cluster, "--is-running", "systemctl is-active scylla-server"),
              *hook(cluster, "--show-log", "journalctl -o cat -u scylla-server"), *hook(cluster, "--show-release", "systemctl -q is-active scylla-server && scylla --version"),
              "--show-free-space", "echo 1000000"]
    install = hook(cluster, "--install", "! systemctl is-active scylla-server && echo 2026.2.5 >/etc/scylla/release")
    assert "Add --" not in cluster.expect(0, "1.0 GB", "upgrade", "--to", "2026.2", "--pause", "0", *install, *hooks)
    assert cluster.restarts() == [2, 2, 2]
    assert cluster.files() == {b"num_tokens: 8\n"}
    cluster.expect(2, "a broken value", "roll", "--set", "ldap_bind_passwd=broken", *hooks)
    cluster.expect(0, "restarts first", "roll", "--rollback", "--dry-run", *hooks)


def test_a_stop_hook_may_fail_on_a_server_that_has_ended(cluster):
    stop = "systemctl is-active scylla-server && systemctl stop scylla-server"
    hooks = [*cluster.yes, *hook(cluster, "--stop", stop), *hook(cluster, "--start", "systemctl reset-failed; systemctl start scylla-server")]
    cluster.expect(2, "has failed", "roll", "--set", "ldap_bind_passwd=broken", "--return-within", "15s", *hooks)
    cluster.expect(0, "rollback is complete", "roll", "--rollback", *hooks)


def test_an_alias_finds_an_api_on_the_private_address_and_a_wait_floods_no_log(cluster):
    server = cluster.servers[0]
    server.run(f"echo 'api_address: {server.address}' >/etc/scylla/scylla.yaml; systemctl restart scylla-server;"
               "echo 'ExecStartPre=sleep 15' >>/run/units/scylla-server.service; systemctl daemon-reload")
    cluster.configure_ssh(f"Host db1\nHostName {server.address}")
    restart = hook(cluster, "--restart", "systemctl restart --no-block scylla-server")
    assert "NoRestApi" not in cluster.expect(0, "healthy", "health", *cluster.ssh, host="db1")
    cluster.expect(0, "is complete", "roll", server.address, *cluster.yes, *restart)
    assert max(it.whole_log().count("connect_to") for it in cluster.servers) < 15


def test_a_second_run_names_the_first_and_a_kill_frees_the_cluster(cluster):
    first, second, _ = cluster.servers
    first.run("echo 'ExecStop=sh -c \"until test -e /etc/scylla/go; do sleep 0.2; done\"' >>/run/units/scylla-server.service; systemctl daemon-reload")
    process = cluster.spawn("roll", first.address, *cluster.yes)
    until(lambda: cluster.restarts() == [0, 0, 1])
    other = ["roll", second.address, *cluster.yes, "--journal", "other.json"]
    assert re.search(rf"`roll` of .* process {process.pid}, since 20", cluster.expect(1, "Another run changes", *other))
    cluster.expect(1, "Another run changes", "upgrade", "--only-topology", *cluster.yes)
    cluster.expect(0, "continues the roll", "roll", "--resume", *other[2:], "--dry-run")
    process.kill()
    cluster.expect(1, "may still arrive", *other)
    cluster.expect(0, "is abandoned", "roll", "--abandon", *other[2:])
    # The killed run's node still serves, but its stop has begun.
    cluster.expect(2, f"{first.address} is stopping or starting", *other, "--wait", "0")
    assert cluster.restarts() == [0, 0, 1]
    (first.folder / "go").touch()
    cluster.expect(0, "is complete", *other)


def test_a_run_that_has_lost_its_lock_writes_nothing(cluster):
    first, second, _ = cluster.servers
    hold = ["--prepare", "cd /etc/scylla; touch prepared; until test -e go; do sleep 0.2; done"]
    sleeper = cluster.spawn("roll", first.address, *cluster.yes, *hold)
    until((first.folder / "prepared").exists)
    sleeper.send_signal(signal.SIGSTOP)
    (first.folder / "go").touch()
    for server in cluster.servers:
        # Its lease runs out now, instead of in a minute.
        server.run("kill -s ALRM $(pgrep -u dba -x timeout)")
    cluster.spawn("roll", second.address, *cluster.yes, *hold, "--journal", "other.json")
    until((second.folder / "prepared").exists)
    sleeper.send_signal(signal.SIGCONT)
    assert "Another run changes" in sleeper.stdout.read()
    assert sleeper.wait() == 2
    assert cluster.restarts() == [0, 0, 0]
