"""Recorded ScyllaDB nodes on test machines, and an administrator who runs group0-operator against them."""
import itertools
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

TESTS = Path(__file__).resolve().parent.parent
sys.path.insert(0, str(TESTS.parent / "support/hosts"))
from hosts import Machine, Network, isolate, lacking  # noqa: E402

NUMBERS = itertools.count(1)
# As an editor on Windows saves it, with text that a shell must not read.
SETTINGS = b"\xef\xbb\xbf# J\xfcrgen's $(reboot) `id` %s \\n\r\ncluster_name: 'a b' # ours\r\nnum_tokens: 256"


def prepare():
    """Ends the program unless test machines can run."""
    if why := lacking():
        print(f"skipped: the tests of ssh, {why}")
        sys.exit()
    isolate()


class Replayed(Network):
    def __init__(self, program):
        super().__init__(Path(tempfile.mkdtemp(prefix="group0-")), next(NUMBERS))
        self.program = Path(program).resolve()
        # The user scylla may not be allowed into the checkout.
        for name in ("ssh", "scenes"):
            shutil.copytree(TESTS / name, self.folder / name)
        subprocess.run(["chmod", "-R", "a+rX", "ssh", "scenes"], cwd=self.folder, check=True)
        (self.folder / "tmp").mkdir()

    def close(self):
        super().close()
        # An agent of gpg removes its sockets at the same time.
        subprocess.run(["rm", "-rf", self.folder], check=True)

    def serve(self, scene, *numbers):
        return [self.start(Machine(self, number), scene) for number in numbers]

    def serve_many(self, count):
        """Starts one machine that has the addresses of all nodes."""
        machine = Machine(self, 1)
        machine.run(f"for n in $(seq 2 {count}); do ip address add {self.net}.$n/24 dev eth0; done")
        for number in range(2, count + 1):
            machine.make_known(f"{self.net}.{number}")
        machine.configure_sshd(f"MaxStartups {2 * count}")
        return self.start(machine, count)

    def start(self, machine, what):
        machine.install(self.folder / "ssh/server.py", f"{machine.address} {what}")
        (machine.folder / "scylla.yaml").write_bytes(SETTINGS)
        machine.run("systemctl start scylla-server")
        return machine

    def spawn(self, command, *arguments, host=None):
        line = [self.program, command, "--hosts", host or self.machines[0].address, "--gap", "0.2", *arguments]
        return subprocess.Popen(line, cwd=self.folder, env=os.environ | {"TMPDIR": str(self.folder / "tmp")}, text=True,
                                stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)

    def run(self, *arguments, **options):
        """Returns the exit code, and the output as one line."""
        process = self.spawn(*arguments, **options)
        text = process.communicate(timeout=180)[0]
        return process.returncode, " ".join(text.split())
