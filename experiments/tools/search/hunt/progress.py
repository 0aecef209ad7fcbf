"""The results of a hunt's seeds, summed up in seed order."""

from bisect import bisect, insort
from operator import attrgetter

import msgspec
from msgspec.structs import replace

from splitbrain.actors.remarks import Remarks, merged
from splitbrain.cluster.fabric import SharedState
from splitbrain.experiments.results.judge.untested import RESTARTING, Gaps, add_gaps
from splitbrain.experiments.tools.search.hunt.attempt import Attempt
from splitbrain.experiments.tools.search.hunt.corpus import Corpus
from splitbrain.experiments.tools.search.hunt.keeping import violation_of
from splitbrain.experiments.tools.search.hunt.order_tally import OrderTally
from splitbrain.experiments.tools.search.hunt.reached import ReachTally
from splitbrain.experiments.tools.search.hunt.schedule import Schedule
from splitbrain.experiments.tools.search.hunt.slow_code import Profile
from splitbrain.experiments.tools.search.hunt.unjudged import Unjudged

SEED = attrgetter("seed")


class Progress(msgspec.Struct, kw_only=True):
    """A hunt's progress, from which it can resume."""

    first: int  # its first seed
    done: int = 0  # seeds tried, counted from the first without a gap
    found: list[Attempt] = []
    accused: list[Attempt] = []  # attempts that the correct code fails
    lost: list[Attempt] = []
    cut_off: list[int] = []  # seeds of runs that took too many steps to be judged
    seen: list[str] = []  # lines of `sometimes`
    faults: int = 0
    decided: list[str] = []  # the checkers and expectations on metrics that have judged some run
    never_judged: dict[str, str] = {}  # the others -> why the first run could not be judged
    orders: OrderTally = msgspec.field(default_factory=OrderTally)
    gaps: Gaps = {}  # of all timed runs together
    restarting: list[int] = []  # seeds of runs that passed, but ended while a real server was restarting
    shared: list[SharedState] = []  # of all runs together
    remarks: Remarks = {}  # likewise
    unjudged: Unjudged = msgspec.field(default_factory=Unjudged)
    profile: Profile = msgspec.field(default_factory=Profile)
    reached: ReachTally = msgspec.field(default_factory=ReachTally)
    corpus: Corpus = msgspec.field(default_factory=Corpus)
    planned: dict[int, Schedule] = {}  # by seed, for the next ones and the lost ones; see `guidance.py`
    version: str = ""  # of the splitbrain that has hunted
    sources: str = ""  # the hash of that splitbrain's sources
    has_ended: bool = False  # whether the last command shrank its findings without an interrupt
    failures: dict[int, str] = {}  # by seed, the digests that lead to the files of `found`; see `finding_paths.py`

    def take(self, attempt: Attempt) -> None:
        """Add the result of the next seed, or replace that of a lost one."""
        position = bisect(self.lost, attempt.seed, key=SEED)
        if was_lost := position > 0 and self.lost[position - 1].seed == attempt.seed:
            del self.lost[position - 1]
        else:
            self.done += 1
        attempt = self._learn(attempt, was_lost=was_lost)
        self.orders.take(attempt.orders)
        self.unjudged.take(attempt.why_cut_off, unknown=attempt.unknown, decided=attempt.decided)
        add_gaps(self.gaps, attempt.gaps)
        if not attempt.violated and any(attempt.gaps.get(RESTARTING, {}).values()):
            insort(self.restarting, attempt.seed)
        self.profile.take(attempt.samples)
        attempt = replace(attempt, orders=None, gaps={}, samples={}, reached=None)
        self.decided += [name for name in (*attempt.decided, *attempt.decided_limits) if name not in self.decided]
        unknown = attempt.unknown | self.never_judged
        self.never_judged = {name: why for name, why in unknown.items() if name not in self.decided}
        self.faults += attempt.faults
        self.remarks = merged(self.remarks, attempt.remarks)
        self.shared += [one for one in attempt.shared if one not in self.shared]
        self.seen += [line for line in attempt.met if line not in self.seen]
        if attempt.is_cut_off:
            insort(self.cut_off, attempt.seed)
        if attempt.lost:
            insort(self.lost, attempt, key=SEED)
        if attempt.accuses_the_right:
            insort(self.accused, attempt, key=SEED)
        if attempt.is_found:
            self._add_found(attempt)

    def runs_since_new_kind(self) -> int:
        """The runs after the last finding with a new check or cause; 0 without findings."""
        firsts: dict[tuple[str, str], int] = {}
        for attempt in self.found:
            firsts.setdefault((violation_of(attempt), attempt.cause), attempt.seed)
        return self.first + self.done - 1 - max(firsts.values()) if firsts else 0

    def _learn(self, attempt: Attempt, *, was_lost: bool) -> Attempt:
        """Take what an attempt has reached, and return it with its schedule.

        The corpus never gets a seed that was lost, so later runs don't depend on when the hunt has tried it again.
        """
        schedule = None if attempt.lost else self.planned.pop(attempt.seed, None)
        attempt = attempt if schedule is None else replace(attempt, schedule=schedule)
        if attempt.reached is not None:
            self.reached.take(attempt.reached, attempt.seed - self.first + 1)
            if schedule is not None and not was_lost and attempt.own is None:
                self.corpus.take(attempt.seed, schedule, attempt.reached, has_failed=bool(attempt.violated))
        return attempt

    def _add_found(self, attempt: Attempt) -> None:
        """Keep the findings in seed order. A failing order is kept only if it is the first to break a property."""
        position = bisect(self.found, attempt.seed, key=SEED)
        later, self.found[position:] = self.found[position:], []
        for one in (attempt, *later):
            if one.order is None or not any(one.violated.keys() <= other.violated.keys() for other in self.found):
                self.found.append(one)
