"""Random experiment files, by number: every part of the format may stand in one, and the validator accepts it.

What may stand where is read from the settings that systems, workloads and faults declare, so that a new one is drawn
too. Whatever the validator refuses is drawn again, part by part. The same number is the same document anywhere.

As a program it runs a range of them from the file to the summary and prints a line a run: the number, and a hash of its
digest, verdicts and metrics:

    python random_files.py FIRST COUNT [--reverse]
"""

import hashlib
import sys
import tempfile
from collections.abc import Iterator
from functools import cache
from pathlib import Path
from random import Random
from typing import Annotated, Any, Literal, Union, get_args, get_origin

import msgspec
import yaml
from support.systems import PROTOCOLS, SIMULATED_FAULTS, SIMULATED_WORKLOADS

from splitbrain.actors.routing import Routing
from splitbrain.actors.settings import MS, Settings, Unit, file_key
from splitbrain.actors.systems import SYSTEMS
from splitbrain.chaos.faults import FAULTS
from splitbrain.chaos.zoo import MUTANTS
from splitbrain.cluster.models.latency import load_profile, profile_names
from splitbrain.experiments.define.spec import mixes
from splitbrain.experiments.define.spec.document import tree_of
from splitbrain.experiments.define.spec.load import spec_of
from splitbrain.experiments.define.spec.problem import InvalidFile
from splitbrain.experiments.define.spec.setting_text import duration_text
from splitbrain.experiments.measure.checkers import CHECKERS
from splitbrain.experiments.run.execute import execute
from splitbrain.experiments.run.request import Changes, plans_of

Document = dict[str, Any]

TRIES = 60
OFTEN = 0.3  # how often a setting that need not be said is said
CONDITIONS = ("leader changes", "node recovers", "each NodeStarted", "elections >= 2", "no leader")
COMMON = ("partition", "partition", "pause", "kill", "delay", "slow_fsync")  # each file tries one of these faults
COUNTS = (1, 2, 3, 5, 8, 64, 200)
NEVER_SAID = (
    "mutant",
    "value_bytes",
    "tokens",
    "partitions",
    "small_ring",
    "first_seat",
    "racks",
    "phases",
    "client_regions",
    "routing",
)
"""Said apart, or what makes a run large."""
OF_REAL_SERVERS = {("BitRot", key) for key in ("files", "how", "pick", "bits", "by")}


class Hopeless(Exception):
    """Nothing that was drawn was accepted."""


def document_of(number: int) -> Document:
    """The experiment file of this number, as a mapping that the validator accepts."""
    draw = Random(f"random file {number}")
    kinds = SIMULATED_FAULTS
    due = [kinds[(2 * number + place) % len(kinds)] for place in range(2)]
    document = _base(draw, number, due)
    for fault in (*due, draw.choice(COMMON), *draw.choices(kinds, k=draw.randrange(4))):
        tries = TRIES if fault in due else 10
        _add(document, lambda: {"chaos": [*document["chaos"], _step(draw, document, fault)]}, tries)  # noqa: B023 - called at once
    if draw.random() < 0.15:
        _add(document, lambda: {"chaos": {"steps": document["chaos"], "mixes": [draw.choice(mixes.names())]}})
    checks = draw.sample(sorted(CHECKERS), draw.randrange(1, 6))
    for check in checks:
        _add(document, lambda: {"check": [*document["check"], check]})  # noqa: B023 - called at once
    _add(document, lambda: {"expect": [draw.choice(("availability >= 1%", "operations >= 1", "elections <= 1000"))]})
    _add(document, lambda: {"record": draw.choice(("history", "events", "messages"))})
    _add(document, lambda: {"warm_up": draw.choice(("0s", "200ms"))})
    return document


def _add(document: Document, drawn: Any, tries: int = 10) -> None:
    """Put in what is drawn, if the validator takes it within some tries; else leave it out."""
    for _ in range(tries):
        changed = {**document, **drawn()}
        if _is_valid(changed):
            document.update(changed)
            return


def _is_valid(document: Document) -> bool:
    try:
        spec_of(tree_of(document, "<drawn>"), Path("<drawn>"), {})
    except InvalidFile:
        return False
    return True


@cache
def workloads_of(*systems: str) -> list[str]:
    """The workloads that the validator accepts for one of these systems. Most others need services."""
    base = {"name": "pair", "cluster": {"nodes": 3}, "duration": "2s"}
    return [
        name
        for name in sorted(SIMULATED_WORKLOADS)
        if any(_is_valid(base | {"system": system, "workload": {name: {}}}) for system in systems)
    ]


