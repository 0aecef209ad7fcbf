"""Checks that involve several parts of a file: regions of a profile, targets, functions, metrics.

Each check yields (path in the file, message).
"""

from collections.abc import Iterator

from splitbrain.actors.settings import Settings, file_key
from splitbrain.actors.systems import SYSTEMS
from splitbrain.chaos import conditions
from splitbrain.chaos.faults import FAULTS
from splitbrain.cluster.models.latency import without_zone
from splitbrain.cluster.topology import ALONE
from splitbrain.cluster.user_class import NoSuchClass
from splitbrain.experiments.define.spec.condition_checks import never_logged
from splitbrain.experiments.define.spec.final_checks import check_final
from splitbrain.experiments.define.spec.keyspace_checks import check_keyspaces
from splitbrain.experiments.define.spec.messages import USUAL
from splitbrain.experiments.define.spec.models import CheckFile, ClaimFile, ExperimentFile, checks_of
from splitbrain.experiments.define.spec.name_checks import check_names
from splitbrain.experiments.define.spec.order import check_any_timing, check_order
from splitbrain.experiments.define.spec.own_functions import check_own, meters_in, metrics_in
from splitbrain.experiments.define.spec.parts import (
    WrongSettings,
    all_regions,
    chosen,
    has_preload,
    part_of_service,
    placed,
    settings_within,
    system_in,
    systems_of,
    topology_of,
    workloads_of,
)
from splitbrain.experiments.define.spec.placement_checks import MAX_SERVICES, check_placement
from splitbrain.experiments.define.spec.problem import Finding, Path
from splitbrain.experiments.define.spec.program_checks import check_programs
from splitbrain.experiments.define.spec.real_checks import check_real
from splitbrain.experiments.define.spec.replica_checks import check_replicas, check_replicated_services
from splitbrain.experiments.define.spec.schedule_checks import check_outside, check_schedule
from splitbrain.experiments.define.spec.shares import beyond_shares, is_share, percent_left_out
from splitbrain.experiments.define.spec.systems import recorded_events, short_name
from splitbrain.experiments.define.spec.workload_checks import check_called, check_workloads, mix_of
from splitbrain.experiments.measure import expect
from splitbrain.experiments.measure.checkers import CHECKERS
from splitbrain.experiments.measure.checkers.checker import split_check_name
from splitbrain.experiments.measure.checkers.linearizable.models import MODELS, UnusableModel, model_named
from splitbrain.experiments.measure.expect.grammar import Number, Own
from splitbrain.experiments.measure.metrics import METRICS, metric_definition
from splitbrain.experiments.measure.recording.services import caller
from splitbrain.experiments.measure.users.constants import DELIVERY, SENDS
from splitbrain.experiments.measure.workloads import WORKLOADS
from splitbrain.experiments.text.near_words import comes_near, did_you_mean


def check_file(file: ExperimentFile, variants: tuple[str, ...]) -> Iterator[Finding]:
    """All errors in a file whose individual values are valid."""
    yield from check_placement(file)
    if len(file.services or ()) > MAX_SERVICES:
        return  # the checks below compare each service with all others
    wrong_systems = tuple(_systems(file))
    yield from wrong_systems
    if file.services == {}:
        return  # the checks below need a server
    yield from _times(file)
    try:
        workloads_of(file)
    except WrongSettings as error:
        yield from error.problems
        return
    yield from check_workloads(file)
    yield from check_keyspaces(file)
    for workload in workloads_of(file):
        yield from _problems(workload.path, workload.settings)
    if not wrong_systems:
        yield from check_real(file)
        yield from check_programs(file)
        yield from check_names(file)
        yield from check_replicas(file)
        yield from check_replicated_services(file)
        yield from check_own(file)
        yield from _missing_metrics(file)
        yield from _unrecorded(file)
        yield from check_called(file)
        yield from check_final(file)
        yield from _of_preload(file)
        yield from check_order(file)
        yield from check_any_timing(file)
    yield from check_schedule(file, topology_of(file))
    yield from check_outside(file, topology_of(file))
    for number, name in enumerate(checks_of(file)):
        yield from _known_checker(("check", number), name, file)
    for number, (name, options) in enumerate(checks_of(file).items()):
        if "model" not in options:
            yield from _check_understands(("check", number), name, file)
    for number, line in enumerate(file.check):
        if not isinstance(line, str):
            yield from _checker(("check", number), line)
    own = None if wrong_systems else (*metrics_in(file), *meters_in(file))
    for number, line in enumerate(file.expect):
        yield from _expectation(("expect", number), line, file, variants, own=own)
    yield from _answers(file)
    yield from _sometimes(file, own)
    for number, claim in enumerate(file.claim):
        yield from _claim(("claim", number), claim, file, variants, own=own)


