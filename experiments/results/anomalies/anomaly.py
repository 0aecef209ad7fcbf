"""A failed check for people: the anomaly first, then its operations in order of time, with their regions.

A run keeps its anomalies in its summary, so that showing them reads no table.
"""

import textwrap
from collections.abc import Mapping
from math import ceil
from pathlib import Path

from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.results.opening import open_run
from splitbrain.experiments.results.store import StoredRun, StoreError
from splitbrain.experiments.results.store.summary import Anomaly, AnomalyStep

WIDTH = 80
MOST_LINES = 7
SECOND_NS = 1_000_000_000


def anomaly_lines(run: StoredRun | Path, check: str) -> list[str]:
    """Why a check of a stored run failed, in at most 7 lines; the first stands alone. Empty if it did not fail."""
    stored = open_run(run) if isinstance(run, Path) else run
    verdict = stored.summary.verdicts.get(check) if stored.summary else None
    if stored.summary is None or verdict is None or verdict.valid is not False:
        return []
    if check in stored.summary.anomalies:
        return lines_of(stored.summary.anomalies[check])
    from splitbrain.experiments.results.anomalies import anomaly_steps  # lazy: most summaries have it

    try:
        return lines_of(anomaly_steps.anomaly_in_record(check, verdict, stored))
    except StoreError:  # the summary of a damaged run is still shown
        return lines_of(anomaly_steps.in_checkers_words(check, verdict.reason))


def anomalies_of(verdicts: Mapping[str, Verdict], recording: Recording) -> dict[str, Anomaly]:
    """The anomaly of each check that failed."""
    failed = {check: verdict for check, verdict in verdicts.items() if verdict.valid is False}
    if not failed:
        return {}
    from splitbrain.experiments.results.anomalies.anomaly_steps import anomaly_of  # lazy: most runs pass

    return {check: anomaly_of(check, verdict, recording) for check, verdict in failed.items()}


def lines_of(anomaly: Anomaly) -> list[str]:
    """An anomaly as text: its title, a line for each step, and then the detail."""
    room = MOST_LINES - min(ceil(len(anomaly.title) / WIDTH), 2)  # a title is one line, which a screen may fold
    detail_room = max(room // 2, room - len(anomaly.steps))

    wrapper = textwrap.TextWrapper(WIDTH, "  ", "  ", max_lines=detail_room, placeholder=" ...")
    detail = wrapper.wrap(anomaly.detail)
    return [anomaly.title, *_step_lines(anomaly.steps, room - len(detail)), *detail]


def _step_lines(steps: tuple[AnomalyStep, ...], room: int) -> list[str]:
    from splitbrain.cluster.models.latency import UNNAMED_REGION  # lazy: most runs pass

    if not steps:
        return []
    shown = steps
    if len(steps) > room:
        least_needed_first = sorted(range(len(steps)), key=lambda index: (steps[index].is_wrong, index))
        kept = least_needed_first[-(room - 1) :]  # one line counts the others
        shown = tuple(steps[index] for index in sorted(kept))
    times = [_time(step.time_ns, in_seconds=shown[-1].time_ns >= SECOND_NS) for step in shown]
    time_width, place_width = max(map(len, times)), max(len(step.place) for step in shown)
    has_places = any(step.place != UNNAMED_REGION for step in shown)
    lines = [f"  ({len(steps) - len(shown)} other operations are not shown)"] if shown != steps else []
    lines_per_step = (room - len(lines)) // len(shown)
    for time, step in zip(times, shown, strict=True):
        place = f"{step.place:<{place_width}}  " if has_places else ""
        start = f"  {time:>{time_width}} {'>' if step.is_wrong else ' '} {place}"
        width = max(WIDTH, len(start) + 20)
        wrapper = textwrap.TextWrapper(width, start, " " * len(start), max_lines=lines_per_step, placeholder=" ...")
        lines += wrapper.wrap(step.action)
    return lines


def _time(time_ns: int, *, in_seconds: bool) -> str:
    return f"{time_ns / SECOND_NS:.3f} s" if in_seconds else f"{time_ns / 1e6:.0f} ms"
