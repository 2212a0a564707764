"""Test machines in namespaces. Each has an address, systemd, sshd, and the user `dba`, who needs sudo."""
import os
import shutil
import signal
import subprocess
import sys
import time
from pathlib import Path

PACKAGES = {"/usr/sbin/sshd": "openssh-server", "/lib/systemd/systemd": "systemd", "ssh": "openssh-client",
            "sudo": "sudo", "ip": "iproute2", "nft": "nftables", "nsenter": "util-linux", "pgrep": "procps"}
BOOT_SECONDS = 120


def output(*command: str | Path) -> str:
    result = subprocess.run(command, capture_output=True, text=True, stdin=subprocess.DEVNULL, check=False)
    assert result.returncode == 0, f"{command}\n{result.stdout}{result.stderr}"
    return result.stdout


def own_cgroup() -> Path | None:
    mounts = [line.split() for line in Path("/proc/mounts").read_text().splitlines()]
    own = Path("/proc/self/cgroup").read_text().rpartition("0::/")[2].strip()
    return next((Path(it[1]) / own for it in mounts if it[2] == "cgroup2" and os.access(it[1], os.W_OK)), None)


def lacking() -> str | None:
    """Says why no machine can start here."""
    if os.geteuid() != 0:
        return "test machines need root"
    if missing := [package for program, package in PACKAGES.items() if not shutil.which(program)]:
        return f"test machines need the packages {' '.join(missing)}"
    if not own_cgroup() or subprocess.run(["unshare", "--net", "--mount", "true"], check=False).returncode:
        return "systemd cannot run here: it needs namespaces, and a writable cgroup2"
    return None


def isolate() -> None:
    """Starts this program anew in namespaces of its own. No packet leaves them, and no process outlives them."""
    if "GROUP0_ISOLATED" not in os.environ:
        # The shell is the first process, which must collect orphans.
        unshare = ["unshare", "--net", "--pid", "--mount-proc", "--kill-child", "sh", "-c", '"$@"; exit', "sh"]
        os.execvpe("unshare", [*unshare, sys.executable, "-B", *sys.argv], os.environ | {"GROUP0_ISOLATED": "1"})
    output("ip", "link", "set", "lo", "up")


class Network:
    """A switch with machines. The caller is the administrator, at `net`.250. Call `isolate` first."""

    def __init__(self, folder: Path, number: int) -> None:
        assert "GROUP0_ISOLATED" in os.environ
        self.folder, self.net, self.bridge = folder, f"198.18.{number}", f"net{number}"
        self.machines: list[Machine] = []
        self.ssh_config = folder / "ssh_config"
        self.ssh = ["--ssh", "--ssh-config", str(self.ssh_config)]
        folder.chmod(0o755)
        output("ip", "link", "add", self.bridge, "address", f"02:00:00:00:{number:02x}:fa", "up", "type", "bridge")
        output("ip", "address", "add", f"{self.net}.250/24", "dev", self.bridge)
        output("ssh-keygen", "-t", "ed25519", "-N", "", "-f", folder / "key")
        self.ssh_config.write_text(f"Host *\nUser dba\nIdentityFile {folder}/key\nUserKnownHostsFile {folder}/known_hosts\n")

    def configure_ssh(self, text: str) -> None:
        """Adds settings that win over the earlier ones."""
        self.ssh_config.write_text(f"{text}\n{self.ssh_config.read_text()}")

    def behind_jump_host(self) -> "Machine":
        """Closes all present machines to the administrator, and returns the one that leads to them."""
        for machine in self.machines:
            machine.drop("1-65535")
        jump = Machine(self, 249)
        self.configure_ssh(f"Host * !{jump.address}\nProxyJump {jump.address}")
        return jump

    def close(self) -> None:
        for machine in self.machines:
            machine.switch_off()


class Machine:
    """Its `folder` is its /etc/scylla, and has its journal in the file `log`."""

    def __init__(self, network: Network, number: int) -> None:
        self.network, self.address, self.folder = network, f"{network.net}.{number}", network.folder / f"node{number}"
        self.folder.mkdir()
        output("ssh-keygen", "-t", "ed25519", "-N", "", "-f", self.folder / "host-key")
        self.make_known(self.address)
        parent = own_cgroup()
        assert parent, lacking()
        self.cgroup = parent / f"group0-test-{os.urandom(6).hex()}"
        self.cgroup.mkdir()
        start = 'echo $$ >"$0/cgroup.procs" && exec unshare --net --pid --uts --ipc --cgroup --mount-proc --kill-child "$@"'
        with open(self.folder / "console", "ab") as console:
            self.power = subprocess.Popen(["sh", "-c", start, self.cgroup, Path(__file__).with_name("boot"), self.folder],
                                          stdin=subprocess.DEVNULL, stdout=console, stderr=console, start_new_session=True)
        end = time.monotonic() + BOOT_SECONDS
        while "Server listening" not in self.log():
            assert self.is_on() and time.monotonic() < end, f"systemd does not start: {(self.folder / 'console').read_text()}"
            time.sleep(0.05)
        self.pid = output("pgrep", "-P", str(self.power.pid)).strip()
        network.machines.append(self)
        output("ip", "link", "add", f"{network.bridge}-{number}", "master", network.bridge, "up",
               "type", "veth", "peer", "eth0", "netns", self.pid)
        self.run(f"ip link set lo up; ip address add {self.address}/24 dev eth0; ip link set eth0 up")

    def make_known(self, name: str) -> None:
        with open(self.network.folder / "known_hosts", "a") as known:
            known.write(f"{name} {(self.folder / 'host-key.pub').read_text()}")

    def log(self) -> str:
        return (self.folder / "log").read_text(errors="replace") if (self.folder / "log").exists() else ""

    def is_on(self) -> bool:
        return self.power.poll() is None

    def inside(self, *command: str) -> list[str]:
        """Returns a command line that runs as root on this machine."""
        return ["nsenter", "--target", self.pid, "--net", "--pid", "--mount", "--uts", "--ipc", *command]

    def run(self, script: str) -> str:
        return output(*self.inside("sh", "-ec", script))

    def install(self, program: str | Path, options: str) -> None:
        """Chooses what the service scylla-server runs."""
        (self.folder / "service").write_text(f"PROGRAM='{program}'\nOPTIONS='{options}'\n")

    def configure_sshd(self, line: str) -> None:
        self.run(f"echo '{line}' >>/etc/ssh/sshd_config; systemctl restart ssh")

    def drop(self, ports: str) -> None:
        """Drops the administrator's packets to these ports."""
        rule = f"ip saddr {self.network.net}.250 tcp dport {ports} drop"
        self.run(f"nft 'table ip wall {{ chain input {{ type filter hook input priority 0; {rule}; }}; }}'")

    def forward(self, port: int) -> None:
        """Offers a port of 127.0.0.1 to the network."""
        rule = f"tcp dport {port} dnat to 127.0.0.1"
        self.run(f"nft 'table ip door {{ chain early {{ type nat hook prerouting priority -100; {rule}; }}; }}'")

    def reset_firewall(self) -> None:
        self.run("nft flush ruleset")

    def switch_off(self) -> None:
        if self.is_on():
            os.kill(int(self.pid), signal.SIGKILL)
            self.power.wait()
            for folder, _, _ in os.walk(self.cgroup, topdown=False):
                os.rmdir(folder)