def _systems(file: ExperimentFile) -> Iterator[Finding]:
    """Check that the file has either one system, or services with one system each."""
    if file.system is not None and file.services is not None:
        yield ("system",), "`system` and `services` are alternatives; leave one out"
    elif file.services is not None:
        for name, service in file.services.items():
            yield from _system(file, name)
            if service.groups is not None:  # for raft, `groups` was already expanded
                yield ("services", name, "groups"), "only raft can be many groups: groups: 8, raft: {}"
    elif file.system is not None:
        yield from _system(file, ALONE)
    else:
        yield (), f"name a system, such as system: raft; there are {', '.join(SYSTEMS)}, and services: for several"


def _system(file: ExperimentFile, service: str) -> Iterator[Finding]:
    """Check that exactly one system is named, that its settings are consistent, and that its mutant exists."""
    here, choice = part_of_service(file, service)
    names = [*chosen(choice, SYSTEMS), *(["use"] if choice.use is not None else [])]
    if len(names) != 1:
        there_are = f"there are {', '.join(SYSTEMS)}, and use: path/to/file.py:ClassName"
        yield here, f"name exactly one system; {'here are ' + ' and '.join(names) if names else there_are}"
        return
    if choice.with_ is not None and choice.use is None:
        yield (*here, "with"), f"`with` goes with `use`; write the settings of {names[0]} under its name"
    if choice.mutant is not None and choice.use is None:
        yield (*here, "mutant"), f"this mutant goes with use; that of {names[0]} belongs in its settings"
    try:
        system = system_in(file, service)
    except NoSuchClass as error:
        yield (*here, "use"), str(error)
        return
    except WrongSettings as error:
        yield from (((*here, "with", *where), message) for where, message in error.problems)
        return
    yield from _problems(system.path, system.settings)
    if mutant := getattr(system.settings, "mutant", None):
        yield from (((*system.path, "mutant"), message) for message in _mutant(system.name, mutant))


def _mutant(system: str, mutant: str) -> Iterator[str]:
    """Errors in the name of a built-in mutant, or in the path of a user-defined one."""
    from splitbrain.chaos.zoo import MUTANTS, mutant_class  # lazy: few files name a mutant

    try:
        mutant_class(system, mutant)
    except NoSuchClass as reason:
        yield str(reason)
    except KeyError:
        hint = did_you_mean(mutant, MUTANTS.get(system, {}), "`splitbrain list mutants`")
        yield f"there is no mutant {mutant!r} of {short_name(system)}; {hint}"


def _problems(path: Path, settings: Settings) -> Iterator[Finding]:
    """Errors in settings, nested ones included."""
    for here, part in settings_within(path, settings):
        for field, message in part.problems():
            yield ((*here, *map(file_key, field.split("."))) if field else here), message


