"""`splitbrain replay --fabric ray --steer`: run in the simulator's order on real sockets, and judge the run."""

from collections.abc import Callable, Collection
from pathlib import Path
from typing import Any

import click
import msgspec
from rich.console import Console

from splitbrain.cluster.fabric_table import RAY, SIMULATOR
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.abilities import require
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.tools.search.counterexample.steer import Steering, run_steered
from splitbrain.experiments.views.terminal.output import NOT_OK, OK, Answer

SHOWN = 5  # out-of-order steps that are listed


class SteerOptions(msgspec.Struct, frozen=True):
    """The values of the steering options."""

    fabric: str
    steer: bool
    address: str | None

    @property
    def is_asked(self) -> bool:
        return self.steer or self.fabric == RAY


def steer_options(command: Callable[..., Any]) -> Callable[..., Any]:
    """Add `--fabric`, `--steer` and `--address`."""
    for option in (
        click.option("--address", metavar="HOST:PORT", help="Use this running Ray cluster, not a new one."),
        click.option(
            "--steer", is_flag=True, help="With --fabric ray, enforce the interleaving that the simulator finds."
        ),
        click.option("--fabric", type=click.Choice([SIMULATOR, RAY]), default=SIMULATOR, show_default=True),
    ):
        command = option(command)
    return command


def steered_again(plan: Plan, asked: SteerOptions, *, looks: bool, folders: Collection[Path]) -> Answer:
    """Run a plan on steered hosts.

    Args:
        looks: whether one of the options that inspect a simulated run was given.
        folders: as in `run_plan`.

    Raises: BadRequest; FabricError.
    """
    if not asked.steer:
        raise BadRequest("--fabric ray: real clocks repeat no run by themselves; add --steer, or use `splitbrain run`")
    if asked.fabric != RAY:
        raise BadRequest("--steer: the simulator keeps its interleaving by itself; add --fabric ray")
    if looks:
        raise BadRequest("--steer: --until, --node, --around and --watch look into the simulator; leave them out")
    if plan.order is not None:
        raise BadRequest("--steer: only the simulator can follow `order`; leave out --fabric ray and --steer")
    require(plan, "steer", "--steer", "use `splitbrain run --fabric ray`")
    return answer(plan, run_steered(plan, address=asked.address, folders=folders))


def answer(plan: Plan, steering: Steering) -> Answer:
    """Whether the order could be kept on real sockets, and the verdicts on the run."""
    lines = [f"{name} failed: {reason}" for name, reason in sorted(steering.violated.items())]
    if not lines:
        checks = ", ".join((*plan.check, *plan.expect)) or "the file has no checks"
        lines.append(f"no check failed on Ray ({checks})")
    if steering.failed:
        lines.append(
            f"on the simulator a node's code fails, and the interleaving ends just before that: {steering.failed}"
        )
    lines.append(
        f"the interleaving was kept in {steering.kept:,} of {steering.turns:,} steps ({steering.share_kept:.1%}), on "
        f"{steering.hosts} processes; {steering.alike:,} of {steering.messages:,} delivered messages were identical "
        "to the simulator's"
    )
    lines += [f"not kept: {missed}" for missed in steering.missed[:SHOWN]]
    if len(steering.missed) > SHOWN:
        lines.append(f"and {len(steering.missed) - SHOWN} more; most of them follow from these")

    def view(out: Console) -> None:
        for line in lines:
            out.print(line, soft_wrap=True)

    document = {**msgspec.to_builtins(steering), "share_kept": steering.share_kept}
    return Answer(document, view, NOT_OK if steering.violated else OK)
