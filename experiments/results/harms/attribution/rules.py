"""Gives each fragment its row of the table, and so decides which step of the fault schedule is blamed for it.

A *fragment* is some users and a time in which they were harmed. A row's *turn* lasts from its step until the next step.
A fragment's *own row* is that in whose turn users first felt it. It stays there unless a rule names another row:

1. It *goes on*: its users had the same kind of harm in that row, the harm was not over, and it is no worse now.
2. It *strikes again*: that row's fault harms only now and then, as a lossy link does, and is still in force.
3. It is a *recovery*: it directly follows a total outage of that row, which lasted into this turn.
4. It *ends with* the fault of that row, which was still in force.
5. It *follows the heal* of that row's fault.

So a row never gets a kind of harm that its users first met under a later step, nor an error that came with that step.

`with_rows` and `_with_row_of_whole` have the order of the rules. Each rule is one function, below its thresholds. No
threshold serves two rules, except through `_takes_over`, which is the exception to rules 1 and 3. In all rules, `row`
is the other row that is tried, and `fragment.row` is the own row.
"""

from collections.abc import Sequence
from operator import attrgetter

from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.results.harms.attribution.earlier import EarlierFragments
from splitbrain.experiments.results.harms.attribution.felt_times import (
    parts_in,
    split_at_next_step,
    with_felt_time_corrected,
)
from splitbrain.experiments.results.harms.attribution.levels import Levels
from splitbrain.experiments.results.harms.attribution.pauses import repeats_earlier_pauses
from splitbrain.experiments.results.harms.evidence.evidence import SLACK_NS, Evidence
from splitbrain.experiments.results.harms.evidence.spans import length_ns, without
from splitbrain.experiments.results.harms.search.fragment import Fragment
from splitbrain.experiments.results.harms.search.stretches import GAP_NS
from splitbrain.experiments.results.store.harms import NO_ROW


def with_rows(evidence: Evidence, fragments: Sequence[Fragment]) -> list[Fragment]:
    """The fragments in order of time, each with its row. A fragment whose parts belong to different rows is split."""
    turns = evidence.facts.turns
    in_order = []
    for fragment in fragments:
        for part in split_at_next_step(evidence, fragment):
            part = with_felt_time_corrected(evidence, part)
            in_order.append(part._replace(row=turns.at(part.felt_ns).row))
    in_order.sort(key=attrgetter("felt_ns"))

    earlier = EarlierFragments(evidence)
    levels = Levels(evidence)

    def attributed_parts(fragment: Fragment, other_rows: Sequence[int]) -> list[Fragment]:
        """Rule 1 tries the rows from the earliest on. The parts that one leaves are offered only to those after it."""
        for index, row in enumerate(other_rows):
            going_on = _times_going_on(evidence, fragment, row, earlier=earlier, levels=levels)
            if going_on == [fragment.span]:
                return [fragment._replace(row=row)]
            if going_on:
                parts = list(parts_in(evidence, fragment._replace(row=row), going_on))
                for worse_part in parts_in(evidence, fragment, without(fragment.span, going_on)):
                    parts += attributed_parts(worse_part, other_rows[index + 1 :])
                return parts
        return [_with_row_of_whole(evidence, fragment, other_rows, earlier=earlier, all_fragments=in_order)]

    attributed = []
    for fragment in in_order:
        other_rows = [row for row in turns.numbers if row != fragment.row]
        for part in sorted(attributed_parts(fragment, other_rows), key=attrgetter("spans")):
            earlier.add(part)
            attributed.append(part)
    return attributed


def _with_row_of_whole(
    evidence: Evidence,
    fragment: Fragment,
    other_rows: Sequence[int],
    *,
    earlier: EarlierFragments,
    all_fragments: Sequence[Fragment],
) -> Fragment:
    """A fragment with the row that rules 2 to 5 give it. They try the rows from the latest back, and never split it."""
    turns = evidence.facts.turns
    for row in reversed(other_rows):
        if _strikes_again(evidence, fragment, row, earlier) or _is_recovery(evidence, fragment, row, earlier):
            return fragment._replace(row=row)

    # Rules 4 and 5 need a heal before the fragment: a recent one of any row, or any heal of its own row.
    just_healed_row = _row_just_healed(evidence, fragment, earlier) if other_rows else NO_ROW
    if just_healed_row == NO_ROW and not turns.is_healed(fragment.row, fragment.felt_ns):
        return fragment

    # Rule 4 comes first, and tries the own row too. A harm that ends with a fault points to that one: a slowdown that
    # comes back after a pause is due to the slow links that are still in force, not to the pause that was just healed.
    for row in reversed(turns.numbers):
        if _ends_with(evidence, fragment, row, all_fragments):
            return fragment._replace(row=row)
    if just_healed_row != NO_ROW:
        return fragment._replace(row=just_healed_row, begins_with_heal=True)
    return fragment


# Rule 1: the harm goes on.

