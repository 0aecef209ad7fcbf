"""The shrinker's passes: each makes one part of the best document as small as it can.

To add a pass, write its function here and list it in PASSES. The passes that remove most come first, because they make
all later runs cheaper.
"""

from collections.abc import Callable, Iterator
from fractions import Fraction
from typing import Any

from splitbrain.experiments.define.spec.quantities import duration_ns
from splitbrain.experiments.tools.search.counterexample.document_services import services_in
from splitbrain.experiments.tools.search.counterexample.shrink import schedule
from splitbrain.experiments.tools.search.counterexample.shrink.best import Best
from splitbrain.experiments.tools.search.counterexample.shrink.ddmin import fewest
from splitbrain.experiments.tools.search.counterexample.shrink.numbers import quantity, simpler
from splitbrain.experiments.tools.search.counterexample.shrink.paths import (
    Document,
    Path,
    at,
    leaves,
    replaced,
    without,
)
from splitbrain.experiments.tools.search.counterexample.shrink.still_fails import has_mutant

MS = 1_000_000
NEEDED = (
    "name",
    "seed",
    "duration",
    "cluster",
    "system",
    "services",
    "workload",
    "chaos",
    "check",
    "expect",
    "final",
)
"""Keys that `drop_optional_keys` keeps: they are required or pinned, have their own pass, or make a verdict sound."""
FEW: dict[str, tuple[int | str, ...]] = {
    "clients": (1, 2, 3, 4, 5),
    "keys": (1, 2, 3),
    "rate": ("5/s", "10/s", "20/s", "50/s", "100/s", "200/s"),
}
"""Workload sizes to try, smallest first. Without a rate, a workload's operations are unlimited."""
BESIDE = ("name", "keyspace", "service", "use")
"""Keys of a workload that are not its settings."""


def drop_optional_keys(best: Best) -> None:
    """Remove keys that the violation does not need: descriptions, other checks, other expectations."""
    for key in [key for key in best.document if key not in NEEDED]:
        best.offer(without(best.document, (key,)))
    for key in ("expect", "check"):
        lines = best.document.get(key)
        if isinstance(lines, list) and lines:
            fewest(lines, lambda rest, key=key: best.offer({**best.document, key: rest}))  # type: ignore[misc]
            if not best.document[key]:
                best.offer(without(best.document, (key,)))


