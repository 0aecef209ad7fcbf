"""Gives each fragment its row of the table, and so decides which step of the fault schedule is blamed for it.

A *fragment* is some users and a time in which they were harmed. A row's *turn* lasts from its step until the next step.
A fragment belongs to the row in whose turn users first felt it (see `felt_times.py`), unless a rule names another row.

First, for each other row from the earliest on, and for each part of the fragment:
1. It *goes on*: its users had the same kind of harm in that row, the harm was not over, and it is no worse now.

Then, for what is left, and for each other row from the latest back:
2. It *strikes again*: that row's fault harms only now and then, as a lossy link does, and is still in force.
3. It is a *recovery*: it directly follows a total outage of that row, which lasted into this turn.

Last, and only if it begins after a heal:
4. It *ends with* the fault of some row, which was still in force. That may be the row of its own turn.
5. Or else it *follows the heal* of some row's fault.

So a row never gets a kind of harm that its users first met under a later step, nor an error that came with that step.
"""

from collections import defaultdict, deque
from collections.abc import Sequence
from functools import cache
from operator import attrgetter

import numpy as np

from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.results.harms.attribution.felt_times import (
    AT_ONCE_NS,
    SETTLED_NS,
    WINDOW_NS,
    parts_in,
    split_at_next_step,
    with_felt_time_corrected,
)
from splitbrain.experiments.results.harms.attribution.levels import ENOUGH, EarlierLevel
from splitbrain.experiments.results.harms.evidence.gather import SLACK_NS, Evidence
from splitbrain.experiments.results.harms.evidence.spans import length_ns, without
from splitbrain.experiments.results.harms.search.fragment import Fragment
from splitbrain.experiments.results.harms.search.stretches import GAP_NS
from splitbrain.experiments.results.harms.search.throughput import Throughput
from splitbrain.experiments.results.store.harms import NO_ROW

RECENT = 40  # a fragment is compared with only so many of the latest fragments of each row
LONGEST_BREAK_NS = GAP_NS  # a harm that comes back within this time was not over, here as in the search
LEAST_LASTING_NS = 1_000_000_000  # only over so long a time can a harm be said to last as long as a fault
NEAR_HEAL_NS = 1_000_000_000  # a harm may end so long before a heal, or begin so long after it, and still match it
STEP_GRACE_NS = 1_000_000_000  # what follows a heal so early in a turn is blamed on the turn's step, not on the heal
MOST_OF_A_TIME = 0.75  # the share of a time that counts as all of it
LONGER_OUTAGE = 2  # an outage repeats an earlier one only if it is at most so many times as long
LARGER_BURST = 4  # a burst of harmed requests repeats an earlier one only if it is at most so many times as large


def with_rows(evidence: Evidence, fragments: Sequence[Fragment]) -> list[Fragment]:
    """The fragments in order of time, each with its row. A fragment whose parts belong to different rows is split."""
    in_order = []
    for fragment in fragments:
        for part in split_at_next_step(evidence, fragment):
            in_order.append(with_felt_time_corrected(evidence, part))
    in_order.sort(key=attrgetter("felt_ns"))

    attribution = _Attribution(evidence, in_order)
    attributed = []
    for fragment in in_order:
        attributed += attribution.add(fragment)
    return attributed


def pauses_with_rows(evidence: Evidence, pauses: Sequence[Fragment], fragments: Sequence[Fragment]) -> list[Fragment]:
    """The pauses (long times without answers, see `long_pauses.py`), each with its final row.

    A pause comes with the row of the fragment in which it began. If that row has had no such time without answers,
    the pause is a new harm, and goes to the row in whose turn it was felt.
    """
    outages = [fragment for fragment in fragments if fragment.is_total]
    attributed = []
    for pause in pauses:
        pause = with_felt_time_corrected(evidence, pause)
        turn = evidence.facts.turns.at(pause.felt_ns)
        follows_heal = pause.begins_with_heal or turn.is_of_heal
        overlaps_outage_of_row = any(outage.row == pause.row and pause.span.cut(*outage.span) for outage in outages)
        if follows_heal or overlaps_outage_of_row or _repeats_earlier_pauses(evidence, pause):
            attributed.append(pause)
        else:
            attributed.append(pause._replace(row=turn.row))
    return attributed


