"""The edits that may remove a mistake, the likeliest first. They need not be valid: each is tried on the file."""

import re
from collections.abc import Iterator
from itertools import permutations, product
from typing import Any, NamedTuple

from splitbrain.actors.systems import SYSTEMS
from splitbrain.cluster.models.latency import zones_among
from splitbrain.experiments.define.spec.document import scalar
from splitbrain.experiments.define.spec.hints.steps import NAMING, fault_meant, rewritten
from splitbrain.experiments.define.spec.hints.values import spellings, unit_in
from splitbrain.experiments.define.spec.kinds import Kind, Mistake
from splitbrain.experiments.define.spec.messages import SYNONYMS
from splitbrain.experiments.define.spec.parts import CLOUD_PROFILE
from splitbrain.experiments.define.spec.problem import Path
from splitbrain.experiments.define.spec.short_forms import NESTING
from splitbrain.experiments.define.spec.warning_checks import why_no_value
from splitbrain.experiments.measure import expect
from splitbrain.experiments.measure.checkers import CHECKERS
from splitbrain.experiments.measure.metrics import METRICS
from splitbrain.experiments.measure.workloads import WORKLOADS
from splitbrain.experiments.text.near_words import MEANINGS, comes_near, meanings, parts_of, same_or_mistyped

ABSENT: Any = object()
ATTEMPTS = 3
YCSB_EXPONENT = 0.99
SECTIONS = {"client": "workload", "clients": "workload", "network": "cluster", "disk": "cluster"}
"""Guessed parts of a file, each with the part that has their settings."""
NEEDED = {
    "name": "my-experiment",
    "duration": "60s",
    "cluster": {"nodes": 3},
    "workload": {"set": {"rate": "50/s"}},
}
_VERDICT = re.compile(r"([\w-]+)(?: is| ==|:)?(?: (?:pass(?:es)?|holds|ok|true|valid|(fails?|false|invalid)))?", re.I)


class Edit(NamedTuple):
    """Removes the value at `old`, and writes `value` at `new`."""

    old: Path
    new: Path
    value: Any
    note: str = ""


def value_at(value: Any, path: Path) -> Any:
    """The value at a path, or ABSENT."""
    for part in path:
        inner = dict(enumerate(value)) if isinstance(value, list) else value
        value = inner.get(part, ABSENT) if isinstance(inner, dict) else ABSENT
    return value


def step_of(path: Path) -> Path:
    """The path of the innermost step that a path is in; () if there is none."""
    lists = ("chaos", "steps", *NESTING) if path[:1] == ("chaos",) else ()
    ends = [end for end in range(2, len(path) + 1) if isinstance(path[end - 1], int) and path[end - 2] in lists]
    return path[: max(ends, default=0)]


def edits_for(mistake: Mistake, file: dict[str, Any]) -> Iterator[Edit]:
    """What may have been meant in place of a mistake."""
    path, value = mistake.path, value_at(file, mistake.path)
    if here := step_of(path):
        step = value_at(file, here)
        if isinstance(step, dict) and (meant := rewritten(step, needs_start=here[-2] not in NESTING)):
            yield Edit(here, here, meant[0], "; ".join(meant[1]))
    elif value is ABSENT:
        if len(path) == 1 and path[0] in NEEDED:
            yield Edit(path, path, NEEDED[str(path[0])])
        elif path and value_at(file, above := path[:-1]) == path[-1]:  # a choice without settings
            yield from (Edit(above, above, name) for name in _names(str(path[-1]), list(mistake.known)))
    elif len(path) == 2 and path[0] in SECTIONS:
        yield from (edit for edit in _moved(path, value, file) if value_at(file, edit.new) is ABSENT)
    elif mistake.known:
        yield from _reshaped(path, file)
        for edit in (*_renamed(mistake, value), *_moved(path, value, file)):
            if value_at(file, edit.new) is ABSENT:
                yield edit
    elif path[-2:-1] == ("mix",):
        names = meanings(str(path[-1]), MEANINGS)
        yield from (Edit(path, (*path[:-1], name), value) for name in names if name not in value_at(file, path[:-1]))
    elif path[-1:] == ("key_zipf",):
        yield from (Edit(path, path, exponent) for exponent in _exponents(value))
    elif path == ("cluster", "capacity"):
        rate = re.fullmatch(r"([1-9]\d{0,5})/s", str(value))
        if rate and "cpu" not in file["cluster"]:
            cpu = {"request": f"{round(1e6 / int(rate[1]))}us"}
            yield Edit(path, ("cluster", "cpu"), cpu, f"a server then handles {rate[1]} requests a second")
    elif path == ("cluster", "latency") and _is_time_between_zones(value, value_at(file, ("cluster", "regions"))):
        note = "it is the round trip within a region and between its zones"
        yield from (Edit(path, ("cluster", "inside_region"), time, note) for time in spellings(value, "latency"))
    elif path[:-1] == ("expect",):
        yield from (Edit(path, path, line, _no_value(line, file)) for line in _values(path, value, file))
    elif path:
        yield from (Edit(path, path, meant) for meant in (*_values(path, value, file), *mistake.guesses))


