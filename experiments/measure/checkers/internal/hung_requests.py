"""Keys and functions whose requests get no answer for long, while other requests may be answered.

Under overload or contention any request may fail, and a rarely requested key then goes without an answer for
long. So failures in a row count only if they are too many for chance, at the rate at which other requests fail.
"""

from collections import Counter
from collections.abc import Iterable
from dataclasses import dataclass, field
from typing import NamedTuple

from splitbrain.actors.errors import SHED, is_progress
from splitbrain.actors.history import Operation

FEWEST = 3  # failures in a row that can show a hang
BY_CHANCE = 1e-4  # a streak counts if a run is expected to have fewer of its length by chance
PRIOR_FAILURES = 0.1  # added to the observed failures, so that their estimated rate is never 0
NAMED = 8  # the most keys that a reason lists


class Subject(NamedTuple):
    """The requests that are judged together; None stands for all."""

    key: str | None
    function: str | None


@dataclass(slots=True)
class Streak:
    """Requests of one subject, sent one after another, of which none was answered within the bound."""

    subject: Subject
    since_ns: int
    until_ns: int = 0
    longest_ns: int = 0  # the longest wait of one request
    errors: Counter[str] = field(default_factory=Counter)
    late: int = 0  # how many were sent after the system had time to recover
    is_over: bool = False  # whether a later request was answered

    @property
    def is_shed(self) -> bool:
        """Whether load may explain it: the service itself refused most of them, or was busy only for a while."""
        shed = sum(count for error, count in self.errors.items() if error in SHED)
        busy = all(error.startswith("busy") for error in self.errors)
        return 2 * shed > self.errors.total() or (busy and (self.is_over or self.subject.key is None))


class Streaks:
    """Finds streaks in the recovery phase, from operations in order of invocation. It stores only failing keys."""

    def __init__(self, start_ns: int, end_ns: int, within_ns: int) -> None:
        self._start_ns, self._end_ns, self._within_ns = start_ns, end_ns, within_ns
        self._recovered_ns = start_ns + within_ns // 2
        self._open: dict[tuple[str | None, str | None], Streak] = {}
        self._long: list[Streak] = []
        self._answered = Counter[str]()  # by function, of the late requests
        self._failed = Counter[str]()
        self._some_recover = False  # whether a key was answered after a late request of it had failed

    def take(self, one: Operation) -> None:
        """Add one operation."""
        ended_ns = self._end_ns if one.ended_ns is None else min(one.ended_ns, self._end_ns)
        if ended_ns <= self._start_ns or one.invoke_ns >= self._end_ns:
            return
        since_ns, is_late = max(one.invoke_ns, self._start_ns), one.invoke_ns >= self._recovered_ns
        in_time = ended_ns - since_ns < self._within_ns
        subjects = (one.key, None), (one.key, one.function), (None, one.function)
        if in_time and is_progress(one):
            self._answered[one.function] += is_late
            if self._open:
                for subject in subjects:
                    if (streak := self._open.pop(subject, None)) is not None:
                        streak.until_ns, streak.is_over = min(streak.until_ns, ended_ns), True
                        self._some_recover |= subject[0] is not None and streak.late > 0
                        self._long += [streak] if self._is_long(streak) else []
        elif not in_time or one.ended_ns is not None:  # else the end of the run cut it off
            self._failed[one.function] += is_late
            for subject in subjects:
                streak = self._open.get(subject) or self._open.setdefault(subject, Streak(Subject(*subject), since_ns))
                streak.until_ns = max(streak.until_ns, ended_ns)
                streak.longest_ns = max(streak.longest_ns, ended_ns - since_ns)
                streak.errors[one.error or "late"] += 1
                streak.late += is_late

    def hung(self) -> list[Streak]:
        """The streaks that lasted for the bound and that chance does not explain, the longest first."""
        long = [*self._long, *filter(self._is_long, self._open.values())]
        others = self._failed.copy()  # the failures outside long streaks
        for streak in long:
            if streak.subject.key is not None and streak.subject.function is not None:
                others[streak.subject.function] -= streak.late
        hung = [
            candidate
            for candidate in long
            if candidate.longest_ns >= self._within_ns or self._is_unlikely(candidate, others)
        ]
        return sorted(hung or self._together(long), key=lambda streak: streak.since_ns - streak.until_ns)

    def _together(self, long: list[Streak]) -> list[Streak]:
        """The streaks of rarely requested keys, if no failing key ever recovered and chance cannot explain that."""
        again = [streak for streak in long if streak.subject.function is None and streak.late > 1]
        if self._some_recover or len(again) < FEWEST:
            return []
        chance = self._failed.total() / (self._failed.total() + self._answered.total())
        return again if chance ** sum(streak.late - 1 for streak in again) < BY_CHANCE**2 else []

    def _is_long(self, streak: Streak) -> bool:
        return streak.until_ns - streak.since_ns >= self._within_ns

    def _is_unlikely(self, streak: Streak, others: Counter[str]) -> bool:
        def share(failed: int, answered: int) -> float:
            return (failed + PRIOR_FAILURES) / (failed + answered + 2 * PRIOR_FAILURES)

        answered, function = self._answered.total(), streak.subject.function
        chance = share(others.total(), answered)
        if function is not None and self._answered[function]:
            chance = max(chance, share(others[function], self._answered[function]))
        return streak.late >= FEWEST and (answered + self._failed.total()) * chance**streak.late < BY_CHANCE


def keys_of(streaks: Iterable[Streak]) -> list[str]:
    """The distinct keys of these streaks."""
    return list(dict.fromkeys(streak.subject.key for streak in streaks if streak.subject.key is not None))


def described(streaks: list[Streak]) -> str:
    """The first streak in words, and the keys of the others."""
    first = streaks[0]
    key, function = first.subject
    request = (function or "request") + ("" if key is None else f" of key {key!r}")
    errors = ", ".join(f"{count} {error}" for error, count in first.errors.most_common(3))
    text = (
        f"no {request} was answered for {(first.until_ns - first.since_ns) / 1e6:.1f} ms, starting at "
        f"{first.since_ns / 1e6:.1f} ms ({errors})"
    )
    if others := sorted(set(keys_of(streaks)) - {key}):
        more = f" and {len(others) - NAMED} more" if len(others) > NAMED else ""
        text += f"; requests also hung for {', '.join(map(repr, others[:NAMED]))}{more}"
    return text
