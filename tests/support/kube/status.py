"""Reads the status of a Group0Upgrade."""
import json

from support.kube.plane import Json


def journal_of(status: Json) -> Json:
    """The operator stores its journal as one value."""
    journal: Json = json.loads(status.get("journal", {}).get("packed", "{}"))
    return journal
