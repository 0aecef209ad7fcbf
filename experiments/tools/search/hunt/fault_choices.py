"""The faults and targets that are valid in an experiment, for `splitbrain.strategies` to draw from."""

from collections.abc import Collection, Iterator, Mapping
from functools import cache
from pathlib import Path
from typing import Any, NamedTuple

import msgspec

from splitbrain.actors.fault_model import Bound
from splitbrain.actors.settings import MS, file_key
from splitbrain.chaos.fault_groups import SIMPLEST
from splitbrain.chaos.faults import FAULTS
from splitbrain.chaos.targets import is_known, may_select
from splitbrain.cluster.fabric_table import SIMULATOR
from splitbrain.cluster.topology import Topology
from splitbrain.cluster.user_imports import UserImports
from splitbrain.experiments.define.spec.catalogue import experiment_file
from splitbrain.experiments.define.spec.document import tree_of
from splitbrain.experiments.define.spec.fault_support import FaultSupport
from splitbrain.experiments.define.spec.fitted import fit
from splitbrain.experiments.define.spec.load import read_extended, spec_of
from splitbrain.experiments.define.spec.overrides import without
from splitbrain.experiments.define.spec.parts import systems_of, topology_of
from splitbrain.experiments.define.spec.points import combinations, variant_names
from splitbrain.experiments.define.spec.schedule import step_model
from splitbrain.experiments.define.spec.schedule_checks import check_step
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.near_words import did_you_mean
from splitbrain.experiments.tools.search.hunt.swarm import MULTI_RUN_KEYS, expectations_of_one_run

MAPPING = "<mapping>"
AMOUNTS: dict[str, tuple[Any, ...]] = {
    "time": ("10ms", "20ms", "50ms", "100ms", "200ms", "500ms", "1s"),
    "by": ("1ms", "10ms", "100ms", "1s", "10s"),
    "share": ("1%", "5%", "10%", "25%", "50%", "90%"),
    "rate": ("10MB/s", "1MB/s", "100kB/s", "10kB/s"),
    "messages": (256, 64, 8, 1),
    "ppm": (100, -100, 10_000, -10_000, 50_000, -50_000, 500_000, -500_000),
}
"""The keys that faults require besides their target -> the values to draw, the mildest first."""


class Choice(NamedTuple):
    """One kind of fault on one target."""

    fault: str
    settings: dict[str, Any]  # its target, as a file writes it
    amounts: tuple[str, ...]  # its keys that take a value of AMOUNTS
    step_keys: dict[str, Any]  # further keys of its step
    bounds: tuple[Bound, ...]  # the limits of the fault model on its amounts


class FaultChoices(NamedTuple):
    """All that a schedule of an experiment may hold."""

    by_fault: dict[str, list[Choice]]
    duration_ns: int


def document_of(experiment: str | Path | Mapping[str, Any], variant: str | None) -> dict[str, Any]:
    """One run of an experiment as a mapping, without its chaos. Raises InvalidFile, BadRequest."""
    path = Path(MAPPING) if isinstance(experiment, Mapping) else experiment_file(Path(experiment)).absolute()
    tree = tree_of(experiment, MAPPING) if isinstance(experiment, Mapping) else read_extended(path)
    with UserImports():
        spec_of(tree, path, {})
    variants = variant_names(tree)
    if variant is not None and variant not in variants:
        raise BadRequest(f"the experiment has no variant {variant!r}; {did_you_mean(variant, variants)}")
    point, *others = (point for point in combinations(tree) if variant in (None, point.variant))
    if any(other.variant != point.variant for other in others):
        raise BadRequest(f"the experiment has variants; choose one by variant= ({', '.join(variants)})")
    if others:
        raise BadRequest("the experiment has a matrix, and a strategy draws one run; leave the matrix out")
    document: dict[str, Any] = without(point.tree, (*MULTI_RUN_KEYS, "chaos")).plain()
    if document.get("order") is not None:
        raise BadRequest("`order` lists every event of the run, so no fault can be added; leave `order` out")
    if document.get("expect"):
        document["expect"] = expectations_of_one_run(document["expect"], point.variant)
    return document


