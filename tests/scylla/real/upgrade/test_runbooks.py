"""Runs the commands of the runbooks for servers, as their pages have them."""
import json
import os
import re
import subprocess

from scylla.qualify.catalogue import Job, Next, qualifies
from scylla.real.harness import apt, upgrade
from scylla.real.harness.marks import needs_new
from scylla.real.harness.runbooks import commands
from support.hosts.packages import follow_key_advice


@qualifies(Job.ROLL, "5.4", further=Next.SERIES)
@needs_new
def test_runbooks(user):
    """They upgrade 5.4 to 6.0, roll back, and recover."""
    first, cluster = upgrade.found_without_raft(user, 3, has_tls=False), user.cluster
    cluster.replicate_roles()
    release = apt.publish(user, user.programs.new)
    apt.use_apt(user)
    options = [it.split() for it in " ".join(user.command("", hosts=[first])).split(" --")[1:]]
    contexts = cluster.folder / "contexts.yaml"
    contexts.write_text(json.dumps({"contexts": {"prod": {it[0]: [*it, True][1] for it in options}}}))
    environment = os.environ | {"GROUP0_CONTEXTS": str(contexts), "PATH": f"{user.programs.binaries}:{os.environ['PATH']}"}

    def run(line, code=0):
        user.say(f"$ {line}")
        result = subprocess.run(["sh", "-c", line], input="yes\n", cwd=cluster.folder, env=environment, text=True, stdout=subprocess.PIPE, check=False)
        user.say(result.stdout)
        assert result.returncode == code
        return result.stdout

    check, plan, most, *rest = commands("upgrade")
    run(check, 1)
    back = [it for it in commands("rollback") if "# after roll" not in it]
    repository, advice = cluster.folder / "apt", re.findall(r"(?m)^ +(gpg .*)", run(plan, 1))
    for node in cluster.nodes:
        node.run(follow_key_advice(repository, release, advice))
    for line in plan, most:
        run(line)
    gone = repository.rename(cluster.folder / "gone")
    for line in back:
        run(line)
    gone.rename(repository)
    for line in most, *rest:
        run(line)

    lost = ",".join(it.rest("GET", "/storage_service/hostid/local") for it in cluster.nodes[1:])
    for node in cluster.nodes[1:]:
        node.switch_off()
    user.expect(1, "NoAnswer", "QuorumLost")
    find, plan, recover, verify = (re.sub("HOST_ID[,A-Z_]*", lost, line) for line in commands("recover"))
    run(find, 2)
    run(plan)

    # No node is added, so a keyspace has more replicas than nodes.
    assert "NOT complete" in run(f"{recover} --shrink", 2)
    assert re.findall(r"(?m)^problem (\w+)", run(verify, 1)) == ["TooFewNodes"]
