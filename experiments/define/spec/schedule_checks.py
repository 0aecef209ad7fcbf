"""Checks a schedule for conflicting times, targets that can't exist and references to unknown steps."""

import re
from collections import Counter
from collections.abc import Iterator, Mapping
from typing import Any

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.settings import Settings, file_key, targets_in
from splitbrain.actors.systems import SYSTEMS
from splitbrain.chaos import conditions
from splitbrain.chaos.fault import Fault
from splitbrain.chaos.faults import FAULTS
from splitbrain.chaos.faults.partition import Partition
from splitbrain.chaos.targets import (
    LEADER_WORDS,
    REST,
    TARGET_WORDS,
    TELLER,
    clients_named,
    is_known,
    is_rack,
    may_select,
    servers_at,
    service_named,
)
from splitbrain.cluster.control import DuringCall
from splitbrain.cluster.topology import Topology
from splitbrain.cluster.user_class import NoSuchClass
from splitbrain.experiments.define.spec.condition_checks import never_true
from splitbrain.experiments.define.spec.file_model import Unreadable
from splitbrain.experiments.define.spec.fitted import Schedule, every_step, schedule_of, steps_within, valid_systems
from splitbrain.experiments.define.spec.models import ExperimentFile
from splitbrain.experiments.define.spec.parts import (
    ChosenSystem,
    WrongSettings,
    chosen,
    during_of,
    fault_of_step,
    model_of,
    settings_of,
    settings_within,
    topology_with_clients,
)
from splitbrain.experiments.define.spec.problem import Finding, Path
from splitbrain.experiments.define.spec.schedule import BLOCKS, JITTER, children_of, earliest_ns, jitter_of, step_model
from splitbrain.experiments.define.spec.systems import short_name
from splitbrain.experiments.text.near_words import did_you_mean

MAX_INJECTIONS = 100_000
_SUGGESTED = 200  # the most servers whose names are compared with an unknown word
_SPARE = (
    "; count a server that joins in the cluster, and keep it out at the start: "
    "cluster: {nodes: 4} with raft: {voters: 3} or dynamo: {spares: 1}"
)
_LIKE_CLIENTS = re.compile(r"c[0-9]+|clients?( .*)?")
_LIKE_RACK = re.compile(r"\brack(?:s|[-_]?[0-9]+)?\b", re.IGNORECASE)
_FOR_RACKS = {"region_outage": "crash: {{nodes: {}}}", "region_cut": "partition: {{isolate: {}}}"}
REGION = re.compile(r"[a-z]+-[a-z]+-[0-9]")

DURING_NEEDS_NODES = "`during` goes with a fault that names its nodes, such as power_loss: {nodes: leader}"
RESTART_ENDS = (
    "a restart ends after its `down`; write the time there, as in restart: {nodes: n1, down: 5s},"
    " or write crash in place of restart"
)
LATER_CONDITION = (
    "`when` watches from the start of the run, so use it alone with a condition that first holds later, such as "
    "leader changes or crashes > 0, or put this step in a sequence, after a fault that has until: and the condition"
)
STARTS = ("at", "every", "random", "when", "after")
IN_BLOCK = {
    "every": "to repeat it there, write {repeat: 3, sequence: [STEP, {wait: 2s}]} in its place, without every",
    "count": "write repeat in place of count",
}
NEEDS = {
    "jitter": ("every",),
    "count": ("every", "random", "when"),
    "timeout": ("when",),
    "start": ("every", "random"),
    "end": ("every", "random"),
}


def check_schedule(file: ExperimentFile, topology: Topology | None) -> Iterator[Finding]:
    """All errors in the chaos of a file."""
    try:
        schedule = schedule_of(file)
    except LookupError as error:
        yield ("chaos",), str(error.args[0])
        return
    topology = topology and topology_with_clients(file)
    named = [(path, step) for path, step in every_step(schedule) if step.name]
    systems = valid_systems(file)
    if systems:
        yield from never_true(schedule, systems, file.services or ())
    if schedule.steps:
        yield from _steps(schedule, file.duration, topology, systems)
    injections = sum(_injections(step, file.duration) for _, step in schedule.steps)
    given = Counter(step.name for _, step in named)
    for path, step in named:
        if given[step.name] > 1:
            yield (*path, "name"), f"two steps are called {step.name}"
    if injections > MAX_INJECTIONS:
        yield ("chaos",), f"that makes {injections:,} injections in all; {MAX_INJECTIONS:,} are allowed"
    if schedule.steady is not None:
        yield from _condition(("chaos", "steady_state"), schedule.steady.condition)
    for index, text in enumerate(schedule.stop_when):
        yield from _condition(("chaos", "stop_when", index), text)


