"""A short phrase for each thing that users got in a period. Each of its numbers is one that a cell holds."""

from collections.abc import Collection, Iterator, Sequence

from splitbrain.experiments.measure.over_seeds import AT_LEAST, UNDER
from splitbrain.experiments.measure.users.constants import DELIVERY
from splitbrain.experiments.results.harms.cells.statement import Aspect, Statement
from splitbrain.experiments.results.harms.cells.user_names import short_region, singular
from splitbrain.experiments.results.harms.cells.words import (
    FEW,
    Whom,
    Worst,
    for_length,
    of_worst_run,
    range_text,
    readers_of,
    some,
    spaced,
    to_the_end,
    whom,
)
from splitbrain.experiments.results.periods.cell import Cell
from splitbrain.experiments.results.periods.latencies import APART
from splitbrain.experiments.results.periods.rates import Rate
from splitbrain.experiments.results.periods.run import users_in
from splitbrain.experiments.results.periods.shares import Share
from splitbrain.experiments.results.periods.stated_latencies import Latency
from splitbrain.experiments.results.periods.unanswered import Unanswered
from splitbrain.experiments.results.store.timeline import UserGroup
from splitbrain.experiments.text.amounts import ROUGH, number_text, share_text, time_range_text, time_text

MOST_REGIONS = 4  # that a phrase lists with their values
MOST_REPETITIONS = 4  # whose counts a phrase lists
FEW_SLOW = 10  # fewer slow answers are only counted
AFTER_HEAL = "after the heal, "  # only under a scenario: the heading of a period says that already
USUAL_NOUNS = {"failed": "failures", "refused": "refusals", "stale": "stale reads", "slow": "slow responses"}


