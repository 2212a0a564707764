"""Every cluster between two releases has a way on."""
from changes import INSTALL, Changed


class Mixed(Changed):
    def upgrade(self, code, words, to, *more, install=INSTALL):
        return self.expect(code, words, "upgrade", "--to", to, "--install", install, "--pause", "0", *more, *self.yes)

    def start_on(self, *releases):
        for machine, release in zip(self.machines, releases, strict=True):
            machine.run(f"echo {release} >/etc/scylla/release; systemctl restart scylla-server")

    def test_patch_levels_go_to_a_later_one_and_back_to_their_own(self):
        self.start_on(*(before := ["2026.1.5", "2026.1.7", "2026.1.9"]))
        self.upgrade(0, "the change on 1 node", "2026.2.4", "--stop-after", "1")
        text = self.upgrade(0, "the change on 1 node", "2026.2.5", "--stop-after", "1")
        self.assertEqual(self.releases(), ["2026.1.5", "2026.1.9", "2026.2.5"])
        self.undo(text)
        self.assertEqual(self.releases(), before)

    def test_no_start_comes_into_an_install_and_former_packages_hold_the_last_node(self):
        install = f"systemctl start scylla-server; if systemctl is-active scylla-server; then false; else {INSTALL}; fi"
        pin = f'test "$NODE" != {self.machines[2].address} || echo 2026.1.11 >{self.machines[1].folder}/release'
        self.upgrade(2, "2026.1.11 is installed now", "2026.2.5", "--check", pin, install=install)
        self.assertEqual((self.restarts(), self.machines[1].run("find /run/units -name 'group0*'")), ([0, 1, 1], ""))

    def test_a_preparation_has_time_while_it_prints_and_stuck_hints_can_be_given_up(self):
        self.write("hook.py", 'for it in "POST", "GET": served.scene["rest"][f"{it} /hinted_handoff/sync_point"] = {address: [{"status": 200, "body": "A"}] * 2}')
        self.start_on(*["6.1.5"] * 3)
        self.upgrade(2, "--accept lost-hints", "6.2.3", "--return-within", "6s", "--prepare", "for n in $(seq 9); do echo $n; sleep 1; done")
        self.upgrade(0, "Repair all data", "6.2.3", "--accept", "lost-hints", "--stop-after", "1")

    def test_a_failed_request_names_itself_and_its_consent(self):
        self.write("hook.py", 'served.scene["rest"]["POST /hinted_handoff/sync_point"] = {address: [{"status": 500, "body": {"message": "std::runtime_error"}}] * 2}')
        self.start_on(*["6.1.5"] * 3)
        self.assertIn("--accept lost-hints", self.upgrade(2, "the request to deliver its hints has failed", "6.2.3"))
        self.upgrade(0, "Repair all data", "6.2.3", "--accept", "lost-hints", "--stop-after", "1")