def renaming(mistake: Mistake, file: dict[str, Any]) -> Edit | None:
    """An unknown key's value under the only name that it can mean."""
    path = mistake.path
    names = set(_names(str(path[-1]), list(mistake.known))) if mistake.known else set()
    if len(names) != 1 or step_of(path) or (value := value_at(file, path)) is ABSENT:
        return None
    new = (*path[:-1], *names)
    return Edit(path, new, value) if value_at(file, new) is ABSENT else None


def _names(word: str, known: list[str]) -> list[str]:
    return [*meanings(word, known), *same_or_mistyped(word, known), *({SYNONYMS.get(word, "")} & {*known})]


def _renamed(mistake: Mistake, value: Any) -> Iterator[Edit]:
    """Keys of the same mapping: with the same meaning, with the key as a value, or with a part of its name."""
    path, known = mistake.path, mistake.known
    key, parts = str(path[-1]), set(parts_of(str(path[-1])))
    for name in _names(key.replace("_interval", "_every"), list(known)):
        yield from (Edit(path, (*path[:-1], name), each) for each in _under(name, key, value))
    if parts & {"no", "disable", "without", "per"} or isinstance(value, dict) or len(path) == 1:
        return
    if len(path) > 2:
        for name, kind in known.items():
            words = _words(kind)
            meant = [word for word in words if (word in parts) is value]  # sloppy: false is quorum: strict
            if parts.intersection(words) and len(meant) == 1:
                yield Edit(path, (*path[:-1], name), meant[0])
    for name, kind in known.items():
        if parts > set(parts_of(name)) or (parts.intersection(parts_of(name)) and value in _words(kind)):
            values = spellings(value, key) if unit_in(key) else [value]
            yield from (Edit(path, (*path[:-1], name), each) for each in values)


def _under(name: str, key: str, value: Any) -> Iterator[Any]:
    """The value of a guessed key, as one of our keys may take it."""
    if name == "retry" and isinstance(value, int) and value:
        yield _retry(value)
    if name == "key_zipf":
        yield from _exponents(value)
    yield from spellings(value, key)


def _exponents(value: Any) -> Iterator[float]:
    """The exponent of Zipf's law that a guess such as `zipfian` or `{zipf: 1.2}` means, if any."""
    if value is True or "zipf" in str(value).lower():
        given = re.search(r"\d+(\.\d+)?", str(value))
        yield float(given[0]) if given else YCSB_EXPONENT
    elif value is False or value == "uniform":
        yield 0


def _retry(retries: int) -> dict[str, Any]:
    """It names its wait, since the default one is refused with a short timeout."""
    return {"attempts": ATTEMPTS if retries is True else retries + 1, "after": "100ms"}


def _words(kind: Kind) -> list[Any]:
    return list(kind.schema({}).get("enum", ()))


