"""Intervals of a run's time."""

from typing import NamedTuple

from splitbrain.experiments.measure.recording.recording import Recording


class Span(NamedTuple):
    """An interval of a run, such as the measured time or a phase. It has its beginning, but not its end."""

    begin_ns: int
    end_ns: int

    def cut(self, begin_ns: int, end_ns: int) -> int:
        """How much of the given interval lies inside the span, in ns."""
        return max(0, min(end_ns, self.end_ns) - max(begin_ns, self.begin_ns))


def measured(recording: Recording) -> Span:
    """From the end of the warm-up until clients stopped sending."""
    return Span(recording.warm_up_ns, recording.asked_until_ns)
