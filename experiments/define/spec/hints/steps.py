"""Rewrites a guessed step: finds its fault by name, and gives each of its values to the setting that can take it."""

import re
from typing import Any

from splitbrain.chaos.faults import FAULTS
from splitbrain.experiments.define.spec.file_model import Field, fields_of
from splitbrain.experiments.define.spec.hints.samples import keys_of_fault, sample_step
from splitbrain.experiments.define.spec.hints.values import flow, spellings, unit_in
from splitbrain.experiments.define.spec.kinds import Mistake
from splitbrain.experiments.define.spec.messages import HEALING, STEP_SYNONYMS
from splitbrain.experiments.define.spec.schedule import BLOCKS, step_model
from splitbrain.experiments.define.spec.schedule_checks import STARTS
from splitbrain.experiments.define.spec.short_forms import has_two_ends
from splitbrain.experiments.text.near_words import meanings, parts_of, same_or_mistyped

NAMING = ("type", "kind", "action", "fault", "event", "do", "inject")  # keys whose value other tools take as a name
MOST_FOLLOWERS = 9  # that a suggested step lists
_ONE_END = {"node", "server", "target", "region", "role", "host", "replica", "who", "on", "from", "src", "source", "a"}
_OTHER_END = {"to", "dst", "destination", "peer", "b"}
_BOTH_ENDS = {"between", "link", "group", "side", "partition", "split"}
_ONE_WAY = re.compile("one.?way|asymmetric")
_SLOW = "slow slowdown latency delay lag stall degrade degraded"
_DOWN = "down outage fail failure crash kill loss lost"
_BY_WORDS = (
    ("slow_fsync", "disk fsync io storage", _SLOW),
    ("slow_cpu", "cpu"),
    ("wipe", "disk data", "loss lost lose wipe fail failure"),
    ("clock_drift", "drift"),
    ("clock_jump", "clock skew"),
    ("region_cut", "region zone dc datacenter", "cut partition isolate isolation"),
    ("region_outage", "region zone dc datacenter", _DOWN),
    ("restart_loop", "loop crashloop"),
    ("power_loss", "power"),
    ("loss", "packet packets message messages network link net", "loss drop lossy flaky"),
    ("flapping", "flap"),
    ("partition", "partition isolate split netsplit cut disconnect blackhole"),
    ("partition", "link network", _DOWN),
    ("delay", _SLOW),
    ("surge", "spike load traffic overload"),
    ("pause", "freeze hang gc suspend"),
    ("restart", "reboot"),
    ("bandwidth", "throttle"),
    ("crash", "down stop shutdown"),
)
"""A guessed name means the first fault for which it has a word of each group."""
_ROLES = ("leader", "follower", "followers")
_PLAIN = f"{_SLOW} {_DOWN} node nodes server process network net link packet message one way oneway asymmetric"
_PLAIN += " brain spike cut throttle limit time inject start add"
"""Words that may accompany any fault's name."""


def fault_meant(word: str) -> str | None:
    """The fault that a name means, if there is just one. An unknown word may reverse it: stop_partition."""
    parts = set(parts_of(word))
    found = same_or_mistyped(word, FAULTS)
    if not found:
        for fault in _described(parts):
            words_of_fault: list[str] = []
            for name, *groups in _BY_WORDS:
                if name == fault:
                    words_of_fault += groups
            if parts <= set(parts_of(" ".join((fault, _PLAIN, *_ROLES, *words_of_fault)))):
                found.append(fault)
    return found[0] if len(found) == 1 and HEALING.isdisjoint(parts) else None


def _described(parts: set[str]) -> list[str]:
    described = [fault for fault, *groups in _BY_WORDS if all(parts.intersection(each.split()) for each in groups)]
    return described[:1] or [name for name in FAULTS if parts >= {*parts_of(name)}]


