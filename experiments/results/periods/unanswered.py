"""The time without answers in a period, for the groups that had about as much of it.

An outage may begin before a period, so a group has two lengths: that *in the period*, and that *since the beginning* of
its outages. Groups share an entry if both are close.
"""

from collections.abc import Iterable, Mapping, Sequence
from statistics import median
from typing import NamedTuple

from splitbrain.experiments.measure.users.constants import DELIVERY
from splitbrain.experiments.results.alike import clustered
from splitbrain.experiments.results.harms.cells.medians import is_in_most, median_count
from splitbrain.experiments.results.periods.intervals import TOGETHER_NS
from splitbrain.experiments.results.periods.run import Piece, RunPeriod, users_in
from splitbrain.experiments.results.store.timeline import UserGroup

# Groups are listed together if their times differ by at most this share of the longest, or by this length.
ALIKE_SHARE, ALIKE_NS = 0.1, 300_000_000
BACKLOG_FACTOR = 2  # a wait of so many times its outage is stated beside that


class Lengths(NamedTuple):
    """The shortest and the longest time of some groups."""

    low_ms: float
    high_ms: float


class Unanswered(NamedTuple):
    """Some users got no answer. An outage that began in an earlier period is never added to new ones."""

    users: frozenset[UserGroup]
    lengths: Lengths  # in this period
    since_begin: Lengths | None  # if the outage began earlier: with its time before this period
    longest_ms: float | None  # of one outage, if these users had several
    fills_period: bool
    goes_on: bool  # into the next period
    lasts_to_end: bool  # of the run
    is_after_heal: bool  # all of it lies in periods that a heal began, and that have no fault
    failed: tuple[int, ...]  # in each span of the period; of several runs, only the sum
    waited: int  # the requests that were answered in the end
    longest_wait_ms: float | None  # of those, if it is far longer than the outage, as in a backlog
    runs: int = 1  # those that have it; the numbers are their medians
    other_users: tuple[frozenset[UserGroup], ...] = ()  # who had it in place of `users` in some of those runs

    @property
    def whole_ms(self) -> float:
        """The longest single outage, up to the end of this period."""
        return self.longest_ms or (self.since_begin or self.lengths).high_ms


class Gap(NamedTuple):
    """The time without answers of one group in one run's period."""

    length_ms: float
    since_begin_ms: float  # with the time of its outages before the period
    longest_ms: float  # of one of them, within the period
    goes_on: bool  # into the next period
    lasts_to_end: bool  # of the run


def gaps_in(period: RunPeriod) -> dict[UserGroup, Gap]:
    """Of each group that has one."""
    gaps = {}
    for group, pieces in _by_group(period.stated_pieces).items():
        in_period_ns = _length_ns(pieces)
        gaps[group] = Gap(
            length_ms=in_period_ns / 1e6,
            since_begin_ms=(_since_begin_ns(pieces) if any(map(_began_earlier, pieces)) else in_period_ns) / 1e6,
            longest_ms=max(piece.length_ns for piece in pieces) / 1e6,
            goes_on=_goes_on(pieces[-1]),
            lasts_to_end=lasts_to_end(period, pieces[-1]),
        )
    return gaps


def unanswered_in(periods: Sequence[RunPeriod]) -> list[Unanswered]:
    """The times without answers of one period over a design's seeds: those that go on first, and then the longest."""
    times = _of_run(periods[0]) if len(periods) == 1 else _of_seeds(periods)
    return sorted(times, key=lambda time: (time.since_begin is None, -time.runs, -time.lengths.high_ms))


def _of_run(period: RunPeriod) -> list[Unanswered]:
    times = []
    for began_earlier in (True, False):
        pieces = _by_group(piece for piece in period.stated_pieces if _began_earlier(piece) == began_earlier)
        lengths_ns = {group: (_length_ns(pieces[group]), _since_begin_ns(pieces[group])) for group in pieces}
        times += [_unanswered_of(period, [pieces[group] for group in groups]) for groups in _alike(lengths_ns)]
    return times


def _of_seeds(periods: Sequence[RunPeriod]) -> list[Unanswered]:
    """The groups that at least half of the seeds hit, and in one entry all others, which vary with the seed."""
    pieces_by_run = [_by_group(period.stated_pieces) for period in periods]
    times, counted_by_run = [], [set[UserGroup]() for _ in periods]
    for groups in _common_classes(users_in(periods), pieces_by_run):
        hit_runs = [index for index, pieces in enumerate(pieces_by_run) if pieces.keys() >= set(groups)]
        if 2 * len(hit_runs) >= len(periods):
            by_run = [
                _unanswered_of(periods[index], [pieces_by_run[index][group] for group in groups]) for index in hit_runs
            ]
            times.append(_median_of(by_run))
            for index in hit_runs:
                counted_by_run[index].update(groups)

    others = []
    for period, pieces, counted in zip(periods, pieces_by_run, counted_by_run, strict=True):
        rest_ns = {group: (_length_ns(pieces[group]),) for group in pieces if group not in counted}
        if rest_ns:
            others.append(_unanswered_of(period, [pieces[group] for group in _alike(rest_ns)[0]]))
    return [*times, _median_of(others)] if others else times


def _common_classes(
    users: Sequence[UserGroup], pieces_by_run: Sequence[Mapping[UserGroup, list[Piece]]]
) -> list[list[UserGroup]]:
    """The groups that at least half of the runs hit, in classes. Those that all runs hit stay apart from the others."""
    in_all_runs: dict[UserGroup, tuple[float, ...]] = {}
    in_most_runs: dict[UserGroup, tuple[float, ...]] = {}
    for group in users:
        by_run = [pieces[group] for pieces in pieces_by_run if group in pieces]
        if 2 * len(by_run) >= len(pieces_by_run):
            lengths_ns = in_all_runs if len(by_run) == len(pieces_by_run) else in_most_runs
            lengths_ns[group] = median(map(_length_ns, by_run)), median(map(_since_begin_ns, by_run))
    return [*_alike(in_all_runs), *_alike(in_most_runs)]


