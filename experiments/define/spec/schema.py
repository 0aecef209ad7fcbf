"""The JSON Schema of experiment files, from the same models that read them."""

import re
from collections.abc import Iterable
from copy import deepcopy
from typing import Any

from splitbrain.actors.systems import SYSTEMS
from splitbrain.chaos.faults import FAULTS
from splitbrain.experiments.define.spec import mixes
from splitbrain.experiments.define.spec.models import file_model
from splitbrain.experiments.define.spec.overrides import REPLACE
from splitbrain.experiments.define.spec.short_forms import WORKLOAD_ALIASES, bare_key, has_two_ends
from splitbrain.experiments.measure.workloads import WORKLOADS

DIALECT = "https://json-schema.org/draft/2020-12/schema"
NULL = {"type": "null"}


def json_schema() -> dict[str, Any]:
    """The schema. It accepts a little more than the reader, because checks across parts of a file are left out."""
    schema = deepcopy(file_model().model_json_schema())  # its parts are shared with the models
    properties = schema["properties"]
    properties["extends"] = {"type": "string", "description": "a file that this one overrides"}
    overrides = {"type": "object", "description": "dotted paths, or nested mappings, and their values"}
    properties["variants"] = {
        "type": "object",
        "additionalProperties": {"anyOf": [overrides, NULL]},
        "description": "ways to run the same file, each with the values that it sets",
    }
    base = {"type": "string", "description": "common, thorough, or a file with scenarios"}
    properties["scenarios"] = {
        "anyOf": [
            base,
            {
                "type": "object",
                "properties": {
                    "extends": base,
                    "longest_wait": {"type": "string"},
                    "max_places": {"type": ["integer", "null", "array", "object"], "minimum": 1},  # or a scenario
                },
                "additionalProperties": {"anyOf": [{"type": "array"}, overrides, NULL]},
            },
            NULL,
        ],
        "description": "what happens to each variant: names, each with its steps or the values that it sets",
    }
    properties["matrix"] = {
        "type": "object",
        "additionalProperties": {"type": "array", "minItems": 1},
        "description": "dotted paths with the values that they take; every combination is run",
    }
    properties["system"] = _or_a_name(properties["system"], SYSTEMS)
    properties["workload"]["oneOf"].append({"enum": [*WORKLOADS, *WORKLOAD_ALIASES]})
    if mixes.names():
        properties["chaos"]["oneOf"].append({"enum": mixes.names()})
    _allow_short_forms(schema)
    for part in (*properties.values(), *schema["$defs"].values()):
        _allow_overrides(part)
    schema["title"] = "A splitbrain experiment"
    schema["$schema"] = DIALECT
    # A required key may be set in the file that this one extends, or in each of its variants.
    del schema["required"]
    schema["anyOf"] = [{"required": ["name"]}, {"required": ["extends"]}]
    return schema


def _allow_short_forms(schema: dict[str, Any]) -> None:
    """Add what `short_forms` expands."""
    parts = schema["$defs"]
    schema["properties"]["chaos"]["oneOf"].append({"type": "string", "pattern": r"\.ya?ml$"})
    for name in ("ClusterFile", "Service"):
        parts[name]["properties"]["regions"]["anyOf"].append({"type": "array", "items": {"type": "string"}})
    for name in ("Workload", "NamedWorkload"):
        workloads = parts[name]["properties"]
        workloads |= {alias: deepcopy(workloads[workload]) for alias, workload in WORKLOAD_ALIASES.items()}
    for fault in FAULTS:
        written = parts["Step"]["properties"][fault]
        forms = written.get("oneOf", [written])[-1]["anyOf"]
        settings = parts[forms[0]["$ref"].rpartition("/")[2]]
        keys = settings["properties"]
        if key := bare_key(fault):
            forms += [keys[name] for name in (key, "between") if name in keys]
        if has_two_ends(fault):
            keys["between"] = {"type": "array", "items": keys["nodes"], "minItems": 2, "maxItems": 2}
            settings["required"].remove("nodes")
            settings["oneOf"] = [{"required": ["nodes"]}, {"required": ["between"]}]


def _allow_overrides(schema: Any) -> None:
    """Let all mappings in a schema take `$replace`, and those of names null, as a file with `extends` may write."""
    if not isinstance(schema, dict):
        return
    entry = schema.get("additionalProperties")
    for inner in (entry, *schema.get("properties", {}).values(), *schema.get("anyOf", ()), *schema.get("oneOf", ())):
        _allow_overrides(inner)
    if schema.get("type") == "object":
        replace = {"type": "object", "description": "in an override: replaces the mapping instead of merging with it"}
        schema["patternProperties"] = schema.get("patternProperties", {}) | {f"^{re.escape(REPLACE)}$": replace}
    if isinstance(entry, dict) and NULL not in entry.get("anyOf", ()):
        schema["additionalProperties"] = {"anyOf": [entry, NULL]}


def _or_a_name(schema: dict[str, Any], names: Iterable[str]) -> dict[str, Any]:
    """Extend a schema to accept just the name of a choice: `system: raft`."""
    return {"anyOf": [{"$ref": schema.pop("$ref")}, {"enum": list(names)}], **schema}
