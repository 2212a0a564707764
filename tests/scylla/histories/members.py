"""Members come and go in a history. The person cures each fault with the command that the status prints."""
import json
import re
import shlex

from scylla.histories.history import FOUNDERS, RACK


class Members:
    def __init__(self, player):
        self.player, self.stage = player, player.stage
        self.replicas, self.has_rack, self.listed = FOUNDERS, False, ["db"]
        # The node whose data is lost or whose claim is deleted. A second one would need a recovery.
        self.damaged = None

    def wanted(self):
        return [*range(self.replicas), *[FOUNDERS] * self.has_rack]

    def pod(self, number):
        return f"{RACK}-0" if self.has_rack and number == FOUNDERS else f"db-{number}"

    def happen(self, kind, argument):
        player, stage = self.player, self.stage
        match kind:
            case "ScaleUp" if not self.has_rack:
                self.replicas = FOUNDERS + 1
                player.sync()
            case "AddRack" if self.replicas == FOUNDERS and not stage.is_member(FOUNDERS) and not self.has_claim(FOUNDERS):
                self.has_rack = True
                player.sync()
            case "ScaleDown":
                self.retire_fourth_node()
            case "Decommission":
                self.decommission()
            case "Shrink" if argument < self.replicas:
                self.scale(self.replicas - argument)
            case "LoseVolume" if self.damaged is None and stage.serves(argument):
                self.damaged = argument
                stage.lose_data(argument)
                stage.kubectl("annotate", f"pvc/data-db-{argument}", "group0.dev/allow-member-loss=true")
                self.delete_claim(argument)
                player.delete(argument)
            case "DeleteClaim" if self.damaged is None and self.delete_claim(argument):
                self.damaged = argument

    def has_claim(self, number):
        return bool(self.stage.kubectl("get", f"pvc/data-{self.pod(number)}", "--ignore-not-found", "-o", "name"))

    def attempt(self, *words):
        """Returns whether the guard has let this request pass."""
        refusal = self.stage.refusal(*words)
        assert not refusal or "allow-member-loss" in refusal, refusal
        self.stage.say(f"{' '.join(words)}: {refusal or 'done'}")
        return not refusal

    def delete_claim(self, number):
        return self.attempt("delete", f"pvc/data-{self.pod(number)}", "--wait=false", "--ignore-not-found")

    def scale(self, replicas, name="db"):
        leaving = range(replicas, self.replicas) if name == "db" else [FOUNDERS]
        pods = {pod.uid for number, pod in self.player.referee.pods.items() if number in leaving}

        self.player.referee.excused |= pods
        has_passed = self.attempt("scale", f"statefulset/{name}", f"--replicas={replicas}")
        if not has_passed:
            self.player.referee.excused -= pods
        elif name == "db":
            self.replicas = replicas
        return has_passed

    def decommission(self):
        may_leave = all(map(self.stage.serves, range(FOUNDERS + 1)))
        if may_leave:
            self.stage.decommission(FOUNDERS)
        return may_leave

    def retire_fourth_node(self):
        """Follows the runbook, which says that the guard can refuse for a few more seconds."""
        if FOUNDERS not in self.wanted() or (self.stage.is_member(FOUNDERS) and not self.decommission()):
            return

        self.player.until("the scale-down", lambda: self.scale(0, RACK) if self.has_rack else self.scale(FOUNDERS))
        self.delete_claim(FOUNDERS)
        if self.has_rack:
            self.has_rack, self.listed = False, ["db"]
            self.player.until("a shorter list", self.write_list)
            self.stage.kubectl("delete", f"statefulset/{RACK}")

    def write_list(self):
        patch = json.dumps({"spec": {"clusterRef": {"statefulSets": self.listed}}})
        return not self.stage.refusal("patch", "group0upgrade/db", "--type=merge", "-p", patch)

    def is_listed(self):
        return not self.has_rack or RACK in self.listed

    def is_sound(self, status):
        reasons = {it["reason"] for it in status.get("conditions", [])}

        return self.is_listed() and self.replicas >= FOUNDERS and all(map(self.stage.serves, self.wanted())) and not reasons & {"MemberWithoutPod", "EmptyVolume"}

    def cure(self, status):
        """Returns the step that the person has taken, if the status prints one."""
        texts = "\n".join([status.get("message", ""), *(it["message"] for it in status.get("conditions", []))])
        members = FOUNDERS + (self.stage.is_member(FOUNDERS) and not self.has_rack)

        retries = [due for due in status.get("recovery", {}).get("due", []) if due["kind"] == "RetryReplacement"]
        if "status.recovery.due" in texts and retries:
            self.player.referee.excused.add(self.player.referee.pods[self.damaged].uid)
            self.attempt(*shlex.split(retries[0]["command"])[1:])
            return "retry the replacement"
        if re.search("[Rr]aise (replicas|it) again", texts) and self.replicas < members:
            self.scale(members)
            return "raise replicas"
        if patch := re.search(r"kubectl patch -n \S+ (group0upgrade/db --type=json .*')", texts):
            if not self.stage.refusal("patch", *shlex.split(patch[1])):
                self.listed = ["db", RACK]
            return "list the rack"
        if not self.is_listed() and not self.stage.is_member(FOUNDERS) and status.get("phase") == "Complete":
            # The operator knows nothing of a rack whose pod has never run. The runbook lists it first.
            self.listed = ["db", RACK]
            self.player.until("a longer list", self.write_list)
            return "list the rack"
        if re.search(rf"kubectl delete -n \S+ pvc/data-{self.pod(FOUNDERS)} ", texts):
            self.delete_claim(FOUNDERS)
            self.player.delete(FOUNDERS)
            return "delete the former claim"
        if "db-parallel.yaml" in texts and self.player.policy != "Parallel":
            self.player.set_policy("Parallel")
            return "recreate the StatefulSet"
        if (claim := re.search(r"data-db-(\d) is being deleted", texts)) and all(map(self.stage.serves, self.wanted())):
            self.keep_volume(int(claim[1]))
            return "keep the volume"

        if (lost := re.search(r"--lost (db-\d|[0-9a-f-]{36})", texts)) and self.damaged is not None:
            if others := [it for it in self.wanted() if it != self.damaged and self.stage.is_member(it) and not self.stage.serves(it)]:
                self.player.set_policy("Parallel")
                self.player.delete(others[0])
                return "start another node"

            self.player.referee.excused.add(self.player.referee.pods[self.damaged].uid)
            if "db-parallel.yaml" in self.stage.recover("--lost", lost[1], "--yes"):
                self.player.set_policy("Parallel")
            return "replace the node"
        return None

    def keep_volume(self, number):
        """The steps of the manual for a claim that is being deleted."""
        kubectl, claim = self.stage.kubectl, f"pvc/data-db-{number}"
        volume = kubectl("get", claim, "-o", "jsonpath={.spec.volumeName}")

        self.player.has_overruled, self.damaged = True, None
        self.stage.patch(f"pv/{volume}", {"spec": {"persistentVolumeReclaimPolicy": "Retain"}})
        kubectl("delete", "statefulset/db", "--cascade=orphan")
        self.player.delete(number)
        kubectl("wait", "--for=delete", claim, "--timeout=120s")
        self.stage.patch(f"pv/{volume}", {"spec": {"claimRef": {"uid": None, "resourceVersion": None}}})
        self.player.sync()
