"""The captions of a cell: its one or two worst facts, which stand beside a strip or under a chart.

    the cell                                                    beside a strip
    outage in eu for 3 s (180 failed); 2 slow, up to 1 s        eu down 3 s (180)
    answers: us 2 ms, eu 943 ms; 50% of reads stale (70)        eu slow 943 ms, 50% stale

The number in brackets is that of all failed and refused requests.
"""

from collections.abc import Collection, Iterator, Sequence
from statistics import median

from splitbrain.experiments.results.harms.cells.words import (
    for_length,
    is_patchwork,
    of_worst_run,
    rare_entry,
    readers_of,
    short_whom,
    spaced,
    whom,
)
from splitbrain.experiments.results.harms.severity import SLOW_WEIGHT, STALE_WEIGHT, weight_of_wait
from splitbrain.experiments.results.periods.cell import Cell
from splitbrain.experiments.results.periods.latencies import regions_of
from splitbrain.experiments.results.periods.rates import Rate, usual_rate_ops_s
from splitbrain.experiments.results.periods.run import users_in
from splitbrain.experiments.results.periods.shares import Share
from splitbrain.experiments.results.periods.stated_latencies import Latency
from splitbrain.experiments.results.periods.unanswered import Unanswered
from splitbrain.experiments.results.store.timeline import UserGroup
from splitbrain.experiments.text.amounts import ROUGH, amount_text, number_text, share_text, time_range_text, time_text
from splitbrain.experiments.views.periods.details import TIMED_OUT
from splitbrain.experiments.views.periods.phrases import AFTER_HEAL, latency_phrase
from splitbrain.experiments.views.tables.table import Caption, InShort

LEAST_OF_FIRST = 0.02  # a second fact needs this share of the first one's severity
LEAST_OF_LONGEST = 0.5  # one caption covers the times without answers that have this share of the longest


def in_short(cell: Cell) -> InShort:
    """The cell must have a period."""
    facts = list(_Facts(cell))
    if cell.after_heal:
        facts += (fact._replace(is_after_heal=True) for fact in _Facts(cell.after_heal))
    captions = _worst_two(facts)
    if not captions:
        return InShort(without_captions=_without_captions(cell))
    of_unserved = [caption for caption in captions if caption.aspect == "failed"]
    is_counted = bool(of_unserved) and captions[0].values == (cell.unserved,)
    cause = cell.cause.cause if cell.cause and of_unserved else None
    return InShort(
        captions=tuple(map(_with_qualifiers, captions)),
        unserved=0 if is_counted else cell.unserved,
        cause=None if cause and cause.error == TIMED_OUT else cause,
    )


def _worst_two(facts: Collection[Caption]) -> list[Caption]:
    """The worst median comes first. The second must not repeat it with smaller numbers."""
    if not facts:
        return []
    first = max(facts, key=lambda fact: (fact.worst is None, fact.severity))

    def says_more(fact: Caption) -> bool:
        if fact is first or fact.severity < LEAST_OF_FIRST * first.severity:
            return False
        is_of_other_run = fact.worst is not None and first.worst is None
        is_elsewhere = regions_of(fact.users).keys().isdisjoint(regions_of(first.users))
        return fact.kind != first.kind or is_elsewhere or is_of_other_run

    second = max(filter(says_more, facts), key=lambda fact: fact.severity, default=None)
    return [first, second] if second else [first]


def _without_captions(cell: Cell) -> str:
    if not cell.is_as_usual:
        return "no added impact"
    return "as without faults" if cell.shares else ""


def _with_qualifiers(caption: Caption) -> Caption:
    text, phrase = caption.text, caption.phrase
    if caption.lasts_to_end:
        text, phrase = f"{text} to the end", f"{phrase}, to the end"
    elif caption.is_after_heal:
        text, phrase = f"{text} after the heal", AFTER_HEAL + phrase
    if caption.worst:
        text = spaced(text, rare_entry(caption.worst) if caption.worst.is_rare else "in the worst run")
        phrase = of_worst_run(phrase, caption.worst)
    return caption._replace(text=text, phrase=phrase)


