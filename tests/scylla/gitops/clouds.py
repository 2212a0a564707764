"""Stories of the operator's chart where a cloud or a distribution has rules of its own."""
import json

from plane import CHART
from release import CONFIGURATIONS
from sandbox import Sandbox

OF_AKS = {"key": "kubernetes.azure.com/managedby", "operator": "NotIn", "values": ["aks"]}


def chart_upgrades_after_aks_has_edited_it(box: Sandbox) -> None:
    """AKS extends each selector as a field manager of its own, with which Helm 4 would be in conflict."""
    values = f"crd.install=false,admissionPolicy.enabled=false,watchNamespaces={{{box.name}}},evictionWebhook.enabled=true,evictionWebhook.guardMembers=true"
    upgrade = ["helm4", "upgrade", "--install", "aks", str(CHART), "-n", box.name, "--set", values]
    box.plane.run(*upgrade)

    name = f"{box.name}-aks"
    for position in 0, 1:
        edit = [{"op": "add", "path": f"/webhooks/{position}/namespaceSelector/matchExpressions/-", "value": OF_AKS}]
        box.plane.run("kubectl", "patch", "validatingwebhookconfiguration", name, "--field-manager=admissionsenforcer", "--type=json", "-p", json.dumps(edit))

    box.plane.run(*upgrade, "--set", "evictionWebhook.failurePolicy=Fail")
    found = box.plane.call("GET", f"{CONFIGURATIONS}/{name}")
    assert found["webhooks"][0]["failurePolicy"] == "Fail" and found["metadata"]["annotations"]["admissions.enforcer/disabled"] == "true"


def chart_leaves_the_user_to_openshift(box: Sandbox) -> None:
    template = ["helm", "template", str(CHART), "--show-only", "templates/deployment.yaml"]

    assert "runAsUser" in box.plane.run(*template)
    assert "runAsUser" not in box.plane.run(*template, "--api-versions", "security.openshift.io/v1")


STORIES = [chart_upgrades_after_aks_has_edited_it, chart_leaves_the_user_to_openshift]