def _steps(
    schedule: Schedule, duration_ns: int, topology: Topology | None, systems: tuple[ChosenSystem, ...]
) -> Iterator[Finding]:
    from splitbrain.experiments.define.spec.step_references import (  # lazy: only with steps
        bare_step_names,
        check_references,
    )

    names = {step.name for _, step in every_step(schedule) if step.name}
    for path, step in schedule.steps:
        hints = dict(bare_step_names(path, step, names, topology))
        for here, message in check_step(path, step, duration_ns, topology, systems):
            yield here, hints.get(here, message)
    yield from check_references(schedule)


def check_step(
    path: Path, step: Any, duration_ns: int, topology: Topology | None, systems: tuple[ChosenSystem, ...]
) -> Iterator[Finding]:
    """The errors in a top-level step that can be found without the other steps."""
    yield from _start(path, step, duration_ns)
    yield from _step(path, step, duration_ns, topology)
    if systems:
        yield from _unsupported(path, step, systems)
        if topology is not None:
            yield from _misdirected(path, step, dict(zip(topology.services, systems, strict=True)), topology)
    if step.when is None:
        yield from _sender_without_event(path, step)


def check_outside(file: ExperimentFile, topology: Topology | None) -> Iterator[Finding]:
    """All errors in `hunt.outside`: steps without a time, which a hunt may keep active in the recovery phase."""
    for index, written in enumerate(file.hunt.outside):
        from splitbrain.experiments.define.spec.step_references import hit_references  # lazy: only with steps

        path: Path = ("hunt", "outside", index)
        try:
            step = step_model().model_validate(written)
        except Unreadable as error:
            yield from (((*path, *mistake.path), mistake.message) for mistake in error.mistakes)
            continue
        for name in STARTS:
            if _given(step, name):
                yield (*path, name), f"the hunt draws when it begins; leave {name} out"
        for inner_path, inner in steps_within(path, step):
            for here, _ in hit_references(inner_path, inner):
                yield here, "the hunt draws the steps before this one; write a target such as random"
        yield from _step(path, step, file.duration, topology and topology_with_clients(file))


def _injections(step: Any, duration_ns: int) -> int:
    """The number of injections of a step, estimated for a random one. A step that waits for others counts once."""
    every_ns = step.every or (step.random and step.random.between)
    times = _window_ns(step, duration_ns) // every_ns if every_ns else 1
    inside = sum(_injections(child, duration_ns) for child in (*(step.sequence or ()), *(step.together or ())))
    if step.one_of:
        inside = max(_injections(child, duration_ns) for child in step.one_of)
    return int(min(times, step.count or times) * step.repeat * (inside or 1))


def _window_ns(step: Any, duration_ns: int) -> int:
    """For how long a recurring step recurs."""
    return int(max(0, min(duration_ns, step.end or duration_ns) - (step.start or 0)))


