"""The scenario that ScyllaDB runs, too, and the rollout of a bad image."""
from kubernetes.e2e.kind import run, second_name
from kubernetes.e2e.lifecycle import Administrator
from kubernetes.e2e.node.cluster import CLIENT, SUPERVISED


def test_lifecycle(cluster, operator_program):
    cluster.install()
    cluster.begin(SUPERVISED)
    repository = second_name(cluster.of_pod("db-0", "spec.containers[0].image")).rpartition(":")[0]

    Administrator(operator_program, cluster.namespace, "demo", patience=300).live(
        set_image=lambda: cluster.cluster_chart("--reuse-values", "--set", f"image.repository={repository}"),
        scale=lambda count: cluster.cluster_chart("--reuse-values", "--set", f"replicas={count}"))

    print(cluster.kubectl("exec", "client", "--", CLIENT, "check", "--nodes", cluster.contact_points()))


def test_bad_image(cluster, operator_program):
    """The rollout halts at its first pod, and `helm rollback` restarts only that one."""
    administrator = Administrator(operator_program, cluster.namespace, "demo", patience=300)
    cluster.install()
    cluster.begin()
    cluster.complete()
    before = administrator.pod_uids()

    cluster.cluster_chart("--set", "image.tag=absent", "--set", "image.pullPolicy=Never")
    administrator.await_status("the halt", lambda status: status.get("blockedBy") == "RolloutHalted")
    assert "db-2" in administrator.group0("status")[1]

    run("helm", "rollback", "db", "--namespace", cluster.namespace)
    administrator.await_whole(3)
    assert len(before - administrator.pod_uids()) == 1
    cluster.verify(faults=2)
