"""The outcome of a search for tipping points, and its line of text."""

import re
from statistics import median_low
from typing import Any

import msgspec

BACK, LATE, GONE = "·", "▒", "█"  # in a line of the map: whether the service comes back from a size
WIDTH = 48
_ROUND = re.compile(r"10*[A-Za-z%/]*")


class Tipped(msgspec.Struct, frozen=True, kw_only=True):
    """The result of a case. A place is an index into the trigger's sizes; len(sizes) means that none tips."""

    name: str
    variant: str | None
    changes: dict[str, Any]
    is_single: bool  # one change away from the first case
    places: tuple[int, ...]  # by seed, of the first size after which the service does not come back; (): see `is_down`
    tried: tuple[dict[int, bool], ...]  # by seed: place -> whether it did not come back
    is_down: bool = False  # without any trigger its clients are not served
    is_late: bool = False  # it does come back, if the run goes on LONGER times as long after the trigger

    @property
    def place(self) -> int:
        """The median place over the seeds."""
        return median_low(self.places) if self.places else 0

    def exceptions(self) -> list[int]:
        """Places from which the service recovered, although it did not from a smaller size with the same seed."""
        pairs = zip(self.places, self.tried, strict=True)
        return sorted({place for first, tried in pairs for place, tips in tried.items() if place > first and not tips})


class Outcome(msgspec.Struct, frozen=True, kw_only=True):
    """The tipping points of a file."""

    experiment: str
    trigger: str  # the path of its size
    fault: str
    sizes: tuple[str, ...]
    seeds: tuple[int, ...]
    cases: tuple[Tipped, ...]  # the first is the file as it is
    runs: int  # the number of runs behind the result

    def size(self, place: int) -> str:
        """The size at a place, in a few words."""
        return self.sizes[place] if place < len(self.sizes) else f"above {self.sizes[-1]}"

    def words(self, case: Tipped) -> str:
        """The case's tipping point as text, with its range over the seeds."""
        if case.is_down:
            return "down without it"
        least, most = (self.size(place) for place in (min(case.places), max(case.places)))
        spread = f" ({least} to {most})" if least != most else ""
        late = "back late from " if case.is_late and case.place < len(self.sizes) else ""
        return f"{late}{self.size(case.place)}{spread}"

    def has_point(self, case: Tipped) -> bool:
        """Whether there is a size after which the service does not come back, not even late."""
        return not case.is_late and case.place < len(self.sizes)

    def moved_most(self) -> list[Tipped]:
        """Of the cases with one change, those that move the first case's tipping point most; [] if none does.

        Seeds are compared in pairs, and a change counts only if it moves all of them the same way. It counts most if it
        makes a point of no return, or takes it away.
        """
        base, *others = self.cases
        moves = {}
        for number, case in enumerate(others):
            steps = [after - before for before, after in zip(base.places, case.places, strict=False)]
            if case.is_single and steps and (min(steps) > 0 or max(steps) < 0):
                moves[number] = (self.has_point(case) != self.has_point(base), abs(median_low(steps)))
        return [others[number] for number, move in moves.items() if move == max(moves.values())]


def map_line(outcome: Outcome, case: Tipped) -> str:
    """A case in the map: a sign for each size, or for a few of them together."""
    first, each = 0 if case.is_down else case.place, _each(outcome)
    ends = (min(place + each, len(outcome.sizes)) for place in range(0, len(outcome.sizes), each))
    return "".join(BACK if end <= first else LATE if case.is_late else GONE for end in ends)


def map_head(outcome: Outcome) -> str:
    """The round sizes, above their signs."""
    head, each = "", _each(outcome)
    for place, text in enumerate(outcome.sizes):
        if is_round(text) and len(head) <= place // each:
            head = head.ljust(place // each) + text + " "
    return head.rstrip()


def is_round(size: str) -> bool:
    """Whether a size is a power of ten; only those are labelled on an axis."""
    return _ROUND.fullmatch(size) is not None


def _each(outcome: Outcome) -> int:
    """How many sizes share a sign."""
    return -(-len(outcome.sizes) // WIDTH)
