"""An administrator who runs `recover` until it ends, and does only what it prints."""
import re
import subprocess

from scylla.real.harness.cluster import until
from scylla.real.harness.recover import PATIENCE, Agent
from scylla.real.harness.replacement import Restarts

RUNS_MAX = 4


def commands_in(text):
    return re.findall(r"^    (.*)", text, re.MULTILINE)


def one_line(text):
    return " ".join(text.split())


def hosts_of(nodes):
    return {node: node.host_id() for node in nodes}


class Administrator:
    """Runs `recover`, and does only what it prints."""

    def __init__(self, user, loss, *options):
        self.options = options
        self.user, self.loss, self.agent = user, loss, Agent(user, loss)
        self.folder = user.cluster.folder
        self.later, self.restarts = [], Restarts(user)

    def node(self, text):
        return next(it for it in self.user.cluster.nodes if re.search(rf"{it.address}\b", text))

    def recover(self, kills_at=None):
        options = ["--lost", ",".join(self.loss.lost), "--journal", str(self.folder / "recovery.json"), "--yes", *self.agent.options(), *self.options]
        line = ["timeout", str(PATIENCE), *self.user.command("recover", *options, hosts=self.loss.survivors)]
        text = ""

        with subprocess.Popen(line, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, stdin=subprocess.DEVNULL, text=True) as process:
            for printed in process.stdout:
                text += printed
                with open(self.folder / "recover.txt", "a") as log:
                    log.write(printed)
                if kills_at and re.match(rf"[\d:]+ .*{kills_at}", printed):
                    process.terminate()
                if not kills_at and printed.endswith("restart scylla-server\n"):
                    self.restarts.follow(" ".join(text[text.rfind("waiting: "):].split()))
                elif "systemctl kill" in printed:
                    node, advice = re.findall(r"(\S+) is still stopping(.*?)A\s+large", text, re.DOTALL)[-1]
                    if "native transport server." in " ".join(advice.split()):
                        self.user.shell(printed, self.node(node))

        return process.returncode, text

    def give_up(self, text, hosts):
        """Saves the rows of the node that the refusal names, if it asks for that, and declares it lost."""
        node = self.node(re.search(r"^- .*", text, re.MULTILINE)[0])
        if "These steps keep the rows" in text:
            save, load = commands_in(text.partition("These steps keep the rows")[2])
            self.user.say(self.user.shell_here(save))
            self.later.append(load)
            self.options += ("--skip-repair",)
        else:
            assert "stop it, and then declare it lost" in " ".join(text.split()), text

        self.user.say(f"gave up {node.address}")
        node.switch_off()
        self.loss.lost[hosts[node]] = node
        if node in self.loss.survivors:
            self.loss.survivors.remove(node)
        until("it to be seen down", lambda: all(node.address not in it.rest("GET", "/gossiper/endpoint/live/") for it in self.loss.survivors))

    def finish(self, hosts, clears=True):
        """Returns the ending."""
        for _ in range(RUNS_MAX):
            code, text = self.recover()
            if "Left to do" in text:
                break
            assert code == 2 and "There is no plan" in text, text[-3000:]
            self.give_up(text, hosts)
        else:
            raise AssertionError(f"{RUNS_MAX} runs have not ended the recovery")
        self.agent.shutdown()

        assert code == 0, text[-3000:]
        self.user.say(f"the plan has {'' if 'will DELETE' in text else 'not '}foreseen dropped rows")

        for line in self.later:
            self.user.say(self.user.shell_here(line, NODE=self.loss.survivors[0].address))

        ending = " ".join(text.partition("Left to do")[2].split())
        for name in re.findall(r"`snapshot delete --name (\S+)`", ending) if clears else []:
            deletion = self.user.run("snapshot", "delete", "--name", name, "--yes")
            assert deletion.returncode == 0, deletion.stdout + deletion.stderr
        for node in self.loss.survivors if clears else []:
            assert not [it for it in node.rest("GET", "/storage_service/snapshots") if it["key"].startswith("group0-before")]
        return ending
