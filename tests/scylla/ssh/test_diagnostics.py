"""Commands quote the unit, the disk and the log of a server, and read the files of its next start."""
from scylla.ssh.cluster import SETTINGS

SNITCH = b"\nendpoint_snitch: GossipingPropertyFileSnitch\n"


def test_health_quotes_a_failed_start_and_a_full_disk(cluster):
    server = cluster.servers[1]
    (server.folder / "hook.py").write_text('sys.exit("Startup failed: malformed_sstable_exception token=hunter2")')
    server.run("systemctl restart scylla-server || true")

    _, text = cluster.run("health", *cluster.ssh)
    assert "unit: scylla-server is failed (failed), with the result exit-code and exit code 1" in text, text
    assert "log: Startup failed: malformed_sstable_exception token=(left out)" in text, text

    server.run("mkdir -p /var/lib/scylla; mount -t tmpfs -o size=1m none /var/lib/scylla")
    assert "disk: /var/lib/scylla has 1 of 1 MiB free" in cluster.run("health", *cluster.ssh)[1]


def test_a_file_with_which_the_node_would_not_start_refuses_its_stop(cluster):
    server = cluster.servers[1]
    # The test servers have no D-Bus, through which every user may ask systemd.
    server.run("""printf '%s\\n' '#!/bin/sh' 'exec sudo /usr/bin/systemctl "$@"' >/usr/local/bin/systemctl; chmod 755 /usr/local/bin/systemctl""")
    question = "ok-to-stop", server.address, *cluster.ssh
    (server.folder / "scylla.yaml").write_bytes(SETTINGS + b"\nclient_encryption_options:\n\tenabled: false\n")
    cluster.expect(1, "is not valid YAML at line", *question)

    (server.folder / "scylla.yaml").write_bytes(b"cluster_name: test" + SNITCH)
    (server.folder / "cassandra-rackdc.properties").write_text("dc=dc1\r\nrack = elsewhere\r\n")
    cluster.expect(1, 'its next rack is "elsewhere"', *question)

    server.run("chmod 600 /etc/scylla/scylla.yaml")
    assert "add --ssh" not in cluster.expect(0, "scylla.yaml was not read", *question)
