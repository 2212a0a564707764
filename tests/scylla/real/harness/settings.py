"""Everything in which a test node differs from the scylla.yaml that its server ships."""
import json
import re
from pathlib import Path
from typing import Any

# What two cores need. The third node gets two shards.
SMALL = {"num_tokens": 8, "tablets_initial_scale_factor": 1}
OPTIONS = ("--overprovisioned --developer-mode 1 --task-quota-ms 20 --unsafe-bypass-fsync 1 --kernel-page-cache 1 "
           "--max-networking-io-control-blocks 200 --blocked-reactor-notify-ms 100000")

TABLETS_MODE = "tablets_mode_for_new_keyspaces"

# What a test is about. Tests also set the keys of the procedure that they follow.
ON_GOSSIP = {"force_gossip_topology_changes": True, TABLETS_MODE: "disabled"}
WITHOUT_RAFT = {"consistent_cluster_management": False}
ABORTING = {"abort_on_internal_error": True}
WITHOUT_HINTS = {"hinted_handoff_enabled": False}
NEVER_JOINING = {"error_injections_at_startup": ["crash_before_group0_join"]}


def authenticated(role: str, salted_password: str) -> dict[str, Any]:
    return {"authenticator": "PasswordAuthenticator", "authorizer": "CassandraAuthorizer",
            "auth_superuser_name": role, "auth_superuser_salted_password": salted_password}


def encrypted(certificate: Path) -> dict[str, Any]:
    return {"client_encryption_options": {"enabled": True, "certificate": str(certificate), "keyfile": str(certificate.with_suffix(".key"))}}


def placed(address: str, seed: str, data: Path) -> dict[str, Any]:
    """Addresses, folders and snitch."""
    return {"listen_address": address, "rpc_address": address, "seeds": seed, "workdir": str(data),
            "endpoint_snitch": "GossipingPropertyFileSnitch"}


def options(number: int, shard_mebibytes: int) -> str:
    shards = 2 if number == 3 else 1
    return f"--smp {shards} --memory {shards * shard_mebibytes}M {OPTIONS}"


def shipped(program: str) -> Path:
    """Finds the file of a program that lies in its source tree, or in an unpacked package."""
    places = (folder / name / "scylla.yaml" for folder in Path(program).parents for name in ("conf", "etc/scylla"))
    if found := next(filter(Path.exists, places), None):
        return found
    raise FileNotFoundError(f"{program} has no conf/scylla.yaml beside it or above it. Copy the one of its release there.")


def text(program: str, changes: dict[str, Any]) -> str:
    original, changes = shipped(program).read_text(), dict(changes)

    # Before 2025.1, another key switches the tablets.
    if TABLETS_MODE in changes and re.search("^enable_tablets:", original, re.MULTILINE):
        changes["enable_tablets"] = changes.pop(TABLETS_MODE) != "disabled"
    return changed(original, changes)


def changed(result: str, changes: dict[str, Any]) -> str:
    for key, value in changes.items():
        line, found = f"{key}: {json.dumps(value)}", re.search(rf"^(?: *- )?({key}:.*)", result, re.MULTILINE)
        result = result[:found.start(1)] + line + result[found.end():] if found else f"{result}\n{line}\n"
    return result