BEGUN_BY_STEP_NS = 500_000_000  # a harm that is felt so soon after its turn began may be a new one
OVER_AFTER_NS = GAP_NS  # the harm of a healed fault is over after a longer break, here as in the search
MOSTLY_WORSE = 0.75  # a fragment that is worse for this share of its time is a new harm as a whole
SLIVER_NS = 2 * SLACK_NS  # a shorter time means nothing, since the edges of a harm are not exact


def _times_going_on(
    evidence: Evidence, fragment: Fragment, row: int, *, earlier: EarlierFragments, levels: Levels
) -> list[Span]:
    """When a fragment continues a harm of the row, and is no worse: in its whole span, in parts of it, or never."""
    turns = evidence.facts.turns
    alike = earlier.of_same_kind(row, fragment)
    if not alike:
        return []

    # The row's harm was over if it ended with its heal: the next step took over at once, or a long break followed.
    gap = Span(max(other.span.end_ns for other in alike), fragment.span.begin_ns)
    is_begun_by_step = _ns_into_turn(evidence, fragment) < BEGUN_BY_STEP_NS
    if is_begun_by_step and _takes_over(evidence, fragment, row):
        return []
    if turns.is_healed(row, fragment.felt_ns) and length_ns([gap]) > OVER_AFTER_NS:
        return []

    # It was also over if enough requests fared well in the gap, while no row gave these users an outage or such a harm.
    of_users = earlier.of_all_rows(fragment.users)
    harmed_times = [other.span for other in of_users if other.is_total or other.slot == fragment.slot]
    level = levels.before(fragment, alike)
    if level.was_over_in(_without_slivers(without(gap, harmed_times))):
        return []

    # An outage is never divided. It is no worse only if such pauses were common, and the step did not begin it.
    if fragment.is_total:
        is_one_more_pause = repeats_earlier_pauses(evidence, fragment) and not is_begun_by_step
        return [fragment.span] if is_one_more_pause else []

    # Any other harm goes on except in the times in which it is worse.
    worse_times = level.worse_times()
    if length_ns(worse_times) >= MOSTLY_WORSE * length_ns(fragment.spans):
        return []
    if not worse_times:
        return [fragment.span]  # however short it is: only what a division leaves can be a sliver
    return _without_slivers(without(fragment.span, worse_times))


def _without_slivers(spans: Sequence[Span]) -> list[Span]:
    return [span for span in spans if length_ns([span]) >= SLIVER_NS]


# Rule 2: the fault strikes again.

STRUCK_BY_STEP_NS = 500_000_000  # a burst that is felt so soon after its turn began is due to that turn's step
QUIET_NS = GAP_NS  # the own row must not have harmed the users for so long
LONGER_STRIKE = 2  # an outage repeats an earlier one only if it is at most so many times as long
LARGER_STRIKE = 4  # a burst of harmed requests repeats an earlier one only if it is at most so many times as large


def _strikes_again(evidence: Evidence, fragment: Fragment, row: int, earlier: EarlierFragments) -> bool:
    """Whether a fragment is one more burst of the row's fault, which harms only now and then.

    The harm of lossy or flapping links, or of a restart loop, has gaps. It is not over until they are healed.
    """
    turns, felt_ns = evidence.facts.turns, fragment.felt_ns
    if not turns.is_intermittent(row, felt_ns):
        return False

    # Nothing may point to the own row.
    if turns.is_intermittent(fragment.row, felt_ns):
        return False
    if _ns_into_turn(evidence, fragment) < STRUCK_BY_STEP_NS:
        return False
    if any(other.span.end_ns > felt_ns - QUIET_NS for other in earlier.of_row(fragment.row, fragment.users)):
        return False

    # The row must have had such a harm, and not a far smaller one.
    alike = earlier.of_same_kind(row, fragment)
    if fragment.is_total:
        longest_ns = max((length_ns(other.spans) for other in alike if other.is_total), default=0)
        return length_ns(fragment.spans) <= LONGER_STRIKE * longest_ns
    largest = max((_burst_size(evidence, other) for other in alike), default=0)
    return _burst_size(evidence, fragment) <= LARGER_STRIKE * largest


def _burst_size(evidence: Evidence, fragment: Fragment) -> float:
    """The number of a fragment's harmed requests, or the sum of their latencies in ns if they are slow."""
    harmed = evidence.requests.where(fragment.harmed)
    if fragment.slot == "slow":
        return float(harmed.sizes @ harmed.waits_ns.astype(float))
    return float(harmed.sizes.sum())


# Rule 3: users recover from an outage.

ADJACENT_NS = 500_000_000  # a recovery begins within this time of the end of its outage
BEFORE_OWN_HEAL_NS = 1_000_000_000  # a harm that ends so long before the heal of its own row may still be due to that
LONGER_RELAPSE = 2  # a second outage is a part of the recovery only if it is at most so many times as long as the first


