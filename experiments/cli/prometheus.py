"""`splitbrain prometheus`: recorded runs as OpenMetrics, to be backfilled into a Prometheus."""

import shlex
import sys
import time
from bisect import bisect_left
from collections.abc import Iterable, Iterator, Sequence
from pathlib import Path
from typing import Any

import click
from rich.console import Console

from splitbrain.cluster.journal import Traffic
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.pipeline.requests import with_classes
from splitbrain.experiments.results.calm_runs import measured_in_group, measured_together
from splitbrain.experiments.results.meters.about import about
from splitbrain.experiments.results.meters.group_meters import MAX_GROUPS
from splitbrain.experiments.results.opening import find_runs
from splitbrain.experiments.results.store import StoredRun, load_recording, tables
from splitbrain.experiments.results.store.lost import lost_runs
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.views.exporters import openmetrics
from splitbrain.experiments.views.exporters.entries import entries
from splitbrain.experiments.views.exporters.files import write_lines
from splitbrain.experiments.views.exporters.guard import guard_output
from splitbrain.experiments.views.exporters.result_metrics import result_metrics
from splitbrain.experiments.views.terminal.durations import option_ns
from splitbrain.experiments.views.terminal.omissions import Omissions
from splitbrain.experiments.views.terminal.output import Answer, answering, file_or_terminal, store_option
from splitbrain.experiments.views.terminal.output_paths import OutputFile


@click.command
@click.argument("run")
@click.option("--out", type=OutputFile(), help="The file; default: standard output.")
@click.option("--step", metavar="TIME", help="The time between two samples. Default: 1s, or more for very large runs.")
@store_option
@answering
def prometheus(run: str, out: Path | None, step: str | None, store: Path) -> Answer:
    """Write recorded runs as OpenMetrics, each sample at the wall time at which it happened.

    RUN is a run or a group: a folder, an id, a unique prefix, @last, @last~1 or @last-group.

    \b
    splitbrain prometheus @last --out run.om
    promtool tsdb create-blocks-from openmetrics run.om /path/to/prometheus/data
    """
    guard_output(out, "openmetrics")
    stored = with_harms_as_shown(find_runs(store, run))
    step_ns = _step_ns(step)
    file_or_terminal(out)
    omissions = Omissions(lost_runs(stored, run))
    all_series = [series(stored_run, step_ns, omissions, group=stored) for stored_run in stored]
    document: dict[str, Any] = {"runs": [stored_run.origin.run for stored_run in stored], **omissions.document()}
    document["steps_ns"] = [run_series.step_ns for run_series in all_series]
    if out is None:
        return Answer(document, lambda _: sys.stdout.writelines(openmetrics.lines(all_series)))
    return _written(all_series, out, document)


def _written(all_series: list[openmetrics.Series], out: Path, document: dict[str, Any]) -> Answer:
    samples = Samples(openmetrics.lines(all_series))
    write_lines(out, samples)
    start_ns = min(run_series.start_ns for run_series in all_series)
    end_ns = max(run_series.start_ns + run_series.times_ns[-1] for run_series in all_series)
    safe_ns = end_ns + openmetrics.HEAD_NS

    def view(console: Console) -> None:
        many = f"{len(all_series)} runs" if len(all_series) > 1 else "a run"
        steps = " or ".join(
            f"{step_ns / 1e9:g} s" for step_ns in sorted({run_series.step_ns for run_series in all_series})
        )
        console.print(f"{counted(samples.count, 'sample')} of {many} in {out}, with a step of {steps}", soft_wrap=True)
        console.print(f"they range from {_utc(start_ns)} to {_utc(end_ns)} UTC: query Prometheus for that time")
        into = f"promtool tsdb create-blocks-from openmetrics {shlex.quote(str(out))} DATA_FOLDER"
        console.print(f"backfill: {into}", soft_wrap=True)
        if safe_ns > time.time_ns():
            console.print(f"if that Prometheus scrapes, wait until {_utc(safe_ns)} UTC", soft_wrap=True)

    about_file = {"file": str(out), "samples": samples.count, "start_ns": start_ns, "end_ns": end_ns}
    about_file["safe_from_ns"] = safe_ns
    return Answer(document | about_file, view)