def _repeats_earlier_pauses(evidence: Evidence, outage: Fragment) -> bool:
    """Whether an outage's users had several pauses of about its length before the latest step, as in a collapse."""
    step_ns = evidence.facts.turns.at(outage.felt_ns).span.begin_ns
    before_step = evidence.requests.where(evidence.requests.of(outage.users, Span(step_ns - 2 * WINDOW_NS, step_ns)))
    is_answered_before_step = (before_step.answered > 0) & (before_step.ended_ns <= step_ns)
    pauses_ns = np.diff(np.sort(before_step.ended_ns[is_answered_before_step]))
    is_about_as_long = LONGER_OUTAGE * pauses_ns >= length_ns(outage.spans)
    return int(is_about_as_long.sum()) > 1  # a single pause is only a failover


def _is_like_outages(outage: Fragment, earlier: Sequence[Fragment]) -> bool:
    """Whether an outage is short enough to repeat the longest total outage among some earlier fragments."""
    longest_ns = max((length_ns(other.spans) for other in earlier if other.is_total), default=0)
    return length_ns(outage.spans) <= LONGER_OUTAGE * longest_ns


def _without_slivers(spans: Sequence[Span]) -> list[Span]:
    """The spans that are long enough to mean something, given that the edges of a harm are not exact."""
    return [span for span in spans if length_ns([span]) >= 2 * SLACK_NS]


