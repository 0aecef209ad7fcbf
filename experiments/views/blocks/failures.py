"""The columns for requests that got no answer: those that failed or were refused, and the time without answers.

Of several seeds, an entry is the median of those that have any, as in a cell.
"""

from collections.abc import Collection, Iterator, Sequence
from functools import partial
from itertools import combinations
from math import isclose
from statistics import median

from splitbrain.experiments.measure.over_seeds import bounded
from splitbrain.experiments.results.harms.cells.medians import is_in_most, median_count
from splitbrain.experiments.results.harms.cells.words import spaced
from splitbrain.experiments.results.periods.measures import Counted
from splitbrain.experiments.results.periods.run import LEAST_STATED_NS
from splitbrain.experiments.results.periods.unanswered import ALIKE_NS
from splitbrain.experiments.results.store.timeline import UserGroup
from splitbrain.experiments.text.amounts import ROUGH, time_text
from splitbrain.experiments.views.blocks.block import ZERO, Entry, Group, count_entry
from splitbrain.experiments.views.blocks.by_users import Design, clients_and_deliveries, column_of, split, users_of

FAILED, NO_ANSWERS = "failed_requests", "no_answers"
ALIKE_SHARE = 0.2  # users share a column if their times without answers differ by at most this share of the longer


def failed_groups(designs: Sequence[Design]) -> Iterator[Group]:
    """The counts of failed requests, of failed deliveries, and of refusals.

    Beside an outage the first stands even if it is 0, which shows that all requests waited for the outage's end.
    """
    clients, deliveries = clients_and_deliveries(users_of(designs))
    has_failed_deliveries = _occurs("failed", designs, deliveries)
    if _has_outage(designs, clients) or has_failed_deliveries or _occurs("failed", designs, clients):
        title = "failed requests" if has_failed_deliveries else "failed"
        yield _counts(Group(FAILED, title, ()), "failed", designs, clients)
    if has_failed_deliveries:
        column = column_of(designs, deliveries, partial(_count_entry, "failed"))
        yield Group("failed_deliveries", "failed deliveries", (column,))
    if _occurs("refused", designs, clients):
        yield _counts(Group("refused", "refused", ()), "refused", designs, clients)


def _occurs(kind: Counted, designs: Sequence[Design], users: Collection[UserGroup]) -> bool:
    return any(design.counts(kind, users) for design in designs)


def _has_outage(designs: Sequence[Design], users: Collection[UserGroup]) -> bool:
    return any(run.gap(users) or run.short_outages_ms(users) for design in designs for run in design.runs)


def _counts(group: Group, kind: Counted, designs: Sequence[Design], users: Collection[UserGroup]) -> Group:
    """If the counts of several sets of users are above 0, their sum comes first."""
    entry_of = partial(_count_entry, kind)
    total = group._replace(columns=(column_of(designs, users, entry_of),))
    by_users = split(group, designs, users, entry_of, lambda design, *pair: design.has_like_shares(kind, *pair))
    if sum(any(entry.number for entry in column.entries) for column in by_users.columns) > 1:
        by_users = by_users._replace(columns=(total.columns[0]._replace(head="all"), *by_users.columns))
    return by_users


def _count_entry(kind: Counted, design: Design, users: Collection[UserGroup]) -> Entry:
    counts = design.counts(kind, users)
    if not counts:
        return ZERO
    return count_entry(median_count(counts)).in_runs(len(counts), len(design.runs))


def outage_groups(designs: Sequence[Design]) -> Iterator[Group]:
    """The time without answers."""
    users = users_of(designs)
    if _has_outage(designs, users):
        yield split(Group(NO_ANSWERS, "no answers", ()), designs, users, _outage_entry, _have_like_outages)


def _have_like_outages(design: Design, group: UserGroup, other: UserGroup) -> bool:
    """By the mean over the seeds: the median would hide a region that only some of them hit."""

    def means_ms(users: UserGroup) -> tuple[float, float]:
        """In the period, and with the time before it."""
        gaps = [gap for run in design.runs if (gap := run.gap([users]))]
        runs = len(design.runs)
        return sum(gap.length_ms for gap in gaps) / runs, sum(gap.since_begin_ms for gap in gaps) / runs

    return all(map(partial(isclose, rel_tol=ALIKE_SHARE, abs_tol=ALIKE_NS / 1e6), means_ms(group), means_ms(other)))


def _short_outage_entry(design: Design, users: Collection[UserGroup]) -> Entry:
    """`< 0.3 s`, or `< 0.3 s each`; the number is their sum."""
    lengths_ms = [length_ms for run in design.runs if (length_ms := run.short_outages_ms(users))]
    if not lengths_ms:
        return ZERO
    least_ms, length_ms = LEAST_STATED_NS / 1e6, median(lengths_ms)
    text = spaced("<", time_text(least_ms, ROUGH), "each" if length_ms >= least_ms else "")
    return Entry(text, length_ms).in_runs(len(lengths_ms), len(design.runs))


def _outage_entry(design: Design, users: Collection[UserGroup]) -> Entry:
    """`2.1 s`, `1.8 s (6.7 s in all)`, `4 s (longest 2 s)`; `> 5 s` if the run ended first."""
    gaps = [gap for run in design.runs if (gap := run.gap(users))]
    if not gaps:
        return _short_outage_entry(design, users)
    length_ms = median(gap.length_ms for gap in gaps)
    length = time_text(length_ms, ROUGH)
    since_begin = time_text(median(gap.since_begin_ms for gap in gaps), ROUGH)
    longest = time_text(median(gap.longest_ms for gap in gaps), ROUGH)
    lasts_to_end = is_in_most(gap.lasts_to_end for gap in gaps)
    text = bounded(length, is_bound=lasts_to_end)
    if since_begin != length:
        goes_on = lasts_to_end or is_in_most(gap.goes_on for gap in gaps)
        text += f" ({since_begin} {'so far' if goes_on else 'in all'})"
    elif longest != length:
        text += f" (longest {longest})"
    # Users differ only in a column for all who call one function, if there were too many sets of them.
    if not all(_have_like_outages(design, *pair) for pair in combinations(design.users.intersection(users), 2)):
        text += " for some"
    return Entry(text, length_ms).in_runs(len(gaps), len(design.runs))
