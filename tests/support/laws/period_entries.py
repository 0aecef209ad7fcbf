"""Compares each entry of a block with SQL over its time, for the users that its column's head names.

Of several seeds, an entry is the median over all, in which a seed without the harm counts as 0.
"""

import re
from bisect import bisect_left
from itertools import pairwise
from math import ceil, isclose
from statistics import median
from typing import NamedTuple

import pytest
from support.laws.period_phrases import (
    NUMBER,
    TIME,
    Cell,
    are_apart,
    assert_rounds,
    bounds,
    named,
    of,
    stated_ns,
    waits_ns,
)
from support.laws.period_screen import WRITES, users_by_head
from support.laws.period_shares import FEW
from support.laws.period_sql import MS, SECOND, TOGETHER_NS, is_in, length_ns, nearest_rank

CLEAR_ANSWERS = 10
MOST_SPLITS = 2
WAYS = (  # to split a measure: by region, by workload, and into reads and writes
    lambda region, _workload, _function: region,
    lambda _region, workload, _function: workload,
    lambda _region, _workload, function: function in WRITES.split(),
)
OF_FAILURES = ("failed", "refused", "total outage", "longest outage", "max latency")
OF_STALE_READS = ("stale reads", "stale for")


class Times(NamedTuple):
    """The runs of one design in one block, each as a `Cell`. The two differ only under a scenario."""

    failures: list[Cell]
    answers: list[Cell]

    def under(self, title):
        if title in OF_FAILURES:
            return self.failures
        return self.answers if title in OF_STALE_READS else [cell.slowest for cell in self.answers]


class Unanswered(NamedTuple):
    """The time without answers of one group in one run's block. The worst is the greatest."""

    own_ns: int = 0  # from when its own first request waited
    shared_ns: int = 0  # from when that of any user in its region did
    longest_ns: int = 0
    crosses_periods: bool = False
    goes_on: bool = False
    lasts_to_end: bool = False


def _counts(cells, users, slot):
    return [sum(request.slot == slot for request in of(users, cell.requests)) for cell in cells]


def _percentiles_ns(cells, users, percent):
    by_run = (waits_ns(of(users, cell.requests)) for cell in cells)
    return [nearest_rank(waits, percent) for waits in by_run if waits]


def _is_in_most(by_run):
    by_run = list(by_run)
    return 2 * sum(by_run) > len(by_run)


def _far_worse(by_run, least):
    """The highest value if it is far above the median, and otherwise 0."""
    return max(by_run) if not median(by_run) or max(by_run) >= 1.5 * median(by_run) + least else 0


def _idle_ns(truth, piece):
    """The part of a piece before an open loop's first request waited; all of it if the last had ended before."""
    first_ns, last_ns = truth.waiting_ns.get(piece.gap, (piece.end_ns, 0))
    if first_ns >= piece.end_ns or (last_ns < piece.begin_ns and not piece.goes_on):
        return piece.stated_ns
    return first_ns - piece.begin_ns if first_ns - piece.begin_ns >= TOGETHER_NS else 0