def _base(draw: Random, number: int, due: list[str]) -> Document:
    """A system that these faults can hit, where it runs and who uses it."""
    able = [
        name for name, kind in PROTOCOLS.items() if all(set(FAULTS[fault].asks) <= set(kind.handlers) for fault in due)
    ]
    if "configure" in due:
        able = [name for name in able if _counts(name)]
    system = draw.choice(sorted(able or PROTOCOLS))
    for attempt in range(TRIES):
        said = OFTEN if attempt < TRIES // 2 else 0.0
        cluster = _cluster(draw)
        document: Document = {
            "name": f"drawn-{number}",
            "description": f"Drawn by number {number}.",
            "cluster": cluster,
            "system": {system: _system(draw, system, cluster, said=said)},
            "workload": _workload(draw, workloads_of(system), cluster, said=said),
            "duration": duration_text(draw.randrange(600, 2_000) * MS),
            "seed": draw.getrandbits(31),
            "chaos": [],
            "check": [],
        }
        if _is_valid(document):
            return document
    raise Hopeless(f"no document of number {number} is valid")


def _counts(system: str) -> list[str]:
    """The settings that `configure` can change."""
    return [field.name for field in msgspec.structs.fields(SYSTEMS[system].settings_type) if field.type is int]


def _system(draw: Random, system: str, cluster: Document, *, said: float) -> Document:
    settings = _settings(SYSTEMS[system].settings_type, draw, said=said, words=("n1",))
    if system == "dynamo" and draw.random() < 0.5:
        settings["n"] = {region: draw.randint(0, servers) for region, servers in cluster.get("regions", {}).items()}
    if system in MUTANTS and draw.random() < 0.3:
        settings["mutant"] = draw.choice(sorted(MUTANTS[system]))
    return settings


def _cluster(draw: Random) -> Document:
    profile = load_profile(draw.choice(sorted(profile_names())))
    near = draw.sample(profile.regions, min(len(profile.regions), draw.choice((1, 1, 2, 3))))
    counts = {region: draw.choice((1, 1, 2, 3)) for region in near}
    found: Document = {"regions": counts, "latency": profile.name}
    if draw.random() < 0.2:
        names = sorted(counts)
        found["latency"] = {one: {other: _link(draw) for other in names} for one in names}
    elif draw.random() < 0.15:
        found = {"nodes": sum(counts.values()), "latency": _distribution(draw, 5 * MS)}
    more = {
        "inside_region": lambda: f"{draw.choice((1, 2, 5))}ms",
        "fsync": lambda: draw.choice(("0s", "100us", "1ms", "20ms", _distribution(draw, MS))),
        "disk_throughput": lambda: draw.choice(("1MB/s", "100MB/s")),
        "cpu": lambda: {"message": draw.choice(("10us", "200us")), "byte": draw.choice(("0s", "10ns"))},
        "bandwidth": lambda: draw.choice(("10Mbit/s", "1MB/s")),
    }
    if draw.random() < OFTEN:
        found["transport"] = "tcp"
    return found | {key: value() for key, value in more.items() if draw.random() < OFTEN}


def _link(draw: Random) -> Any:
    if draw.random() < OFTEN:
        return {"one_way": _distribution(draw, draw.randrange(1, 100) * MS)}
    return _time(draw, 1, 200)


def _workload(draw: Random, kinds: list[str], cluster: Document, *, said: float) -> Any:
    """One workload, or two with names."""
    count = 2 if draw.random() < 0.2 else 1
    found = []
    for place in range(count):
        kind = draw.choice(kinds)
        settings = _settings(SIMULATED_WORKLOADS[kind], draw, said=said, words=("n1",))
        settings.pop("clients", None)
        settings |= _clients(draw, cluster)
        if "transport" in cluster and "value_bytes" in SIMULATED_WORKLOADS[kind].__struct_fields__:
            settings["value_bytes"] = draw.choice((100, 4_000, 40_000))  # up to several windows
        found.append({kind: settings} if count == 1 else {"name": f"w{place + 1}", kind: settings})
    return found[0] if count == 1 else found


def _clients(draw: Random, cluster: Document) -> Document:
    """The keys of a workload that say how many clients it has, where they are, and how they choose a server."""
    found: Document = {"rate": f"{draw.choice((20, 100))}/s"}
    if draw.random() < 0.6:
        found["clients"] = draw.randrange(1, 6)
    if draw.random() < 0.6:
        found["routing"] = _settings(Routing, draw, said=0.7, words=())
        if draw.random() < 0.7:  # so that clients leave a server and return within a short run
            found["timeout"] = _time(draw, 50, 400)
            found["routing"]["probe_every"] = _time(draw, 20, 200)
    if "regions" in cluster and draw.random() < 0.5:
        regions = list(cluster["regions"])
        if isinstance(cluster["latency"], str):
            regions.append(draw.choice(load_profile(cluster["latency"]).regions))  # most likely without servers
        one, other = draw.choices(regions, k=2)
        forms = [one] if one == other else [[one, other], {one: "80%", other: "20%"}]
        found["client_regions"] = draw.choice(forms)
    return found


