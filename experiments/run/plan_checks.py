"""Validates a resolved plan, which may be hand-written or from another version, before anything runs."""

from collections.abc import Iterable, Iterator

import msgspec

from splitbrain.actors.settings import Settings, settings_from
from splitbrain.chaos import conditions
from splitbrain.chaos.schedule import Step, every_step, fault_of
from splitbrain.cluster.models.distributions import median_ns
from splitbrain.cluster.models.latency import profile_names, profile_of
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan import actors as plan_actors
from splitbrain.experiments.define.plan.abilities import kind_of
from splitbrain.experiments.define.plan.programs import has_programs
from splitbrain.experiments.define.spec import fields
from splitbrain.experiments.define.spec.client_pools import given_regions
from splitbrain.experiments.define.spec.fault_support import FaultSupport
from splitbrain.experiments.define.spec.models import MAX_NODES
from splitbrain.experiments.define.spec.order import why_no_order
from splitbrain.experiments.define.spec.parts import ChosenSystem
from splitbrain.experiments.define.spec.placement_checks import why_no_clients
from splitbrain.experiments.define.spec.program_command import why_not_executable
from splitbrain.experiments.define.spec.quantities import LONGEST_NS
from splitbrain.experiments.measure import expect
from splitbrain.experiments.measure.checkers import CHECKERS
from splitbrain.experiments.measure.checkers.checker import split_check_name
from splitbrain.experiments.measure.checkers.linearizable.models import model_named
from splitbrain.experiments.measure.checkers.own.functions import load_function
from splitbrain.experiments.results.judge import named_checkers
from splitbrain.experiments.text.near_words import did_you_mean

MAX_SEED = fields.MAX_SEED


def problems(plan: Plan) -> Iterator[str]:
    """The problems that keep a plan from being run and checked; none if it is valid."""
    try:
        yield from _times_and_cluster(plan)
        yield from _parts(plan)
        yield from _unsupported(plan)
        yield from _order(plan)
        yield from _checks_and_claims(plan)
    except KeyError as error:
        yield f"{error} is not known here"
    except (msgspec.ValidationError, ValueError) as error:
        yield str(error)


def _times_and_cluster(plan: Plan) -> Iterator[str]:
    if not 0 < plan.duration_ns <= LONGEST_NS:
        yield f"duration_ns is {plan.duration_ns}; it must be above 0, and at most a year"
    if not 0 <= plan.warm_up_ns < plan.duration_ns:
        yield f"warm_up_ns is {plan.warm_up_ns}; it lies between 0 and the duration"
    if plan.final is not None and not all(0 < time_ns <= LONGEST_NS for time_ns in msgspec.structs.astuple(plan.final)):
        yield "wait_ns and timeout_ns of final must be above 0, and at most a year"
    if not 0 <= plan.seed <= MAX_SEED:
        yield f"the seed is {plan.seed}; a seed is a whole number from 0 to {MAX_SEED}"
    cluster = plan.cluster
    if not 1 <= len(cluster.regions) <= MAX_NODES:
        yield f"there are {len(cluster.regions):,} servers; there must be from 1 to {MAX_NODES:,}"
    if cluster.density < 1 or median_ns(cluster.fsync_ns) < 0 or (cluster.inside_region_rtt_ns or 0) < 0:
        yield "the cluster's times can't be negative, and its density must be at least 1"
    if isinstance(cluster.latency, str) and cluster.latency not in profile_names():
        yield f"there is no latency profile {cluster.latency!r}; {did_you_mean(cluster.latency, profile_names())}"
        return
    profile = profile_of(cluster.latency)
    known = profile.regions
    for region in dict.fromkeys(cluster.regions):
        if not profile.has(region):
            yield f"the profile {profile.name} has no region {region!r}; {did_you_mean(region, known)}"
    for workload in map(plan_actors.workload_of, plan.workloads):
        regions = given_regions(workload)
        yield from filter(None, (why_no_clients(region, profile, cluster.regions) for region in regions))
        if 0 < workload.clients < len(regions):
            yield f"each of client_regions needs a client; there must be {len(regions)} or more"


