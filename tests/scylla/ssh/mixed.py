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