def _is_recovery(evidence: Evidence, fragment: Fragment, row: int, earlier: EarlierFragments) -> bool:
    """Whether a fragment directly follows a total outage of the row.

    After an outage, some users get answers later than others, or a backlog drains. Here the fragment is in the turn
    of step B, but belongs to A:

        steps         A         B
        outage of A   |--------------|
        fragment                     |-----|
    """
    turns = evidence.facts.turns
    if fragment.slot == "stale":
        return False

    # B's fault explains the fragment if that takes over from A's, and B is healed by about its end.
    begin_ns, end_ns = fragment.span
    just_after_ns = min(end_ns + BEFORE_OWN_HEAL_NS, evidence.facts.span.end_ns - 1)
    if turns.is_healed(fragment.row, just_after_ns) and _takes_over(evidence, fragment, row):
        return False

    step_ns = turns.at(fragment.felt_ns).span.begin_ns
    for outage in earlier.of_row(row, fragment.users):
        is_outage_of_all_its_users = outage.is_total and fragment.users <= outage.users
        is_adjacent = abs(begin_ns - outage.span.end_ns) <= ADJACENT_NS
        has_step_between = outage.span.end_ns <= step_ns <= begin_ns
        if is_outage_of_all_its_users and is_adjacent and not has_step_between:
            return not fragment.is_total or length_ns(fragment.spans) <= LONGER_RELAPSE * length_ns(outage.spans)
    return False


# Rule 4: the harm ends with a fault.

LEAST_UNTIL_HEAL_NS = 1_000_000_000  # a harm must begin so long before a heal, or it may end there by chance
AT_HEAL_NS = 500_000_000  # it must end within this time of the heal
STAYS_AWAY_NS = GAP_NS  # and must not be back so long after its end


def _ends_with(evidence: Evidence, fragment: Fragment, row: int, all_fragments: Sequence[Fragment]) -> bool:
    """Whether a fragment lasts until the heal of the row's faults, and no longer."""
    in_force = evidence.facts.turns.last_in_force(row, fragment.felt_ns)
    if in_force is None or in_force.end_ns >= evidence.facts.span.end_ns:
        return False  # the row has no fault that is healed within the run

    heal_ns = in_force.end_ns
    begin_ns, end_ns = fragment.span
    if heal_ns - begin_ns < LEAST_UNTIL_HEAL_NS or abs(end_ns - heal_ns) > AT_HEAL_NS:
        return False

    soon_after = Span(end_ns + AT_HEAL_NS, end_ns + STAYS_AWAY_NS)
    alike = (other for other in all_fragments if other.slot == fragment.slot and other.users & fragment.users)
    return not any(other.span.cut(*soon_after) for other in alike)


# Rule 5: the harm follows a heal.

STEP_GRACE_NS = 1_000_000_000  # what follows a heal so early in a turn is blamed on the turn's step, not on the heal
HEAL_EFFECT_NS = 2_000_000_000  # a heal can begin a harm for so long


def _row_just_healed(evidence: Evidence, fragment: Fragment, earlier: EarlierFragments) -> int:
    """The row whose heal a fragment follows. NO_ROW if there is none, or if another row was harming its users."""
    turns, felt_ns = evidence.facts.turns, fragment.felt_ns
    step_ns = turns.at(felt_ns).span.begin_ns
    since_ns = max(step_ns + STEP_GRACE_NS, felt_ns - HEAL_EFFECT_NS)
    healed_row = turns.last_healed(Span(since_ns, felt_ns + SLACK_NS))
    for other in earlier.of_all_rows(fragment.users):
        if other.row != healed_row and other.span.end_ns > since_ns:
            return NO_ROW
    return healed_row


# The exception to rules 1 and 3: the next fault takes over.

TAKEOVER_WITHIN_NS = 1_000_000_000  # the harm begins within this time after the earlier fault's heal
LEAST_TAKEOVER_NS = 1_000_000_000  # only over so long a time can a harm be said to last as long as a fault
TAKEOVER_SHARE = 0.75  # the harm fills this share of that time


def _takes_over(evidence: Evidence, fragment: Fragment, row: int) -> bool:
    """Whether the row's faults have just been healed, and the fragment lasts as long as those of its own row.

    The fragment is then a harm of its own row B, and not the rest of A's harm:

        fault of A (`row`)   |---------|
        fault of B                     |------------|
        fragment                       |-----------|
    """
    if fragment.slot == "stale":
        return False  # a write that was missed under A can stay missing through B without being due to it

    turns, felt_ns, begin_ns = evidence.facts.turns, fragment.felt_ns, fragment.span.begin_ns
    earlier_faults = turns.last_in_force(row, felt_ns)
    own_faults = turns.last_in_force(fragment.row, felt_ns)
    if earlier_faults is None or own_faults is None:
        return False
    if not -SLACK_NS <= begin_ns - earlier_faults.end_ns <= TAKEOVER_WITHIN_NS:
        return False

    # The time that counts is that until its own row is healed, or until its turn ends if that is sooner.
    remaining_ns = min(own_faults.end_ns, turns.at(felt_ns).span.end_ns) - begin_ns
    return remaining_ns >= LEAST_TAKEOVER_NS and length_ns(fragment.spans) >= TAKEOVER_SHARE * remaining_ns


def _ns_into_turn(evidence: Evidence, fragment: Fragment) -> int:
    """How long after the step or the heal that began its turn users felt a fragment."""
    return fragment.felt_ns - evidence.facts.turns.at(fragment.felt_ns).span.begin_ns