def _parts(plan: Plan) -> Iterator[str]:
    """Problems in the settings of the systems, the workloads and the schedule."""
    for service in plan.parts:
        kind = plan_actors.class_of(service.system).settings_type
        yield from _wrong(service.system.name, settings_from(service.system.settings, kind))
    if has_programs(plan):
        settings = plan.system.settings
        if (reason := why_not_executable(settings["command"], settings.get("env", {}).get("PATH"))) is not None:
            yield reason
    if not plan.workloads:
        yield "there is no workload"
    for part in plan.workloads:
        yield from _wrong(part.called, plan_actors.workload_of(part))
    for step in plan.chaos:
        yield from _step(step)
    for text in (*plan.stop_when, *((plan.steady_state.condition,) if plan.steady_state else ())):
        conditions.parse(text)


def _step(step: Step) -> Iterator[str]:
    times = {"at_ns": step.at_ns, "every_ns": step.every_ns, "for_ns": step.for_ns, "wait_ns": step.wait_ns}
    for name, value in times.items():
        if value is not None and value < (1 if name == "every_ns" else 0):
            yield f"{step.name}: {name} is {value}"
    if fault := fault_of(step):
        yield from _wrong(step.name, fault)
    for text in (step.when, step.until):
        if text is not None:
            conditions.parse(text)
    for inner in step.children:
        yield from _step(inner)


def _unsupported(plan: Plan) -> Iterator[str]:
    """The faults that the plan's fabric or systems do not support, such as after a change of the fabric."""
    if (reason := kind_of(plan).why_not_on(plan.fabric)) is not None:
        yield reason
    systems = {}
    for part in plan.parts:
        kind = plan_actors.class_of(part.system)
        settings = settings_from(part.system.settings, kind.settings_type)
        systems[part.name] = ChosenSystem(part.system.name, kind, settings, ())
    support = FaultSupport(plan.fabric, systems, plan_actors.topology_of(plan))
    faults = ((step.name, fault) for step in every_step(plan.chaos) if (fault := fault_of(step)))
    yield from dict.fromkeys(filter(None, (support.refusal(name, fault) for name, fault in faults)))


def _order(plan: Plan) -> Iterator[str]:
    if plan.order is None:
        return
    if (reason := why_no_order(plan.fabric, kind_of(plan))) is not None:
        yield reason
    is_timed = plan.chaos or plan.warm_up_ns or plan.cluster.transport == "tcp"
    if plan.crash_points or (is_timed and plan.begins_with_order):
        yield "`order` can't go with chaos, crash_points, a warm-up or transport: tcp"
    topology = plan_actors.topology_of(plan)
    for number, step in enumerate(plan.order, 1):
        if step.action == "wait":
            is_valid = 0 <= step.time_ns <= LONGEST_NS
        elif step.action in ("cut", "heal"):
            is_valid = step.time_ns == 0 and {step.node, step.sender} <= set(range(len(topology.regions)))
        else:
            is_valid = step.action in ("deliver", "drop", "timer") or step.node in topology.servers
            is_valid &= step.time_ns == 0 and (step.action != "request" or step.sender in topology.clients)
        if not is_valid:
            yield f"step {number} of the order has a wrong node or time"
            return


def _wrong(name: str, settings: Settings) -> Iterator[str]:
    for field, message in settings.problems():
        yield f"{'.'.join(filter(None, (name, field)))}: {message}"


def _checks_and_claims(plan: Plan) -> Iterator[str]:
    yield from _unknown_checkers(name for name in (*plan.check, *named_checkers(plan)) if name not in plan.own_checks)
    for place in plan.own_functions:
        load_function(place)
    own = (*plan.metrics, *plan.meters)
    for line in (*plan.expect, *plan.group_expect):
        expect.parse(line, own)
    if model := plan.check_options.get("linearizable", {}).get("model"):
        model_named(model)
    for claim in plan.claims:
        if claim.shown_by:
            expect.parse(claim.shown_by, own)
            continue
        expect.reference(claim.metric, own)
        for figure in claim.figures or (claim.figure,):  # a claim without any is refused too
            expect.quantity(figure)


def _unknown_checkers(names: Iterable[str]) -> Iterator[str]:
    for name in (split_check_name(check)[0] for check in names):
        if name not in CHECKERS:
            yield f"there is no checker {name!r}; {did_you_mean(name, CHECKERS)}"
