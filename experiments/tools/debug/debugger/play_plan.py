"""The plan of a play: its target's run up to a step, then an order, with the checks that hold in any order."""

from collections.abc import Iterator

from msgspec.structs import replace

from splitbrain.actors.client import ClientSettings
from splitbrain.actors.message import NodeId
from splitbrain.actors.node import has_invariants
from splitbrain.actors.service import Service
from splitbrain.cluster.fabric import Setup
from splitbrain.cluster.journal import WITH_MESSAGES
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.actors import checkers_of, checks_invariants
from splitbrain.experiments.define.spec.order import NEXT_CALL
from splitbrain.experiments.define.spec.systems import CheckedTolerance
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.tools.debug.debugger.run import CapturedRun
from splitbrain.experiments.tools.search.orders.checks import holds_in_any_order
from splitbrain.experiments.tools.search.orders.run import LONGEST_NS


def play_plan(base: CapturedRun, origin: int) -> Plan:
    """The plan of a play that begins after a recorded step; with `origin` 0, in a new cluster without a workload."""
    plan, step = base.plan, base.capture.step_at(origin - base.capture.first)
    if base.loop.setup.system_kind.has_containers:
        raise BadRequest("a play moves single messages, and real servers exchange packets; use `splitbrain.simulate`")
    checks = dict.fromkeys(checkers_of(plan))
    if not checks_invariants(plan) and any(has_invariants(spec.kind) for spec in base.loop.setup.actors):
        checks["invariants"] = None
    record = "events" if plan.record in WITH_MESSAGES or "invariants" in checks else plan.record
    plan = replace(plan, check=tuple(checks), record=record, crash_points=None, expect=(), group_expect=(), claims=())
    if step is None and plan.cluster.transport != "tcp":
        plan = replace(plan, order=(), order_after=None, chaos=(), steady_state=None, stop_when=(), warm_up_ns=0)
    elif step is None or step.position.order_steps is None:
        plan = replace(plan, order=(), order_after=0 if step is None else step.position.timed_steps)
    else:
        assert base.order is not None
        plan = replace(plan, order=tuple(base.order.taken[: step.position.order_steps]))
    return replace(plan, duration_ns=LONGEST_NS) if plan.begins_with_order else plan


def sound_checks(plan: Plan, *, has_final: bool) -> list[str]:
    """The plan's checks that no delay can make a right system fail."""
    return [name for name in plan.check if holds_in_any_order(name, plan.check_options.get(name), has_final=has_final)]


def functions_of(setup: Setup, client: NodeId) -> list[str]:
    """What a request of a client node may name."""
    settings, system = setup.actors[client].settings, setup.actors[setup.topology.peers(client)[0]].kind
    if not isinstance(settings, ClientSettings):
        return []
    workload = settings.workload
    if workload.functions == ("txn",) and not setup.has_programs:
        return [NEXT_CALL]
    offered = getattr(setup.actors[client].kind, "functions", ())
    if issubclass(system, Service):
        offered = tuple(system.functions)
    named = [name for name in workload.functions if name in offered or not offered] or offered
    return [*(named or ("read", "write"))] if workload.is_manual else [NEXT_CALL, *named]


def beyond_models(setup: Setup) -> Iterator[str]:
    """A warning for each system that may rightly fail under some moves."""
    for servers in setup.topology.services.values():
        spec = setup.actors[servers[0]]
        for reason in dict.fromkeys(CheckedTolerance(spec.kind, spec.settings).limits()):
            yield f"{reason}; a play may exceed that."
