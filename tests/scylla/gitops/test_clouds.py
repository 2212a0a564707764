"""Tests the operator's chart where a cloud or a distribution has rules of its own."""
import json

from scylla.gitops.release import CONFIGURATIONS
from support.kube.plane import CHART, Json

OF_AKS = {"key": "kubernetes.azure.com/managedby", "operator": "NotIn", "values": ["aks"]}


def test_chart_upgrades_after_aks_has_edited_it(box):
    """AKS extends each selector as a field manager of its own, with which Helm 4 would be in conflict."""
    values = f"crd.install=false,admissionPolicy.enabled=false,watchNamespaces={{{box.name}}}"
    upgrade = ["helm4", "upgrade", "--install", "aks", str(CHART), "-n", box.name, "--set", values]
    box.plane.run(*upgrade)

    name = f"{box.name}-aks"
    edit = [{"op": "add", "path": "/webhooks/0/namespaceSelector/matchExpressions/-", "value": OF_AKS}]
    box.plane.run("kubectl", "patch", "validatingwebhookconfiguration", name, "--field-manager=admissionsenforcer", "--type=json", "-p", json.dumps(edit))

    box.plane.run(*upgrade, "--set", "log=debug")
    found = box.plane.call("GET", f"{CONFIGURATIONS}/{name}")
    assert OF_AKS in found["webhooks"][0]["namespaceSelector"]["matchExpressions"]
    assert found["metadata"]["annotations"]["admissions.enforcer/disabled"] == "true"


def test_chart_upgrades_after_the_operator_has_registered(box):
    """The operator's part of the webhook outlasts an upgrade, and is in no conflict with the chart."""
    for helm in "helm", "helm4":
        name = f"{box.name}-{helm}"
        upgrade = [helm, "upgrade", "--install", helm, str(CHART), "-n", box.name, "--set", f"crd.install=false,watchNamespaces={{{box.name}}}"]
        box.plane.run(*upgrade)

        def webhook(name: str = name) -> Json:
            return dict(box.plane.call("GET", f"{CONFIGURATIONS}/{name}")["webhooks"][0])

        assert "rules" not in webhook(), "the webhook gets requests before an operator has run"
        operator = box.spawn([box.plane.program, "run", "--namespace", box.name, "--lease-namespace", box.name, "--http-address", f"{box.net}.252:8080",
                              "--webhook", name, "--webhook-address", f"{box.net}.252:8443"], box.log)
        box.until("the rule", lambda: "rules" in webhook())
        operator.kill()
        operator.wait()

        registered = webhook()
        box.plane.run(*upgrade, "--set", "log=debug")
        assert webhook() == registered


def test_chart_leaves_the_user_to_openshift(box):
    template = ["helm", "template", str(CHART), "--set", "watchNamespaces={*}", "--show-only", "templates/deployment.yaml"]

    assert "runAsUser" in box.plane.run(*template)
    assert "runAsUser" not in box.plane.run(*template, "--api-versions", "security.openshift.io/v1")
