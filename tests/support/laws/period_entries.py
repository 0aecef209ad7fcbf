"""Compares each entry of a block with SQL over its time, for the users that its column's head names.

Of several seeds, an entry is the median of those that have any.
"""

import re
from bisect import bisect_left
from itertools import pairwise
from math import ceil
from statistics import median
from typing import NamedTuple

import pytest
from support.laws.period_phrases import NUMBER, TIME, Cell, are_apart, assert_range, assert_rounds, bounds, of, waits_ns
from support.laws.period_screen import users_by_head
from support.laws.period_sql import MS, SECOND, TOGETHER_NS, length_ns, nearest_rank

AFTER_HEAL = " after the heal"
SHORT_GAP = "< 0.3 s"
LEAST_ANSWERS = 3  # fewer don't show how long a group waits
CLEAR_ANSWERS = 10
ENTRY = re.compile(r"(?P<text>.*?)(?: in (?P<runs>\d+/\d+) runs)?")
OF_FAILURES = ("failed", "refused", "no answers", "slowest answer", "worst run")


class Times(NamedTuple):
    """The runs of one design in one block, each as a `Cell`. The first two differ only under a scenario."""

    failures: list[Cell]
    answers: list[Cell]
    after_heal: list[Cell]

    def under(self, title):
        if title.endswith(AFTER_HEAL):
            return self.after_heal
        return self.failures if title in OF_FAILURES else self.answers


def _counts(cells, users, slot):
    return [sum(request.slot == slot for request in of(users, cell.requests)) for cell in cells]


def _percentiles_ns(cells, users, percent, least_answers=1):
    by_run = (waits_ns(of(users, cell.requests)) for cell in cells)
    return [nearest_rank(waits, percent) for waits in by_run if len(waits) >= least_answers]


def _p50s_by_group_ns(cells, users):
    by_group = {group: _percentiles_ns(cells, [group], 50, LEAST_ANSWERS) for group in users}
    return {group: median(p50s_ns) for group, p50s_ns in by_group.items() if p50s_ns}


def _pieces_by_group(cell, users):
    by_group = ([piece for piece in cell.pieces if piece.gap.users == group] for group in sorted(users))
    return [pieces for pieces in by_group if pieces]


