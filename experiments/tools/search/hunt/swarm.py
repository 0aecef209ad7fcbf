"""Swarm testing: each seed draws most settings anew, and the resulting document holds all of them.

A seed draws a variant and a cell of the matrix, each value under `hunt: vary`, and which of the file's faults are
enabled. It draws their number, times, targets, lengths and strengths, and a fault that may affect a minority in the
recovery phase. A run with few kinds of faults reaches states that one with all of them never does (Groce and others,
"Swarm testing", ISSTA 2012).

All draws come from named streams of the seed, so the same seed gives the same document in any process.
"""

import copy
import re
from collections.abc import Collection, Iterable, Iterator, Mapping
from pathlib import Path
from typing import Any, NamedTuple

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.systems import SYSTEMS
from splitbrain.chaos.schedule import MINORITY
from splitbrain.chaos.tolerance import restricts_faults
from splitbrain.cluster.fabric_table import SIMULATOR
from splitbrain.cluster.streams import stream
from splitbrain.experiments.define.plan.unfold import seeds
from splitbrain.experiments.define.selection import Selection, selected, selects
from splitbrain.experiments.define.spec.client_dirs import with_client_dirs
from splitbrain.experiments.define.spec.document import Tree, tree_of
from splitbrain.experiments.define.spec.fault_support import fault_support
from splitbrain.experiments.define.spec.final_phase import asks_about_losses
from splitbrain.experiments.define.spec.fitted import schedule_of
from splitbrain.experiments.define.spec.limits import check_limits
from splitbrain.experiments.define.spec.load import read_extended, spec_of, validate, with_overrides
from splitbrain.experiments.define.spec.models import checks_of, file_model
from splitbrain.experiments.define.spec.overrides import assigned, merged, without
from splitbrain.experiments.define.spec.own_invariants import checks_on_simulator
from splitbrain.experiments.define.spec.parts import kind_in, system_of, systems_of
from splitbrain.experiments.define.spec.points import combinations, has_scenarios, variant_names
from splitbrain.experiments.define.spec.problem import InvalidFile, Problem
from splitbrain.experiments.define.spec.products import pasted
from splitbrain.experiments.define.spec.restart_ends import without_restart_ends
from splitbrain.experiments.define.spec.service_roles import service_roles
from splitbrain.experiments.define.spec.setting_text import duration_text
from splitbrain.experiments.define.spec.short_forms import long_choice
from splitbrain.experiments.measure import expect
from splitbrain.experiments.measure.checkers.checker import split_check_name
from splitbrain.experiments.measure.checkers.internal.recovery_phase import WITHIN_NS
from splitbrain.experiments.measure.expect.judgement import expects_failure
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.near_words import did_you_mean
from splitbrain.experiments.tools.search.counterexample.document_services import server_names, services_in
from splitbrain.experiments.tools.search.counterexample.shrink.paths import Path as Place
from splitbrain.experiments.tools.search.counterexample.shrink.paths import at, replaced
from splitbrain.experiments.tools.search.hunt import strength
from splitbrain.experiments.tools.search.hunt.adversaries.noise import own_faults_of
from splitbrain.experiments.tools.search.hunt.adversaries.table import adversaries_of
from splitbrain.experiments.tools.search.hunt.compound_steps import whole_steps_of
from splitbrain.experiments.tools.search.hunt.fault_draws import FaultDraw
from splitbrain.experiments.tools.search.hunt.fault_limits import bounds_of, clamped
from splitbrain.experiments.tools.search.hunt.file_faults import (
    chaos_of,
    compound_steps,
    kinds_of,
    not_drawn,
    timed_requests,
    user_defined_steps,
)
from splitbrain.experiments.tools.search.hunt.kinds import HuntKind, costliest, hunt_kind
from splitbrain.experiments.tools.search.hunt.search_space import SearchSpace, Written, as_written
from splitbrain.experiments.tools.search.hunt.themes import names_in, problem_of

MULTI_RUN_KEYS = ("hunt", "variants", "matrix", "repeat", "extends", "claim")
"""Keys that a document for one run does not have."""

QUIET = 0.75
"""Probability that a run of a system with elections has only adversaries and no noise, which lets them get further."""

SELDOM = 0.25
"""The weight of a variant in which a quorum may be forced; any other has weight 1."""