# chaos


def _step(draw: Random, document: Document, fault: str) -> Document:
    """A step of any shape with this fault in it."""
    what: Document = {fault: _settings(FAULTS[fault], draw, said=OFTEN, words=_words(document))}
    if fault == "partition" and draw.random() < 0.5:
        groups = _groups(draw, _words(document))
        what[fault] = {"between": groups, "clients": draw.random() < OFTEN}
    if fault == "configure":
        (system,) = document["system"]
        what[fault]["setting"] = draw.choice(_counts(system) or ["none"])
    if not FAULTS[fault].is_momentary and draw.random() < 0.8 and fault != "restart":
        what["for"] = _time_or_range(draw, 20, 500)
    if draw.random() < 0.5:
        what["allow_empty"] = True
    more: Document = {}
    if draw.random() < 0.2:
        more["probability"] = draw.choice(("30%", "90%"))
    if draw.random() < 0.2:
        more["max_affected"] = draw.choice((1, 2, "all"))
    shape = draw.choice(("at", "at", "every", "random", "when", "sequence", "together"))
    if shape == "at":
        return {"at": _time_or_range(draw, 0, 900), **what, **more}
    if shape in ("every", "random"):
        limits = {"start": _time(draw, 0, 300), "end": _time(draw, 300, 1_200)}
        more |= {key: time for key, time in limits.items() if draw.random() < OFTEN}
    if shape == "every":
        return {"every": _time(draw, 100, 500), "count": draw.randrange(1, 5), **what, **more}
    if shape == "random":
        return {"random": {"between": _time(draw, 50, 400)}, **what, **more}
    if shape == "when":
        return {"when": draw.choice(CONDITIONS), "count": draw.randrange(1, 5), **what, **more}
    other = {draw.choice(("crash", "pause")): {"nodes": draw.choice(_words(document))}, "for": _time(draw, 20, 300)}
    return {"at": _time(draw, 0, 600), shape: [{"wait": _time_or_range(draw, 1, 200)}, what, other]}


def _words(document: Document) -> tuple[str, ...]:
    """Targets that a file may name."""
    regions = document["cluster"].get("regions", {})
    servers = document["cluster"].get("nodes") or sum(regions.values())
    names = [f"n{number + 1}" for number in range(servers)]
    within = [f"{word} in {region}" for region in regions for word in ("random", "50%", "clients")]
    roles = ("leader", "follower", "random", "random minority", "minority", "all")
    return (*names, *regions, *within, *roles, "n1..n2", "40%", "clients", "c1")


def _groups(draw: Random, words: tuple[str, ...]) -> list[Any]:
    """Two or three sides of a partition."""
    third = draw.choice(([], ["rest"], [draw.choices(words, k=2)]))
    return [draw.choice(words), draw.choice(words), *third]


def _time(draw: Random, least_ms: int, most_ms: int) -> str:
    return duration_text(draw.randrange(least_ms, most_ms) * MS)


def _time_or_range(draw: Random, least_ms: int, most_ms: int) -> str:
    if draw.random() < OFTEN:
        return "..".join(f"{time_ms}ms" for time_ms in sorted(draw.sample(range(least_ms, most_ms), 2)))
    return _time(draw, least_ms, most_ms)


