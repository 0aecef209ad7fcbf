"""What applies to a plan whose nodes are programs: its clock, and the fallback from virtual to real time."""

from collections.abc import Callable
from typing import TypeVar

from msgspec.structs import replace

from splitbrain.actors.programs.faults import CLOCK_FAULTS
from splitbrain.actors.programs.process import Clock
from splitbrain.chaos.schedule import every_step
from splitbrain.chaos.tolerance import faults_like
from splitbrain.cluster.fabric_table import FABRIC_TABLE
from splitbrain.cluster.failures import CannotStep
from splitbrain.experiments.define.plan.abilities import kind_of
from splitbrain.experiments.define.plan.plan import Plan

T = TypeVar("T")


def has_programs(plan: Plan) -> bool:
    """Whether a plan's nodes are programs."""
    return plan.system.name == "program"


def clock_of(plan: Plan) -> Clock | None:
    """The clock of a plan's programs; None if it has none."""
    return plan.system.settings.get("clock", "auto") if has_programs(plan) else None


def is_real_time(plan: Plan) -> bool:
    """Whether a run takes its duration on a real machine, whose load affects the results."""
    return FABRIC_TABLE[plan.fabric].is_real_time or not kind_of(plan).can("step")


def address_notes(plan: Plan) -> tuple[str, ...]:
    """A note if a plan's processes run in virtual time, but this machine gives them other addresses in each run."""
    if not kind_of(plan).may_diverge or is_real_time(plan):
        return ()
    from splitbrain.cluster.processes.program import why_addresses_vary  # imported late: few plans have programs

    return tuple(filter(None, [why_addresses_vary()]))


def with_clock(plan: Plan, clock: Clock) -> Plan:
    """The plan with this clock in place of `auto`."""
    if clock_of(plan) != "auto":
        return plan
    return replace(plan, system=replace(plan.system, settings={**plan.system.settings, "clock": clock}))


def on_best_clock(plan: Plan, run: Callable[[Plan, str | None], T]) -> T:
    """Run a plan whose clock is `auto`: in virtual time, and if that fails at any point, again in real time.

    On Ray time is real anyway, so there it is virtual only for the sake of clock faults.

    Args:
        run: gets the plan with its clock, and a note that says why that is not the virtual one.

    Raises: CannotStep if the plan has clock faults or an order, and virtual time fails.
    """
    faults = [step.fault for step in every_step(plan.chaos) if step.fault]
    clock_faults = [fault for fault in faults if not {fault, *faults_like(fault)}.isdisjoint(CLOCK_FAULTS)]
    if FABRIC_TABLE[plan.fabric].is_real_time and not clock_faults:
        return run(with_clock(plan, "real"), None)
    try:
        return run(with_clock(plan, "virtual"), None)
    except CannotStep as error:
        if plan.order is not None:
            raise CannotStep(error.reason, "`order` needs virtual time, so leave it out") from error
        if clock_faults:
            raise CannotStep(error.reason, f"{clock_faults[0]} needs virtual time, so leave it out") from error
        note = f"the run was done in real time, because the program can't run in virtual time: {error.reason}"
    return run(with_clock(plan, "real"), note)
