"""The StatefulSet that people write: the entry point of ScyllaDB's image, --seeds with pod 0, and Kubernetes' defaults."""
import json
import re
import subprocess
import tempfile

from kubernetes.e2e.kind import run, say
from kubernetes.e2e.scylla import drains, outages
from kubernetes.e2e.scylla.database import OPTIONS, SPREAD
from scylla.real.harness.cluster import until
from scylla.real.harness.loss import ROWS, exposure
from scylla.real.harness.settings import changed
from support.kube.status import journal_of
from support.paths import ROOT

# The place in the image of each file under dist/ in ScyllaDB's source. Housekeeping is left out, because it calls home.
ENTRY_POINT = {f"docker/{it}": f"/{it}" for it in (
    "docker-entrypoint.py", "scyllasetup.py", "commandlineparser.py", "etc/supervisord.conf", "etc/supervisord.conf.d/scylla-server.conf")} | {
    f"common/supervisor/{it}": f"/opt/scylladb/supervisor/{it}" for it in ("scylla-server.sh", "scylla_util.sh")}
# The seed, the order of the pods and the fence each end one run.
RUNS_MAX = 4
REPAIR = """from urllib.request import urlopen
api = "http://127.0.0.1:10000/storage_service/"
number = int(urlopen(api + "repair_async/system_auth", b"").read())
assert b"SUCCESSFUL" in urlopen(f"{api}repair_status?id={number}").read()"""
DOWN = """from urllib.request import urlopen
print(urlopen("http://127.0.0.1:10000/gossiper/endpoint/down/").read().decode())"""


def create(database, source):
    """With the `source` of ScyllaDB, the image need not have the entry point."""
    drains.routes(database, "replace")
    database.configure(changed(database.shipped(), {"endpoint_snitch": "GossipingPropertyFileSnitch"}))
    database.apply("apps/v1", "StatefulSet", "db", spec=template(database, source, seed="db-0.db"))
    database.ready()


