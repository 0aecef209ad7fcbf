"""The requests of each group of users, and which of them were served.

A request is not served if it gets no answer, or takes its workload's margin longer than is usual for its group.
"""

from array import array
from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from itertools import chain
from typing import NamedTuple, TypeAlias

import numpy as np
from numpy.typing import NDArray

from splitbrain.actors.message import NodeId
from splitbrain.actors.routing import LATE_MARGIN_NS
from splitbrain.experiments.measure.percentiles import weighted_percentile
from splitbrain.experiments.measure.recording import Recording, Unsent
from splitbrain.experiments.measure.recording.answers import answered_in, with_answers
from splitbrain.experiments.measure.recording.long_history import LongHistory
from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.measure.users.spans import covers

_OUTCOMES = ["ok", "fail", "info"]
OK, FAILED, UNKNOWN = range(len(_OUTCOMES))
FIRST_ANSWERS = 20  # of a group; they show its wait before a backlog can have grown
MOST_GROWTH = 2  # the usual wait is at most this multiple of their median, which varies by chance

_Row: TypeAlias = tuple[NodeId, str, str, int, int, int, bool, bool, int, str | None]
"""Node, workload, function, due_ns, ended_ns, size, whether it was answered or its wait was cut, outcome, error."""


class Group(NamedTuple):
    """The users of one region and workload who call one function."""

    region: str
    workload: str
    function: str


Groups: TypeAlias = tuple[Group, ...]


class Requests(NamedTuple):
    """Requests in the order in which they were due, whether or not they were sent. All arrays have one length.

    In a very long run, a row has all requests of a step of time that took about as long. It is due when the step
    begins, and has the wait of one of them.
    """

    due_ns: NDArray[np.int64]
    ended_ns: NDArray[np.int64]
    sizes: NDArray[np.int32]  # the requests of each row
    answered: NDArray[np.bool_]
    served: NDArray[np.bool_]
    stale: NDArray[np.int32]  # stale reads that were due at that time
    outcomes: NDArray[np.int8]  # OK only if answered; FAILED if it had no effect, as when refused or unsent
    errors: NDArray[np.object_]  # a text; empty if there was none

    @property
    def waits_ms(self) -> NDArray[np.float64]:
        """An unanswered request waits for ever."""
        return np.where(self.answered, (self.ended_ns - self.due_ns) / 1e6, np.inf)

    @property
    def is_awaited(self) -> NDArray[np.bool_]:
        """False for the requests that count as served without an answer. Nobody waited, so they show nothing."""
        return self.answered | ~self.served

    def where(self, chosen: slice | NDArray[np.bool_] | NDArray[np.intp]) -> Requests:
        return Requests._make(column[chosen] for column in self)

    def due_in(self, span: Span) -> Requests:
        return self.where(slice(*self.due_ns.searchsorted(span)))

    def due_in_any(self, spans: Sequence[Span]) -> Requests:
        """Those that were due in one or more spans, which are in order and apart."""
        around = self.due_in(Span(spans[0].begin_ns, spans[-1].end_ns))
        return around if len(spans) == 1 else around.where(covers(spans, around.due_ns))


def merged(parts: Sequence[Requests]) -> Requests:
    """The requests of one or more parts together."""
    if len(parts) == 1:
        return parts[0]
    together = Requests._make(np.concatenate(column) for column in zip(*parts, strict=True))
    return together.where(np.lexsort((together.served, together.due_ns)))


def closed_loops_of(run: Recording) -> frozenset[str]:
    """The workloads without a rate. If no workload has one, services too stop calling while they wait."""
    if run.whole and run.closed_loops and run.closed_loops.issuperset(run.whole.models):
        return frozenset(run.models)
    return run.closed_loops


def requests_by_group(
    run: Recording,
    step_ns: int,
    *,
    unsent: Mapping[str, Sequence[Unsent]],
    stale: Mapping[tuple[NodeId, str, str, int], int],
) -> dict[Group, Requests]:
    """The requests that were due until clients stopped sending, warm-up included.

    Args:
        step_ns: due times are rounded down to a multiple of it.
        unsent: by function.
        stale: how many reads were stale, by node, workload, function and rounded due time.
    """
    regions, until_ns = run.topology.regions, run.asked_until_ns
    rows: dict[tuple[str, str, str], array[int]] = defaultdict(lambda: array("q"))
    codes: dict[str | None, int] = {}
    for row in chain(_sent_rows(run, step_ns), _unsent_rows(run, step_ns, unsent)):
        if row[3] < until_ns:
            rows[regions[row[0]], row[1], row[2]].extend((*row[3:-1], codes.setdefault(row[-1], len(codes))))
    errors = np.array([error or "" for error in codes], object)
    requests = {Group(*group): _from_rows(rows.pop(group), errors) for group in sorted(rows)}
    for (node, workload, function, due_ns), count in stale.items():
        if due_ns < until_ns:
            _add_stale(requests[Group(regions[node], workload, function)], due_ns, count)
    return {group: each._replace(served=_served(run, group, requests)) for group, each in requests.items()}


def _add_stale(reads: Requests, due_ns: int, count: int) -> None:
    """Spreads stale reads over the rows of their due time, the successful ones first, as far as each has room."""
    rows = range(*reads.due_ns.searchsorted([due_ns, due_ns + 1]))
    for row in sorted(rows, key=lambda row: (not reads.answered[row], reads.outcomes[row])):
        added = min(count, reads.sizes[row] - reads.stale[row])
        reads.stale[row] += added
        count -= added