def end_earlier(best: Best) -> None:
    """End the run as early as the violation allows: bisect its length in whole milliseconds."""
    least, most = 0, duration_ns(best.document["duration"]) // MS
    while most - least > max(1, most // 64):
        middle = (least + most) // 2
        if best.offer(schedule.ending_at(best.document, middle * MS)):
            most = middle
        else:
            least = middle


def drop_kinds(best: Best) -> None:
    """Remove all faults of a kind at once: a fault that recurs is often not needed even once."""
    for kind in dict.fromkeys(map(schedule.fault_of, best.document.get("chaos") or [])):
        others = [step for step in best.document["chaos"] if schedule.fault_of(step) != kind]
        best.offer({**best.document, "chaos": others})


def drop_steps(best: Best) -> None:
    """Leave out faults by delta debugging."""
    steps = best.document.get("chaos") or []
    if steps:
        fewest(steps, lambda rest: best.offer({**best.document, "chaos": rest}))
    if not best.document.get("chaos", True):
        best.offer(without(best.document, ("chaos",)))


def simplify_steps(best: Best) -> None:
    """Let each fault hit fewer nodes, last to the run's end, and have fewer settings."""
    _while_any(best, lambda document: schedule.simpler_steps(document.get("chaos") or []), ("chaos",))


def fewer_nodes(best: Best) -> None:
    """Reduce the servers to the fewest that show the violation, dropping the faults of removed ones."""
    if best.document.get("services"):
        for party in services_in(best.document):
            best.offer_any(schedule.with_servers(best.document, party, fewer) for fewer in range(1, party.servers))
        return
    for fewer in range(1, schedule.node_count(best.document)):
        if best.offer_any(schedule.with_nodes(best.document, fewer)):
            return


def plain_cluster(best: Best) -> None:
    """Merge several regions into one with the default network, and reset disks and CPUs to their defaults."""
    cluster = best.document.get("cluster", {})
    if isinstance(cluster.get("regions"), dict):
        nodes = {"nodes": sum(cluster["regions"].values())}
        rest = {key: value for key, value in cluster.items() if key not in ("regions", "latency")}
        best.offer({**best.document, "cluster": {**nodes, **rest}})
    _drop_keys(best, ("cluster",), kept=("nodes", "regions"))


def plain_system(best: Best) -> None:
    """Reset the system's settings to their defaults, all at once or one by one, unless they must stay."""
    if _keeps_settings(best):
        return
    for party in list(services_in(best.document)):
        for name in party.system:
            if isinstance(at(best.document, (*party.path, name)), dict):
                _drop_keys(best, (*party.path, name), kept=("mutant",))


def plain_workload(best: Best) -> None:
    """Remove workloads and functions, and reset the workloads' settings to their defaults."""
    workload = best.document.get("workload")
    if isinstance(workload, list) and len(workload) > 1:
        fewest(
            workload,
            lambda rest: bool(rest) and best.offer({**best.document, "workload": rest}),
        )
    for path in workload_paths(best.document):
        mix = at(best.document, (*path, "mix"))
        if isinstance(mix, dict):
            _fewer_functions(best, (*path, "mix"))
        _drop_keys(best, path, kept=(*FEW, *BESIDE))


def few_operations(best: Best) -> None:
    """Reduce the clients, keys and operations per second as far as the violation allows."""
    for path in workload_paths(best.document):
        for name, few in FEW.items():
            before = at(best.document, (*path, name))
            fewer = [value for value in few if before is None or _number(value) < _number(before)]
            best.offer_any(replaced(best.document, (*path, name), value) for value in fewer)


def simpler_numbers(best: Best) -> None:
    """Halve and round each number of the file, as long as the violation remains.

    Client timeouts are kept: with a tiny timeout no request is answered, which would violate liveness trivially. For
    the same reason a violation of liveness keeps the settings of its system.
    """
    kept: tuple[str, ...] = ("name", "seed", "check", "expect", "final")
    kept += ("system", "services") if best.shows.is_of_liveness or _keeps_settings(best) else ()
    for path, _ in list(leaves(best.document)):
        if path[0] in kept or (path[0], path[-1]) == ("workload", "timeout"):
            continue
        while _simplify(best, path):
            pass


def order_of_times(best: Best) -> None:
    """Sort the faults by their start times."""
    steps = best.document.get("chaos")
    if isinstance(steps, list):
        ordered = sorted(steps, key=schedule.begins_ns)
        if ordered != steps:
            best.offer({**best.document, "chaos": ordered})


def small_seed(best: Best) -> None:
    """Try small seeds, which are easier to read."""
    best.offer_any({**best.document, "seed": seed} for seed in range(1, min(8, best.document["seed"])))


PASSES: dict[str, Callable[[Best], None]] = {
    "ornaments": drop_optional_keys,
    "kinds of faults": drop_kinds,
    "length": end_earlier,
    "steps": drop_steps,
    "targets and settings of steps": simplify_steps,
    "nodes": fewer_nodes,
    "cluster": plain_cluster,
    "system": plain_system,
    "workload": plain_workload,
    "clients, keys and operations": few_operations,
    "numbers": simpler_numbers,
    "order": order_of_times,
    "seed": small_seed,
}
COARSE = ("ornaments", "kinds of faults", "length", "steps")
"""The passes that remove whole faults."""


def _keeps_settings(best: Best) -> bool:
    """Whether the system's settings must stay.

    With other settings, a user's design is another design, and may fail for another reason. A mutant's can change,
    because the correct code must pass with them.
    """
    has_users_class = any("use" in party.system for party in services_in(best.document))
    return _needs_its_times(best) or (has_users_class and not has_mutant(best.document))


def _needs_its_times(best: Best) -> bool:
    """Whether to keep the system's settings: with others, correct code may not settle within the final wait."""
    return best.document.get("final") is not None


def _while_any(best: Best, parts: Callable[[Document], Iterator[Any]], path: Path) -> None:
    """Offer replacements for the value at a path until none is accepted."""
    while best.offer_any(replaced(best.document, path, part) for part in parts(best.document)):
        pass


def _drop_keys(best: Best, path: Path, *, kept: tuple[str, ...]) -> None:
    """Remove keys of a mapping as far as the violation allows. Required keys stay, since removing them is invalid."""
    settings = at(best.document, path)
    if not isinstance(settings, dict):
        return
    fixed = {key: value for key, value in settings.items() if key in kept}
    loose = [key for key in settings if key not in kept]

    def holds(rest: list[str]) -> bool:
        smaller = {key: settings[key] for key in settings if key in fixed or key in rest}
        return best.offer(replaced(best.document, path, smaller))

    if loose:
        fewest(loose, holds)


def _fewer_functions(best: Best, path: Path) -> None:
    """Leave functions out of a mix; the others share what is left evenly."""

    def holds(rest: list[str]) -> bool:
        return bool(rest) and best.offer(replaced(best.document, path, _even(rest)))

    fewest(list(at(best.document, path)), holds)


def _even(names: list[str]) -> dict[str, str]:
    """Even shares in whole percent, 100 in all."""
    shares = [100 // len(names) + (index < 100 % len(names)) for index in range(len(names))]
    return {name: f"{share}%" for name, share in zip(names, shares, strict=True)}


def workload_paths(document: Document) -> list[Path]:
    """The paths of the workloads' settings. Those of a user's class are next to `use`."""
    workload = document.get("workload")
    listed: list[Path] = [("workload", index) for index in range(len(workload))] if isinstance(workload, list) else []
    paths: list[Path] = []
    for path in listed or [("workload",)]:
        if isinstance(entry := at(document, path), dict):
            paths += [path] if "use" in entry else [(*path, name) for name in entry if name not in BESIDE]
    return paths


def _number(value: object) -> Fraction:
    parsed = quantity(value)
    return parsed.number if parsed is not None else Fraction(0)


def _simplify(best: Best, path: Path) -> bool:
    """Try simpler numbers at a path; return whether one was accepted."""
    value = at(best.document, path)
    if value is None or (quantity(value) is None and ".." not in str(value)):
        return False
    others = simpler(value, zero=path[-1] == "at")
    return best.offer_any(replaced(best.document, path, other) for other in others)