def template(database, source, seed):
    """Creates what the StatefulSet needs, and returns its spec."""
    files = {"/etc/scylla/cassandra-rackdc.properties": "dc=dc\nrack=a\n"}
    files |= {place: (source / "dist" / name).read_text() for name, place in ENTRY_POINT.items() if source}
    database.apply("v1", "ConfigMap", "files", data={place.rpartition("/")[2]: text for place, text in files.items()})
    mounts = [{"name": "files", "mountPath": it, "subPath": it.rpartition("/")[2]} for it in files]
    mounts += [{"name": "data", "mountPath": "/var/lib/scylla"}, {"name": "settings", "mountPath": "/etc/scylla/scylla.yaml", "subPath": "scylla.yaml"}]
    container = {"name": "scylla", "image": database.image, "readinessProbe": {"tcpSocket": {"port": 9042}}, "volumeMounts": mounts,
                 "args": ["--seeds", f"{seed}.{database.namespace}.svc.cluster.local", "--smp", "1", *OPTIONS.split()]}
    volumes = [{"name": "settings", "configMap": {"name": "scylla-config"}}, {"name": "files", "configMap": {"name": "files", "defaultMode": 0o755}}]
    labels = {"app": "scylla"}
    claim = {"metadata": {"name": "data"}, "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}}
    database.apply("v1", "Service", "db", spec={"clusterIP": "None", "selector": labels})
    return {
        "replicas": len(database.pods), "serviceName": "db", "selector": {"matchLabels": labels}, "volumeClaimTemplates": [claim],
        "template": {"metadata": {"labels": labels}, "spec": {"affinity": SPREAD, "containers": [container], "volumes": volumes}}}


def health(database, *options):
    line = [database.plugin[0], "health", "--namespace", database.namespace, *database.access, *options]
    return " ".join(subprocess.run(line, capture_output=True, text=True).stdout.split())


def protect_logins(database, statement):
    """Follows the finding of a release before 6.0. Its `nodetool repair` needs Java, and sends this request."""
    with database.client() as client:
        client.cql(statement)
    for pod in database.pods:
        database.inside(pod, f"python3 -c '{REPAIR}'")
    until("safe logins", lambda: ": healthy" in (it := health(database)) and "system_auth" not in it, 120)


def read(database):
    """`health` reads the pods as they are, names the permission that it lacks, and sees a crash."""
    screen = until("a healthy cluster", lambda: ": healthy" in (it := health(database)) and it, 180)
    say(screen)
    assert all(it in screen for it in ("RecoveryObstacle", "The seeds name db-0", "OrderedReady"))
    for statement in re.findall(r'ALTER KEYSPACE "?system_auth.*?;', screen):
        protect_logins(database, statement)
    until("the end of each relay", lambda: "relay" not in database.inside("db-0", "cat /proc/*/cmdline; true"), 30)
    database.kubectl("create", "role", "reader", "--verb=get,list,create", "--resource=statefulsets,pods,pods/portforward,secrets,services")
    database.kubectl("create", "rolebinding", "reader", "--role=reader", "--user=reader")
    assert "pods/exec" in health(database, "--as", "reader")
    database.inside("db-1", "echo 'SCYLLA_DOCKER_ARGS=--no-such-option' >/etc/scylla.d/z.conf; " + outages.CRASH)
    # An earlier login would audit itself on db-1, and that write would hold every barrier for an hour.
    for pod in "db-0", "db-2":
        until(f"{pod} to see db-1 down", lambda pod=pod: json.loads(database.inside(pod, f"python3 -c '{DOWN}'")), 120)
    say(until("the crash", lambda: "has crashed" in (it := health(database)) and it, 120))
    database.kubectl("delete", "pod", "db-1")
    until("a healthy cluster", lambda: ": healthy" in health(database), 300)


def recover(database):
    """The machines of the pods 0 and 1 are lost. The administrator runs only what is printed."""
    outages.lose_nodes(database, seconds=0)
    # A survivor that audits logins gets none before it has noticed the loss, so the connection to it is idle for 20 s.
    say(screen := health(database))
    assert "db-2 up" in screen and "A majority of the voters runs" not in screen
    until("the lost majority", lambda: "Only 1 of 3 voters" in health(database), 120)
    obey(database)
    verify(database)


def recover_alone(database):
    """No operator has ever known this cluster, because `create` makes no Group0Upgrade."""
    run("helm", "uninstall", "group0-operator", "-n", "group0-system", "--wait")
    run("kubectl", "delete", "crd", "group0upgrades.group0.dev")
    outages.lose_nodes(database)

    outages.recover(database, "--dry-run")
    assert subprocess.run(["kubectl", "get", "crd", "group0upgrades.group0.dev"], check=False).returncode, "a dry run installs no CRD"

    obey(database)
    verify(database)


def recover_emptied(database):
    """Only the volumes of the pods 0 and 1 are lost. The empty seed founds a second cluster, which pod 1 joins."""
    database.fill()
    hosts = []
    for pod in database.lost:
        with database.client(pod) as client:
            hosts += client.cql("SELECT host_id FROM system.local")[0]
    database.kubectl("delete", "--wait=false", *(f"pvc/data-{it}" for it in database.lost))
    database.kubectl("delete", "pod", "--grace-period=1", *database.lost)
    database.lost = hosts
    database.ready()
    say(until("the strangers", lambda: "Stranger" in (it := health(database)) and it, 180))
    assert "ANOTHER CLUSTER" in " ".join(obey(database).split())
    verify(database)


def obey(database):
    for _ in range(RUNS_MAX):
        code, text = outages.recover(database)
        if code == 0:
            return text
        assert code == 3 and outages.printed(text)
        for command in outages.printed(text):
            say(f"person: {command}")
            with tempfile.TemporaryDirectory() as folder:
                subprocess.run(["bash", "-c", command], cwd=folder, check=True)
    raise AssertionError(f"{RUNS_MAX} runs have not completed the recovery")


def await_peers(client, tables):
    """`health` allows a node that has just started some time until it sees the others."""
    until("all replicas", lambda: all("rows" in client.select(f"SELECT id FROM {table}", "ALL") for table in tables), 60)


def verify(database):
    database.ready()
    say(until("a healthy cluster", lambda: ": healthy" in (it := health(database)) and it, 180))
    loss, groups = journal_of(database.get("g0u/db")["status"])["databaseRecovery"]["loss"], set()
    for pod in database.pods:
        with database.client(pod) as client:
            await_peers(client, database.tokens)
            groups.add(client.cql("SELECT value FROM system.scylla_local WHERE key = 'raft_group0_id'")[0][0])
            assert len(database.pods) > 3 or len(client.cql("SELECT id FROM shop.rows")) == ROWS
            for table, before in database.tokens.items():
                promised = {key for key, token in before.items() if exposure(loss, table, token) != "LOST"}
                assert {key for key, in client.cql(f"SELECT id FROM {table}", "QUORUM")} == promised, table
                say(f"{pod} reads at QUORUM the {len(promised)} promised of {len(before)} rows of {table}")
    assert len(groups) == 1 and not database.get("networkpolicies")["items"]


def fix_addresses(database):
    """After the manifests for stable addresses, each node broadcasts the address of its Service."""
    database.kubectl("apply", "-f", ROOT / "examples/stable-addresses/services.yaml")
    database.kubectl("patch", "statefulset/db", "--patch-file", ROOT / "examples/stable-addresses/patch.yaml")
    for pod in database.pods:
        say(run(*database.plugin, "ok-to-stop", pod, "--wait", "10m", "--ignore-keyspace=single,ring"))
        database.kubectl("delete", "pod", pod)
        until("a healthy cluster", lambda: re.search(": healthy(?!.*NodeRestarting)", health(database)), 600)
    with database.client("db-0") as client:
        peers = {it for it, in client.cql("SELECT peer FROM system.peers")}
    assert peers == {database.get(f"service/{it}")["spec"]["clusterIP"] for it in database.pods[1:]}, peers