QUIET_ANYWAY = 0.4
"""QUIET for a system without elections."""

ANSWERS = ("node recovers", "leader changes", "leader changes")
"""The events that adversaries react to if the file names none."""

SAMPLED_SEEDS = 20
"""The number of seeds to draw before reporting that an adversary has no effect in a file."""

RECOVERY_CHECKERS = ("liveness", "stable-leader")
"""The checkers that judge only the time after the last fault."""
CALM_BOUNDS = 2
"""The default length of the recovery phase, in multiples of those checkers' bound: one to recover, one to be judged."""

OUTSIDE = 0.8
"""Probability that a fault affects a minority during the recovery phase; half of these faults begin before it."""


class Swarm(NamedTuple):
    """What a file's documents are drawn from."""

    name: str
    spaces: tuple[SearchSpace, ...]
    notes: tuple[str, ...] = ()  # where the faults that are drawn differ from those of the file
    folders: tuple[Path, ...] = ()  # as in `Spec`

    @property
    def is_slow(self) -> bool:
        """Whether the steps of some runs cost far more than those of emulated nodes."""
        return any(space.system_kind.is_slow for space in self.spaces)

    @property
    def kind(self) -> HuntKind:
        """The kind whose defaults and limits the whole hunt has."""
        return costliest(space.system_kind for space in self.spaces)

    @property
    def sometimes(self) -> tuple[str, ...]:
        """The lines that some run must satisfy."""
        return tuple(dict.fromkeys(line for space in self.spaces for line in space.sometimes))


def swarm_of(
    path: Path, sets: Mapping[str, str] | None = None, *, mutant: str | None = None, variant: Selection = None
) -> Swarm:
    """Read a file for hunting; `sets` override its variants and `vary`, and `variant` leaves out the others.

    Raises InvalidFile, also for a value under `vary` that its path does not take; BadRequest for an unknown variant.
    """
    tree = read_extended(path)
    spec_of(tree, path, sets or {}, chosen=variant)  # reports all errors of the file as written
    known = variant_names(with_overrides(tree, sets or {}))
    for name in selected(variant):
        if name not in known:
            raise BadRequest(f"--variant {name}: {path} has no such variant; {did_you_mean(name, known)}")
    return _swarm(tree, path.parent, sets or {}, mutant, variant)._replace(folders=tree.folders)


def swarm_of_mapping(document: Mapping[str, Any], *, mutant: str | None = None) -> Swarm:
    """Like `swarm_of`, for an experiment given as a mapping."""
    tree = tree_of(document, "<mapping>")
    spec_of(tree, Path("<mapping>"), {})
    return _swarm(tree, Path(), {}, mutant)


def with_mutant(swarm: Swarm, mutant: str, place: Place = ("system",)) -> Swarm:
    """The same swarm with a mutant. This avoids reading the file again, which would validate each value again.

    Args:
        place: the path of the system or service that the mutant replaces.
    """
    spaces = (
        space._replace(
            base=replaced(space.base, place, _mutated(at(space.base, place), mutant)),
            written=None if space.written is None else space.written._replace(mutant=mutant),
        )
        for space in swarm.spaces
    )
    return swarm._replace(spaces=tuple(spaces))


def _mutated(system: dict[str, Any], mutant: str) -> dict[str, Any]:
    """A file's system with the mutant added. For a user's system the key goes beside `use`."""
    if "use" in system:
        return {**system, "mutant": mutant}
    (name,) = (name for name in system if name in SYSTEMS)
    return {**system, name: {**system[name], "mutant": mutant}}


def without_own_runs(swarm: Swarm) -> Swarm:
    """The swarm of an experiment whose schedule nobody wrote, and which only names kinds of faults."""
    return swarm._replace(spaces=tuple(space._replace(own_seeds=()) for space in swarm.spaces))


def judged_by(swarm: Swarm, judges: Collection[str]) -> Swarm:
    """Keep only the variants that use one of these checkers, and only these checkers; unchanged if no variant does."""
    counting = [(space, tuple(name for name in space.checkers if name in judges)) for space in swarm.spaces]
    spaces = tuple(space._replace(checkers=checkers) for space, checkers in counting if checkers)
    return swarm._replace(spaces=spaces or swarm.spaces)