def _times(file: ExperimentFile) -> Iterator[Finding]:
    if file.duration <= 0:
        yield ("duration",), "a run must last longer than 0s"
    elif file.warm_up >= file.duration:
        yield ("warm_up",), "the warm-up must end before the run does"
    if file.seed[0] + file.repeat > 1 << 63:
        yield ("seed",), f"seeds count up from {file.seed[0]}, and the last of them lies beyond {(1 << 63) - 1}"
    if len(file.seed) > 1 and file.repeat > 1:
        yield ("repeat",), "a list of seeds sets the number of runs; leave repeat out"


def _check_understands(path: Path, checker: str, file: ExperimentFile) -> Iterator[Finding]:
    """Check that a checker understands the operations of at least one of the file's workloads."""
    kinds = {workload.name: workload.kind for workload in workloads_of(file)}
    if kinds and checker in CHECKERS and not any(map(CHECKERS[checker].understands, kinds.values())):
        fitting = (name for name, row in CHECKERS.items() if row.models and any(map(row.understands, kinds.values())))
        others = f"{names} do" if (names := ", ".join(fitting)) else "no checker knows its `model`"
        if understood := [name for name, kind in WORKLOADS.items() if CHECKERS[checker].understands(kind)]:
            understood.sort(key=lambda name: name not in USUAL)
            others += f"; or use the workload {understood[0]}"
        yield path, f"{checker} does not understand the operations of {' and '.join(map(short_name, kinds))}; {others}"


def _checker_hint(word: str, own: list[str], file: ExperimentFile) -> str:
    """Suggest only checkers that understand the file's workloads."""
    refusals = {name: why for name in CHECKERS for _, why in _check_understands((), name, file)}
    fitting = [*own, *sorted((name for name in CHECKERS if name not in refusals), key=lambda n: not CHECKERS[n].models)]
    if not comes_near(word, fitting) and (near := comes_near(word, refusals)):
        return f"the checker {refusals[near[0]]}"
    return did_you_mean(word, fitting, "`splitbrain list checkers`")


def _known_checker(path: Path, name: str, file: ExperimentFile) -> Iterator[Finding]:
    """Check that a checker exists, and so does the service in `CHECKER of SERVICE`."""
    checker, service = split_check_name(name)
    own = [name for name, options in checks_of(file).items() if "use" in options]
    if checker in own and service is not None:
        yield path, f"{checker} sees all services; leave out `of {service}`"
    elif checker not in (*own, *CHECKERS):
        yield path, f"there is no checker {checker!r}; {_checker_hint(checker, own, file)}"
    if service is not None and service not in placed(file):
        yield path, f"there is no service {service!r}; {did_you_mean(service, placed(file))}"


def _checker(path: Path, line: CheckFile) -> Iterator[Finding]:
    """Check an entry of `check` that has options."""
    given = line.model_dump(exclude_none=True)
    if given.keys() & {"use", "any_order"}:
        if line.use is None or given.keys() - {"use", "any_order"}:
            yield path, "a check of your own is written {use: file.py:function, any_order: true}"
        return
    from splitbrain.experiments.measure.checkers.transactions.levels import level_named  # lazy: few files name a level

    if len(given) != 1:
        yield path, "name one checker with its options, such as {linearizable: {model: register}}"
    for name, options in given.items():
        for number, level in enumerate(options.get("consistency", ())):
            try:
                level_named(level)
            except UnusableModel as error:
                yield (*path, name, "consistency", number), str(error)
    model = given.get("linearizable", {}).get("model")
    if ".py:" in (model or ""):
        try:
            model_named(model)
        except UnusableModel as error:
            yield (*path, "linearizable", "model"), str(error)
    elif model not in (None, *MODELS):
        yield (*path, "linearizable", "model"), f"there is no model {model!r}; {did_you_mean(model, MODELS)}"


def _answers(file: ExperimentFile) -> Iterator[Finding]:
    """Check the conditions under `hunt.answers`."""
    for number, text in enumerate(file.hunt.answers):
        yield from _condition(("hunt", "answers", number), text, file)


