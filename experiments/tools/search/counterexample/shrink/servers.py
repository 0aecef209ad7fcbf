"""The shrinker's passes for servers in virtual time, whose runs cost seconds each.

Only the schedule, the length and `sync_at_start` change. With other settings or fewer servers, a correct server may
fail too. Times change by whole seconds, because a run that only just fails would pass in real time.
"""

import copy
from collections.abc import Callable

from splitbrain.actors.settings import SECOND
from splitbrain.cluster.failures import CannotStep
from splitbrain.experiments.define.spec.quantities import duration_ns, duration_range_ns
from splitbrain.experiments.define.spec.setting_text import duration_text
from splitbrain.experiments.run.trial import Trial, try_document
from splitbrain.experiments.tools.search.counterexample.document_services import SYNC_AT_START, system_settings
from splitbrain.experiments.tools.search.counterexample.shrink import passes, schedule
from splitbrain.experiments.tools.search.counterexample.shrink.best import Best
from splitbrain.experiments.tools.search.counterexample.shrink.paths import Document, leaves, replaced, text

FEW_FAULTS = 2  # so few are not worth other seeds


class CachedTrials:
    """A `TryDocument` that runs each document only once. A run that the stepper can't finish counts as cut off."""

    def __init__(self) -> None:
        self._trials: dict[str, Trial] = {}

    def __call__(self, document: Document, *, with_digest: bool = True) -> Trial:
        if (key := text(document)) not in self._trials:
            try:
                self._trials[key] = try_document(document)
            except CannotStep:
                self._trials[key] = _UNFINISHED
        return self._trials[key]


_UNFINISHED = Trial(
    violated=frozenset(), reasons={}, digest=None, wall_s=0, faults=0, messages=0, operations=0, is_cut_off=True
)


def begin_on_disk(best: Best) -> None:
    """Turn `sync_at_start: false` into true, so that a finding has a young cluster only if it needs one."""
    document = copy.deepcopy(best.document)
    for settings in system_settings(document):
        if SYNC_AT_START in settings:
            settings[SYNC_AT_START] = True
    if document != best.document:
        best.offer(document)


def end_earlier(best: Best) -> None:
    """Bisect the length of the run, to within a quarter."""
    least_s, most_s = 0, duration_ns(best.document["duration"]) // SECOND
    while most_s - least_s > max(1, most_s // 4):
        middle_s = (least_s + most_s) // 2
        if best.offer(_ending_at(best.document, middle_s * SECOND)):
            most_s = middle_s
        else:
            least_s = middle_s


def _ending_at(document: Document, end_ns: int) -> Document:
    """As `schedule.ending_at`, and no fault inside a block is longer than the run, which would be invalid."""
    document = schedule.ending_at(document, end_ns)
    for path, value in list(leaves(document.get("chaos") or [])):
        if path[-1] == "for" and duration_range_ns(value)[0] > end_ns:
            document = replaced(document, ("chaos", *path), duration_text(end_ns))
    return document


def begin_earlier(best: Best) -> None:
    """Cut out the time before the first fault, except for a second or two."""
    steps = best.document.get("chaos") or []
    first_ns = min((schedule.begins_ns(step) for step in steps if "at" in step), default=0)
    if (cut_ns := (first_ns // SECOND - 1) * SECOND) > 0:
        moved = [
            step | {"at": duration_text(schedule.begins_ns(step) - cut_ns)} if "at" in step else step for step in steps
        ]
        best.offer(_ending_at({**best.document, "chaos": moved}, duration_ns(best.document["duration"]) - cut_ns))


def drop_many_steps(best: Best) -> None:
    """Leave out faults if there are still many."""
    if len(best.document.get("chaos") or []) > FEW_FAULTS:
        passes.drop_steps(best)


ROUNDS: list[tuple[dict[str, Callable[[Best], None]], int]] = [
    ({"disks": begin_on_disk, "length": end_earlier, "steps": passes.drop_steps, "start": begin_earlier}, 0),
    ({"steps": drop_many_steps}, 2),
]
"""The passes of each round by name, and its number of extra seeds."""
