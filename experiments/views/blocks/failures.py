"""The columns for requests that got no answer: those that failed or were refused, and the time without answers."""

from collections.abc import Collection, Iterator, Sequence
from functools import partial
from math import isclose
from statistics import fmean, median

from splitbrain.experiments.measure.over_seeds import bounded
from splitbrain.experiments.results.harms.cells.medians import Seeds, median_count
from splitbrain.experiments.results.periods.measures import Counted
from splitbrain.experiments.results.periods.unanswered import ALIKE_NS
from splitbrain.experiments.results.store.timeline import UserGroup
from splitbrain.experiments.text.amounts import ROUGH, time_text
from splitbrain.experiments.views.blocks.block import BLANK, FOR_SOME, ZERO, Entry, Group, count_entry, single_column
from splitbrain.experiments.views.blocks.by_users import Design, column_of, split, users_of, with_forms
from splitbrain.experiments.views.blocks.splits import Users, clients_and_deliveries

FAILED, NO_ANSWERS = "failed_requests", "no_answers"
ALIKE_SHARE = 0.2  # users fare alike if their times without answers differ by at most this share of the longer


def failed_groups(designs: Sequence[Design]) -> Iterator[Group]:
    """The counts of failed requests, of failed deliveries, and of refusals.

    Beside an outage the first stands even if it is 0, which shows that all requests waited for the outage's end.
    """
    clients, deliveries = clients_and_deliveries(users_of(designs))
    has_failed_deliveries = _occurs("failed", designs, deliveries)
    if _has_outage(designs, clients) or has_failed_deliveries or _occurs("failed", designs, clients):
        title = "failed requests" if has_failed_deliveries else "failed"
        yield _counts(Group(FAILED, title, (), priority=-1), "failed", designs, clients)
    if has_failed_deliveries:
        column = column_of(designs, deliveries, partial(_count_entry, "failed"))
        yield Group("failed_deliveries", "failed deliveries", (column,))
    if _occurs("refused", designs, clients):
        yield _counts(Group("refused", "refused", (), priority=-1), "refused", designs, clients)


def _occurs(kind: Counted, designs: Sequence[Design], users: Collection[UserGroup]) -> bool:
    return any(any(design.counts(kind, users)) for design in designs)


def _has_outage(designs: Sequence[Design], users: Collection[UserGroup]) -> bool:
    return any(any(design.gaps_ms(users)) for design in designs)


def _counts(group: Group, kind: Counted, designs: Sequence[Design], users: Collection[UserGroup]) -> Group:
    """If the counts are split, their sum comes first."""
    differs = partial(Design.differs_in_shares, kind=kind)
    *split_forms, total = split(group, designs, users, partial(_count_entry, kind), differs).forms
    sums = tuple(column._replace(head="all") for column in total.columns)
    return with_forms([*(form._replace(columns=sums + form.columns) for form in split_forms), total])


def _count_entry(kind: Counted, design: Design, users: Collection[UserGroup]) -> Entry:
    return count_entry(median_count(design.counts(kind, users)))


def outage_groups(designs: Sequence[Design]) -> Iterator[Group]:
    """The time without answers in the period, and the longest single outage if that is not the same."""
    users = users_of(designs)
    if not _has_outage(designs, users):
        return
    yield split(Group(NO_ANSWERS, "total outage", (), priority=3), designs, users, _outage_entry, _differ_in_outages)
    longest = list(map(_longest_entry, designs))
    if any(map(_says_more, longest, designs)):
        yield single_column("longest_outage", "longest outage", longest)._replace(priority=1).optional()


def _differ_in_outages(design: Design, parts: Sequence[Users]) -> bool:
    """By the mean over the seeds: the median would hide a region that only some of them hit."""
    means_ms = [fmean(design.outages_ms(users)) for users in parts]
    return bool(parts) and not isclose(min(means_ms), max(means_ms), rel_tol=ALIKE_SHARE, abs_tol=ALIKE_NS / 1e6)


def _outage_entry(design: Design, users: Collection[UserGroup]) -> Entry:
    """`2.1 s`; `> 5 s` if the run ended first."""
    gaps = Seeds((run.gap(users) for run in design.runs), len(design.runs))
    length_ms = gaps.median(lambda gap: gap.length_ms)
    if not length_ms:
        return ZERO
    text = bounded(time_text(length_ms, ROUGH), is_bound=gaps.is_in_most(lambda gap: gap.lasts_to_end))
    by_group_ms = [median(design.outages_ms([group])) for group in design.users.intersection(users)]
    is_for_all = isclose(min(by_group_ms), max(by_group_ms), rel_tol=ALIKE_SHARE, abs_tol=ALIKE_NS / 1e6)
    return Entry(text, length_ms) if is_for_all else Entry(text + FOR_SOME, length_ms, is_for_some=True)


def _longest_entry(design: Design) -> Entry:
    """`2 s`; or with its time in earlier periods, `4 s so far` and `6.7 s in all`."""
    by_run = (filter(None, (run.gap([group]) for group in run.users)) for run in design.runs)
    gaps = Seeds((max(own, key=lambda gap: gap.longest_ms, default=None) for own in by_run), len(design.runs))
    if not gaps.is_common:
        return BLANK
    length_ms = gaps.median(lambda gap: gap.longest_ms)
    entry = Entry(time_text(length_ms, ROUGH), length_ms)
    if gaps.is_in_most(lambda gap: gap.goes_on):
        return entry.followed_by("so far")
    return entry.followed_by("in all") if gaps.is_in_most(lambda gap: gap.crosses_periods) else entry


def _says_more(longest: Entry, design: Design) -> bool:
    """Whether the longest outage is clearly longer or shorter than the time without answers."""
    if longest.number is None:
        return False
    return not isclose(longest.number, median(design.gaps_ms(design.users)), abs_tol=ALIKE_NS / 1e6)