def rewritten(written: dict[str, Any], *, needs_start: bool) -> tuple[dict[str, Any], list[str]] | None:
    """A step as it was probably meant, and notes on what it adds.

    None if it names no single fault, or has a value that no key takes.
    """
    own = {field.name: field for field in fields_of(step_model()).values() if field.name not in FAULTS}
    rest = dict(written)
    if rest.keys() & {*BLOCKS, "with"} or (named := _take_fault(rest, own)) is None:
        return None
    fault, given = named
    step: dict[str, Any] = {}
    for key, value in rest.items():
        name = _step_key(key, rest, own)
        if name in own and name not in step:
            step[name] = next(iter(_accepted(own[name], value, key)), value)
        elif key == "jitter" and "every" in rest:
            step[key] = value
        else:
            given[key] = value
    for key, name in (("at", "at"), ("for", "for"), ("duration", "for"), ("until", "until")):
        if key in given and name not in step:
            step[name] = given.pop(key)
    if fault == "drop" and given.keys().isdisjoint(("message", "sender")):
        fault = "loss"
    if fault == "partition" and list(given) == ["region"]:
        fault = "region_cut"
    if given.get("nodes") in ("follower", "followers") and given.get("count") in range(1, MOST_FOLLOWERS + 1):
        given["nodes"] = ["follower"] * int(given.pop("count"))  # each word draws another server
    if "count" in given and given.get("nodes", "random") != "random":  # without the count it would hit them all
        return None
    if (found := _settings(fault, given)) is None:
        return None
    settings, notes = found
    if "for" in sample_step(fault) and step.keys().isdisjoint(("for", "until", "random")):
        notes.append("it lasts to the end of the run, unless you add for: 5s")
    if {"repeat", "every"} <= step.keys():
        notes += _explained({key: own[key] for key in ("repeat", "count")})
    if "at" in step and "every" in step:
        step["start"] = step.pop("at")
    start = {key: step.pop(key) for key in STARTS if key in step} or ({"at": "5s"} if needs_start else {})
    return start | {fault: settings} | step, notes


def _take_fault(step: dict[str, Any], own: dict[str, Field]) -> tuple[str, dict[str, Any]] | None:
    """Remove the key that names a step's fault. Returns the fault and its values; a bare one has the key ""."""
    words = {key: step[key] for key in NAMING if isinstance(step.get(key), str) and ".py" not in step[key]}
    words = words or {key: key for key in step if key in FAULTS and (key != "jitter" or "every" not in step)}
    words = words or {key: key for key in step if key not in own and fault_meant(key)}
    if len(words) != 1:
        return None
    ((key, word),) = words.items()
    value = step.pop(key)
    given = (
        dict(value) if isinstance(value, dict) else {} if key != word or value is None or value is True else {"": value}
    )
    if roles := [role for role in _ROLES if role in parts_of(word)]:
        given = {"nodes": roles[0]} | given
    if word == "isolate" and "" in given:
        given = {"isolate": value}
    if (fault := fault_meant(word)) is None:
        return None
    # A key may tell more than the name, as in slow: {disk: 5ms}.
    stated = "_".join([word, *(name for name in given if given[name] and name not in keys_of_fault(fault))])
    if (exact := next(iter(_described(set(parts_of(stated)))), "")) in (
        "slow_fsync",
        "slow_cpu",
        "wipe",
        "clock_drift",
    ):
        return exact, {name: inner for name, inner in given.items() if inner is not True}
    if _ONE_WAY.search(stated) and fault == "partition":
        given = {"direction": "out"} | {name: inner for name, inner in given.items() if not _ONE_WAY.search(name)}
    return fault, given


def _step_key(key: str, step: dict[str, Any], own: dict[str, Field]) -> str:
    if key in ("time", "start", "from") and step.keys().isdisjoint({*STARTS, "interval"}):
        return "at"
    if key == "times" and "every" in step:
        return "count"
    if key in ("from", "to") and not str(step[key])[:1].isdigit():
        return key
    if key in ("end", "to", "heal_at") and step.keys().isdisjoint({"every", "random", "interval"}):
        return "until"
    return next(iter(same_or_mistyped(key, own) or meanings(key, own)), STEP_SYNONYMS.get(key, key))