def _sometimes(file: ExperimentFile, own: Own) -> Iterator[Finding]:
    """Check the expectations under `hunt.sometimes`, and `hunt.calm`."""
    for number, text in enumerate(file.hunt.sometimes):
        path = ("hunt", "sometimes", number)
        if conditions.is_about_logs(text):
            yield from _condition(path, text, file)
        else:
            yield from _expectation(path, text, file, (), own=own)
    if file.hunt.calm and file.hunt.calm >= file.duration:
        yield ("hunt", "calm"), "the recovery phase (`calm`) takes up the whole run; shorten it"


def _condition(path: Path, text: str, file: ExperimentFile) -> Iterator[Finding]:
    try:
        conditions.parse(text)
    except conditions.MalformedCondition as error:
        yield path, str(error)
        return
    if conditions.is_about_logs(text):
        yield from ((path, why) for why in never_logged(text, tuple(systems_of(file).values()), file.services or ()))


def _of_preload(file: ExperimentFile) -> Iterator[Finding]:
    if has_preload(file):
        from splitbrain.experiments.define.spec.preload_checks import check_preload  # lazy: few files preload keys

        yield from check_preload(file)


def _unrecorded(file: ExperimentFile) -> Iterator[Finding]:
    """Find checkers that need events which the file's `record` level leaves out."""
    kinds = [system.kind for system in systems_of(file).values()]
    left_out = {event for kind in kinds for event in set(kind.events).difference(recorded_events(kind, file.record))}
    for number, name in enumerate(checks_of(file)):
        checker = CHECKERS.get(split_check_name(name)[0])
        if checker is not None and left_out.intersection(checker.events):
            yield ("check", number), f"{name} reads more events than record: history keeps; use record: events"


def _expectation(
    path: Path, text: str, file: ExperimentFile, variants: tuple[str, ...], *, own: Own
) -> Iterator[Finding]:
    try:
        line = expect.parse(text, own)
    except expect.MalformedExpectation as error:
        yield path, str(error)
        return
    named = (*line.variants, *(reference.variant for reference in line.references if reference.variant))
    for variant in named:
        if variant not in variants:
            yield path, f"there is no variant {variant!r}; {did_you_mean(variant, variants)}"
    if line.checker is not None:
        yield from _known_checker(path, line.checker, file)
    if line.checker is not None and "model" not in checks_of(file).get(line.checker, {}):
        yield from _check_understands(path, line.checker, file)
    for reference in line.references:
        yield from _labels(path, reference, file)
    yield from ((path, message) for message in percent_left_out(line))


def _missing_metrics(file: ExperimentFile) -> Iterator[Finding]:
    """Find expectations on metrics that the system lacks, such as elections in a leaderless store."""
    systems = systems_of(file).values()
    names = " and ".join(short_name(system.name) for system in systems)
    events = tuple(event for system in systems for event in system.kind.events)
    recorded = tuple(event for system in systems for event in recorded_events(system.kind, file.record))
    for number, text in enumerate(file.expect):
        try:
            line = expect.parse(text)
        except expect.MalformedExpectation:
            continue  # reported elsewhere
        for name in (
            reference.name for reference in line.references if not line.variants and reference.variant is None
        ):
            if not metric_definition(name).is_told(recorded):
                unrecorded = " with record: history" if METRICS[name].is_told(events) else ""
                yield ("expect", number), f"{names} has no {name}{unrecorded}"