def _swarm(tree: Tree, folder: Path, sets: Mapping[str, str], mutant: str | None, variant: Selection = None) -> Swarm:
    cells, tree = combinations(tree, sets, variant), with_overrides(tree, sets)
    spaces, notes = [], ["a hunt draws its own faults, and leaves out the scenarios"] if has_scenarios(tree) else []
    for written in cells:
        if not selects(variant, written.variant):
            continue
        cell = written._replace(tree=with_client_dirs(written.tree, folder))  # overrides may add services
        has_chaos = "chaos" in (document := cell.tree.plain())
        if document.get("order") is not None:
            why = "`order` fixes one run, which `splitbrain replay` repeats; leave it out to hunt"
            raise InvalidFile([cell.tree.problem(("order",), why)])
        file = _validated(cell.tree, tree)
        kind = hunt_kind(kind_in(file))
        if not has_chaos and kind.mix is not None:
            cell = cell._replace(tree=merged(cell.tree, assigned("chaos", kind.mix)))
            file = _validated(cell.tree, tree)
            notes.append(f"the file has no chaos, so faults are drawn from the mix {kind.mix}; chaos: [] means none")
        source = Written(pasted(document), cell.variant, tuple(sorted(sets)), mutant)
        space = _search_space(cell.tree, file, cell.variant, mutant)._replace(written=source)
        if has_chaos and any(map(chaos_of(cell.tree).get, ("steps", "mixes"))):
            space = space._replace(own_seeds=seeds(file))
        if calm_ns := _missing_calm_ns(file):
            space = _with_calm(space, calm_ns)
            notes.append(f"the file has no hunt.calm, so each run goes on for {duration_text(calm_ns)} without faults")
        space, differences = kind.adapt(space, file, sets)
        notes += differences
        safety_ns = space.duration_ns - space.calm_ns
        space = space._replace(compound=tuple(compound_steps(cell.tree, file, safety_ns)))
        spaces.append(space._replace(vary={path: values for path, values in space.vary.items() if path not in sets}))
        _check_values(cell.tree, spaces[-1])
        _check_themes(cell.tree, spaces[-1])
        notes += not_drawn(cell.tree, file, safety_ns)
    if not any(space.checkers or space.base.get("expect") or space.system == "program" for space in spaces):
        notes.append("the file has no check and no expectation of single runs, so only exceptions can be found")
    return Swarm(spaces[0].base["name"], tuple(spaces), tuple(dict.fromkeys(notes)))


def _validated(cell: Tree, whole: Tree) -> Any:
    """The model of one variant and cell of a file. Raises InvalidFile."""
    file, problems = validate(cell, variant_names(whole))
    if file is None:
        raise InvalidFile(problems)
    return file


def _missing_calm_ns(file: Any) -> int:
    """The recovery phase that a file's checkers need, if it sets none. Without one they have nothing to judge."""
    if "calm" in file.hunt.model_fields_set:
        return 0
    checks = checks_of(file).items()
    bounds_ns = [
        options.get("within", WITHIN_NS) for name, options in checks if split_check_name(name)[0] in RECOVERY_CHECKERS
    ]
    return CALM_BOUNDS * max(bounds_ns, default=0)


def _with_calm(space: SearchSpace, calm_ns: int) -> SearchSpace:
    """The search space with a recovery phase appended to its runs."""
    total_ns = space.duration_ns + calm_ns
    base = {**space.base, "duration": duration_text(total_ns)}
    return space._replace(base=base, duration_ns=total_ns, calm_ns=calm_ns)


