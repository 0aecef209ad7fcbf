"""What the orders of a hunt have reached: by seed, in total, and as the user sees it."""

import math
from bisect import bisect_right
from pathlib import Path

import msgspec

from splitbrain.experiments.measure.checkers import CHECKERS
from splitbrain.experiments.measure.checkers.checker import split_check_name
from splitbrain.experiments.text.short_path import near
from splitbrain.experiments.tools.search.orders.checks import holds_in_any_order
from splitbrain.experiments.tools.search.orders.unreached import Part

MOST_STATES = 200_000
POINTS = 20  # at which the states are counted
GROWING = 0.01  # the share of new states in the last quarter of the orders, above which they still grow


class SeedOrders(msgspec.Struct, kw_only=True):
    """The orders of one seed."""

    why_not: str = ""  # why there are none
    limit: str = ""  # a note if a system limits their clock
    count: int = 0
    steps: int = 0
    unconfirmed: int = 0  # orders that failed, but not again as a file
    states: list[list[int]] = []  # checksums of abstract states, for each order that passed
    parts: list[tuple[Part, bool]] = []  # of the user's code, and whether the seed's run or orders reached them
    decided: set[str] = set()  # the checkers that found some order valid or invalid
    hint: str = ""  # on invariants
    timing_hint: str = ""  # on `safe_with_any_timing`
    left_out: list[str] = []  # the checks that don't hold in any order
    shows_states: bool = False  # whether its states are counted for the user; they miss much of built-in systems
    is_unfinished: bool = False  # whether the budget ended before the last one


class OrderReport(msgspec.Struct, frozen=True, kw_only=True):
    """What the search of orders has tried."""

    orders: int = 0
    steps: int = 0
    states: list[tuple[int, int]] = []  # (orders so far, distinct abstract states); empty if hidden, as in programs
    states_grow: bool = False  # whether the last quarter of the orders still reached new states
    unreached: list[str] = []  # lines, messages and timers of the user's code that no run reached
    notes: list[str] = []


class OrderTally(msgspec.Struct, kw_only=True):
    """The orders of all seeds so far."""

    orders: int = 0
    steps: int = 0
    unconfirmed: int = 0
    states: dict[int, int] = {}  # each with the number of the order that reached it first
    watched: int = 0  # seeds that count for `reached`; not those that were lost, or tried with `--orders 0`
    reached: set[Part] = set()
    missed: set[Part] = set()
    left_out: list[str] = []
    notes: list[str] = []

    def take(self, tried: SeedOrders | None) -> None:
        """Add the orders of the next seed."""
        self.watched += tried is not None
        tried = tried or SeedOrders()
        for number, states in enumerate(tried.states, self.orders + 1):
            if not tried.shows_states or len(self.states) >= MOST_STATES:
                continue
            for state in states:
                self.states.setdefault(state, number)
        self.orders += tried.count
        self.steps += tried.steps
        self.unconfirmed += tried.unconfirmed
        for part, is_reached in tried.parts:
            (self.reached if is_reached else self.missed).add(part)
        self.left_out += [check for check in tried.left_out if check not in self.left_out]
        why_not = tried.why_not and f"no interleavings are tried where {tried.why_not}"
        notes = why_not, tried.limit, tried.hint, tried.timing_hint
        self.notes += [note for note in notes if note and note not in self.notes]

    def report(self, seeds: int) -> OrderReport:
        """The summary of a hunt that has tried `seeds`."""
        firsts = sorted(self.states.values()) if len(self.states) > 1 else []  # one state: the abstraction hides all
        counts = dict.fromkeys(math.ceil(self.orders * part / POINTS) for part in range(1, POINTS + 1) if firsts)
        recent = len(firsts) - bisect_right(firsts, 0.75 * self.orders)
        unreached = list(map(_in_words, _joined(self.missed - self.reached)))
        notes = [note if self.orders else note.replace(" where ", ", because ", 1) for note in self.notes]
        if self.left_out and self.orders:
            helps = [check for check in self.left_out if holds_in_any_order(check, has_final=True)]
            remedy = f"; with `final` they are checked by {', '.join(helps)}" if helps else ""
            if any(split_check_name(check)[0] not in CHECKERS for check in self.left_out):
                remedy += "; give your own check `any_order: true` if no delay can fail it"
            notes.append(f"interleavings delay messages, so they are not checked by {', '.join(self.left_out)}{remedy}")
        if self.unconfirmed:
            notes.append(
                f"{self.unconfirmed:,} failing interleavings passed when run again; is the system deterministic?"
            )
        if len(self.states) >= MOST_STATES:
            notes.append(f"states are counted only up to {MOST_STATES:,}")
        if unreached and self.watched < seeds:
            notes.append(f"what was never reached is known only for {self.watched:,} of the {seeds:,} runs")
        return OrderReport(
            orders=self.orders,
            steps=self.steps,
            states=[(orders, bisect_right(firsts, orders)) for orders in counts],
            states_grow=recent > GROWING * len(firsts) or len(firsts) >= MOST_STATES,
            unreached=unreached,
            notes=notes,
        )


def _joined(parts: set[Part]) -> list[Part]:
    """The parts in the order of their lines, with adjacent lines of a function as one."""
    joined: list[Part] = []
    for part in sorted(parts, key=lambda part: (part.file, part.first_line, part)):
        if joined and part.kind == "lines" and joined[-1][:3] == part[:3] and part.first_line <= joined[-1][-1] + 1:
            joined[-1] = joined[-1]._replace(last_line=max(part.last_line, joined[-1].last_line))
        else:
            joined.append(part)
    return joined


def _in_words(part: Part) -> str:
    lines = f"{part.first_line}" + (f"-{part.last_line}" if part.last_line > part.first_line else "")
    what = {"lines": "in {}", "message": "no {} was received", "timer": "the timer {} never fired"}
    return f"{near(Path(part.file))}:{lines}: {what.get(part.kind, '{} was never called').format(part.name)}"