def _by_group(pieces: Iterable[Piece]) -> dict[UserGroup, list[Piece]]:
    by_group: dict[UserGroup, list[Piece]] = {}
    for piece in pieces:
        by_group.setdefault(piece.group, []).append(piece)
    return by_group


def _began_earlier(piece: Piece) -> bool:
    return piece.span.begin_ns - piece.whole.begin_ns >= TOGETHER_NS


def _goes_on(piece: Piece) -> bool:
    return piece.whole.end_ns - piece.span.end_ns >= TOGETHER_NS


def lasts_to_end(period: RunPeriod, piece: Piece) -> bool:
    return period.run.facts.span.end_ns - piece.span.end_ns < TOGETHER_NS


def _length_ns(pieces: Iterable[Piece]) -> int:
    return sum(piece.length_ns for piece in pieces)


def _since_begin_ns(pieces: Iterable[Piece]) -> int:
    """The length of the pieces' outages, up to the end of the last piece of each."""
    lengths_ns = {piece.number: piece.span.end_ns - piece.whole.begin_ns for piece in pieces}
    return sum(lengths_ns.values())


def _alike(lengths_ns: Mapping[UserGroup, tuple[float, ...]]) -> list[list[UserGroup]]:
    """Sorts groups into classes whose lengths are all close, the longest first. Deliveries stay apart from clients."""

    def belongs(group: UserGroup, members: Sequence[UserGroup]) -> bool:
        is_same_kind = (members[0].function == DELIVERY) == (group.function == DELIVERY)
        return is_same_kind and all(map(_is_close, lengths_ns[members[0]], lengths_ns[group]))

    return clustered(sorted(lengths_ns, key=lambda group: lengths_ns[group], reverse=True), belongs)


def _is_close(first_ns: float, second_ns: float) -> bool:
    return abs(first_ns - second_ns) <= max(ALIKE_NS, ALIKE_SHARE * max(first_ns, second_ns))


def _unanswered_of(period: RunPeriod, pieces_by_group: Sequence[list[Piece]]) -> Unanswered:
    pieces = [piece for of_group in pieces_by_group for piece in of_group]
    lengths_ns = list(map(_length_ns, pieces_by_group))
    since_begin_ns = list(map(_since_begin_ns, pieces_by_group))
    began_earlier = all(map(_began_earlier, pieces))
    longest_ns = max(_since_begin_ns([piece]) if began_earlier else piece.length_ns for piece in pieces)
    last_pieces = {piece.number: piece for piece in pieces}.values()  # an outage may last through several repetitions
    has_several = len(last_pieces if began_earlier else pieces) > len(pieces_by_group)
    requests = period.requests.where(period.is_in(pieces))
    longest_wait_ns = int(requests.answers.waits_ns.max(initial=0))
    longest_outage_ns = max(piece.whole.length_ns for piece in pieces)
    return Unanswered(
        users=frozenset(piece.group for piece in pieces),
        lengths=_lengths(lengths_ns),
        since_begin=_lengths(since_begin_ns) if began_earlier else None,
        longest_ms=longest_ns / 1e6 if has_several else None,
        fills_period=period.length_ns - min(lengths_ns) < TOGETHER_NS * len(period.spans),
        goes_on=any(map(_goes_on, last_pieces)),
        lasts_to_end=all(lasts_to_end(period, of_group[-1]) for of_group in pieces_by_group),
        is_after_heal=all(period.run.is_healed(piece.whole) for piece in pieces),
        failed=period.by_span(requests, requests.failed),
        waited=int(requests.answered.sum()),
        longest_wait_ms=longest_wait_ns / 1e6 if longest_wait_ns >= BACKLOG_FACTOR * longest_outage_ns else None,
    )


def _lengths(lengths_ns: Sequence[int]) -> Lengths:
    return Lengths(min(lengths_ns) / 1e6, max(lengths_ns) / 1e6)


def _median_of(by_run: Sequence[Unanswered]) -> Unanswered:
    """Of several runs, a length is that of the group which waited longest."""
    length_ms = median(time.lengths.high_ms for time in by_run)
    since_begin_ms = median((time.since_begin or time.lengths).high_ms for time in by_run)
    began_earlier = is_in_most(time.since_begin is not None for time in by_run)
    user_sets = [time.users for time in by_run]
    users, *other_users = sorted(dict.fromkeys(user_sets), key=user_sets.count, reverse=True)
    has_several = is_in_most(time.longest_ms is not None for time in by_run)
    longest_waits_ms = [time.longest_wait_ms for time in by_run if time.longest_wait_ms]
    return Unanswered(
        users=users,
        lengths=Lengths(length_ms, length_ms),
        since_begin=Lengths(since_begin_ms, since_begin_ms) if began_earlier else None,
        longest_ms=median(time.whole_ms for time in by_run) if has_several else None,
        fills_period=is_in_most(time.fills_period for time in by_run),
        goes_on=is_in_most(time.goes_on for time in by_run),
        lasts_to_end=is_in_most(time.lasts_to_end for time in by_run),
        is_after_heal=all(time.is_after_heal for time in by_run),
        failed=(median_count(sum(time.failed) for time in by_run),),
        waited=median_count(time.waited for time in by_run),
        longest_wait_ms=median(longest_waits_ms) if 2 * len(longest_waits_ms) > len(by_run) else None,
        runs=len(by_run),
        other_users=tuple(other_users),
    )