def _search_space(tree: Tree, file: Any, variant: str | None, mutant: str | None) -> SearchSpace:
    base = without(tree, (*MULTI_RUN_KEYS, "chaos")).plain()
    if base.get("expect"):
        base["expect"] = expectations_of_one_run(base["expect"], variant)
    systems = systems_of(file).values()
    elects = any(RoleChanged in system.kind.events for system in systems)
    if base.get("services"):
        base["services"] = {name: _system_of(part) for name, part in base["services"].items()}
    else:
        base["system"] = _system_of(base["system"])
    if mutant:
        base["system"] = _mutated(base["system"], mutant)
    if isinstance(base.get("workload"), str):
        base["workload"] = {base["workload"]: {}}
    if asks_about_losses(file):  # so that orders and shrunk files keep the phase, whichever checks they keep
        base["final"] = base.get("final") or {}
    return SearchSpace(
        base=base,
        variant=variant,
        system="" if base.get("services") else system_of(file).name,
        kinds=tuple(kinds_of(tree, file)),
        outside=tuple(file.hunt.outside),
        vary=file.hunt.vary,
        duration_ns=file.duration,
        calm_ns=file.hunt.calm,
        sometimes=tuple(file.hunt.sometimes),
        elects=elects,
        checkers=tuple(checks_on_simulator(file)),
        own=tuple(user_defined_steps(tree)),
        requests=tuple(timed_requests(tree)),
        is_bounded=not chaos_of(tree).get("beyond_fault_model"),
        answers=tuple(file.hunt.answers) or (ANSWERS if elects else ANSWERS[:1]),
        themes=tuple(map(names_in, file.hunt.themes)),
        restricts_faults=any(restricts_faults(system.kind) for system in systems),
        system_kind=kind_in(file),
        services=service_roles(file),
    )


def _system_of(part: Any) -> dict[str, Any]:
    """A system or a service in the long form, with its settings as a mapping."""
    return {key: {} if value is None and key in SYSTEMS else value for key, value in long_choice(part).items()}


def expectations_of_one_run(lines: Iterable[str], variant: str | None) -> list[str]:
    """The expectations that judge any single run of a variant, as a file without variants writes them.

    One that expects the variant to fail is left out, since the drawn faults need not be those that make it fail.
    """
    kept = []
    for line in map(expect.parse, lines):
        if line.share is not None or line.scenarios:
            continue
        if line.of_group:
            if all(reference.variant == variant for reference in line.references) and not expects_failure(line):
                kept.append(re.sub(rf"(?<![\w.]){re.escape(f'{variant}.')}", "", line.text))
        elif not line.variants:
            kept.append(line.text)
        elif variant in line.variants and not expects_failure(line):
            kept.append(line.unscoped)
    return list(dict.fromkeys(kept))


def _check_values(tree: Tree, space: SearchSpace) -> None:
    """Validate each value under `vary` by putting it alone into the document."""
    problems = []
    for path, values in space.vary.items():
        seen = set()
        for index, value in enumerate(values):
            if repr(value) in seen:
                continue  # repeated in the file to be drawn more often
            seen.add(repr(value))
            document = copy.deepcopy(space.base)
            put(document, path, value)
            _, errors = validate(tree_of(document, str(tree.mark.file)), ())
            if errors:
                problems.append(tree.problem(("hunt", "vary", path, index), f"{value!r}: {errors[0].message}"))
    if problems or (problems := _too_large_together(tree, space)):
        raise InvalidFile(problems)


def _too_large_together(tree: Tree, space: SearchSpace) -> list[Problem]:
    """The limits that a run exceeds if it draws the largest of all whole numbers under `vary`."""
    largest = {path: max(values) for path, values in space.vary.items() if {*map(type, values)} == {int}}
    if len(largest) < 2:
        return []
    document = copy.deepcopy(space.base)
    for path, value in largest.items():
        put(document, path, value)
    exceeded = check_limits(file_model().model_validate(document))
    return [tree.problem(("hunt", "vary"), f"with the largest of these values, {message}") for _, message in exceeded]


def _check_themes(tree: Tree, space: SearchSpace) -> None:
    """Raise InvalidFile if an adversary that the file names is unknown or would have no effect."""
    if not space.themes:
        return
    clusters = [server_names(_varied(space, seed)) for seed in range(SAMPLED_SEEDS)]
    for index, names in enumerate(space.themes):
        for name in names:
            if (problem := problem_of(name, space, clusters)) is not None:
                raise InvalidFile([tree.problem(("hunt", "themes", index), problem)])


# drawing


def draw_space(swarm: Swarm, seed: int) -> SearchSpace:
    """The variant and the cell of the matrix that a seed draws."""
    rng = stream(seed, "hunt", "ground")  # renaming the stream would change every seed's draws
    return rng.choices(swarm.spaces, [SELDOM if space.has_unsafe else 1.0 for space in swarm.spaces])[0]