class _Facts:
    """A caption for each harm that a cell states."""

    def __init__(self, cell: Cell) -> None:
        self._cell = cell
        self._everyone = users_in(cell.periods)

    def __iter__(self) -> Iterator[Caption]:
        cell = self._cell
        medians = [time for time in cell.unanswered if not time.worst]
        longest_ms = max((time.lengths.high_ms for time in medians), default=0)
        if long_times := [time for time in medians if time.lengths.high_ms >= LEAST_OF_LONGEST * longest_ms]:
            yield self._of_outages(long_times)
        yield from (self._of_outages([time]) for time in cell.unanswered if time not in long_times)
        yield from (self._of_share(share) for share in cell.shares if share.is_harm)
        yield from (self._of_latency(latency) for latency in cell.latencies if latency.raised_ms)
        yield from (caption for caption in map(self._of_rate, cell.rates) if caption.severity > 0)

    def _user_seconds(self, users: Collection[UserGroup], length_ms: float) -> float:
        """Some users' time as one of all users, by their share of the requests."""
        run = self._cell.periods[0].run
        return run.traffic_share(set(users).intersection(run.users)) * length_ms / 1e3

    def _usual_ms(self, users: Collection[UserGroup]) -> float:
        waits = self._cell.periods[0].run.usual.waits
        return median([waits[group].p50_ns / 1e6 for group in users if group in waits] or [0])

    def _of_outages(self, times: Sequence[Unanswered]) -> Caption:
        """`eu down 3 s`, `down 1.8 to 2.3 s`."""
        users = frozenset().union(*(time.users for time in times))
        lengths_ms = [time.lengths.high_ms for time in times]
        length = time_range_text(min(lengths_ms), max(lengths_ms), ROUGH)
        if any(time.other_users for time in times) or is_patchwork(users, self._everyone):
            who, receivers = "some users", "of some users"
        else:
            who, receivers = short_whom(users, self._everyone), whom(users, self._everyone).after_noun
        has_several = any(time.has_several for time in times)
        lasting = "for a total of" if has_several else "for"
        return Caption(
            text=spaced(who, "down", length),
            phrase=spaced("outages" if has_several else "outage", receivers, lasting, length),
            kind="down",
            users=users,
            values=(max(lengths_ms),),
            severity=sum(self._user_seconds(time.users, time.lengths.high_ms) for time in times),
            lasts_to_end=all(time.lasts_to_end for time in times),
            worst=times[0].worst,
            is_after_heal=all(time.is_after_heal for time in times),
        )

    def _of_share(self, share: Share) -> Caption:
        """`eu 8% fail 9.9 s`, `98% stale`, `23% slow 180 ms`, `4 failed`."""
        weight = STALE_WEIGHT if share.kind == "stale" else 1
        if share.kind == "slow":
            weight = weight_of_wait(max(share.p50s_ms) - self._usual_ms(share.users))
        severity = weight * share.share * self._user_seconds(share.users, share.length_ms or share.period_ms)
        if share.is_only_counted:
            text = spaced(f"{share.all_requests:,}", "more" if share.is_beside_outage else "", share.kind)
            return Caption(text, text, share.kind, frozenset(), (share.all_requests,), severity, worst=share.worst)
        text, phrase = self._words_of(share)
        values = share.share, max(share.p50s_ms) if share.kind == "slow" else share.length_ms
        return Caption(text, phrase, share.kind, share.users, values, severity, share.lasts_to_end, share.worst)

    def _words_of(self, share: Share) -> tuple[str, str]:
        percent, length = share_text(share.share), for_length(share.length_ms, has_pauses=share.has_pauses)
        if share.kind == "stale":
            functions = {group.function for group in share.users}
            who = short_whom(share.users, [group for group in self._everyone if group.function in functions], noun="")
            reads = spaced(*readers_of(share.users, self._everyone))
            return spaced(who, percent, "stale"), f"{percent} of {reads} stale {length}"
        who, (requests, where) = short_whom(share.users, self._everyone), whom(share.users, self._everyone)
        if share.kind == "slow":
            wait = time_text(max(share.p50s_ms))
            phrase = spaced(percent, "of", requests or "requests", where, "take", wait, length)
            return spaced(who, percent, "slow", wait), phrase
        verb = "fail" if share.kind == "failed" else "refused"
        phrase = spaced(
            percent, "of other" if share.is_beside_outage else "of", requests or "requests", where, verb, length
        )
        return spaced(who, percent, verb, time_text(share.length_ms, ROUGH)), phrase

    def _of_latency(self, latency: Latency) -> Caption:
        """It names only the users who became slower, with the range of their medians."""
        raised_ms = {users: p50_ms for users, p50_ms in latency.p50s_ms.items() if users & latency.raised_users}
        length_ms = median(period.length_ns for period in self._cell.slowest_periods) / 1e6
        severity = 0.0
        for raised, p50_ms in raised_ms.items():
            severity += weight_of_wait(p50_ms - self._usual_ms(raised)) * self._user_seconds(raised, length_ms)
        users = frozenset().union(*raised_ms)
        wait = time_range_text(min(raised_ms.values()), max(raised_ms.values()))
        return Caption(
            text=spaced(short_whom(users, self._everyone), "slow", wait),
            phrase=latency_phrase(whom(users, self._everyone), wait),
            kind="slow",
            users=users,
            values=(max(raised_ms.values()),),
            severity=severity,
            lasts_to_end=latency.lasts_to_end,
            worst=latency.worst,
        )

    def _of_rate(self, rate: Rate) -> Caption:
        """Its severity is not above 0 unless the rate is lower than usual."""
        users = frozenset(group for group in self._everyone if group.workload == rate.workload)
        period = self._cell.slowest_periods[0]
        usual_ops_s = usual_rate_ops_s(period, sorted(users))
        lost_share = 1 - rate.ops_s / usual_ops_s if usual_ops_s else 0
        who = short_whom(users, self._everyone)
        length = f"for {time_text(rate.length_ms, ROUGH)}" if rate.length_ms else ""
        return Caption(
            text=spaced(who, amount_text(rate.ops_s, "ops/s"), length),
            phrase=spaced(f"{number_text(rate.ops_s)} responses/s", f"to {who}" if who else "", length),
            kind="throughput",
            users=users,
            values=(rate.ops_s, rate.length_ms or 0),
            severity=SLOW_WEIGHT * lost_share * self._user_seconds(users, rate.length_ms or period.length_ns / 1e6),
            lasts_to_end=rate.lasts_to_end,
            worst=rate.worst,
        )