class Phrases:
    """The phrases of one cell, which has a period."""

    def __init__(self, cell: Cell, *, is_usual_period: bool) -> None:
        self._cell = cell
        self._is_usual_period = is_usual_period
        self._everyone = users_in(cell.periods)
        self._runs = [period.run for period in cell.periods]

    def of_failures(self) -> Iterator[Statement]:
        """The times without answers, and the other failed and refused requests."""
        for time in self._cell.unanswered:
            when = AFTER_HEAL if self._cell.after_heal and time.is_after_heal else ""
            yield _statement(when + self._unanswered(time), "failed", time.worst)
        yield from self._of_shares("failed", "refused")

    def of_answers(self) -> Iterator[Statement]:
        """The throughputs and latencies, and the slow and stale answers."""
        for rate in self._cell.rates:
            yield _statement(self._rate(rate), "throughput", rate.worst)
        for latency in self._cell.latencies:
            text = spaced(self._latency(latency), self._in_slowest_periods(latency.worst))
            yield _statement(text + to_the_end(latency.lasts_to_end), "waits", latency.worst)
        yield from self._of_shares("slow", "stale")

    def _in_slowest_periods(self, worst: Worst | None) -> str:
        """`for 5 s`, if the cell joins periods with different latencies. The worst run lacks this median."""
        length_ms = self._cell.slowest_ms
        return f"for {time_text(length_ms, ROUGH)}" if length_ms and not worst else ""

    def _unanswered(self, time: Unanswered) -> str:
        """`outage in eu for 2.2 s (68 failed)`, `outage for 1.8 s more, 6.7 s in all (37 waited)`."""
        named = self._named(time.users, time.other_users)
        if all(group.function == DELIVERY for group in time.users):
            text = spaced("no", named.requests or "deliveries", named.where)
        else:
            text = spaced("outages" if time.has_several else "outage", named.after_noun)
        text = f"{text} {self._length_of(time)}{to_the_end(time.lasts_to_end)}"
        failed = sum(time.failed)
        counts = [f"{_counts_text(time.failed)} failed"] if failed else []
        if time.longest_wait_ms:
            counts.append(f"{time.waited:,} waited up to {self._wait(time.longest_wait_ms)}")
        elif time.waited and (not failed or time.waited >= max(FEW, failed / 4)):
            counts.append(f"{time.waited:,} waited")
        return f"{text} ({', '.join(counts)})" if counts else text

    def _length_of(self, time: Unanswered) -> str:
        """`so far` and `in all` are of one outage, with its time in earlier periods."""
        length, whole = time_range_text(*time.lengths, ROUGH), time_range_text(*time.whole, ROUGH)
        more = "more" if time.began_earlier else ""
        if time.has_several:
            return f"{spaced('for a total of', length, more)}, each up to {time_text(time.whole.high_ms, ROUGH)}"
        if time.began_earlier:
            return f"for {length} more, {whole} {'so far' if time.goes_on else 'in all'}"
        return f"for all {time_text(self._cell.length_ms, ROUGH)}" if self._cell.is_filled_by(time) else f"for {length}"

    def _named(self, users: Collection[UserGroup], others: Sequence[Collection[UserGroup]]) -> Whom:
        """Some users, or in some runs others: `in eu or us`."""
        user_sets = [users, *others]
        names = {whom(hit, self._everyone) for hit in user_sets}
        if len(names) == 1:
            return names.pop()
        requests = {name.requests for name in names}
        regions = [{group.region for group in hit} for hit in user_sets]
        if len(requests) > 1 or any(len(hit) > 1 for hit in regions):
            return Whom("some users", where="")
        short_names = sorted(self._short(region) for hit in regions for region in hit)
        return Whom(requests.pop(), where=f"in {some(short_names, 'or')}")

    def _of_shares(self, *kinds: str) -> Iterator[Statement]:
        shares = [share for share in self._cell.shares if share.kind in kinds]
        for share in shares:
            aspect: Aspect = "failed" if share.kind == "refused" else share.kind
            if not share.is_usual:
                # A block's count lacks the share of failures and their time, and the reason of refusals.
                says_more = share.kind == "refused" or (share.kind == "failed" and not share.is_only_counted)
                yield _statement(self._share(share), aspect, share.worst, has_column=bool(share.worst) or not says_more)
        for kind in dict.fromkeys(share.kind for share in shares if share.is_usual):
            has_others = any(share.kind == kind and not share.is_usual and not share.worst for share in shares)
            has_others |= kind == "failed" and any(not time.worst for time in self._cell.unanswered)
            yield Statement(
                spaced("other" if has_others else "", USUAL_NOUNS[kind], "as without faults"), "usual", has_column=True
            )

    def _share(self, share: Share) -> str:
        if share.kind == "slow":
            return self._slow(share)
        if share.kind == "stale":
            return self._stale(share)
        text = self._failed(share)
        return f"{text}: {share.reason}" if share.reason else text

    def _failed(self, share: Share) -> str:
        """`35% of writes fail for 5 s (62)`, `4 failed`; likewise for refusals."""
        requests, where = whom(share.users, self._everyone)
        stated = [time for time in self._cell.unanswered if share.worst or not time.worst]
        outages = [time for time in stated if time.users & share.users and share.is_beside_outage]
        if share.is_only_counted:
            more = "more" if any(sum(time.failed) for time in outages) else ""
            return spaced(f"{share.all_requests:,}", more, _noun(share, requests), share.kind, where)
        other = "other" if any(sum(time.failed) or time.waited for time in outages) else ""
        verb = "fail" if share.kind == "failed" else "refused"
        subject = spaced(other, requests or "requests")
        return spaced(_share_of(share.share), subject, where, verb, self._time(share), _counts_of(share))

    def _stale(self, share: Share) -> str:
        """`9% of reads in eu stale for 5 s (42)`, `4 of 87 reads stale`."""
        reads, where = readers_of(share.users, self._everyone)
        if share.is_only_counted:
            return spaced(f"{share.all_requests:,} of {share.total:,}", reads, where, "stale")
        return spaced(_share_of(share.share), reads, where, "stale", self._time(share), _counts_of(share))

    def _slow(self, share: Share) -> str:
        """`for 3 s, 23% of requests take 69 ms (up to 190 ms)`, `8 slow, up to 1 s`."""
        requests, where = whom(share.users, self._everyone)
        longest = self._wait(share.longest_ms)
        if share.requests < FEW_SLOW or share.is_brief:
            when = self._in_slowest_periods(share.worst)
            text = spaced(f"{share.requests:,}", _noun(share, requests), "slow", where) + f", up to {longest}"
            return f"{when}, {text}" if when else text
        p50s = self._about(range_text(share.p50s_ms, apart=APART))
        text = spaced(_share_of(share.share), requests or "requests", where, "take", p50s)
        # Without the longest wait, a range of medians would seem to end with it.
        if share.longest_ms >= 1.5 * min(share.p50s_ms) and longest != self._wait(max(share.p50s_ms)):
            text += f" (up to {longest})"
        if self._cell.slowest_ms or time_text(share.length_ms, ROUGH) != time_text(share.period_ms, ROUGH):
            text = f"{for_length(share.length_ms, has_pauses=share.has_pauses)}, {text}"
        return text + to_the_end(share.lasts_to_end)

    def _time(self, share: Share) -> str:
        """`for 5 s`. The usual period needs none for what fills it."""
        if self._is_usual_period and share.length_ms >= share.period_ms:
            return ""
        return for_length(share.length_ms, has_pauses=share.has_pauses) + to_the_end(share.lasts_to_end)

    def _short(self, region: str) -> str:
        return short_region(region, {group.region for group in self._everyone})

    def _latency(self, latency: Latency) -> str:
        """`writes take 497 ms`, `latency: eu 72 ms, us 142 ms`."""
        requests, where = whom(latency.users, self._everyone)
        has_lag = bool(latency.open_users)
        by_region_ms = dict(sorted(latency.by_region_ms.items(), key=lambda item: item[1]))
        if len(by_region_ms) > MOST_REGIONS:
            span = self._about(range_text(list(by_region_ms.values()), has_lag=has_lag))
            return f"{latency_phrase(Whom(requests, where=''), span)}, by region"
        if by_region_ms:
            open_regions = {group.region for group in latency.open_users}
            waits = {region: self._wait(ms, has_lag=region in open_regions) for region, ms in by_region_ms.items()}
            by_region = ", ".join(f"{self._short(region)} {wait}" for region, wait in waits.items())
            return f"{requests or 'latency'}: {by_region}"
        return latency_phrase(Whom(requests, where), self._wait(latency.p50_ms, has_lag=has_lag))

    def _wait(self, wait_ms: float, *, has_lag: bool = False) -> str:
        return f"{UNDER} {time_text(wait_ms)}" if has_lag else self._about(time_text(wait_ms))

    def _about(self, waits: str) -> str:
        return f"about {waits}" if any(run.is_approximate for run in self._runs) else waits

    def _rate(self, rate: Rate) -> str:
        """`104 responses/s for 4 s`."""
        users = [group for group in self._everyone if group.workload == rate.workload]
        has_lag = any(run.impact.is_lagging(users) for run in self._runs)
        text = spaced(
            AT_LEAST if has_lag else "",
            f"{number_text(rate.ops_s)} responses/s",
            f"to {rate.workload}" if len(users) < len(self._everyone) else "",
            f"for {time_text(rate.length_ms, ROUGH)}" if rate.length_ms else self._in_slowest_periods(rate.worst),
        )
        return text + to_the_end(rate.lasts_to_end)