def _unanswered(cell, group):
    """A gap that is too short for a phrase counts where its middle lies."""
    truth, pieces = cell.truth, [piece for piece in cell.pieces if piece.gap.users == group]
    short = [gap[1:] for gap in truth.short_gaps if gap.users == group and is_in(sum(gap[1:]) // 2, cell.spans)]
    shared_ns = min(stated_ns(pieces) + length_ns(short), length_ns(cell.spans))
    if not pieces:
        return Unanswered(shared_ns, shared_ns, max((length_ns([span]) for span in short), default=0))
    idle_ns = 0 if truth.is_closed(group) else sum(_idle_ns(truth, piece) for piece in pieces)
    longest = max(pieces, key=lambda piece: piece.so_far_ns)
    return Unanswered(
        own_ns=max(0, shared_ns - idle_ns),
        shared_ns=shared_ns,
        longest_ns=longest.so_far_ns,
        crosses_periods=longest.began_earlier or longest.goes_on,
        goes_on=longest.goes_on or truth.end_ns - longest.end_ns < TOGETHER_NS,
        lasts_to_end=truth.end_ns - pieces[-1].end_ns < TOGETHER_NS,
    )


def _worst_unanswered(cells, users, key=None):
    """Of each run."""
    return [max((_unanswered(cell, group) for group in sorted(users)), key=key) for cell in cells]


def _ops_s(arrivals_ns, spans):
    answers = sum(bisect_left(arrivals_ns, end) - bisect_left(arrivals_ns, begin) for begin, end in spans)
    return answers * SECOND / length_ns(spans)


def _seconds_of(spans):
    """Each span in equal parts of about a second."""
    for begin_ns, end_ns in spans:
        parts = max(1, round((end_ns - begin_ns) / SECOND))
        yield from pairwise(begin_ns + (end_ns - begin_ns) * part // parts for part in range(parts + 1))


class Entry:
    """One entry, of some users in some runs. Each `assert_...` returns its number as the JSON has it."""

    def __init__(self, text, cells, users):
        self.text, self.cells, self.users = text, cells, users

    def assert_count(self, slot):
        counts = _counts(self.cells, self.users, slot)
        assert self.text == f"{ceil(median(counts)):,}", f"the counts are {counts}"
        return ceil(median(counts))

    def assert_stale(self):
        reads = [len(waits_ns(of(self.users, cell.requests))) for cell in self.cells]
        counts = _counts(self.cells, self.users, "stale")
        count = ceil(median(counts))
        if not count:
            assert self.text == ("0" if any(reads) else "-"), f"the counts are {counts} of {reads}"
            return 0 if any(reads) else None
        share = median(stale / max(1, total) for stale, total in zip(counts, reads, strict=True))
        if count < FEW:
            assert self.text == f"{count} of {ceil(median(reads)):,}", f"the counts are {counts} of {reads}"
        else:
            match = re.fullmatch(rf"({NUMBER}%) \({count:,}\)", self.text)
            assert match, f"the counts are {counts}"
            assert_rounds(share, match[1], "the share")
        return share

    def assert_percentile(self, percent):
        """A run without answers has none, so most runs must have some."""
        by_run_ns = _percentiles_ns(self.cells, self.users, percent)
        has_median = 2 * len(by_run_ns) > len(self.cells)
        assert has_median == (self.text != "-"), f"the runs have {by_run_ns}"
        if not has_median:
            return None
        assert_rounds(median(by_run_ns), self.text, "the wait")
        return median(by_run_ns) / MS

    def assert_unblended(self):
        """No further split would part users of whom some waited clearly longer than the others ever did."""
        for way in WAYS:
            by_name = {}
            for group in self.users:
                by_name.setdefault(way(*group.split()), set()).add(group)
            waits = [[waits_ns(of(part, cell.requests)) for cell in self.cells] for part in by_name.values()]
            if all(len(of_run) >= CLEAR_ANSWERS for by_run in waits for of_run in by_run):
                highest_ns, lowest_ns = min(max(map(max, w)) for w in waits), max(min(map(min, w)) for w in waits)
                assert lowest_ns < highest_ns or not are_apart([lowest_ns, highest_ns]), f"it blends {by_name}"

    def assert_gap(self):
        """It is that of the group with the most. The others have about as much, unless it has a mark."""
        by_run = _worst_unanswered(self.cells, self.users)
        gap_ns = median(time.own_ns for time in by_run)
        assert bool(gap_ns) == (self.text != "0"), f"the runs have {by_run}"
        if not gap_ns:
            return 0
        words = re.fullmatch(rf"(?P<to_end>> )?(?P<length>{TIME})(?P<some>\*)?", self.text)
        assert_rounds(gap_ns, words["length"], "the length")
        assert bool(words["to_end"]) == _is_in_most(time.lasts_to_end for time in by_run), f"the runs have {by_run}"
        by_group_ns = [median(_unanswered(cell, group).shared_ns for cell in self.cells) for group in self.users]
        are_alike = isclose(min(by_group_ns), max(by_group_ns), rel_tol=0.2, abs_tol=300 * MS)
        assert are_alike != bool(words["some"]), f"the groups have {by_group_ns}"
        return gap_ns / MS

    def assert_longest_gap(self):
        by_run = _worst_unanswered(self.cells, self.users, key=lambda time: time.longest_ns)
        is_common = _is_in_most(time.longest_ns > 0 for time in by_run)
        assert is_common == (self.text != "-"), f"the runs have {by_run}"
        if not is_common:
            return None
        length, until = re.fullmatch(rf"({TIME})(?: (so far|in all))?", self.text).groups()
        longest_ns = median(time.longest_ns for time in by_run)
        assert_rounds(longest_ns, length, "the longest")
        expected = "in all" if _is_in_most(time.crosses_periods for time in by_run) else None
        assert until == ("so far" if _is_in_most(time.goes_on for time in by_run) else expected), f"it is {by_run}"
        return longest_ns / MS

    def assert_rate(self, *, is_lowest):
        rates = []
        for cell in self.cells:
            arrivals_ns = cell.truth.arrivals_ns(self.users)
            lowest = min(_ops_s(arrivals_ns, [span]) for span in _seconds_of(cell.spans))
            rates.append(lowest if is_lowest else _ops_s(arrivals_ns, cell.spans))
        assert_rounds(median(rates), self.text.removesuffix("/s"), "the rate")
        return median(rates)

    def assert_fits(self):
        """Which part of the period it means is not said. The law of cells judges such lengths."""
        if "to the end" in self.text:
            assert any(cell.spans[-1][1] >= cell.truth.end_ns for cell in self.cells), "it is not the last period"
        if self.text not in ("-", "throughout", "to the end"):
            length = re.match(TIME, self.text.removeprefix("another "))[0]
            assert bounds(length)[0] <= max(length_ns(cell.spans) for cell in self.cells), "it exceeds the period"


def _assert_worst_run(text, times, users):
    """Each number is that of the worst run, and far worse than the median."""
    for count, slot in re.findall(r"(\d[\d,]*) (failed|refused|stale)\b", text):
        counts = _counts(times.under("stale reads" if slot == "stale" else slot), users, slot)
        assert count == f"{_far_worse(counts, FEW):,}", f"the counts are {counts}"
    where = "((?: in [^,]+)?)"
    for bound, length, who in re.findall(f"total outage (> )?({TIME}){where}", text):
        by_run = _worst_unanswered(times.failures, named(who, users))
        assert_rounds(_far_worse([time.own_ns for time in by_run], 300 * MS), length, "the longest")
        assert bool(bound) == max(by_run).lasts_to_end, f"the runs have {by_run}"
    for title, wait, who in re.findall(f"(p50|max latency) ({TIME}){where}", text):
        percent, least_ns = (50, MS) if title == "p50" else (100, 100 * MS)
        by_run_ns = _percentiles_ns(times.under(title), named(who, users), percent)
        assert_rounds(_far_worse(by_run_ns, least_ns), wait, f"the {title}")
    for rate, who in re.findall(rf"({NUMBER})/s((?: for \w+)?)", text):
        closed = set(filter(times.failures[0].truth.is_closed, named(who, users)))
        rates = [_ops_s(cell.truth.arrivals_ns(closed), cell.spans) for cell in times.under("mean rate")]
        assert_rounds(min(rates), rate, "the lowest rate")
        assert 1.5 * min(rates) <= median(rates), f"the rates are {rates}"


MEASURES = {
    "failed": lambda entry: entry.assert_count("failed"),
    "refused": lambda entry: entry.assert_count("refused"),
    "total outage": Entry.assert_gap,
    "longest outage": Entry.assert_longest_gap,
    "stale reads": Entry.assert_stale,
    "p50": lambda entry: entry.assert_percentile(50),
    "max latency": lambda entry: entry.assert_percentile(100),
    "mean rate": lambda entry: entry.assert_rate(is_lowest=False),
    "lowest throughput": lambda entry: entry.assert_rate(is_lowest=True),
}
PARTS = ("low for", "slow for", "stale for")
OF_CLOSED_LOOPS = ("mean rate", "lowest throughput", "low for")


def _users_by_head(title, block, times):
    truths = [cell.truth for of_design in times.values() for cell in of_design.failures]
    everyone = {group for truth in truths for group in truth.groups}
    heads = [column.head for column in block.columns if column.title == title]
    if title in OF_CLOSED_LOOPS:
        closed = set(filter(truths[0].is_closed, everyone))
        return {head: {group for group in closed if head in ("", group.split()[1])} for head in heads}
    if title == "stale reads":
        everyone = {group for group in everyone if group.endswith(" read")}
    return users_by_head(heads, everyone)


def untrue_entries(block, times, judged, values=None):
    """Yields the differences between a block and SQL, and counts its entries in `judged`.

    Args:
        times: the `Times` of each design.
        values: of a block of the JSON, the numbers of each design.
    """
    for index, column in enumerate(block.columns):
        measure = column.title
        if measure not in (*MEASURES, *PARTS, "worst run"):
            judged["not of users"] += len(column.texts)
            continue
        users = _users_by_head(column.title, block, times)[column.head]
        for design, text in column.texts.items():
            cells = times[design].under(column.title)
            own_users = {group for cell in cells for group in cell.truth.groups} & users
            try:
                if not own_users:
                    assert text == "-", "the design lacks this time, or these users"
                    continue
                entry, splits = Entry(text, cells, own_users), len(column.head.split())
                assert splits <= MOST_SPLITS, "it is split too often"
                if measure == "worst run":
                    _assert_worst_run(text, times[design], own_users)
                elif measure in PARTS:
                    entry.assert_fits()
                else:
                    number = MEASURES[measure](entry)
                    value = values[design][index] if values else number
                    assert value == pytest.approx(number), f"{value} is {number}"
                if measure == "p50" and splits < MOST_SPLITS:
                    entry.assert_unblended()
            except AssertionError as error:
                problem = str(error).splitlines()[0]
                yield f"{block.title}, {design}, {column.title} {column.head} `{text}`: {problem}"
            judged["parts" if measure in PARTS else "entries"] += 1
            judged.update({measure: 1, "by users": bool(column.head), "medians": len(cells) > 1})


def unshown(block, times):
    """Yields what SQL finds and a block lacks. Words such as `failures as usual` stand for their column."""
    titles = {column.title for column in block.columns}
    for design, of_design in times.items():
        words = block.words.get(design)
        shown = set() if words else titles
        everyone = {group for cell in of_design.failures for group in cell.truth.groups}
        worst_run = next((col.texts.get(design, "") for col in block.columns if col.title == "worst run"), "")
        if any(cell.pieces for cell in of_design.failures) and "total outage" not in shown:
            yield f"{block.title}: {design} lacks its total outage"
        for title, slot in (("failed", "failed"), ("refused", "refused"), ("stale reads", "stale")):
            counts = _counts(of_design.under(title), everyone, slot)
            if (
                any(counts)
                and title not in shown
                and "as without faults" not in (words or "").replace("responses as without faults", "")
            ):
                yield f"{block.title}: {design} has {counts} {slot}, and says `{words}`"
            if not words and _far_worse(counts, FEW) and f"{max(counts):,} {slot}" not in worst_run:
                yield f"{block.title}: {design} has {counts} {slot}, and lacks its worst run"
        for group in everyone if "p50" not in shown else ():
            if of_design.answers and all(_is_clearly_slower(cell, group) for cell in of_design.answers):
                yield f"{block.title}: {design} lacks the changed p50 of {group}"


def _is_clearly_slower(cell, group):
    """Whether its answers were all a quarter and 1 ms slower than any usual one."""
    usual_ns, own_ns = waits_ns(of([group], cell.truth.usual)), waits_ns(of([group], cell.beside_gaps))
    if min(len(own_ns), len(usual_ns)) < CLEAR_ANSWERS:
        return False
    return min(own_ns) > max(usual_ns) and are_apart([min(own_ns), max(usual_ns)])