def _moved(path: Path, value: Any, file: dict[str, Any]) -> Iterator[Edit]:
    """The key in another part of the file, or as a fault that lasts for the whole run."""
    key = str(path[-1])
    if len(path) > 3 or path[0] in ("services", "chaos"):
        return
    places: list[Path] = [(), ("cluster",)]
    for part, table in (("workload", WORKLOADS), ("system", SYSTEMS)):
        given = file.get(part, {})
        names = list(given) if isinstance(given, dict) else [str(given)]
        places += [(part, name) for name in names if name in table] if names else [(part,)]
    names = [key, SYNONYMS.get(key, key), *meanings(key, ("fsync", "system", "retry"))]
    if section := SECTIONS.get(str(path[0])) if len(path) == 2 else None:
        places = [place for place in places if place[:1] == (section,)]
        names = ["fsync"] if path == ("disk", "latency") else ["clients"] if key == "count" else names
        names += meanings(key, ("client_regions", "latency"))
    for name, place in product(dict.fromkeys(names), places):
        if place != path[:-1]:
            trips = _round_trips(value, value_at(file, ("cluster", "regions"))) if name == "latency" else ()
            yield from (Edit(path, (*place, name), each) for each in (*_under(name, key, value), *trips))
    if isinstance(value, dict) and len(value) == 1:  # in a section that doesn't exist, as storage: {fsync: 5ms}
        yield from (Edit(path, ("cluster", name), inner) for name, inner in value.items())
    steps = file.get("chaos", [])
    is_fault = path[:-1] in ((), ("cluster",), ("network",)) and isinstance(steps, list) and fault_meant(key)
    if is_fault and (meant := rewritten({"at": "0s", key: value}, needs_start=True)):
        yield Edit(path, ("chaos", len(steps)), meant[0], "; ".join(meant[1]))


def _reshaped(path: Path, file: dict[str, Any]) -> Iterator[Edit]:
    """Edits for an unknown key that change more than its name."""
    above, key = path[:-1], str(path[-1])
    given = value_at(file, above)
    rest = {name: inner for name, inner in given.items() if name != key}
    if above in (("system",), ("workload",)):
        for naming in (*NAMING, "name", "protocol"):
            if isinstance(given.get(naming), str):
                yield Edit(above, above, {given[naming]: {name: given[name] for name in given if name != naming}})
        if above == ("workload",) and given.keys() & {"rate", "clients", "keys"} and given.keys().isdisjoint(WORKLOADS):
            yield Edit(above, above, {"register": {"mix": {"read": "50%", "write": "50%"}} | given})
    if key.endswith("per_region") and isinstance(given.get("regions"), dict):
        yield Edit(above, above, rest | {"regions": dict.fromkeys(given["regions"], given[key])})
    function = re.fullmatch(r"(read|write)s?(_ratio|_fraction|_percent|_share)?", key)
    share = re.fullmatch(r"(\d{1,3})%", str(list(spellings(given[key], key))[-1]))
    if path[0] == "workload" and function and share and "mix" not in given:
        other = "write" if function[1] == "read" else "read"
        yield Edit(path, (*above, "mix"), {function[1]: share[0], other: f"{100 - int(share[1])}%"})