def fault_choices(
    document: Mapping[str, Any], faults: Collection[str] | None, targets: Collection[str] | None, *, beyond: bool
) -> FaultChoices:
    """The choices of these faults (None: all) on these targets (None: each server). Raises InvalidFile, BadRequest."""
    for argument, names in (("faults", faults), ("targets", targets)):
        if names is not None and (isinstance(names, str) or not names):
            raise BadRequest(f"{argument}={names!r}: pass a list of one name or more, or leave it out")
    for fault in faults or ():
        if fault not in drawn_faults():
            raise BadRequest(f"{fault!r} is not a fault that can be drawn; {did_you_mean(str(fault), drawn_faults())}")
    with UserImports():
        file = spec_of(tree_of(document, MAPPING), Path(MAPPING), {}).points[0].file
        topology = topology_of(file)
        assert topology is not None
        if file.duration < MS:
            raise BadRequest("faults are drawn in whole milliseconds; make the duration at least 1ms")
        support, words = FaultSupport(SIMULATOR, systems_of(file), topology), _words(targets, topology)
        by_fault = {}
        for fault in (fault for fault in drawn_faults() if faults is None or fault in faults):
            tried = [_choice(fault, word, support, file.duration, beyond=beyond) for word in words]
            if valid := [choice for choice in tried if isinstance(choice, Choice)]:
                by_fault[fault] = [variation for choice in valid for variation in _variations(choice, topology)]
            elif faults is not None:
                raise BadRequest(f"{fault} can't be drawn on {words[0]}: {tried[0]}")
        if not by_fault:
            reason = _choice(SIMPLEST[0], words[0], support, file.duration, beyond=beyond)
            raise BadRequest(f"no fault can be drawn on {words[0]}: {reason}")
    return FaultChoices(by_fault, file.duration)


@cache
def drawn_faults() -> dict[str, tuple[str, ...]]:
    """The faults on servers and links whose required keys are all in AMOUNTS -> those keys."""
    by_fault = {}
    for name in dict.fromkeys((*SIMPLEST, *FAULTS)):
        fields = msgspec.structs.fields(FAULTS[name])
        amounts = tuple(file_key(field.name) for field in fields if field.required and field.name != "nodes")
        has_target = _target_key(name) in (field.name for field in fields)
        if has_target and not FAULTS[name].asks and set(amounts) <= AMOUNTS.keys():
            by_fault[name] = amounts
    return by_fault


def _target_key(fault: str) -> str:
    return "isolate" if fault == "partition" else "nodes"


def _words(targets: Collection[str] | None, topology: Topology) -> list[str]:
    """The targets, with each service replaced by its servers."""
    words: list[str] = []
    for target in topology.services if targets is None else sorted(targets, key=str):
        if target in topology.services:
            words += map(topology.name, topology.services[target])
        elif isinstance(target, str) and is_known(target, topology):
            words.append(target)
        else:
            known = (*topology.services, *map(topology.name, topology.servers), "leader")
            raise BadRequest(f"there is no target {target!r}; {did_you_mean(str(target), known)}")
    return list(dict.fromkeys(words))


def _choice(fault: str, word: str, support: FaultSupport, duration_ns: int, *, beyond: bool) -> Choice | str:
    """A fault on a target, or why that is invalid or outside the fault model of a system that it may hit."""
    topology, settings, amounts = support.topology, {_target_key(fault): word}, drawn_faults()[fault]
    if fault == "partition" and len(topology.servers) == 1:
        return "there is no other server to be cut off from"
    mildest = {key: AMOUNTS[key][0] for key in amounts}
    step = step_model().model_validate({"at": "0s", fault: settings | mildest})
    servers = may_select(word, topology)
    systems = tuple(support.systems[service] for service in dict.fromkeys(map(topology.service_of, servers)))
    findings = check_step((), step, duration_ns, None, systems)
    for _, message in (*findings, *support.refusals((), step)):
        return message
    fitted = fit(step, systems, beyond=beyond).step
    if fitted is None:
        return "its system does not claim to survive that; beyond_fault_model=True draws it anyway"
    step_keys = {} if fitted.max_affected is None else {"max_affected": fitted.max_affected}
    if [word] != list(map(topology.name, servers)):  # such as the leader, which is nobody during an election
        step_keys["allow_empty"] = True
    # A system may depend on the clocks of its callers, so its bounds hold for all servers.
    bounds = (bound for system in support.systems.values() for bound in system.tolerance(beyond=beyond).bounds(fault))
    return Choice(fault, settings, amounts, step_keys, tuple(bounds))


def _variations(choice: Choice, topology: Topology) -> Iterator[Choice]:
    """The choice; for the partition that isolates one server, also the cut of each single link of that server."""
    yield choice
    names = list(map(topology.name, topology.servers)) if choice.fault == "partition" else []
    if len(names) > 2 and (word := choice.settings["isolate"]) in names:
        yield from (choice._replace(settings={"between": [word, other]}) for other in names if other != word)