def _length_ns(pieces):
    return length_ns(piece[1:] for piece in pieces)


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
        self.text, self.runs = ENTRY.fullmatch(text).groups()
        self.cells, self.users = cells, users

    def _is_in(self, by_run, *, otherwise):
        """Whether any run has something. If only some do, the entry must say how many."""
        expected = f"{len(by_run)}/{len(self.cells)}" if 0 < len(by_run) < len(self.cells) else None
        assert self.runs == expected, f"{len(by_run)} of {len(self.cells)} runs have any"
        assert by_run or self.text == otherwise, "no run has any"
        assert not by_run or self.text not in ("0", "-"), f"the runs have {by_run}"
        return bool(by_run)

    def assert_count(self, slot):
        counts = list(filter(None, _counts(self.cells, self.users, slot)))
        if not self._is_in(counts, otherwise="0"):
            return 0
        assert self.text == f"{ceil(median(counts)):,}", f"the counts are {counts}"
        return ceil(median(counts))

    def assert_stale(self):
        reads = [len(waits_ns(of(self.users, cell.requests))) for cell in self.cells]
        counts = _counts(self.cells, self.users, "stale")
        shares = [count / total for count, total in zip(counts, reads, strict=True) if count]
        if not self._is_in(shares, otherwise="0" if any(reads) else "-"):
            return 0 if any(reads) else None
        share, count = re.fullmatch(rf"({NUMBER}%) \(([\d,]+)\)", self.text).groups()
        assert_rounds(median(shares), share, "the share")
        assert count == f"{ceil(median(filter(None, counts))):,}", f"the counts are {counts}"
        return median(shares)

    def assert_percentile(self, percent, least_answers=1):
        by_run_ns = _percentiles_ns(self.cells, self.users, percent, least_answers)
        if not self._is_in(by_run_ns, otherwise="-"):
            return None
        assert_rounds(median(by_run_ns), self.text, "the wait")
        return median(by_run_ns) / MS

    def assert_unblended_p50(self):
        """Users who differ may share a range if they call one function, and never a single number."""
        by_group_ns = _p50s_by_group_ns(self.cells, self.users)
        if " to " in self.text:
            assert len({group.split(" ", 1)[1] for group in self.users}) == 1, "it is of several functions"
            assert_range(list(by_group_ns.values()), self.text, "a p50")
            return None
        assert not are_apart(by_group_ns.values()), f"it blends {by_group_ns}"
        return self.assert_percentile(50, LEAST_ANSWERS)

    def assert_gap(self):
        """It is that of the group with the most. The others have about as much, unless it says `for some`."""
        by_run = [(cell, _pieces_by_group(cell, self.users)) for cell in self.cells]
        by_run = [(cell, max(by_group, key=self._gap_order)) for cell, by_group in by_run if by_group]
        if self.text.startswith(SHORT_GAP):
            assert not by_run, "some gap is longer"
            self._assert_short_gaps()
            return None
        if not self._is_in([_length_ns(pieces) for _, pieces in by_run], otherwise="0"):
            return 0
        words = re.fullmatch(
            rf"(?P<to_end>> )?(?P<length>{TIME})(?: \((?P<whole>{TIME}) (?P<until>in all|so far)\))?"
            rf"(?: \(longest (?P<longest>{TIME})\))?(?P<some> for some)?",
            self.text,
        )
        gap_ns = median(_length_ns(pieces) for _, pieces in by_run)
        assert_rounds(gap_ns, words["length"], "the length")
        whole_ns = median(self._gap_order(pieces)[1] for _, pieces in by_run)
        assert_rounds(whole_ns, words["whole"] or words["length"], "the length since it began")
        if not words["whole"]:
            longest_ns = median(max(_length_ns([piece]) for piece in pieces) for _, pieces in by_run)
            assert_rounds(longest_ns, words["longest"] or words["length"], "the longest")
        to_end = [cell.truth.end_ns - pieces[-1].end_ns < TOGETHER_NS for cell, pieces in by_run]
        assert bool(words["to_end"]) == (2 * sum(to_end) > len(by_run)), f"it lasts to the end in {to_end}"
        if words["until"] and not words["to_end"]:
            goes_on = [pieces[-1].gap.end_ns - pieces[-1].end_ns >= TOGETHER_NS for _, pieces in by_run]
            assert (words["until"] == "so far") == (2 * sum(goes_on) > len(by_run)), f"it goes on in {goes_on}"
        if not words["some"]:
            self._assert_gaps_are_alike()
        return gap_ns / MS

    def _assert_short_gaps(self):
        """SQL can't tell such gaps from the pauses between requests. But some request must have suffered from them."""
        for cell in self.cells:
            usual_ns = waits_ns(of(self.users, cell.truth.usual))
            limit_ns = nearest_rank(usual_ns, 50) if usual_ns else 0
            if any(not request.is_served or request.wait_ns > limit_ns for request in of(self.users, cell.requests)):
                return
        raise AssertionError("no request failed or waited")

    @staticmethod
    def _gap_order(pieces):
        """The time in the period, and that with what came before it. Of equal ones, that which ends last counts."""
        whole_ns = _length_ns(pieces)
        if any(piece.began_earlier for piece in pieces):
            whole_ns = sum({piece.gap: piece.end_ns - piece.gap.begin_ns for piece in pieces}.values())
        return _length_ns(pieces), whole_ns, pieces[-1].gap.end_ns

    def _assert_gaps_are_alike(self):
        sums_ns = {}
        for group in self.users:
            sums_ns[group] = sum(sum(map(_length_ns, _pieces_by_group(cell, [group]))) for cell in self.cells)
        least_ns, most_ns = (extreme(sums_ns.values()) / len(self.cells) for extreme in (min, max))
        assert most_ns - least_ns <= max(most_ns / 4, SECOND / 2), f"it blends {sums_ns}"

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
            length = re.match(TIME, self.text)[0]
            assert bounds(length)[0] <= max(length_ns(cell.spans) for cell in self.cells), "it exceeds the period"

    def assert_worst_run(self):
        if failed := re.search(r"([\d,]+) failed", self.text):
            counts = _counts(self.cells, self.users, "failed")
            assert failed[1] == f"{max(counts):,}", f"the counts are {counts}"
        if length := re.search(f"({TIME}) without answers", self.text):
            by_group = (pieces for cell in self.cells for pieces in _pieces_by_group(cell, self.users))
            assert_rounds(max(map(_length_ns, by_group)), length[1], "the longest")


