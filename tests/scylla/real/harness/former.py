"""A former release of group0-operator. It may lack --ssh, so each firewall offers it the REST API."""
import gzip
import json
import re
import subprocess
import time
from dataclasses import replace
from pathlib import Path

from scylla.real.harness.loss import Loss
from scylla.real.harness.recover import Agent, own_hooks
from scylla.real.harness.user import User

# A journal begins a new step if it differs in more than ids and numbers.
DETAIL = re.compile(r"[0-9a-f-]{36}|[0-9.]+")


class Former(User):
    def __init__(self, user: User, binaries: Path) -> None:
        super().__init__(user.name, user.cluster, replace(user.programs, binaries=binaries))
        self.ssh = []
        self.cluster.offers_rest = True

    def journal(self, name: str) -> list[str]:
        return ["--yes", "--journal", str(self.cluster.folder / f"{name}.json")]

    def recovery(self, loss: Loss) -> list[str]:
        return ["recover", "--lost", ",".join(loss.lost), *own_hooks(self), *Agent(self, loss).options()]

    def keep_steps(self, name: str, line: list[str]) -> None:
        """Saves the facts, runs a command to its end, and keeps its journal at each step in the folder of --record."""
        folder = self.programs.scenes
        assert folder
        facts, file = self.cluster.folder / "facts.json", self.cluster.folder / f"{name}.json"
        report = json.loads(self.run("health", "-o", "json", "--save", str(facts)).stdout)
        steps: dict[str, str] = {}
        with subprocess.Popen(self.command(*line, *self.journal(name)), stdin=subprocess.DEVNULL) as process:
            last, has_ended = "", False
            while not has_ended:
                has_ended = process.poll() is not None
                if file.exists() and (text := file.read_text()) != last:
                    last = steps[DETAIL.sub("", text)] = text
                time.sleep(0.001)
        assert process.returncode == 0
        kept = {"facts": json.loads(facts.read_text()), "health": report, "journals": [json.loads(it) for it in steps.values()]}
        folder.mkdir(parents=True, exist_ok=True)
        (folder / f"{name}.json.gz").write_bytes(gzip.compress(json.dumps(kept).encode(), mtime=0))

    def kill_at(self, words: str, line: list[str]) -> None:
        with subprocess.Popen(self.command(*line), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True) as process:
            self.say("killed at " + next(it for it in process.stdout or () if re.match(rf"[\d:]{{8}}  {words}", it)))
            process.kill()