def _claim(
    path: Path, claim: ClaimFile, file: ExperimentFile, variants: tuple[str, ...], *, own: Own
) -> Iterator[Finding]:
    written = {"figure": claim.figure, "at_least": claim.at_least, "at_most": claim.at_most}
    values = {name: expect.quantity(text) for name, text in written.items() if text is not None}
    if claim.kind == "other-inputs" and not claim.input:
        yield path, "say how the inputs differ from those that the claim assumes: input: ..."
    if claim.kind != "text" and claim.verdict == "disagrees":
        yield (
            (*path, "verdict"),
            "only a statement of the kind `text` can disagree; reword this one to say what the run shows",
        )
    if claim.shown_by:
        if claim.metric or values:
            yield path, "shown_by replaces metric and figure; leave them out"
        yield from _check_shown_by(path, claim, file)
        return
    if not claim.metric or not values:
        yield path, "say how to measure it: metric and figure, metric and at_least or at_most, or shown_by"
        return
    try:
        reference = expect.reference(claim.metric, own)
    except expect.MalformedExpectation as error:
        yield (*path, "metric"), str(error)
        return
    variant = reference.variant
    if variant is not None and variant not in variants:
        yield (*path, "metric"), f"there is no variant {variant!r}; {did_you_mean(variant, variants)}"
    if variant is None and len(variants) > 1:
        yield (*path, "metric"), f"name the variant: {variants[0]}.{claim.metric}"
    yield from _check_values(path, values, reference)
    if claim.figure is None and "within" in claim.model_fields_set:
        yield (*path, "within"), "a bound has no tolerance; leave within out, or widen the bound"
    if claim.verdict == "disagrees" and not claim.because:
        yield path, "say why it disagrees: because: ..."
    yield from _labels((*path, "metric"), reference, file)


def _check_values(path: Path, values: dict[str, Number], reference: expect.Reference) -> Iterator[Finding]:
    """Check a claim's expected value or bounds; `values` has them by their keys in the file."""
    for name, number in values.items():
        if number.dimension != reference.dimension:
            yield (*path, name), f"{reference.name} is {reference.dimension}, and this value is {number.dimension}"
        if is_share(reference):
            messages = beyond_shares(number, is_upper_limit=name == "at_most")
            yield from (((*path, name), message) for message in messages)
    if "figure" in values and len(values) > 1:
        yield (*path, "figure"), "at_least and at_most replace figure; leave it out"
    elif len(values) > 1 and values["at_least"].value > values["at_most"].value:
        yield (*path, "at_least"), "at_least is above at_most, so no value can hold; swap them"


def _check_shown_by(path: Path, claim: ClaimFile, file: ExperimentFile) -> Iterator[Finding]:
    if claim.shown_by not in file.expect:
        yield (*path, "shown_by"), "no line of expect says that; write it there too"
    if claim.verdict != "holds":
        yield (
            (*path, "verdict"),
            "a claim with shown_by must have `verdict: holds`; reword the claim to say what the run shows",
        )


def _labels(path: Path, reference: expect.Reference, file: ExperimentFile) -> Iterator[Finding]:
    if not reference.labels:
        return
    functions = [
        function for workload in workloads_of(file) for function in (*workload.kind.functions, *mix_of(workload))
    ]
    if any(workload.kind.model in SENDS for workload in workloads_of(file)):
        functions.append(DELIVERY)
    workloads = [workload.called for workload in workloads_of(file)]
    if "service=" in reference.labels:  # other services call it too
        workloads += [caller(name, workloads) for name in placed(file)]
    elif "workload=" in reference.labels and len(workloads) == 1:
        yield path, f"{reference.name}{reference.labels}: there is one workload; leave the label out"
        return
    allowed = {
        "service": list(placed(file)),
        "workload": workloads,
        "region": list(dict.fromkeys(all_regions(file))),
        "op": functions,
        "fault": list(FAULTS),
    }
    for part in filter(None, reference.labels[1:-1].split(",")):
        label, _, value = part.partition("=")
        if label not in allowed or value in allowed[label]:
            continue
        problem = f"no {label} is {value!r}; {did_you_mean(value, allowed[label])}"
        if label == "region" and (zones := [place for place in allowed[label] if without_zone(place) == value]):
            remedy = f"name one, such as {zones[0]}, or list {value} in the workload's client_regions"
            problem = f"the clients of {value} are measured by zone; {remedy}"
        yield path, f"{reference.name}{reference.labels}: {problem}"