def _settings(fault: str, given: dict[str, Any]) -> tuple[dict[str, Any], list[str]] | None:
    fields, sample = keys_of_fault(fault), sample_step(fault)[fault]
    settings: dict[str, Any] = {}
    notes = []
    if type(given.get("count")) is int and given.get("nodes", "random") == "random":
        given["nodes"] = given.pop("count")
    if "nodes" in given and "region" in given:
        some = f"random {given['nodes']}" if type(given["nodes"]) is int else given["nodes"]
        given["nodes"] = f"{some} in {given.pop('region')}"
    if fault == "partition" and len(given) > 1 and all(isinstance(side, list) for side in given.values()):
        given = {"between": list(given.values())}
    for key, value in sorted(given.items(), key=lambda item: item[0] not in fields):
        found = _targets(fault, key, value) or _setting(fault, key, value, settings)
        if not found or not settings.keys().isdisjoint(found):
            return None
        settings |= found
    if fault == "partition" and "peers" in settings:
        settings["between"] = [settings.pop("isolate", "rest"), settings.pop("peers")]
    if has_two_ends(fault):
        settings.setdefault("nodes", "all")
    unused = {key: field for key, field in fields.items() if key not in settings}
    for key in [key for key in sample if key not in settings and (fields[key].key.is_required or not settings)]:
        settings[key] = sample[key]
        notes.append(f"{key}: {flow(sample[key])} is an example")
    return {key: settings[key] for key in fields if key in settings}, notes and notes + _explained(unused)


def explained_keys(fault: str) -> str:
    """A fault's keys, each with its meaning."""
    return "; ".join(_explained(keys_of_fault(fault)))


def _explained(fields: dict[str, Field]) -> list[str]:
    return [f"`{key}`: {field.key.description}" for key, field in fields.items()]


def _targets(fault: str, key: str, value: Any) -> dict[str, Any]:
    """The settings for a value that selects nodes; none for any other value."""
    fields, word = keys_of_fault(fault), key.removesuffix("s")
    main = next((name for name in ("nodes", "region", "isolate") if name in fields), None)
    if main is None or (key in fields and key not in (main, "peers", "between")):
        return {}
    nodes = f"random {value}" if type(value) is int and key == "nodes" else _server_names(value)
    if fault == "partition" and value in ("halves", "half"):
        return {"halves": "random"}
    is_pair = isinstance(nodes, list) and len(nodes) == 2
    if fault == "partition" and (word in _BOTH_ENDS or (is_pair and key in ("", "regions"))):
        return {"between": nodes}
    if has_two_ends(fault) and is_pair and word in _BOTH_ENDS:
        return {"nodes": nodes[0], "peers": nodes[1]}
    if word in _OTHER_END and (has_two_ends(fault) or fault == "partition"):
        return {"peers": nodes}
    is_bare = not key and not re.match(r"[-+.\d]", str(value))
    return {main: nodes} if key == main or word in _ONE_END or is_bare else {}


def _server_names(value: Any) -> Any:
    if isinstance(value, list):
        return [_server_names(item) for item in value]
    if value == "followers":
        return "not leader"
    numbered = re.fullmatch(r"(?:node|server)?[-_ ]?(\d+)", str(value))
    return f"n{numbered[1]}" if numbered else value


def _setting(fault: str, key: str, value: Any, taken: dict[str, Any]) -> dict[str, Any]:
    """The setting of this name, or else the first required one that is still free and accepts the value."""
    fields = keys_of_fault(fault)
    if fault in ("clock_jump", "clock_sync") and isinstance(value, str) and value.startswith("-"):
        return {"by": value[1:], "direction": "back"}
    if "ppm" in fields and (percent := re.fullmatch(r"(-?\d{1,3}(?:\.\d+)?)%", str(value))):
        return {"ppm": round(float(percent[1]) * 10_000)}
    if named := same_or_mistyped(key, fields):
        return {named[0]: next(iter(_accepted(fields[named[0]], value, key)), value)}
    if key in ("factor", "multiplier", "slowdown") and "factor" not in fields:  # no unit makes it a time
        return {}
    for name, field in fields.items():
        is_free = field.key.is_required and name not in (*taken, "nodes", "region")
        if is_free and (name != "ppm" or "ppm" in f"{key}{value}") and (accepted := _accepted(field, value, key)):
            return {name: accepted[0]}
    return {}


def _accepted(field: Field, value: Any, key: str) -> list[Any]:
    """The spellings of a value that a key accepts."""
    accepted = []
    for spelling in (*spellings(value, key), *spellings(value, key if unit_in(key) else field.name)):
        mistakes: list[Mistake] = []
        field.kind.read(spelling, (), mistakes)
        if not mistakes:
            accepted.append(spelling)
    return accepted
