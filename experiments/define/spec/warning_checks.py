"""Finds settings that are legal but probably unintended. They are reported as warnings, never as errors."""

from collections import Counter, defaultdict
from collections.abc import Iterator, Mapping
from typing import TypeAlias

from splitbrain.actors.client import client_of
from splitbrain.actors.settings import file_key
from splitbrain.actors.systems import SYSTEMS
from splitbrain.actors.workload import Workload
from splitbrain.chaos.faults import FAULTS
from splitbrain.cluster.fabric_table import FABRIC_TABLE, SIMULATOR
from splitbrain.cluster.models.distributions import longest_ns
from splitbrain.experiments.define.spec.client_pools import apportion, given_regions
from splitbrain.experiments.define.spec.final_checks import odd_final
from splitbrain.experiments.define.spec.fitted import ON, every_step, schedule_of, why_left_out
from splitbrain.experiments.define.spec.keyspace_checks import odd_keyspaces
from splitbrain.experiments.define.spec.latency import INSIDE_REGION_RTT_MS, WRITTEN
from splitbrain.experiments.define.spec.leader_checks import short_election_timeouts
from splitbrain.experiments.define.spec.models import ExperimentFile, checks_of
from splitbrain.experiments.define.spec.own_invariants import checks_on_simulator
from splitbrain.experiments.define.spec.parts import (
    all_regions,
    chosen,
    fault_of_step,
    has_preload,
    kind_in,
    model_of,
    placed,
    profile_in,
    regions_of,
    system_of,
    systems_of,
    workloads_of,
)
from splitbrain.experiments.define.spec.phase_checks import unknown_phases
from splitbrain.experiments.define.spec.problem import Path
from splitbrain.experiments.define.spec.program_checks import odd_clients
from splitbrain.experiments.define.spec.real_checks import checks_left_out, notes_on_real
from splitbrain.experiments.define.spec.service_roles import ambiguous_roles
from splitbrain.experiments.define.spec.setting_text import duration_text
from splitbrain.experiments.define.spec.systems import short_name
from splitbrain.experiments.define.spec.warning_table import Named, Warn
from splitbrain.experiments.measure import expect
from splitbrain.experiments.measure.checkers import CHECKERS
from splitbrain.experiments.measure.checkers.checker import split_check_name
from splitbrain.experiments.measure.metric_name import MetricName
from splitbrain.experiments.measure.metrics import SERVICE, metric_definition
from splitbrain.experiments.measure.workloads import WORKLOADS
from splitbrain.experiments.text.near_words import did_you_mean
from splitbrain.experiments.text.plurals import counted

Oddity: TypeAlias = tuple[Path, str]

ENOUGH_RUNS = 5  # runs needed for a percentile that a claim or an expectation uses
UNEVEN = 1.25  # the factor by which a region's share of the clients may differ from the file's


def named_warnings(file: ExperimentFile, variant: str | None, fabric: str = SIMULATOR) -> Iterator[Named]:
    """The warnings for one variant of a valid file that runs on this fabric."""
    if schedule_of(file).steps:
        from splitbrain.experiments.define.spec.idle_steps import idle_steps  # lazy: only for files with faults

        yield from idle_steps(file)
    yield from Warn.ELECTION_TIMEOUT.of(short_election_timeouts(file))
    yield from Warn.AMBIGUOUS_ROLE.of(ambiguous_roles(file))
    for line in why_left_out((fault for fault in schedule_of(file).left_out if ON in fault), ""):
        yield Warn.IDLE_STEP.at(("chaos",), line)
    for name in ("tcp_timeout", "tcp_reconnect_every"):
        if name in file.cluster.model_fields_set and getattr(file.cluster, "transport", None) != "tcp":
            yield Warn.IDLE_SETTING.at(("cluster", name), "this has no effect without `transport: tcp`")
    yield from Warn.ROUND_TRIPS.of(_odd_round_trips(file))
    yield from Warn.NO_VALUE.of(
        _unknown_labels(file), unknown_phases(file, variant), _metrics_of_other_workloads(file, variant)
    )
    for system, servers in zip(systems_of(file).values(), placed(file).values(), strict=True):
        for field, message in system.settings.misfits(len(servers)):
            yield Warn.SYSTEM_SETTINGS.at((*system.path, file_key(field)), message)
        for name in system.tolerance().unknown_faults()[:1]:
            hint = did_you_mean(name, FAULTS, "`splitbrain list faults`")
            message = f"its beyond_model has {name!r}, which is not a fault; {hint}"
            yield Warn.OWN_CLASS.at(system.path[:-1], message)
    if (lacks := idle_mutant(file)) is not None:
        yield Warn.IDLE_SETTING.at((*system_of(file).path, "mutant"), lacks)
    yield from Warn.BEYOND_FAULT_MODEL.of(_beyond_fault_model(file))
    yield from Warn.FEW_CLIENTS.of(_rounded_shares(file), odd_clients(file))
    yield from Warn.SEPARATE_KEYS.of(odd_keyspaces(file))
    yield from Warn.FINAL_READS.of(odd_final(file))
    yield from Warn.UNCHECKED.of(_inapplicable_checkers(file, fabric))
    yield from Warn.IDLE_SETTING.of(notes_on_real(file))
    if has_preload(file):
        from splitbrain.experiments.define.spec.preload_checks import odd_preload  # lazy: few files preload keys

        yield from Warn.IDLE_SETTING.of(odd_preload(file))
    checks = checks_on_simulator(file) if FABRIC_TABLE[fabric].is_one_process else checks_of(file)
    if len(checks_left_out(file)) == len(checks) and not file.expect and not file.claim:
        implicit = kind_in(file).implicit_checks
        effect = "nothing checks the values that clients get" if implicit else "the run is ok whatever happens"
        yield Warn.UNCHECKED.at((), f"neither check nor expect: {effect}")
    if len(file.seed) == 1 and file.repeat < ENOUGH_RUNS:
        yield from Warn.FEW_RUNS.of(_few_runs(file))