def latency_phrase(named: Whom, wait: str) -> str:
    """`writes in eu take 497 ms`, or of all kinds of requests `latency in eu 497 ms`."""
    if named.requests:
        return spaced(named.requests, named.where, "take", wait)
    return spaced("latency", named.where, wait)


def _statement(text: str, aspect: Aspect, worst: Worst | None, *, has_column: bool = True) -> Statement:
    return Statement(of_worst_run(text, worst), aspect, has_column=has_column, is_of_worst_run=worst is not None)


def _counts_of(share: Share) -> str:
    """`(62)`, `(62, and 20 at other times)`."""
    others = f", and {share.others:,} at other times" if share.others else ""
    return f"({_counts_text(share.counts)}{others})"


def _noun(share: Share, requests: str) -> str:
    """What follows the count of a share: `writes`, `write`, or nothing."""
    return singular(requests) if requests and share.all_requests == 1 else requests


def _counts_text(counts: Sequence[int]) -> str:
    """`53`, or for a few repetitions `14 + 21 + 18`."""
    if len(counts) > MOST_REPETITIONS:
        return f"{sum(counts):,}"
    return " + ".join(f"{count:,}" for count in counts)


def _share_of(share: float) -> str:
    return "all" if share == 1 else f"{share_text(share)} of"
