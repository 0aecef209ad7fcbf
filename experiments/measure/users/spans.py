"""Arithmetic on sets of spans."""

from collections.abc import Iterable, Sequence
from typing import TYPE_CHECKING, TypeAlias

from splitbrain.experiments.measure import numpy_later as np
from splitbrain.experiments.measure.recording.span import Span

if TYPE_CHECKING:
    from numpy.typing import NDArray

Times: TypeAlias = "NDArray[np.int64]"  # in ns; in place of spans, the beginning and the end of each


def length_ns(spans: Iterable[Span]) -> int:
    """The sum of the spans' lengths. Time that several cover counts several times."""
    return sum(end_ns - begin_ns for begin_ns, end_ns in spans)


def clipped(span: Span, within: Span) -> Span:
    """The part of a span within another. It ends before it begins if the two are apart."""
    return Span(max(span.begin_ns, within.begin_ns), min(span.end_ns, within.end_ns))


def union(spans: Iterable[Span]) -> list[Span]:
    """The time that some spans cover, in order."""
    joined: list[Span] = []
    for span in sorted(span for span in spans if span.begin_ns <= span.end_ns):
        if joined and span.begin_ns <= joined[-1].end_ns:
            joined[-1] = Span(joined[-1].begin_ns, max(joined[-1].end_ns, span.end_ns))
        else:
            joined.append(span)
    return joined


def without(span: Span, others: Iterable[Span]) -> list[Span]:
    """The parts of a span that no other covers, in order."""
    begin_ns, end_ns = span
    covered = union(other for other in others if other.begin_ns < end_ns and begin_ns < other.end_ns)
    edges_ns = [begin_ns, *(at_ns for other in covered for at_ns in other), end_ns]
    return [part for part in map(Span, edges_ns[::2], edges_ns[1::2], strict=True) if part.begin_ns < part.end_ns]


def covers(spans: Sequence[Span] | Times, times_ns: Times) -> NDArray[np.bool_]:
    """Which of some times lie in a span. The spans are in order, and don't overlap."""
    edges_passed = np.ravel(spans).searchsorted(times_ns, "right")
    return np.asarray(edges_passed % 2 == 1)  # beginnings and ends alternate, so after an odd number a span is open


def covered_ns(spans: Sequence[Span] | Times, begins_ns: Times, ends_ns: Times) -> NDArray[np.float64]:
    """For each pair of a beginning and an end, how much of its time lies in spans that are in order and apart."""
    if not len(spans):
        return np.zeros(len(begins_ns))
    edges_ns = np.ravel(spans)
    steps_ns = np.diff(edges_ns, prepend=0)
    steps_ns[::2] = 0  # the time before a span's beginning is not covered
    until_edges_ns = steps_ns.cumsum()  # interpolating gives the covered time until any other moment
    return np.asarray(np.interp(ends_ns, edges_ns, until_edges_ns) - np.interp(begins_ns, edges_ns, until_edges_ns))