def warnings_for_code(file: ExperimentFile) -> Iterator[Oddity]:
    """The warnings for the user's classes that a valid file names."""
    if not (own := [system for system in systems_of(file).values() if system.name not in SYSTEMS]):
        return
    from splitbrain.experiments.define.spec.code_warnings import code_warnings  # lazy: for users' classes

    for system in own:
        kind: type = system.kind  # mypy does not see that `type[Actor]` is hashable
        yield from ((system.path[:-1], message) for message in code_warnings(kind))


def _beyond_fault_model(file: ExperimentFile) -> Iterator[Oddity]:
    """Find the file's own faults that exceed the system's fault model, unless `beyond_fault_model` is set."""
    if not isinstance(file.chaos, list) and file.chaos.beyond_fault_model:
        return
    tolerances = [system.tolerance() for system in systems_of(file).values()]
    if not any(tolerance.bounds() for tolerance in tolerances):
        return
    for path, step in every_step(schedule_of(file)):
        name = step.fault or next(iter(chosen(step, FAULTS)), "")
        for bound in (bound for tolerance in tolerances for bound in tolerance.bounds(name)):
            if abs(longest_ns(getattr(fault_of_step(step), bound.field, 0))) > bound.most:
                key = file_key(bound.field)
                most = duration_text(int(bound.most)) if key != bound.field else f"{bound.most:g}"
                message = f"more than the system claims to survive, which is {most}: {bound.because}"
                yield (*path, "with" if step.fault else name, key), message


def _odd_round_trips(file: ExperimentFile) -> Iterator[Oddity]:
    """Find round trips that are zero, that `inside_region` overrides, or that name a region by mistake."""
    if (profile := profile_in(file)) is None:
        return
    cluster, used = file.cluster, set(map(profile.region_of, all_regions(file)))
    for region in dict.fromkeys(map(profile.region_of, regions_of(file))):
        rtt_ms = profile.inside_rtt_ms.get(region)
        if rtt_ms is not None and cluster.inside_region not in (None, round(rtt_ms * 1e6)):
            yield ("cluster", "inside_region"), f"this overrides the {rtt_ms:g} ms that latency has for {region}"
        elif rtt_ms == 0 and cluster.inside_region is None:
            message = f"messages inside {region} take no time; where the matrix says nothing it is"
            yield ("cluster", "latency"), f"{message} {INSIDE_REGION_RTT_MS} ms"
    if profile.name != WRITTEN:
        return
    for region in profile.regions:
        if region not in used and not used <= profile.rtt_ms[region].keys():
            yield ("cluster", "latency"), f"the round trips name {region!r}, where no server is"


def _unknown_labels(file: ExperimentFile) -> Iterator[Oddity]:
    """Find expectations on a fault that the file does not inject, or on a message type that its system lacks."""
    faults = {name for _, step in every_step(schedule_of(file)) for name in chosen(step, FAULTS)}
    kinds = [system.kind for system in systems_of(file).values()]
    messages = {message.__name__ for kind in kinds for message in (*kind.handlers, *client_of(kind).handlers)}
    labels = {"fault": ("no step injects", faults), "type": ("no server here has a message", messages)}
    for number, text in enumerate(file.expect):
        line = expect.parse(text)
        if line.variants:
            continue
        for reference in line.references:
            if reference.variant is not None:
                continue
            for part in reference.labels.strip("[]").split(","):
                label, _, value = part.partition("=")
                if label in labels and value not in labels[label][1]:
                    problem, values = labels[label]
                    yield (
                        ("expect", number),
                        f"{problem} {value!r}, so this has no value; {did_you_mean(value, values)}",
                    )


