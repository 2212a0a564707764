"""Stories with a former release of group0-operator. It may lack --ssh, so each firewall offers it the REST API."""
import gzip
import json
import re
import subprocess
import time
from dataclasses import replace
from pathlib import Path

import upgrade
from loss import Loss, lose, one_of_three, verify, voters
from recover import Agent, own_hooks
from settings import ON_GOSSIP
from user import User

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

    def keep_steps(self, folder: Path, name: str, line: list[str]) -> None:
        """Saves the facts, runs a command to its end, and keeps its journal at each step."""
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


def journals(former: Former, folder: Path) -> None:
    """Records both recoveries, and the move between them."""
    cluster, old = former.cluster, former.programs.old
    cluster.found(old, ["dc1"] * 4, ON_GOSSIP)

    # Release 0.5 shrinks without being asked.
    shrink = ["--shrink"] if "--shrink" in former.run("recover", "--help").stdout else []
    former.keep_steps(folder, "recover-on-gossip", [*former.recovery(lose(former, old, [], cluster.nodes[2:])), *shrink])
    cluster.nodes[0].cql("ALTER KEYSPACE shop WITH replication = {'class': 'NetworkTopologyStrategy', 'dc1': 2}")
    del cluster.nodes[2:]
    cluster.allow_the_move(old)
    former.keep_steps(folder, "move-topology", ["upgrade", "--only-topology"])
    former.keep_steps(folder, "recover", former.recovery(lose(former, old, [], voters(former)[:1])))


def roll_journals(former: Former, folder: Path) -> None:
    """Records `upgrade` from gossip to --new, and a roll afterwards."""
    former.ssh, former.cluster.offers_rest = former.cluster.ssh, False
    upgrade.start(former, 3)
    former.keep_steps(folder, "upgrade", ["upgrade", *upgrade.to_new(former)])
    former.keep_steps(folder, "roll", ["roll", "--set", "compaction_static_shares=100"])


def handover(former: Former, user: User) -> None:
    """The former release is killed past the point of no return. This one finishes with only --ssh and --replace."""
    loss, journal = one_of_three(user, user.programs.old), former.journal("recover")
    former.kill_at("exclude", [*former.recovery(loss), *journal])
    loss.survivors[0].reset_firewall()
    user.cluster.offers_rest = False
    result = user.run("recover", *journal, *Agent(user, loss).options())
    assert result.returncode == 0, result.stdout + result.stderr
    verify(user, loss, json.loads(Path(journal[-1]).read_text())["status"]["journal"]["databaseRecovery"]["loss"])
