"""What all tests of --ssh share."""
import subprocess
import sys
import time
import unittest

from replayed import Replayed


def until(holds):
    end = time.monotonic() + 120
    while not holds():
        assert time.monotonic() < end, "it does not happen"
        time.sleep(0.1)


class Case(unittest.TestCase):
    def setUp(self):
        self.cluster = Replayed(sys.argv[1])
        self.addCleanup(self.cluster.close)
        self.ssh = self.cluster.ssh

    def expect(self, code, words, *arguments, **options):
        result, text = self.cluster.run(*arguments, **options)
        self.assertTrue(result == code and words in text, f"exit code {result}: {text}")
        return text

    def spawn(self, *arguments):
        process = self.cluster.spawn(*arguments)
        self.addCleanup(process.communicate)
        self.addCleanup(process.kill)
        return process

    def clients(self):
        found = subprocess.run(["pgrep", "-f", f"^ssh .*{self.cluster.folder}"], capture_output=True, text=True, check=False)
        return found.stdout.split()

    def expect_nothing_left(self):
        until(lambda: not self.clients() and not any((self.cluster.folder / "tmp").iterdir()))