def draw_document(swarm: Swarm, seed: int, *, calm: bool = True) -> dict[str, Any]:
    """The document of a seed.

    Args:
        calm: whether the run includes the recovery phase; if not, it ends with the safety phase.
    """
    space = draw_space(swarm, seed)
    document = _varied(space, seed)
    if not calm and space.calm_ns:
        space = space._replace(duration_ns=space.duration_ns - space.calm_ns, calm_ns=0)
        document["duration"] = duration_text(space.duration_ns)
    if (draw_load := hunt_kind(space.system_kind).draw_load) is not None:
        space = space._replace(duration_ns=draw_load(space, document, seed))
    steps = draw_chaos(space.sized_as(document), seed, servers=server_names(document))
    document["chaos"] = fitted_steps(space, document, steps, copy.deepcopy(space.requests))
    if document.get("max_affected") is None:  # chance has chosen these steps, even those that name their targets
        document["max_affected"] = MINORITY
    return document


def fitted_steps(
    space: SearchSpace,
    document: dict[str, Any],
    drawn: Iterable[dict[str, Any]],
    requests: Iterable[dict[str, Any]] = (),
) -> list[dict[str, Any]]:
    """Drawn steps as a file has them, within what the document's systems allow, and then the file's requests."""
    steps = without_restart_ends(list(map(as_written, drawn)))
    if all(party.servers < 3 for party in services_in(document)):
        steps = map(_without_minority, steps)
    systems = [party.system for party in services_in(document)] if space.is_bounded else []
    bounds = [bound for system in systems for bound in bounds_of(system)]
    chaos = [clamped(step, bounds) for step in steps] if bounds else list(steps)
    chaos += requests
    return _supported_steps({**document, "chaos": chaos}) if space.restricts_faults else chaos


def _supported_steps(document: dict[str, Any]) -> list[dict[str, Any]]:
    """The drawn steps without those that a system refuses: targets are drawn anew, and adversaries add faults."""
    file = file_model().model_validate(document)
    support = fault_support(file, SIMULATOR)
    steps = zip(document["chaos"], schedule_of(file).steps, strict=True)
    return [written for written, (path, step) in steps if support is None or not any(support.refusals(path, step))]


def _without_minority(value: Any) -> Any:
    """A drawn step for services that are too small to have a minority: it targets one random server instead."""
    if isinstance(value, dict):
        return {key: _without_minority(inner) for key, inner in value.items()}
    if isinstance(value, list):
        return [_without_minority(inner) for inner in value]
    return "random" if value == "random minority" else value


def _varied(space: SearchSpace, seed: int) -> dict[str, Any]:
    """The document of a seed without its chaos."""
    document = copy.deepcopy(space.base)
    document["seed"] = seed
    for path, values in space.vary.items():
        value = values[0] if len(values) == 1 else stream(seed, "hunt", "vary", path).choice(values)
        put(document, path, copy.deepcopy(value) if isinstance(value, dict | list) else value)
    return pasted(document)


def draw_chaos(space: SearchSpace, seed: int, *, servers: tuple[str, ...]) -> Iterator[dict[str, Any]]:
    """Draw faults at random times or adversaries, and then the fault that lasts through the recovery phase."""
    safety_ns = space.duration_ns - space.calm_ns
    rng = stream(seed, "hunt", "faults")
    is_quiet = rng.random() < (QUIET if space.elects else QUIET_ANYWAY)
    yield from own_faults_of(space, seed, safety_ns)
    yield from whole_steps_of(space, seed, safety_ns)
    if space.themes:
        yield from adversaries_of(space, seed, safety_ns, servers, is_quiet=True)
    else:
        yield from hunt_kind(space.system_kind).draw_faults(FaultDraw(space, seed, rng, safety_ns, servers, is_quiet))
    if space.outside and space.calm_ns and rng.random() < OUTSIDE:
        at_ns = safety_ns if rng.random() < 0.5 else strength.rounded(rng.randrange(safety_ns))
        yield {"at": duration_text(at_ns), **copy.deepcopy(rng.choice(space.outside))}


def put(document: dict[str, Any], path: str, value: Any) -> None:
    """Set a value at a dotted path."""
    *parents, last = path.split(".")
    for part in parents:
        inner = document.get(part)
        document[part] = document = inner if isinstance(inner, dict) else {}
    document[last] = value