MEASURES = {
    "failed": lambda entry: entry.assert_count("failed"),
    "refused": lambda entry: entry.assert_count("refused"),
    "no answers": Entry.assert_gap,
    "stale reads": Entry.assert_stale,
    "p50": Entry.assert_unblended_p50,
    "slowest answer": lambda entry: entry.assert_percentile(100),
    "mean rate": lambda entry: entry.assert_rate(is_lowest=False),
    "lowest throughput": lambda entry: entry.assert_rate(is_lowest=True),
    "worst run": Entry.assert_worst_run,
}
PARTS = ("low for", "slow for", "stale for")
OF_CLOSED_LOOPS = ("mean rate", "lowest throughput", "low for")


def _users_by_head(title, block, times):
    truths = [cell.truth for of_design in times.values() for cell in of_design.failures]
    everyone = {group for truth in truths for group in truth.groups}
    measure = title.removesuffix(AFTER_HEAL)
    heads = [column.head for column in block.columns if column.title == title]
    if measure in OF_CLOSED_LOOPS:
        closed = set(filter(truths[0].is_closed, everyone))
        return {head: {group for group in closed if head in ("", group.split()[1])} for head in heads}
    if measure == "stale reads":
        everyone = {group for group in everyone if group.endswith(" read")}
    return users_by_head(heads, everyone)


def untrue_entries(block, times, judged, values=None):
    """Yields the differences between a block and SQL, and counts its entries in `judged`.

    Args:
        times: the `Times` of each design.
        values: of a block of the JSON, the numbers of each design.
    """
    for index, column in enumerate(block.columns):
        measure = column.title.removesuffix(AFTER_HEAL)
        if measure not in (*MEASURES, *PARTS):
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
                number = MEASURES.get(measure, Entry.assert_fits)(Entry(text, cells, own_users))
                is_one_number = not text.startswith(SHORT_GAP) and not (measure == "p50" and " to " in text)
                if values and measure not in (*PARTS, "worst run") and is_one_number:
                    assert values[design][index] == pytest.approx(number), f"{values[design][index]} is {number}"
            except AssertionError as error:
                problem = str(error).splitlines()[0]
                yield f"{block.title}, {design}, {column.title} {column.head} `{text}`: {problem}"
            judged["parts" if measure in PARTS else "entries"] += 1
            judged.update({measure: 1, "by users": bool(column.head), "medians": len(cells) > 1})
            judged["after the heal"] += measure != column.title


def unshown(block, times):
    """Yields what SQL finds and a block lacks. Words such as `failures as usual` stand for their column."""
    titles = {column.title for column in block.columns}
    for design, of_design in times.items():
        words = block.words.get(design)
        shown = set() if words else titles
        everyone = {group for cell in of_design.failures for group in cell.truth.groups}
        if any(cell.pieces for cell in of_design.failures) and "no answers" not in shown:
            yield f"{block.title}: {design} lacks its time without answers"
        for title, slot in (("failed", "failed"), ("refused", "refused"), ("stale reads", "stale")):
            counts = _counts(of_design.under(title), everyone, slot)
            if any(counts) and title not in shown and "as usual" not in (words or "").replace("answers as usual", ""):
                yield f"{block.title}: {design} has {counts} {slot}, and says `{words}`"
        for group in everyone if "p50" not in shown else ():
            if of_design.answers and all(_is_clearly_slower(cell, group) for cell in of_design.answers):
                yield f"{block.title}: {design} lacks the changed p50 of {group}"


def _is_clearly_slower(cell, group):
    """Whether its answers were all a quarter and 1 ms slower than any usual one."""
    usual_ns, own_ns = waits_ns(of([group], cell.truth.usual)), waits_ns(of([group], cell.beside_gaps))
    if min(len(own_ns), len(usual_ns)) < CLEAR_ANSWERS:
        return False
    return min(own_ns) > max(usual_ns) and are_apart([min(own_ns), max(usual_ns)])