def _start(path: Path, step: Any, duration_ns: int) -> Iterator[Finding]:
    """Check the start of a top-level step."""
    given = [name for name in STARTS if getattr(step, name) is not None]
    if len(given) != 1:
        hint = f"here are {' and '.join(given)}" if given else "such as at: 10s or every: 20s"
        if given in (["at", "every"], ["at", "random"]):
            hint += "; write start instead of at"
        elif given in (["at", "when"], ["when", "after"]):
            hint += f"; {LATER_CONDITION}"
        yield path, f"say when, by one of {', '.join(STARTS)}; {hint}"
    for key, needed in NEEDS.items():
        if _given(step, key) and not set(needed) & set(given):
            remedy = f"; {LATER_CONDITION}" if key == "start" and given == ["when"] else ""
            yield (*path, key), f"{key} goes with {' or '.join(needed)}{remedy}"
    if step.end is not None and step.end <= (step.start or 0):
        yield (*path, "end"), "that is no later than the start; end is a time of the run, not a length"
    duration_ns = _window_ns(step, duration_ns)
    if step.every is not None:
        if step.every <= 0:
            yield (*path, "every"), "the time between two injections must be above 0"
        elif min(duration_ns // step.every, step.count or MAX_INJECTIONS + 1) > MAX_INJECTIONS:
            yield (*path, "every"), f"that is {duration_ns // step.every:,} injections; {MAX_INJECTIONS:,} are allowed"
    if step.random is not None:
        if step.random.between <= 0:
            yield (*path, "random", "between"), "the mean time between two injections must be above 0"
        elif duration_ns // step.random.between > MAX_INJECTIONS:
            yield (*path, "random", "between"), f"that is more than {MAX_INJECTIONS:,} injections"
        if step.random.heal is not None and step.for_ is not None:
            yield (*path, "for"), "random: {heal: ...} already sets the length; leave one out"
    if step.when is not None:
        yield from _condition((*path, "when"), step.when)


def _step(path: Path, step: Any, duration_ns: int, topology: Topology | None) -> Iterator[Finding]:
    """Check a step's action and end, and the steps inside it."""
    yield from _end(path, step, duration_ns)
    given = [*chosen(step, FAULTS), *(name for name in (*BLOCKS, "fault") if getattr(step, name) is not None)]
    if len(given) != 1:
        hint = f"here are {' and '.join(given)}" if given else f"there are {', '.join(FAULTS)}"
        yield path, f"name exactly one fault, or one of {', '.join(BLOCKS)}; {hint}"
        return
    if given[0] in BLOCKS:
        if step.during:
            yield (*path, "during"), DURING_NEEDS_NODES
        yield from _block(path, step, given[0], duration_ns, topology)
        return
    if step.with_ is not None and step.fault is None:
        yield (*path, "with"), "`with` goes with `fault: path/to/file.py:ClassName`"
    try:
        fault = fault_of_step(step)
    except NoSuchClass as error:
        yield (*path, "fault"), str(error)
        return
    except WrongSettings as error:
        yield from (((*path, "with", *where), message) for where, message in error.problems)
        return
    yield from _during(path, step, fault)
    yield from _fault((*path, given[0]), fault, topology)


def _during(path: Path, step: Any, fault: Fault) -> Iterator[Finding]:
    if step.during and "nodes" not in dict(targets_in(fault)):
        yield (*path, "during"), DURING_NEEDS_NODES
    if isinstance(during := during_of(step), DuringCall):
        for here, pattern in settings_within((*path, "during"), during):
            yield from (((*here, key), message) for key, message in pattern.problems())
    elif chosen(step, ("failed_call",)):
        yield (*path, "failed_call"), "name the call in this step, as in during: {call: write, file: '*.log'}"


def _given(step: Any, key: str) -> bool:
    return (jitter_of(step) if key == JITTER else getattr(step, key)) is not None


def _end(path: Path, step: Any, duration_ns: int) -> Iterator[Finding]:
    if chosen(step, ("restart",)):
        for key, value in (("for", step.for_), ("until", step.until)):
            if value is not None:
                yield (*path, key), RESTART_ENDS
        return
    if step.for_ is not None and earliest_ns(step.for_) > duration_ns:
        yield (*path, "for"), "the fault lasts longer than the run"
    if step.for_ == 0:
        yield (*path, "for"), "a fault that lasts no time does nothing"
    if isinstance(step.until, str):
        yield from _condition((*path, "until"), step.until)
    elif step.until is not None and step.at is not None and step.until <= step.at:
        yield (*path, "until"), "that is no later than at: the fault would last no time"
    elif step.until is not None and step.for_ is not None and all(getattr(step, kind) is None for kind in BLOCKS):
        remedy = ", or write `end` to stop the injections" if step.every or step.random else ""
        yield (*path, "until"), f"`for` already sets the length; leave one out{remedy}"


def _block(path: Path, step: Any, kind: str, duration_ns: int, topology: Topology | None) -> Iterator[Finding]:
    if step.max_affected is not None:
        yield (*path, "max_affected"), f"a {kind} takes no server down itself; say max_affected in the steps that do"
    for key in ("for_", "until"):
        if getattr(step, key) is not None:
            remedy = "leave it out" if kind == "wait" else f"move `{key.rstrip('_')}` into each of its steps"
            if key == "until" and isinstance(step.until, int) and (step.every or step.random):
                remedy = "to stop the repetitions, write `end` in place of `until`"
            yield (*path, key.rstrip("_")), f"a {kind} ends when its steps end; {remedy}"
    if kind == "wait":
        return
    for index, child in enumerate(getattr(step, kind)):
        here = (*path, kind, index)
        for name in (*STARTS, *NEEDS):
            if _given(child, name):
                remedy = IN_BLOCK.get(name, f"leave {name} out")
                yield (*here, name), f"a step in a {kind} begins when its turn comes; {remedy}"
        yield from _step(here, child, duration_ns, topology)


def _unsupported(path: Path, step: Any, systems: tuple[ChosenSystem, ...]) -> Iterator[Finding]:
    """Find faults that no system in the file supports, such as a change of members where membership is fixed."""
    for name in chosen(step, FAULTS):
        fault = settings_of(FAULTS[name], model_of(step, name))
        reasons = [fault.lacks(system.kind) for system in systems]
        if None not in reasons:
            able = [other for other, kind in SYSTEMS.items() if fault.lacks(kind) is None]
            hint = f"; {', '.join(able)} can" if 0 < len(able) < len(SYSTEMS) * 3 // 4 else ""  # else nearly all can
            yield (*path, name), f"{short_name(systems[0].name)} {reasons[0]}{hint}"
        if not step.allow_empty:
            yield from _leader_targets((*path, name), fault, systems)
    for child_path, child in children_of(path, step):
        yield from _unsupported(child_path, child, systems)


def _misdirected(path: Path, step: Any, systems: Mapping[str, ChosenSystem], topology: Topology) -> Iterator[Finding]:
    """Find faults aimed at a service that does not support them, while another service does."""
    for name in chosen(step, FAULTS):
        fault = settings_of(FAULTS[name], model_of(step, name))
        is_supported = any(fault.lacks(system.kind) is None for system in systems.values())
        if not (fault.asks and is_supported):
            continue
        for field, word in targets_in(fault):
            service = service_named(word, topology)
            reason = fault.lacks(systems[service].kind) if service is not None else None
            if reason is not None:
                yield (*path, name, file_key(field)), f"{word!r} belongs to {service}, which {reason}"
            elif name == "repair":  # files with other commands may have run, if their draws were lucky
                able = [other for other, system in systems.items() if fault.lacks(system.kind) is None]
                if any(topology.service_of(server) not in able for server in may_select(word, topology)):
                    problem = f"{word!r} may select a server that can't run a repair; write '{word} of {able[0]}'"
                    yield (*path, name, file_key(field)), problem
    for child_path, child in children_of(path, step):
        yield from _misdirected(child_path, child, systems, topology)


def _sender_without_event(path: Path, step: Any) -> Iterator[Finding]:
    """Find steps that target the emitter of the awaited event (`teller`), but await no event."""
    for name in chosen(step, FAULTS):
        fault = settings_of(FAULTS[name], model_of(step, name))
        for field in dict.fromkeys(field for field, word in targets_in(fault) if word.removeprefix("not ") == TELLER):
            yield (*path, name, file_key(field)), "this step waits for no event; the target `teller` needs `when`"
    for child_path, child in children_of(path, step):
        yield from _sender_without_event(child_path, child)


def _leader_targets(path: Path, fault: Fault, systems: tuple[ChosenSystem, ...]) -> Iterator[Finding]:
    """Find leader targets in a file whose systems elect no leader."""
    if any(RoleChanged in system.kind.events for system in systems):
        return
    for field, word in targets_in(fault):
        if word.removeprefix("not ").partition(" in ")[0] in LEADER_WORDS:
            system = short_name(systems[0].name)
            nobody = f"{system} has no leader, so {word!r} means no server"
            remedy = "choose other servers, such as random, or beside the fault set allow_empty: true"
            if any(chosen_system.name not in SYSTEMS for chosen_system in systems):
                remedy = f"if it elects one, emit RoleChanged and list that class in its `events`; otherwise {remedy}"
            yield (*path, file_key(field)), f"{nobody}; {remedy}"


def _fault(path: Path, fault: Fault, topology: Topology | None) -> Iterator[Finding]:
    for field, message in fault.problems():
        yield ((*path, file_key(field)) if field else path), message
    if topology is not None:
        yield from targets(path, fault, topology)


def targets(path: Path, settings: Settings, topology: Topology) -> Iterator[Finding]:
    """Find targets that can't match any node of this cluster, or that match clients which the fault can't hit."""
    for field, word in targets_in(settings):
        here = (*path, file_key(field))
        if field == "region" and is_rack(word, topology):
            for name, remedy in _FOR_RACKS.items():
                if type(settings) is FAULTS[name]:
                    yield here, f"{name} hits whole regions; for a rack write {remedy.format(word)}"
        if is_known(word, topology) or (word == REST and isinstance(settings, Partition) and field == "between"):
            continue
        if clients_named(word, topology):
            if isinstance(settings, Partition) and field == "bridge":
                yield here, f"{word!r} means clients, and a bridge is made of servers; use isolate or between"
            elif not (isinstance(settings, Fault) and settings.may_target_clients):
                remedy = "for clients use pause, partition, region_cut, or a fault of links such as delay"
                yield here, f"{word!r} means clients, and this fault hits only servers; {remedy}"
        elif _LIKE_CLIENTS.fullmatch(word):
            pools = (f"{topology.name(node)} (clients in {topology.regions[node]})" for node in topology.clients[:10])
            yield here, f"{word!r} can mean no client here; there are {', '.join(pools) or 'none'}"
        else:
            joins = (type(settings), field) in ((FAULTS["add_node"], "nodes"), (FAULTS["replace_node"], "by"))
            yield here, f"{word!r} can mean no server here{_target_hint(word, topology)}{_SPARE if joins else ''}"


def _target_hint(word: str, topology: Topology) -> str:
    """A hint: why a target matches no server, or what may have been meant."""
    if word in TARGET_WORDS:
        group = f"a cluster of {topology.server_count}" if len(topology.services) == 1 else "a service of 1 or 2"
        return f": {group} has no minority; use 3 servers or more, or the target random"
    if (hint := _rack_hint(word, topology) or _form_hint(word, topology)) is not None:
        return f"; {hint}"
    several = word.replace(",", " ").split()
    if len(several) > 1 and all(is_known(part, topology) for part in several):
        return f"; write several as a list: [{', '.join(several)}]"
    if word[:1] == "n" and word[1:].isdecimal() and len(topology.services) == 1:
        return f"; the servers are {topology.name(0)} to {topology.name(topology.server_count - 1)}"
    regions = dict.fromkeys(topology.regions[: topology.server_count])
    if REGION.fullmatch(word) and len(regions) > 1:
        return f"; there are servers in {', '.join(regions)}"
    if topology.server_count > _SUGGESTED:
        return "; `splitbrain list targets` shows the words beside the names of servers and regions"
    candidates = (*TARGET_WORDS, *dict.fromkeys(topology.regions), *map(topology.name, topology.servers))
    return f"; {did_you_mean(word, candidates, '`splitbrain list targets`')}"


def _rack_hint(word: str, topology: Topology) -> str | None:
    """A hint for a word that speaks of a rack, unless the file gives such names to regions or services."""
    if not _LIKE_RACK.search(word) or any(map(_LIKE_RACK.search, (*topology.regions, *topology.services))):
        return None
    service = service_named(word, topology)
    servers = [node for node in topology.racks if service in (None, topology.service_of(node))]
    if not servers and (zone := topology.regions[0]) in topology.zones:
        return f"zones take the place of racks; name one, such as {zone}, or draw one with region_outage: random"
    if not servers:
        remedy = "Dynamo has them with a setting such as racks: 3; for other systems, list the racks as regions"
        return f"{service or 'the system'} has no racks. {remedy}"
    if " " in word and _LIKE_RACK.fullmatch(last := word.split()[-1]) and is_known(last, topology):
        return None  # the mistake is in the words before the rack
    region = word.rpartition(" in ")[2]
    if " in " in word and not _LIKE_RACK.search(region) and not is_known(region, topology):
        return None  # the mistake is in the region
    inside = [node for node in servers if topology.regions[node] == region]
    racks = sorted({topology.racks[node] for node in inside or servers}, key=lambda rack: (len(rack), rack))
    listed = ", ".join(racks if len(racks) <= 5 else (racks[0], "...", racks[-1]))
    where = f" in {region}" if inside else ""
    return f"the racks{where} are {listed}; write a target such as {racks[0]}, random rack or random in {racks[0]}"


def _form_hint(word: str, topology: Topology) -> str | None:
    """A hint for a word that resembles `rest`, a share, a range or `X in REGION`."""
    target, _, region = word.rpartition(" ")
    target = re.sub(r" (of|from|in)$", "", target)
    if word == REST:
        return "rest is a group in a partition's between; elsewhere write not X"
    if word.removeprefix("not ").partition(" ")[0] in ("hit", "same", "previous"):
        return "for the servers of an earlier step, give that a name, and write hit by NAME"
    if word == "followers":
        return "write not leader for all of them, or follower for one"
    if (inside := servers_at(region, topology)) and is_known(f"{target} in {region}", topology):
        return f"write {target} in {region}"
    if " in " in word and inside:
        return f"{region} has {len(inside)} of the servers; write a target such as random in {region}"
    if " in " in word:
        return f"there are servers in {', '.join(dict.fromkeys(topology.regions[: topology.server_count]))}"
    if word.endswith("%"):
        return "a percentage must be above 0% and at most 100%"
    if ".." in word and "," not in word:
        last = topology.name(topology.peers(0)[-1])
        return f"a range names two servers of one service in order, such as {topology.name(0)}..{last}"
    return None


def _condition(path: Path, text: str) -> Iterator[Finding]:
    try:
        conditions.parse(text)
    except conditions.MalformedCondition as error:
        yield path, str(error)
