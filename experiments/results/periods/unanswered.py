"""The time without answers in a period, for the groups that had about as much of it.

An outage may begin before a period, so a group has two lengths: that *in the period*, and that of its outage *so far*.
Groups share an entry if both are close.
"""

from collections.abc import Iterable, Mapping, Sequence
from typing import NamedTuple, TypeAlias

from splitbrain.experiments.measure.users.constants import DELIVERY
from splitbrain.experiments.results.alike import clustered
from splitbrain.experiments.results.harms.cells.medians import Seeds
from splitbrain.experiments.results.harms.cells.words import FEW, Worst
from splitbrain.experiments.results.periods.intervals import TOGETHER_NS
from splitbrain.experiments.results.periods.run import Piece, RunPeriod, users_in
from splitbrain.experiments.results.store.timeline import UserGroup

PiecesByGroup: TypeAlias = dict[UserGroup, list[Piece]]

# Groups are listed together if their times differ by at most this share of the longest, or by this length.
ALIKE_SHARE, ALIKE_NS = 0.1, 300_000_000
BACKLOG_FACTOR = 2  # a wait of so many times its outage is stated beside that


class Lengths(NamedTuple):
    """The shortest and the longest time of some groups."""

    low_ms: float
    high_ms: float


class Unanswered(NamedTuple):
    """Some users got no answer."""

    users: frozenset[UserGroup]
    lengths: Lengths  # in this period
    whole: Lengths  # of the longest outage of each group, with its time before this period
    has_several: bool  # outages
    began_earlier: bool  # all of them
    fills_period: bool
    goes_on: bool  # into the next period
    lasts_to_end: bool  # of the run
    is_after_heal: bool  # all of it lies after the last fault
    failed: tuple[int, ...]  # in each span of the period; of several runs, only the sum
    waited: int  # the requests that got a response in the end
    longest_wait_ms: float | None  # of those, if it is far longer than the outage, as in a backlog
    other_users: tuple[frozenset[UserGroup], ...] = ()  # who had it in place of `users` in some runs
    worst: Worst | None = None  # if these are the numbers of the worst run, and not medians


def unanswered_in(periods: Sequence[RunPeriod]) -> list[Unanswered]:
    """The times without answers of one period over a design's seeds: those that go on first, and then the longest."""
    times = _of_run(periods[0]) if len(periods) == 1 else _of_seeds(periods)
    return sorted(times, key=lambda time: (time.worst is not None, not time.began_earlier, -time.lengths.high_ms))


def _of_run(period: RunPeriod) -> list[Unanswered]:
    """An outage that began in an earlier period is never added to new ones."""
    times = []
    for began_earlier in (True, False):
        pieces = _by_group(piece for piece in period.stated_pieces if piece.began_earlier == began_earlier)
        lengths_ns = {group: (_length_ns(pieces[group]), _longest_ns(pieces[group])) for group in pieces}
        times += [_unanswered_of(period, pieces, groups) for groups in _alike(lengths_ns)]
    return times


def _of_seeds(periods: Sequence[RunPeriod]) -> list[Unanswered]:
    """The groups that most seeds hit, and then the others. Those vary with the seed, so each gives its worst hit."""
    rest_by_run = [_by_group(period.stated_pieces) for period in periods]
    times = []
    for groups in _common_classes(users_in(periods), rest_by_run):
        by_run = []
        for period, pieces in zip(periods, rest_by_run, strict=True):
            if hit := {group: pieces.pop(group) for group in groups if group in pieces}:
                by_run.append(_unanswered_of(period, hit, list(hit)))
        times += _summed_up(Seeds(by_run, len(periods)), users=frozenset(groups))

    others_by_run = []
    for period, pieces in zip(periods, rest_by_run, strict=True):
        if classes := _alike({group: (_length_ns(pieces[group]),) for group in pieces}):
            others_by_run.append([_unanswered_of(period, pieces, groups) for groups in classes])
    longest = Seeds((others[0] for others in others_by_run), len(periods))
    times += _summed_up(longest)
    for first, *shorter in others_by_run:
        if first is _worst_of(longest):
            times += (time._replace(worst=longest.worst_mark) for time in shorter)
    return times


def _common_classes(users: Sequence[UserGroup], pieces_by_run: Sequence[PiecesByGroup]) -> list[list[UserGroup]]:
    """The groups that most runs hit, in classes with alike medians."""
    lengths_ns = {}
    for group in users:
        seeds = Seeds((pieces.get(group) for pieces in pieces_by_run), len(pieces_by_run))
        if seeds.is_common:
            lengths_ns[group] = seeds.median(_length_ns), seeds.median(_longest_ns)
    return _alike(lengths_ns)


def _by_group(pieces: Iterable[Piece]) -> PiecesByGroup:
    by_group: PiecesByGroup = {}
    for piece in pieces:
        by_group.setdefault(piece.group, []).append(piece)
    return by_group


def lasts_to_end(period: RunPeriod, piece: Piece) -> bool:
    return period.run.facts.span.end_ns - piece.span.end_ns < TOGETHER_NS


