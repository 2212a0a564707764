"""Every cluster between two releases can go on."""
from scylla.ssh.cluster import INSTALL


def upgrade(cluster, code, words, to, *more, install=INSTALL):
    return cluster.expect(code, words, "upgrade", "--to", to, "--install", install, "--pause", "0", *more, *cluster.yes)


def start_on(cluster, *releases):
    for server, release in zip(cluster.servers, releases, strict=True):
        server.run(f"echo {release} >/etc/scylla/release; systemctl restart scylla-server")


def test_patch_levels_go_to_a_later_one_and_back_to_their_own(cluster):
    start_on(cluster, *(before := ["2026.1.5", "2026.1.7", "2026.1.9"]))
    upgrade(cluster, 0, "the change on 1 node", "2026.2.4", "--stop-after", "1")
    text = upgrade(cluster, 0, "the change on 1 node", "2026.2.5", "--stop-after", "1")
    assert cluster.releases() == ["2026.1.5", "2026.1.9", "2026.2.5"]
    cluster.undo(text)
    assert cluster.releases() == before


def test_no_start_comes_into_an_install_and_former_packages_hold_the_last_node(cluster):
    install = f"systemctl start scylla-server; if systemctl is-active scylla-server; then false; else {INSTALL}; fi"
    pin = f'test "$NODE" != {cluster.servers[2].address} || echo 2026.1.11 >{cluster.servers[1].folder}/release'
    upgrade(cluster, 2, "2026.1.11 is installed now", "2026.2.5", "--check", pin, install=install)
    assert cluster.restarts() == [0, 1, 1]
    assert cluster.servers[1].run("find /run/units -name 'group0*'") == ""


def test_a_preparation_has_time_while_it_prints_and_stuck_hints_can_be_given_up(cluster):
    cluster.write("hook.py", 'for it in "POST", "GET": server.answer_with(f"{it} /hinted_handoff/sync_point", "A")')
    start_on(cluster, *["6.1.5"] * 3)
    upgrade(cluster, 2, "--accept lost-hints", "6.2.3", "--return-within", "6s", "--prepare", "for n in $(seq 9); do echo $n; sleep 1; done")
    upgrade(cluster, 0, "Repair all data", "6.2.3", "--accept", "lost-hints", "--stop-after", "1")


def test_a_failed_request_names_itself_and_its_consent(cluster):
    cluster.write("hook.py", 'server.fail_with("POST /hinted_handoff/sync_point", "std::runtime_error")')
    start_on(cluster, *["6.1.5"] * 3)
    assert "--accept lost-hints" in upgrade(cluster, 2, "the request to deliver its hints has failed", "6.2.3")
    upgrade(cluster, 0, "Repair all data", "6.2.3", "--accept", "lost-hints", "--stop-after", "1")