def _distribution(draw: Random, near_ns: int) -> Document:
    """A distribution of any form, with most of its times around this one."""
    low, middle, high = map(duration_text, (near_ns // 2, near_ns, near_ns * 8))
    forms: list[Document] = [
        {"p50": middle, "p99": high},
        {"min": low, "p50": middle, "p99.9": high},
        {"distribution": "lognormal", "median": middle, "sigma": 1.2},
        {"distribution": "pareto", "min": low, "alpha": 1.5},
        {"distribution": draw.choice(("constant", "uniform", "exponential")), "mean": middle},
        {"distribution": "uniform", "min": low, "max": high},
    ]
    mixture = [{"share": share, **draw.choice(forms)} for share in ("90%", "10%")]
    return draw.choice([*forms, {"mixture": mixture}])


# settings


def _settings(kind: type[Settings], draw: Random, *, said: float, words: tuple[str, ...]) -> Document:
    """Values for what must be said, and for some of what need not be."""
    found: Document = {}
    for field in msgspec.structs.fields(kind):
        key = file_key(field.name)
        if (kind.__name__, key) in OF_REAL_SERVERS:
            continue
        if key not in NEVER_SAID and (field.required or draw.random() < said):
            found[key] = _value(field.type, _default_of(field), draw, words)
    return found


def _default_of(field: msgspec.structs.FieldInfo) -> Any:
    if field.default is not msgspec.NODEFAULT:
        return field.default
    return None if field.default_factory is msgspec.NODEFAULT else field.default_factory()


def _value(annotation: Any, default: Any, draw: Random, words: tuple[str, ...]) -> Any:
    """Something that may stand where a setting of this type is read."""
    origin, parts = get_origin(annotation), get_args(annotation)
    if origin is Annotated:
        units = [mark for mark in annotation.__metadata__ if isinstance(mark, Unit)]
        return _measured(units[0], default, draw, words) if units else _value(parts[0], default, draw, words)
    if origin is Union:
        choices = [part for part in parts if part is not type(None) and get_origin(part) is not dict]  # see `_system`
        return _value(draw.choice(choices), default, draw, words)
    if origin is Literal:
        return draw.choice(parts)
    if origin is tuple:
        return [_value(parts[0], None, draw, words) for _ in range(draw.randrange(3))]
    if isinstance(annotation, type) and issubclass(annotation, Settings):
        return _settings(annotation, draw, said=0.5, words=words)
    plain = {
        bool: lambda: draw.random() < 0.5,
        int: lambda: draw.choice((*COUNTS, default if isinstance(default, int) else 1)),
        float: lambda: draw.choice((0.5, 1.0, 2.0, 8.0)),
        str: lambda: draw.choice(words),
    }
    return plain[annotation]()


def _measured(unit: Unit, default: Any, draw: Random, words: tuple[str, ...]) -> Any:
    """A text with its unit."""
    near_ms = (default or 50 * MS) / MS if isinstance(default, int | None) else 50.0
    time = lambda: duration_text(max(1, round(near_ms * draw.choice((0.3, 1, 1, 2, 4)))) * MS)  # noqa: E731
    drawn = {
        Unit.DURATION: time,
        Unit.RANDOM_DURATION: lambda: draw.choice((time(), _distribution(draw, round(near_ms * MS)))),
        Unit.DURATION_RANGE: lambda: (lambda least: f"{least}ms..{2 * least}ms")(draw.choice((50, 100, 300))),
        Unit.RATE: lambda: f"{draw.choice((20, 100, 300))}/s",
        Unit.SHARE: lambda: f"{draw.choice((1, 10, 50, 100))}%",
        Unit.SIZE: lambda: draw.choice(("512B", "4KiB", "64KiB")),
        Unit.BANDWIDTH: lambda: draw.choice(("10kB/s", "1MB/s")),
        Unit.TARGET: lambda: draw.choice((draw.choice(words), draw.sample(words, min(2, len(words))))),
        Unit.TARGET_GROUPS: lambda: _groups(draw, words),
        Unit.MIX: lambda: dict.fromkeys(draw.sample(sorted(default), 2), "50%") if len(default or ()) > 1 else default,
        Unit.HALVES: lambda: draw.choice(("random", "regions")),
        Unit.MUTANT: lambda: None,
    }
    return drawn[unit]()


# runs


def faults_in(document: Document) -> Iterator[str]:
    """The kinds of faults that a document names."""
    chaos = document["chaos"]
    waiting = list(chaos["steps"] if isinstance(chaos, dict) else chaos)
    while waiting:
        step = waiting.pop()
        yield from (key for key in step if key in FAULTS)
        waiting += [*step.get("sequence", ()), *step.get("together", ())]


def outcome_of(number: int) -> str:
    """Write the file, run it from there to its summary, and hash all that must be the same another time."""
    with tempfile.TemporaryDirectory(prefix="splitbrain-drawn-") as name:
        file = Path(name) / "drawn.yaml"
        file.write_text(yaml.safe_dump(document_of(number), sort_keys=False), encoding="utf-8")
        told = []
        for plan in plans_of(str(file), Path(name) / "runs", Changes()).plans:
            done = execute(plan, Path(name) / "runs", group="drawn", watch=lambda _: None)
            summary = done.summary
            told.append((summary.digest, summary.failed, summary.verdicts, summary.metrics, summary.expect))
    return hashlib.sha256(msgspec.json.encode(told, order="deterministic")).hexdigest()


def main(first: str, count: str, order: str = "") -> None:
    numbers = list(range(int(first), int(first) + int(count)))
    for number in reversed(numbers) if order == "--reverse" else numbers:
        print(number, outcome_of(number), flush=True)


if __name__ == "__main__":
    main(*sys.argv[1:])
