"""Run a plan on real sockets in the order that the simulator found: hosts hold each input back until its turn.

See `splitbrain.cluster.steering`. This shows that the violation depends only on that order: messages go through
sockets, records go to disks, and each node has its own process.
"""

import tempfile
from collections.abc import Callable, Collection
from pathlib import Path

import msgspec

from splitbrain.cluster.fabric import FabricResult, Progress, load_fabric
from splitbrain.cluster.journal import Steered
from splitbrain.cluster.sim.script import script_of
from splitbrain.cluster.steering import Idle
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan import actors as plan_actors
from splitbrain.experiments.define.plan.user_files import user_files
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.results.store.recorded import finalise
from splitbrain.experiments.run import runner
from splitbrain.experiments.run.trial import run_in_memory, violations


class Steering(msgspec.Struct, frozen=True, kw_only=True):
    """The result of a steered run."""

    violated: dict[str, str]  # checker or expectation -> reason
    turns: int  # inputs that the script orders
    kept: int  # turns that happened in the scripted order
    messages: int  # delivered to nodes
    alike: int  # messages with the same content as on the simulator
    missed: tuple[str, ...]  # descriptions of the turns that could not be kept, earliest first
    failed: str = ""  # what a node's code raised on the simulator; the order is kept up to there
    hosts: int  # processes
    wall_s: float

    @property
    def share_kept(self) -> float:
        """The share of turns that happened in the scripted order, from 0 to 1."""
        return self.kept / self.turns if self.turns else 0.0


def run_steered(
    plan: Plan,
    *,
    order_of: Plan | None = None,
    address: str | None = None,
    folders: Collection[Path] = (),
    watch: Callable[[Progress], None] | None = None,
) -> Steering:
    """Simulate a plan for its order, and run it on the Ray fabric in that order.

    Args:
        order_of: another plan, whose order is kept as far as this one's nodes do the same.
        folders: as in `run_plan`.

    Raises: splitbrain.cluster.fabric.FabricError if the fabric failed.
    """
    with tempfile.TemporaryDirectory(prefix="splitbrain-steer-") as name:
        folder = Path(name) / "steered"
        folder.mkdir()
        simulated = order_of or plan
        script = script_of(runner.setup_of(simulated, name="script"), runner.controller_of(simulated))
        setup = msgspec.structs.replace(runner.setup_of(plan, name=Path(name).name), script=script)
        result: FabricResult = load_fabric("ray")(
            setup, Idle(), folder, watch or (lambda _: None), address=address, files=user_files(plan, folders)
        )
        recording = finalise(folder, msgspec.structs.replace(plan, fabric="ray"))
    recording = msgspec.structs.replace(recording, looked=plan_actors.checks_invariants(plan))
    failed = run_in_memory(simulated, runner.controller_of(simulated), with_digest=False).failed
    return _steering(plan, recording, result, failed)


def _steering(plan: Plan, recording: Recording, result: FabricResult, failed: str) -> Steering:
    reports = [report.event for report in recording.events if isinstance(report.event, Steered)]
    missed = sorted(missed for report in reports for missed in report.missed)
    return Steering(
        violated=violations(plan, recording),
        turns=sum(report.turns for report in reports),
        kept=sum(report.kept for report in reports),
        messages=sum(report.messages for report in reports),
        alike=sum(report.alike for report in reports),
        missed=tuple(f"{time_ns / 1e6:.3f} ms, {description}" for time_ns, description in missed),
        failed=failed,
        hosts=len(reports),
        wall_s=result.wall_s,
    )
