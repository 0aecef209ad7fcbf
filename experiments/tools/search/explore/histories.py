"""The sequences of events that checkers read. Each is judged once, and known by a number."""

from msgspec.structs import replace

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.history import OF_OPERATIONS, Return
from splitbrain.actors.message import Event, NodeId
from splitbrain.cluster.sim.order import STEP_NS
from splitbrain.experiments.measure.checkers import CHECKERS
from splitbrain.experiments.measure.checkers.coverage import coverages
from splitbrain.experiments.measure.checkers.own.errors import LACKS_STATE, check_errors, stop_search
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.measure.recording.recorder import Recorder
from splitbrain.experiments.results.judge.untested import Gaps, note_gaps
from splitbrain.experiments.results.judge.verdicts import verdicts_of
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.tools.search.orders.checks import holds_in_any_order
from splitbrain.experiments.tools.search.orders.run import Subject

EMPTY = 0
READS: dict[str, tuple[type[Event], ...]] = {
    "invariants": (),
    "linearizable": OF_OPERATIONS,
    "election-safety": (RoleChanged,),
}
"""The events that a checker reads. One that is not listed may read any, unless it takes only a history."""


def events_read_by(checks: tuple[str, ...]) -> frozenset[type[Event]] | None:
    """The events that these checks read; None if that is not known. States that differ in them are not merged."""
    events: set[type[Event]] = set()
    for check in checks:
        if check in READS:
            events.update(READS[check])
        elif check in CHECKERS and CHECKERS[check].of_run is None:
            events.update(OF_OPERATIONS)
        else:
            return None
    return frozenset(events)


class Histories:
    """A tree of histories. The checkers see the order of the events, and not their times."""

    def __init__(self, subject: Subject, events: list[tuple[NodeId, Event]]) -> None:
        """Args:
        events: each event with its node, at its number; it grows during the search.
        """
        self.invalid: set[int] = set()
        self.decided: set[str] = set()  # the checks that found some history valid or invalid
        self.has_success = False  # whether some operation has returned ok
        self.gaps: Gaps = {}  # of all histories together, those that leave checks of operations nothing to find
        self._subject, self._events = subject, events
        plan = subject.plan
        checks = (
            name for name in plan.check if holds_in_any_order(name, plan.check_options.get(name), has_final=False)
        )
        self._checks = [check for check in checks if check != "invariants"]
        self._all: list[tuple[int, ...]] = [()]
        self._next: dict[tuple[int, tuple[int, ...]], int] = {}

    def after(self, history: int, events: tuple[int, ...]) -> int:
        """The history that continues `history` with these events."""
        longer = self._next.get((history, events))
        if longer is None:
            longer = self._next[history, events] = len(self._all)
            self._all.append(self._all[history] + events)
            self._judge(longer)
        return longer

    def note_gaps(self, recording: Recording) -> None:
        """Add what one more history has tested."""
        for part in coverages(recording.history, recording.models):
            note_gaps(self.gaps, part.essential_gaps())

    def _judge(self, history: int) -> None:
        subject, recorder = self._subject, Recorder()
        entries = [(at * STEP_NS, *self._events[event]) for at, event in enumerate(self._all[history], 1)]
        recorder.take(entries)
        told = recorder.told(subject.topology, (len(entries) + 1) * STEP_NS, 0)
        own = ("duration_ns", "end_ns", "history", "events", "reach", "reaches")
        recording = replace(subject.empty, **{name: getattr(told, name) for name in own})
        verdicts = verdicts_of(self._checks, recording)
        self.note_gaps(recording)
        stop_search(check_errors(verdicts), f"after {counted(len(entries), 'event')} of an interleaving")
        for check, verdict in verdicts.items():
            if LACKS_STATE in verdict.evidence:
                remedy = "assert it in the server's method `check` and name invariants, or use `splitbrain hunt`"
                raise BadRequest(f"{check} reads the final state of servers, which explore does not give; {remedy}")
            if verdict.valid is False:
                self.invalid.add(history)
            if verdict.valid != "unknown":
                self.decided.add(check)
        self.has_success |= any(isinstance(event, Return) and event.outcome == "ok" for _, _, event in entries)