class _Attribution:
    """Applies the module's rules to fragments that come in order of time, and remembers each row's latest ones."""

    def __init__(self, evidence: Evidence, fragments: Sequence[Fragment]) -> None:
        self._evidence = evidence
        self._fragments = fragments
        self._throughput = Throughput(evidence)
        self._requests = evidence.requests
        self._turns = evidence.facts.turns
        self._end_ns = evidence.facts.span.end_ns
        self._marked = cache(lambda criterion: criterion.mark(evidence))
        self._recent_by_row: dict[int, deque[Fragment]] = defaultdict(lambda: deque(maxlen=RECENT))

    def add(self, fragment: Fragment) -> list[Fragment]:
        """Takes the next fragment. Returns its parts in order of time, each with its row."""
        fragment = fragment._replace(row=self._turns.at(fragment.felt_ns).row)
        other_rows = [row for row in self._turns.numbers if row != fragment.row]
        parts = sorted(self._attributed_parts(fragment, other_rows), key=attrgetter("spans"))
        for part in parts:
            self._recent_by_row[part.row].append(part)
        return parts

    def _attributed_parts(self, fragment: Fragment, other_rows: Sequence[int]) -> list[Fragment]:
        """Gives each row the times in which its harm goes on (rule 1). What remains is left to the other rules."""
        for index, row in enumerate(other_rows):
            going_on = self._times_going_on(fragment, row)
            if going_on == [fragment.span]:
                return [fragment._replace(row=row)]
            if going_on:
                parts = list(parts_in(self._evidence, fragment._replace(row=row), going_on))
                for worse_part in parts_in(self._evidence, fragment, without(fragment.span, going_on)):
                    parts += self._attributed_parts(worse_part, other_rows[index + 1 :])
                return parts
        return [self._attributed_whole(fragment, other_rows)]

    def _attributed_whole(self, fragment: Fragment, other_rows: Sequence[int]) -> Fragment:
        """A fragment with the row that rules 2 to 5 give it. If none applies, it keeps the row of its turn."""
        for row in reversed(other_rows):
            if self._strikes_again(fragment, row) or self._is_recovery(fragment, row):
                return fragment._replace(row=row)
        return self._with_row_after_heal(fragment, has_other_rows=bool(other_rows))

    def _with_row_after_heal(self, fragment: Fragment, *, has_other_rows: bool) -> Fragment:
        """A fragment with the row that rule 4 or 5 gives it. It is unchanged unless it begins after a heal.

        Rule 5 would blame the fault that was just healed. Rule 4 comes first, since a harm that ends with another fault
        points to that one: a slowdown that comes back after a pause is due to the slow links that are still in force.
        """
        # Both rules need a heal before the fragment: a recent one of any row, or any heal of the fragment's own row.
        just_healed_row = self._row_just_healed(fragment) if has_other_rows else NO_ROW
        if just_healed_row == NO_ROW and not self._turns.is_healed(fragment.row, fragment.felt_ns):
            return fragment

        # Rule 4 tries the fragment's own row too. If that matches, the fragment stays there in spite of rule 5.
        for row in reversed(self._turns.numbers):
            if self._ends_with(fragment, row):
                return fragment._replace(row=row)

        # Rule 5.
        if just_healed_row != NO_ROW:
            return fragment._replace(row=just_healed_row, begins_with_heal=True)
        return fragment

    # The rules. Each takes a fragment that has the row of its turn, and asks whether it belongs to `row`.

    def _times_going_on(self, fragment: Fragment, row: int) -> list[Span]:
        """Rule 1: the times in which the fragment continues a harm of the row that was not over, and is no worse."""
        earlier = self._of_same_kind(fragment, row)
        if not earlier:
            return []

        # Was the earlier harm over? Either a heal shows that, or the requests in the gap between the two do.
        gap = Span(max(other.span.end_ns for other in earlier), fragment.span.begin_ns)
        if self._was_ended_by_heal(fragment, row, gap):
            return []
        level = EarlierLevel(self._evidence, self._marked(fragment.criterion), fragment, earlier)
        if level.was_over_in(self._unharmed_times(fragment, gap)):
            return []

        return self._times_no_worse(fragment, level)

    def _was_ended_by_heal(self, fragment: Fragment, row: int, gap: Span) -> bool:
        """Whether the row's harm ended with its heal: the next step took over at once, or a long gap followed."""
        if self._begins_with_turn(fragment) and self._takes_over_from(fragment, row):
            return True
        return self._turns.is_healed(row, fragment.felt_ns) and length_ns([gap]) > LONGEST_BREAK_NS

    def _times_no_worse(self, fragment: Fragment, level: EarlierLevel) -> list[Span]:
        """The times in which the fragment is no worse than an earlier harm: its whole span, parts of it, or none."""
        if fragment.is_total:
            # An outage is never divided. It is no worse only if such pauses were common, and the step did not begin it.
            is_one_more_pause = _repeats_earlier_pauses(self._evidence, fragment) and not self._begins_with_turn(
                fragment
            )
            return [fragment.span] if is_one_more_pause else []

        worse_times = level.worse_times(self._throughput)
        is_worse_throughout = length_ns(worse_times) >= MOST_OF_A_TIME * length_ns(fragment.spans)
        if is_worse_throughout:
            return []
        if not worse_times:
            return [fragment.span]  # however short it is: only what a division leaves can be a sliver
        return _without_slivers(without(fragment.span, worse_times))

    def _unharmed_times(self, fragment: Fragment, gap: Span) -> list[Span]:
        """The parts of a gap in which no row gave the fragment's users a total outage or a harm of its slot."""
        of_any_row = self._earlier(fragment, *self._recent_by_row)
        harmed_times = [other.span for other in of_any_row if other.is_total or other.slot == fragment.slot]
        return _without_slivers(without(gap, harmed_times))

    def _strikes_again(self, fragment: Fragment, row: int) -> bool:
        """Rule 2: whether the fragment is one more burst of the row's fault, which harms only now and then.

        The harm of lossy or flapping links, or of a restart loop, has gaps. It is not over until they are healed.
        """
        turns, felt_ns = self._turns, fragment.felt_ns
        if not turns.is_intermittent(row, felt_ns) or turns.is_intermittent(fragment.row, felt_ns):
            return False
        if self._begins_with_turn(fragment) or self._is_harming(fragment, fragment.row, felt_ns - LONGEST_BREAK_NS):
            return False
        return self._is_like(fragment, self._of_same_kind(fragment, row))

    def _is_recovery(self, fragment: Fragment, row: int) -> bool:
        """Rule 3: whether the fragment directly follows a total outage of the row.

        After an outage, some users get answers later than others, or a backlog drains. Here the fragment is in the turn
        of step B, but belongs to A:

            steps         A         B
            outage of A   |--------------|
            fragment                     |-----|

        It is no recovery if:
        - it consists of stale reads;
        - B's fault explains it: it takes over from A's (see `_takes_over_from`), and B is healed by about its end;
        - it has users whom the outage spared, or B came between the two (see `_outage_just_before`);
        - it is a total outage itself, and more than LONGER_OUTAGE times as long as that of A.
        """
        if fragment.slot == "stale":
            return False
        just_after_ns = min(fragment.span.end_ns + NEAR_HEAL_NS, self._end_ns - 1)
        is_own_row_healed_by_then = self._turns.is_healed(fragment.row, just_after_ns)
        if is_own_row_healed_by_then and self._takes_over_from(fragment, row):
            return False
        outage = self._outage_just_before(fragment, row)
        if outage is None:
            return False
        if fragment.is_total:
            return _is_like_outages(fragment, [outage])
        return True

    def _outage_just_before(self, fragment: Fragment, row: int) -> Fragment | None:
        """The row's total outage of all the fragment's users that ends as it begins, with no step between; or None."""
        begin_ns = fragment.span.begin_ns
        step_ns = self._turns.at(fragment.felt_ns).span.begin_ns
        for outage in self._earlier(fragment, row):
            is_outage_of_its_users = outage.is_total and fragment.users <= outage.users
            is_adjacent = abs(begin_ns - outage.span.end_ns) <= AT_ONCE_NS
            has_step_between = outage.span.end_ns <= step_ns <= begin_ns
            if is_outage_of_its_users and is_adjacent and not has_step_between:
                return outage
        return None

    def _ends_with(self, fragment: Fragment, row: int) -> bool:
        """Rule 4: whether a harm of a second or more lasts until the heal of the row's faults, and no longer."""
        in_force = self._turns.last_in_force(row, fragment.felt_ns)
        if in_force is None:
            return False
        heal_ns = in_force.end_ns
        begin_ns, end_ns = fragment.span
        is_ever_healed = heal_ns < self._end_ns
        is_long_enough = heal_ns - begin_ns >= LEAST_LASTING_NS
        ends_at_heal = abs(end_ns - heal_ns) <= AT_ONCE_NS
        return is_ever_healed and is_long_enough and ends_at_heal and not self._comes_back(fragment)

    def _comes_back(self, fragment: Fragment) -> bool:
        """Whether any of the fragment's users have a harm of its slot again after only a short break."""
        end_ns = fragment.span.end_ns
        soon_after = Span(end_ns + AT_ONCE_NS, end_ns + LONGEST_BREAK_NS)
        for other in self._fragments:
            is_alike = other.slot == fragment.slot and not other.users.isdisjoint(fragment.users)
            if is_alike and other.span.cut(*soon_after) > 0:
                return True
        return False

    def _row_just_healed(self, fragment: Fragment) -> int:
        """Rule 5: the row whose heal the fragment follows. NO_ROW if there is none, or another row was harming."""
        step_ns = self._turns.at(fragment.felt_ns).span.begin_ns
        # A heal counts if it came after the step's grace period, and so recently that it can still have an effect.
        since_ns = max(step_ns + STEP_GRACE_NS, fragment.felt_ns - SETTLED_NS)
        healed_row = self._turns.last_healed(Span(since_ns, fragment.felt_ns + SLACK_NS))
        if any(self._is_harming(fragment, row, since_ns) for row in self._recent_by_row if row != healed_row):
            return NO_ROW
        return healed_row

    # What the rules share.

    def _earlier(self, fragment: Fragment, *rows: int) -> list[Fragment]:
        """The recent fragments of some rows that have any of this one's users."""
        earlier = []
        for row in rows:
            recent = self._recent_by_row.get(row, ())
            earlier += [other for other in recent if not other.users.isdisjoint(fragment.users)]
        return earlier

    def _of_same_kind(self, fragment: Fragment, row: int) -> list[Fragment]:
        """The row's earlier fragments with this one's kind of harm. All total outages are of one kind."""
        earlier = self._earlier(fragment, row)
        alike = [other for other in earlier if other.slot == fragment.slot or (other.is_total and fragment.is_total)]
        if fragment.slot != "failed" or fragment.is_total:
            return alike
        # Failures are a new kind of harm if they begin with a new error. One that comes only later says nothing of the
        # step: timeouts give way to refusals once a failure detector has noticed the server that died before it.
        errors = self._requests.errors
        commonest_error = np.bincount(errors[fragment.harmed[:ENOUGH]]).argmax()
        is_known_error = any(commonest_error in errors[other.harmed] for other in alike)
        return alike if is_known_error else []

    def _is_like(self, fragment: Fragment, earlier: Sequence[Fragment]) -> bool:
        """Whether an outage or a burst is small enough to repeat some earlier ones."""
        if fragment.is_total:
            return _is_like_outages(fragment, earlier)
        return self._size(fragment) <= LARGER_BURST * max(map(self._size, earlier), default=0)

    def _is_harming(self, fragment: Fragment, row: int, since_ns: int) -> bool:
        """Whether the row harmed any of the fragment's users after some time."""
        return any(other.span.end_ns > since_ns for other in self._earlier(fragment, row))

    def _begins_with_turn(self, fragment: Fragment) -> bool:
        """Whether users felt the fragment at once after the step or the heal that began its turn."""
        return fragment.felt_ns - self._turns.at(fragment.felt_ns).span.begin_ns < AT_ONCE_NS

    def _takes_over_from(self, fragment: Fragment, row: int) -> bool:
        """Whether the row's faults have just been healed, and the fragment lasts as long as those of its own turn.

        Rules 1 and 3 then take the fragment for a harm of its own turn's step B, and not for the rest of A's harm:

            fault of A (`row`)   |---------|
            fault of B                     |------------|
            fragment                       |-----------|

        Stale reads never take over. A write that was missed under A stays missing until it is repaired, so they can
        last through B without being due to it.
        """
        felt_ns, begin_ns = fragment.felt_ns, fragment.span.begin_ns
        earlier_faults = self._turns.last_in_force(row, felt_ns)
        current_faults = self._turns.last_in_force(fragment.row, felt_ns)
        if earlier_faults is None or current_faults is None:
            return False
        begins_at_heal = -SLACK_NS <= begin_ns - earlier_faults.end_ns <= NEAR_HEAL_NS
        if not begins_at_heal:
            return False
        if fragment.slot == "stale":
            return False
        # The fragment must fill most of the time until its own row is healed, or until its turn ends if that is sooner.
        remaining_ns = min(current_faults.end_ns, self._turns.at(felt_ns).span.end_ns) - begin_ns
        return remaining_ns >= LEAST_LASTING_NS and length_ns(fragment.spans) >= MOST_OF_A_TIME * remaining_ns

    def _size(self, fragment: Fragment) -> float:
        """The number of a fragment's harmed requests, or the sum of their latencies in ns if they are slow."""
        harmed = self._requests.where(fragment.harmed)
        if fragment.slot == "slow":
            return float(harmed.sizes @ harmed.waits_ns.astype(float))
        return float(harmed.sizes.sum())