def _values(path: Path, value: Any, file: dict[str, Any]) -> Iterator[Any]:
    """What the value of a known key may have meant."""
    match path, value:
        case ("check", int()), str():
            yield from _names(value, list(CHECKERS))
        case ("expect", int()), str():
            yield from _expectations(value, file)
        case ("expect", int()), dict() if len(value) == 1:
            yield from (f"{key}{colon} {inner}" for key, inner in value.items() for colon in (":", "", " =="))
            yield from (line for key, inner in value.items() for line in _expectations(f"{key}: {inner}", file))
        case ("expect",), dict():
            yield [{key: inner} for key, inner in value.items()]
        case ("cluster",), {"nodes": int(count), "regions": dict(regions), **rest} if regions:
            each, more = divmod(count, len(regions))
            spread = {region: each + (index < more) for index, region in enumerate(regions)}
            yield {"regions": spread if all(given == 1 for given in regions.values()) else regions} | rest
        case ("cluster", "latency"), _:
            for time in spellings(value, "latency"):
                yield from _round_trips(time, value_at(file, ("cluster", "regions")))
        case ("workload", int()), str():
            yield from ({name: {}} for name in _names(value, list(WORKLOADS)))
        case (*_, "mix"), dict() if all(type(part) in (int, float) and part > 0 for part in value.values()):
            yield {name: f"{100 * part / sum(value.values()):g}%" for name, part in value.items()}
        case ("workload", "register"), {"mix": {"cas": _}}:
            yield value | {"mix": {"read": "50%", "write": "50%"}}
        case (*_, "retry"), int() if value:
            yield _retry(value)
        case _, True:
            yield {}
        case _:
            yield from spellings(value, str(path[-1]))


def _is_time_between_zones(value: Any, regions: Any) -> bool:
    """Round trips by pairs would turn zones into regions."""
    return str(value)[:1].isdigit() and isinstance(regions, dict) and bool(zones_among(regions, CLOUD_PROFILE))


def _round_trips(value: Any, regions: Any) -> Iterator[Any]:
    """A latency for one time, or for times by pairs such as london-paris."""
    if not isinstance(regions, dict):
        yield {"distribution": "constant", "mean": value}
        return
    trips: dict[str, dict[str, Any]] = {}
    pairs = {"".join(parts_of(key)): time for key, time in value.items()} if isinstance(value, dict) else {}
    for source, target in permutations(regions, 2):
        time = pairs.get("".join(parts_of(source + target))) if pairs else value
        if time and (pairs or target not in trips):
            trips.setdefault(source, {})[target] = time
    yield trips


def _metrics(words: str) -> Iterator[tuple[str, str]]:
    """The one metric that some words mean, and its labels. One of the words may be a function, as in `write p99`."""
    parts = parts_of(words)
    readings = {"": words} | {f"[op={part}]": "_".join(other for other in parts if other != part) for part in parts[:3]}
    for labels, name in readings.items():
        if len(near := comes_near(name, METRICS)) == 1:
            yield near[0], labels


def _no_value(line: Any, file: dict[str, Any]) -> str:
    """Why a suggested expectation can have no value with the file's built-in workload; else empty."""
    given = file.get("workload")
    names = list(given) if isinstance(given, dict) else [str(given)]
    workloads = {name: WORKLOADS[name] for name in names if name in WORKLOADS}
    try:
        references = expect.parse(str(line)).references
    except expect.MalformedExpectation:
        return ""
    return next(filter(None, (why_no_value(reference, workloads) for reference in references)), "")


def _expectations(text: str, file: dict[str, Any]) -> Iterator[str]:
    variant, colon, claim = text.partition(": ")
    splits = [("", text), *([(variant + colon, claim)] if colon else [])]
    if colon and (file.get("system") == variant or value_at(file, ("system", variant)) is not ABSENT):
        splits.append(("", claim))
    for head, line in splits:
        if negated := re.fullmatch(r"not ([\w-]+)", line):
            yield f"{head}{negated[1]} is invalid"
        if verdict := _VERDICT.fullmatch(line.removeprefix("check ")):
            outcome = "invalid" if verdict[2] else "valid"
            yield from (f"{head}{name} is {outcome}" for name in _names(verdict[1], list(CHECKERS)))
        if line.startswith(("no ", "no_")):
            line = f"{line[3:]} == 0"
        if compared := re.fullmatch(r"([\w .-]+?) ?(<=|>=|==|!=|<|>|=| is ) ?(.+)", line):
            sign = "==" if compared[2] in ("=", " is ") else compared[2]
            for name, labels in _metrics(compared[1]):
                yield from (f"{head}{name}{labels} {sign} {bound}" for bound in spellings(scalar(compared[3]), name))