def _sent_rows(run: Recording, step_ns: int) -> Iterator[_Row]:
    if isinstance(run.history, LongHistory):
        yield from with_answers(run).ask(_rows_sql(run, step_ns))
        return
    cut_short = _errors_of_cut_waits(run)
    for sent, answered in zip(run.history, answered_in(run), strict=True):
        ended_ns = sent.return_ns or (run.end_ns if sent.ended_ns is None else sent.ended_ns)
        result = answered, sent.error in cut_short, _OUTCOMES.index(sent.outcome), sent.error
        yield sent.node, sent.workload, sent.function, sent.intended_ns, ended_ns, 1, *result


def _errors_of_cut_waits(run: Recording) -> list[str]:
    """The errors of requests that nobody waited for. A run that is not interrupted waits for those of clients."""
    return ["caller-crashed", *(["no-answer"] if run.whole or run.end_ns < run.duration_ns else [])]


def _rows_sql(run: Recording, step_ns: int) -> str:
    ended = f"coalesce(return_ns, ended_ns, {run.end_ns})"
    is_cut = f"coalesce(list_contains({_errors_of_cut_waits(run)}, error), false) AS is_cut"
    result = f"answered, {is_cut}, list_position({_OUTCOMES}, outcome) - 1, error"
    if step_ns == 1:
        return f"SELECT node, workload, function, intended_ns, {ended}, 1, {result} FROM history"
    # The waits of a row are within a factor of 2, and within 5% if they may be late.
    wait, margin_ns = f"{ended} - intended_ns", min([LATE_MARGIN_NS, *run.late_margins_ns.values()])
    return f"""SELECT min(node), workload, function, intended_ns // {step_ns} * {step_ns} AS due_ns,
                      due_ns + arg_min({wait}, hash(intended_ns, process)), count(*), {result}
               FROM history WHERE intended_ns < {run.asked_until_ns}
               GROUP BY region, workload, function, due_ns, answered, is_cut, outcome, error,
                        floor(log2(greatest({wait}, 1)) * if({wait} > {margin_ns}, 16, 1))"""


def _unsent_rows(run: Recording, step_ns: int, by_function: Mapping[str, Sequence[Unsent]]) -> Iterator[_Row]:
    for function, operations in by_function.items():
        for unsent in operations:
            due_ns, ended_ns = unsent.intended_ns // step_ns * step_ns, unsent.given_up_ns or run.end_ns
            yield unsent.node, unsent.workload, function, due_ns, ended_ns, 1, False, False, FAILED, None


def _from_rows(values: array[int], errors: NDArray[np.object_]) -> Requests:
    """The requests of the numbers in `_Row`s, with an index for each error. Late ones still count as served."""
    due_ns, ended_ns, counts, answered, is_cut, recorded, codes = np.frombuffer(values, np.int64).reshape(-1, 7).T
    outcomes = np.where((recorded == OK) & (answered == 0), UNKNOWN, recorded).astype(np.int8)
    sizes, served = counts.astype(np.int32), answered + is_cut > 0
    rows = Requests(due_ns, ended_ns, sizes, answered > 0, served, np.zeros_like(sizes), outcomes, errors[codes])
    return rows.where(np.lexsort((ended_ns, due_ns)))


def _served(run: Recording, group: Group, requests: Mapping[Group, Requests]) -> NDArray[np.bool_]:
    own = requests[group]
    late_ns = _usual_ns(run, group, requests) + run.late_margins_ns.get(group.workload, LATE_MARGIN_NS)
    return own.served & (own.ended_ns - own.due_ns <= late_ns)


def _usual_ns(run: Recording, group: Group, requests: Mapping[Group, Requests]) -> float:
    """A group's usual wait. A backlog that grows from the start is not usual, however late the first fault comes."""
    usual = next((each for each in _usual_candidates(run, group, requests) if len(each.due_ns)), None)
    if usual is None:
        return 0.0
    answers = requests[group].where(requests[group].answered)
    # The clients of a closed loop all begin at once, so its first answers are those at the head of a full queue.
    if group.workload in closed_loops_of(run) or answers.sizes.sum() < FIRST_ANSWERS:
        return _median_ns(usual)
    last_ns = answers.due_ns[answers.sizes.cumsum().searchsorted(FIRST_ANSWERS)]
    return min(_median_ns(usual), MOST_GROWTH * _median_ns(answers.due_in(Span(0, last_ns + 1))))


def _median_ns(answers: Requests) -> float:
    return weighted_percentile(answers.ended_ns - answers.due_ns, answers.sizes, 500)


def _usual_candidates(run: Recording, group: Group, requests: Mapping[Group, Requests]) -> Iterator[Requests]:
    """The answers whose median may be a group's usual wait, best first."""
    until_ns = min([run.end_ns, *run.rate_changes_ns, *(fault.injected_ns for fault in run.faults)])

    def undisturbed(some: Requests) -> Requests:
        return some.where(some.answered & (some.ended_ns <= until_ns))

    own = requests[group]
    yield undisturbed(own.due_in(Span(run.warm_up_ns, until_ns)))
    yield undisturbed(own)
    yield merged([undisturbed(requests[other]) for other in requests if other._replace(region=group.region) == group])
    yield own.where(own.answered)
