"""Judges a run that has ended, measures its harms, and sums that up."""

from collections.abc import Callable, Iterator, Mapping
from functools import partial
from pathlib import Path

import msgspec

from splitbrain.cluster.fabric import FabricResult, Progress
from splitbrain.cluster.sim.interrupts import watched
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.programs import address_notes
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.results.anomalies.anomaly import anomalies_of
from splitbrain.experiments.results.impact.runs import impact_in, impact_of_new_run, with_checks_and_doubles
from splitbrain.experiments.results.judge import Judged, judge_run
from splitbrain.experiments.results.judge.judge import with_verdicts
from splitbrain.experiments.results.store import Origin, StoreError, Summary
from splitbrain.experiments.results.store.description import METRICS_VERSION
from splitbrain.experiments.results.store.folder import OpenRun
from splitbrain.experiments.results.store.harms import Impact
from splitbrain.experiments.results.store.summary import Anomaly, Effects
from splitbrain.experiments.run.effects import effects_of
from splitbrain.experiments.run.first_leader import first_leader
from splitbrain.experiments.run.recorder import RunRecorder

NOTHING = FabricResult(digest=None, messages=0, wall_s=0.0, virtual_s=None, interrupted=True)
UNJUDGED = Judged(verdicts={}, metrics={}, expect=(), ok=False)


class Analysis(msgspec.Struct):
    """What is known of a run so far. Each step adds to it, so it has a summary wherever an interrupt ends the work."""

    plan: Plan
    result: FabricResult = NOTHING
    failed: str | None = None  # the error that has ended the run
    is_cut_short: bool = False  # an interrupt came outside the fabric
    added: Mapping[str, Verdict] = {}  # verdicts that don't follow from the recording
    recording: Recording | None = None
    judged: Judged = UNJUDGED
    anomalies: dict[str, Anomaly] = {}
    effects: Effects | None = None
    leader: str = ""
    impact: Impact | None = None

    @property
    def is_interrupted(self) -> bool:
        return self.is_cut_short or (self.result.interrupted and self.failed is None)

    def judge(self, recorder: RunRecorder, watch: Callable[[Progress], None]) -> None:
        """Finalise the recording and run the checks. An interrupt skips the checks that are left."""
        try:
            self._judge_recording(recorder)
            if self.plan.crash_points and not self.failed and not self.is_interrupted:
                # Lazy: few plans have crash points.
                from splitbrain.experiments.run.crash_points import why_no_crash_points, with_crash_points

                if why_no_crash_points(self.plan) is None:
                    self.judged = with_crash_points(self.plan, self.judged, watch)
        except KeyboardInterrupt:
            self.is_cut_short = True
        except StoreError:
            if self.failed is None:
                raise

    def _judge_recording(self, recorder: RunRecorder) -> None:
        if not self.failed and (outcome := recorder.outcome()) is not None:
            self.judged, self.effects, self.leader, self.anomalies, self.impact = outcome
            return
        recording, known = recorder.finish()
        self.recording = recording
        if self.failed:
            return
        plan, too_small = self.plan, self.result.too_small
        with watched(bool(plan.own_functions)):
            impact_of = partial(impact_in, plan, recording)
            self.judged = judge_run(plan, recording, too_small=too_small, known=known, impact_of=impact_of)
        self.anomalies = anomalies_of(self.judged.verdicts, recording)

    def measure_harms(self, folder: Path) -> None:
        """Measure what the faults did, unless a second process has done that. Raises OSError."""
        if self.recording is None:
            return
        self.effects = effects_of(self.plan, self.recording)
        self.leader = first_leader(self.recording)
        self.impact = impact_of_new_run(folder, self.plan, self.recording, self.judged.metrics)

    def summary(self, folder: OpenRun) -> Summary:
        judged = with_verdicts(self.judged, self.added)
        summary = msgspec.structs.replace(
            summarise(folder, self.plan, self.result, judged=judged),
            ok=judged.ok and not self.is_interrupted and self.failed is None,
            interrupted=self.is_interrupted,
            failed=self.failed,
            effects=self.effects,
            first_leader=self.leader,
            anomalies=self.anomalies,
            impact=self.impact,
        )
        return with_checks_and_doubles(summary)


def _left_out(plan: Plan) -> Iterator[str]:
    """The parts of a plan that its fabric can't carry out, as notes for the summary."""
    if not plan.crash_points:
        return
    from splitbrain.experiments.run.crash_points import why_no_crash_points  # lazy: few plans have crash points

    if (reason := why_no_crash_points(plan)) is not None:
        yield f"crash_points: {reason}"


def summarise(folder: OpenRun, plan: Plan, result: FabricResult, *, judged: Judged) -> Summary:
    """The results of the fabric and the checkers, in one object."""
    origin: Origin = folder.origin
    return Summary(
        run=origin.run,
        dir=str(folder.path),
        experiment=plan.experiment,
        variant=plan.variant,
        fabric=plan.fabric,
        seed=plan.seed,
        params=plan.params,
        digest=result.digest,
        verdicts=judged.verdicts,
        expect=judged.expect,
        metrics=judged.metrics,
        no_value=judged.no_value,
        messages=result.messages,
        wall_s=result.wall_s,
        virtual_s=result.virtual_s,
        ok=judged.ok,
        untested=judged.untested,
        notes=(*result.notes, *address_notes(plan), *_left_out(plan), *judged.notes),
        too_small=result.too_small,
        start_s=result.start_s,
        memory_mb=result.memory_mb,
        machines=result.machines,
        lost_clients=judged.lost_clients,
        stopped=judged.stopped,
        metrics_version=METRICS_VERSION,
    )