def _metrics_of_other_workloads(file: ExperimentFile, variant: str | None) -> Iterator[Oddity]:
    """Find expectations on a metric that no workload of this variant gives a value."""
    workloads = {workload.called: workload.kind for workload in workloads_of(file)}
    model = checks_of(file).get("linearizable", {}).get("model")
    for number, line in enumerate(map(expect.parse, file.expect)):
        if line.variants and variant not in line.variants:
            continue
        for reference in line.references:
            if reference.variant in (None, variant) and (reason := why_no_value(reference, workloads, model)):
                yield ("expect", number), reason


def why_no_value(reference: expect.Reference, workloads: Mapping[str, type[Workload]], model: str | None = None) -> str:
    """Why a metric can have no value with these workloads, and the remedy; empty if it may have one.

    Args:
        model: the one that the file names in place of those of its workloads.
    """
    metric = metric_definition(reference.name)
    if not workloads or MetricName.parse(reference.name + reference.labels).get(SERVICE):  # services call it too
        return ""
    if any(metric.fits(model or kind.model, kind.functions) for kind in workloads.values()):
        return ""
    fitting = [name for name, kind in WORKLOADS.items() if kind.functions and metric.fits(kind.model, kind.functions)]
    cause = f"the model {model}" if model and metric.models else f"the workload {' or '.join(workloads)}"
    return f"{metric.name} has no value with {cause}; workloads that measure it: {', '.join(fitting)}"


def idle_mutant(file: ExperimentFile) -> str | None:
    """A warning that the file's mutant has no effect here, naming the setting that it needs; else None."""
    system = system_of(file)
    if not getattr(system.settings, "mutant", None):
        return None
    from splitbrain.chaos.zoo.needs import Use, lacking  # lazy: few files name a mutant

    faults: dict[str, set[str]] = defaultdict(set)
    for _, step in every_step(schedule_of(file)):
        for name in chosen(step, FAULTS):
            faults[name] |= model_of(step, name).model_fields_set
    lacks = lacking(system.name, Use(system.settings, faults, file.duration, len(regions_of(file))))
    return None if lacks is None else f"here it behaves just like the correct {system.name}; it needs {lacks}"


def _rounded_shares(file: ExperimentFile) -> Iterator[Oddity]:
    """Find closed loops with too few clients for the shares of their regions."""
    for workload in workloads_of(file):
        shares, clients = given_regions(workload.settings), workload.settings.clients
        if workload.settings.is_open or not shares:
            continue
        sizes = Counter(apportion(clients, tuple(shares.values())))
        for pool, (region, share) in enumerate(shares.items()):
            if not 1 / UNEVEN <= sizes[pool] / (clients * share) <= UNEVEN:
                message = f"{region} gets {sizes[pool]} of the {clients} clients instead of {100 * share:.3g}%"
                yield (*workload.path, "client_regions"), f"{message}; give the workload more clients, or a rate"
                break


def _inapplicable_checkers(file: ExperimentFile, fabric: str) -> Iterator[Oddity]:
    """Find checkers that can't judge these systems on this fabric. Their verdict would be unknown, which is not ok."""
    row = FABRIC_TABLE[fabric]
    systems, lines = systems_of(file), enumerate(map(expect.parse, file.expect))
    named: list[tuple[Path, str]] = [(("check", number), name) for number, name in enumerate(checks_of(file))]
    named = [(path, name) for path, name in named if name not in checks_left_out(file)]
    named += [(("expect", number), line.checker) for number, line in lines if line.checker and not line.variants]
    for path, (name, service) in ((path, split_check_name(name)) for path, name in named):
        judged = [systems[service]] if service in systems else list(systems.values())
        checker = CHECKERS.get(name)
        if checker is not None and not any(checker.is_told(system.kind.events) for system in judged):
            names = " and ".join(short_name(system.name) for system in judged)
            yield path, f"{name} can't check {names}, which reports no {checker.events[0].__name__}"
        elif name == "invariants" and not row.is_one_process:
            yield path, f"only the simulator checks invariants; on {row.title} this check is unknown, and can't pass"


def _few_runs(file: ExperimentFile) -> Iterator[Oddity]:
    paths = [("claim", number) for number, claim in enumerate(file.claim) if "_p9" in claim.metric]
    for number, line in enumerate(map(expect.parse, file.expect)):
        if line.of_group and any("_p9" in reference.name for reference in line.references):
            paths.append(("expect", number))
    for path in paths:
        yield path, f"a percentile out of {counted(file.repeat, 'run')} is mostly chance; repeat it {ENOUGH_RUNS} times"
