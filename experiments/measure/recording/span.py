"""Intervals of a run's time."""

from typing import NamedTuple

from splitbrain.experiments.measure.recording.recording import Recording


class Span(NamedTuple):
    """An interval of a run, such as the measured time or a phase. It has its beginning, but not its end."""

    begin_ns: int
    end_ns: int

    @classmethod
    def from_ms(cls, span_ms: tuple[float, float]) -> Span:
        """The span that `in_ms` has made."""
        begin_ms, end_ms = span_ms
        return cls(round(begin_ms * 1e6), round(end_ms * 1e6))

    @property
    def in_ms(self) -> tuple[float, float]:
        """Its beginning and its end, as results store them."""
        return self.begin_ns / 1e6, self.end_ns / 1e6

    @property
    def length_ns(self) -> int:
        return self.end_ns - self.begin_ns

    def cut(self, begin_ns: int, end_ns: int) -> int:
        """How much of the given interval lies inside the span, in ns."""
        return max(0, min(end_ns, self.end_ns) - max(begin_ns, self.begin_ns))


def measured(recording: Recording) -> Span:
    """From the end of the warm-up until clients stopped sending."""
    return Span(recording.warm_up_ns, recording.asked_until_ns)