def _utc(time_ns: int) -> str:
    return time.strftime("%Y-%m-%d %H:%M:%S", time.gmtime(time_ns // 1_000_000_000))


class Samples:
    """An iterator over lines that counts the samples among them."""

    def __init__(self, lines: Iterator[str]) -> None:
        self._lines = lines
        self.count = 0

    def __iter__(self) -> Iterator[str]:
        for line in self._lines:
            self.count += not line.startswith("#")
            yield line


def with_harms_as_shown(runs: Sequence[StoredRun]) -> list[StoredRun]:
    """A run or a group with the harms that `show` prints, which decide what was slow."""
    return [measured_in_group(runs[0])] if len(runs) == 1 else measured_together(runs)


def series(
    stored: StoredRun, step_ns: int | None, omissions: Omissions | None = None, *, group: Iterable[StoredRun] = ()
) -> openmetrics.Series:
    """A stored run's metrics over time, from its start on. Raises StoreError if it can't be read.

    Args:
        group: the runs that it is shown with. It exports the metrics that their plans name too.
    """
    recording, traffic = _recorded(stored)
    sampled = openmetrics.series_of(
        recording,
        about(stored.plan, stored.origin),
        start_ns=stored.start_wall_ns,
        step_ns=step_ns or openmetrics.step_of(recording),
        traffic=traffic,
        results=result_metrics(stored.summary, (run.plan for run in (stored, *group))) if stored.summary else (),
    )
    if omissions is not None:
        if step_ns is None and sampled.step_ns > openmetrics.SECOND:
            apart = f"{sampled.step_ns // openmetrics.SECOND} s apart"
            omissions.warn(f"run {stored.origin.run} is large, so its samples are {apart}; --step sets another time")
        _count_omitted(recording, sampled, omissions, run=stored.origin.run)
    return with_classes(sampled, stored.origin.run, stored.path, stored.summary)


def _recorded(stored: StoredRun) -> tuple[Recording, list[tuple[int, Traffic]]]:
    """A run's recording, and its hosts' message counts over time.

    An interrupted run has only its journals, so only its total number of messages is known.
    """
    recording, traffic = load_recording(stored.path), []
    if tables.written(stored.path):
        reports = entries(stored, [Traffic])
        traffic = [(entry.time_ns, entry.item) for entry in reports if isinstance(entry.item, Traffic)]
    return recording, traffic


def _count_omitted(recording: Recording, sampled: openmetrics.Series, omissions: Omissions, *, run: str) -> None:
    unfinished = sum(operation.ended_ns is None for operation in recording.history)
    omissions.count("unfinished_operations", unfinished, f"run {run}: operations that never ended, and are not counted")
    unseen = sum(
        bisect_left(sampled.times_ns, fault.injected_ns) == bisect_left(sampled.times_ns, fault.healed_ns)
        for fault in recording.faults
        if fault.healed_ns is not None and fault.healed_ns > fault.injected_ns
    )
    brief = "faults that began and ended between two samples, which no gauge shows without a shorter --step"
    omissions.count("faults_between_samples", unseen, f"run {run}: {brief}")
    count_omitted_groups(sampled, omissions, run=run)


def count_omitted_groups(sampled: openmetrics.Series, omissions: Omissions, *, run: str) -> None:
    """Count the replica groups of a run that have no series of their own."""
    last = (steps[-1][1][0] for (family, _), steps in sampled.changes.items() if family == "splitbrain_groups_omitted")
    beyond = f"groups beyond the first {MAX_GROUPS} of a service, which count in its totals but have no series"
    omissions.count("groups", int(sum(last)), f"run {run}: {beyond}")


def _step_ns(text: str | None) -> int | None:
    if text is None:
        return None
    step_ns = option_ns("--step", text)
    if step_ns < openmetrics.LEAST_STEP_NS:
        raise BadRequest(f"--step {text}: Prometheus keeps milliseconds; use 1ms or more")
    return step_ns
