"""A valid step for each fault. `explain` shows it, and hints take the values that a wrong step lacks from it."""

from typing import Any

from splitbrain.chaos.faults import FAULTS
from splitbrain.experiments.define.spec.fields import settings_model
from splitbrain.experiments.define.spec.file_model import Field, fields_of
from splitbrain.experiments.define.spec.short_forms import bare_key

_BY_KEY: dict[str, Any] = {
    "nodes": "n1",
    "isolate": "n1",
    "sender": "n1",
    "to": "n2",
    "region": "us-east-1",
    "voters": ["n1", "n2"],
    "message": "AppendEntries",
    "messages": 100,
    "function": "read",
    "factor": 3,
    "ppm": 1000,
    "point": "slow-path",
    "run": "sync",
}
"""Any other key has the example of its unit."""
_BY_FAULT: dict[str, dict[str, Any]] = {
    "configure": {"setting": "batch", "to": 16},
    "replace_node": {"by": "n3"},
    "rolling_restart": {"nodes": "all"},
    "upgrade": {"to": 2},
}


def keys_of_fault(fault: str) -> dict[str, Field]:
    """A fault's settings, by their keys in a file."""
    return {field.name: field for field in fields_of(settings_model(FAULTS[fault])).values()}


def sample_step(fault: str) -> dict[str, Any]:
    """A step with the settings that a fault needs."""
    kind, values = FAULTS[fault], _BY_KEY | _BY_FAULT.get(fault, {})
    settings = {
        key: values.get(key) or field.kind.schema({})["examples"][0]
        for key, field in keys_of_fault(fault).items()
        if field.key.is_required or key == bare_key(fault)
    }
    during = {"during": {"call": "write"}} if fault == "failed_call" else {}
    lasts = not (kind.is_momentary or kind.ends_with_its_moves or kind.stays)
    return {"at": "5s", fault: settings} | during | ({"for": "5s"} if lasts else {})