def _length_ns(pieces: Iterable[Piece]) -> int:
    return sum(piece.stated_ns for piece in pieces)


def _longest_ns(pieces: Iterable[Piece]) -> int:
    return max(piece.so_far_ns for piece in pieces)


def _alike(lengths_ns: Mapping[UserGroup, tuple[float, ...]]) -> list[list[UserGroup]]:
    """Sorts groups into classes whose lengths are all close, the longest first. Deliveries stay apart from clients."""

    def belongs(group: UserGroup, members: Sequence[UserGroup]) -> bool:
        is_same_kind = (members[0].function == DELIVERY) == (group.function == DELIVERY)
        return is_same_kind and all(map(_is_close, lengths_ns[members[0]], lengths_ns[group]))

    return clustered(sorted(lengths_ns, key=lambda group: lengths_ns[group], reverse=True), belongs)


def _is_close(first_ns: float, second_ns: float) -> bool:
    return abs(first_ns - second_ns) <= max(ALIKE_NS, ALIKE_SHARE * max(first_ns, second_ns))


def _unanswered_of(period: RunPeriod, all_pieces: PiecesByGroup, groups: Sequence[UserGroup]) -> Unanswered:
    by_group = [all_pieces[group] for group in groups]
    pieces = [piece for of_group in by_group for piece in of_group]
    least_covered_ns = min(sum(piece.length_ns for piece in of_group) for of_group in by_group)
    requests = period.requests.where(period.is_in(pieces))
    responses = requests.responses
    longest_wait_ns = int(responses.waits_ns.max(initial=0))
    longest_outage_ns = max(piece.whole.length_ns for piece in pieces)
    return Unanswered(
        users=frozenset(groups),
        lengths=_lengths(list(map(_length_ns, by_group))),
        whole=_lengths(list(map(_longest_ns, by_group))),
        has_several=len({piece.number for piece in pieces}) > len(groups),
        began_earlier=all(piece.began_earlier for piece in pieces),
        fills_period=period.length_ns - least_covered_ns < TOGETHER_NS * len(period.spans),
        goes_on=any(of_group[-1].goes_on for of_group in by_group),
        lasts_to_end=all(lasts_to_end(period, of_group[-1]) for of_group in by_group),
        is_after_heal=all(piece.whole.begin_ns >= period.run.healed_from_ns for piece in pieces),
        failed=period.by_span(requests, requests.failed),
        waited=int(responses.due.sum()),
        longest_wait_ms=longest_wait_ns / 1e6 if longest_wait_ns >= BACKLOG_FACTOR * longest_outage_ns else None,
    )


def _lengths(lengths_ns: Sequence[int]) -> Lengths:
    return Lengths(min(lengths_ns) / 1e6, max(lengths_ns) / 1e6)


def _summed_up(seeds: Seeds[Unanswered], *, users: frozenset[UserGroup] | None = None) -> list[Unanswered]:
    """The median and a far worse run. Without `users`, the median names those of each run."""
    times = []
    if seeds.is_common:
        user_sets = [users] if users else [time.users for time in seeds.found]
        times.append(_median_of(seeds, sorted(dict.fromkeys(user_sets), key=user_sets.count, reverse=True)))
    if worst := _worst_of(seeds):
        times.append(worst._replace(worst=seeds.worst_mark))
    return times


def _worst_of(seeds: Seeds[Unanswered]) -> Unanswered | None:
    """A run may be far worse by its time, or by its failed requests."""
    by_time = seeds.worst(lambda time: time.lengths.high_ms, least=ALIKE_NS / 1e6)
    return by_time or seeds.worst(lambda time: sum(time.failed), least=FEW)


def _median_of(seeds: Seeds[Unanswered], user_sets: Sequence[frozenset[UserGroup]]) -> Unanswered:
    """Of several runs, a length is that of the group which waited longest."""
    length_ms = seeds.median(lambda time: time.lengths.high_ms)
    whole_ms = seeds.median(lambda time: time.whole.high_ms)
    has_backlog = seeds.is_in_most(lambda time: time.longest_wait_ms is not None)
    return Unanswered(
        users=user_sets[0],
        lengths=Lengths(length_ms, length_ms),
        whole=Lengths(whole_ms, whole_ms),
        has_several=seeds.is_in_most(lambda time: time.has_several),
        began_earlier=seeds.is_in_most(lambda time: time.began_earlier),
        fills_period=seeds.is_in_most(lambda time: time.fills_period),
        goes_on=seeds.is_in_most(lambda time: time.goes_on),
        lasts_to_end=seeds.is_in_most(lambda time: time.lasts_to_end),
        is_after_heal=all(time.is_after_heal for time in seeds.found),
        failed=(seeds.count(lambda time: sum(time.failed)),),
        waited=seeds.count(lambda time: time.waited),
        longest_wait_ms=seeds.median(lambda time: time.longest_wait_ms or 0) if has_backlog else None,
        other_users=tuple(user_sets[1:]),
    )
