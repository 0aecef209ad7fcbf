"""Reads the phrases of one run's cell as a user would, and compares each of their numbers with SQL."""

import re
from bisect import bisect_left
from collections import Counter
from functools import cached_property
from itertools import product
from math import inf, sqrt
from typing import NamedTuple

from support.laws.period_sql import MS, SECOND, TOGETHER_NS, Gap, is_in, length_ns, nearest_rank, overlaps

NUMBER = r"\d[\d,]*(?:\.\d+)?"
TIME = rf"{NUMBER} m?s"
TIMES = rf"(?:{NUMBER}(?: ms)? to )?{TIME}"
SHARE = rf"(?P<share>all|{NUMBER}% of)"
TO_END = "(?P<to_end>, to the end)?"
LASTING = rf"(?: ?for (?P<length>{TIME})(?: in all)?{TO_END})?"
COUNTS = r"(?P<counts>[\d,]+(?: \+ [\d,]+)*)"
BY_REGION = rf"(?P<regions>[\w-]+ {NUMBER}%(?:, [\w-]+ {NUMBER}%)+)"
VERB, REASON = "(?P<verb>fail|failed|refused|stale)", r"(?:: \D.*)?"
SLOTS = {"fail": "failed", "failed": "failed", "refused": "refused", "stale": "stale"}
USUAL_SLOTS = {"failures": "failed", "refusals": "refused", "stale reads": "stale"}
OF_USERS = re.compile(r"no answers|answers/s|\btake\b|\bslow\b.*up to|\d%|^\d.*\b(failed|refused|stale)\b")


class Piece(NamedTuple):
    """The part of a gap that lies in one span of a period."""

    gap: Gap
    begin_ns: int
    end_ns: int

    @property
    def began_earlier(self):
        return self.begin_ns - self.gap.begin_ns >= TOGETHER_NS

    def holds(self, request, spans):
        """Whether a request waited in its gap, and counts in the same one of the period's spans."""
        if (request.users, request.gap_ns) != self.gap[:2]:
            return False
        return is_in(request.counted_ns, [span for span in spans if is_in(self.begin_ns, [span])])


def bounds(text):
    """The least and the greatest value that a number may stand for. Times are in ns, and shares are fractions."""
    number, unit = re.match(rf"({NUMBER})(%| ms| s|)", text).groups()
    value, decimals = float(number.replace(",", "")), len(number.partition(".")[2])
    if unit != "%" and value < 10 and not decimals:  # `2 s` stands for 2.0 s
        decimals = 1
    size = {"%": 0.01, " ms": MS, " s": SECOND, "": 1}[unit]
    error = 0.500001 * 10**-decimals
    return (value - error) * size, (value + error) * size


def rounds_to(value, text):
    if text == "all":
        return value == 1
    low, high = bounds(text)
    return low <= value <= high


def assert_rounds(value, text, what):
    assert rounds_to(value, text), f"{what} is {value:,.3f}"


def assert_range(values, text, what):
    low, _, high = text.rpartition(" to ")
    assert_rounds(max(values), high, what)
    assert_rounds(min(values), f"{low} {high.split()[-1]}" if low and not low.endswith("ms") else low or high, what)


def standard_errors(hits, total, usual_hits, usual_total):
    """By how many a share exceeds the usual one."""
    share = (hits + usual_hits) / (total + usual_total)
    error = sqrt(share * (1 - share) * (1 / total + 1 / usual_total))
    return (hits / total - usual_hits / usual_total) / error if error else 0


def named(text, everyone):
    """The groups that some words stand for: `writes of alpha in eu and reads in all but us`."""
    chosen = set()
    for part in text.split(" and "):
        words, groups = set(re.findall(r"[\w-]+", part)), [users.split() for users in everyone]
        groups = [group for group in groups if group[1] in words] or groups
        groups = [group for group in groups if words & {group[2], f"{group[2]}s"}] or groups
        regions = {region for region, *_ in groups if words & {region, region.split("-")[0]}}
        if regions:
            groups = [group for group in groups if (group[0] in regions) != ("all but" in part)]
        chosen.update(map(" ".join, groups))
    return chosen


def of(groups, requests):
    return [request for request in requests if request.users in groups]


def waits_ns(requests):
    return [request.wait_ns for request in requests if request.is_served]


def are_apart(waits_ns):
    """By a quarter, and by 1 ms."""
    return bool(waits_ns) and max(waits_ns) >= max(1.25 * min(waits_ns), min(waits_ns) + MS)


def _medians_ns(answers):
    """Of each function with three of them if those differ, and otherwise of all."""
    by_call = {}
    for answer in answers:
        by_call.setdefault(answer.users.split(maxsplit=1)[1], []).append(answer.wait_ns)
    medians_ns = [nearest_rank(waits, 50) for waits in by_call.values() if len(waits) >= 3]
    return medians_ns if are_apart(medians_ns) else [nearest_rank(waits_ns(answers), 50)]


class Cell:
    """What SQL counts in some spans. Each `_assert_...` takes the match of one form of phrase."""

    slots = tuple(USUAL_SLOTS.values())  # whose requests its phrases must count

    def __init__(self, truth, spans):
        self.truth, self.spans = truth, spans
        self.requests = truth.counted_in(spans)
        pieces = [Piece(gap, *part) for gap in truth.gaps for part in overlaps(gap, spans)]
        self.pieces = [piece for piece in pieces if piece.end_ns - piece.begin_ns >= TOGETHER_NS]
        self.forms = set()  # that were judged
        self._counted = []  # the failed, refused and stale requests that some phrase has counted
        self._stated_pieces, self._as_usual = [], set()
        self._with_median, self._with_slow = set(), set()  # groups

    @cached_property
    def beside_gaps(self):
        return [r for r in self.requests if not any(piece.holds(r, self.spans) for piece in self.pieces)]

    def untrue(self, phrases):
        """Yields the problems with a cell's phrases. A period that the screen leaves out has None for them."""
        for phrase in phrases or ():
            try:
                self._assert_phrase(phrase)
            except AssertionError as error:
                yield f"`{phrase}`: {str(error).splitlines()[0]}"
        if sorted(self._stated_pieces) != sorted(self.pieces):
            yield f"{phrases} don't state each of {self.pieces} once"
        for slot in self.slots:
            yield from self._uncounted(slot, is_as_usual=phrases is None or slot in self._as_usual)
        yield from self._unstated_latencies()

    def _assert_phrase(self, phrase):
        forms = {
            "error": "error: (?P<error>[^,]+)",
            "gap": rf"no answers(?P<who>.*?) for (?P<all>all )?(?P<lengths>{TIMES})"
            rf"(?: more, (?P<whole>{TIMES}) (?P<until>in all|so far)| in all(?=, longest))?"
            rf"(?:, longest (?P<longest>{TIME}))?"
            rf"{TO_END}(?: \((?:{COUNTS} failed)?(?:, )?"
            rf"(?:(?P<waited>[\d,]+) waited(?: up to (?P<wait>{TIME}))?)?\))?",
            "usual": "(?:other )?(?P<noun>failures|refusals|stale reads) as usual",
            "few_stale": r"(?P<count>\d+) of (?P<total>[\d,]+) (?P<who>reads.*) stale",
            "share": rf"{SHARE} (?P<who>.*?) {VERB}{LASTING} \({COUNTS}\){REASON}",
            "by_region": rf"(?P<who>\D*?){LASTING}: {BY_REGION} \({COUNTS}\){REASON}",
            "count": rf"(?P<count>[\d,]+)(?P<who>.*?) {VERB}(?P<where> in [^:]*)?{REASON}",
            "few_slow": rf"(?P<count>\d+)(?P<who>.*) slow(?P<where>.*), up to (?P<longest>{TIME})",
            "slow": rf"(?:for (?P<length>{TIME}), )?{SHARE} (?P<who>.*) take (?P<median>{TIMES})"
            rf"(?: \((?:up to (?P<longest>{TIME}))?(?:; )?{BY_REGION}?\))?{TO_END}",
            "median": rf"(?P<who>\D*) take (?P<median>{TIME}){TO_END}",
            "medians": rf"(?P<who>\D*): (?P<regions>[\w-]+ {TIME}(?:, [\w-]+ {TIME})+){TO_END}",
            "rate": rf"(?P<rate>{NUMBER}) answers/s(?P<who> to \w+)?(?: for (?P<length>{TIME}))?{TO_END}",
            "no_requests": "no requests",
            "no_harm": "no harm|answers as usual",
            "lack": rf"no .* for (?P<length>{TIME})(?: in all)?(?:, to the end)?",
        }
        for form, pattern in forms.items():
            if match := re.fullmatch(pattern, phrase):
                self.forms.add(form)
                getattr(self, f"_assert_{form}")(match.groupdict())
                return
        assert not OF_USERS.search(phrase), "the reference has no such form"

    def _named(self, words):
        return named(f"{words['who'] or ''}{words.get('where') or ''}", self.truth.groups)

    def _assert_counts(self, requests, text):
        """`53`, or `14 + 21 + 18` by span."""
        counts = [int(count.replace(",", "")) for count in text.split(" + ")]
        by_span = [sum(is_in(request.counted_ns, [span]) for request in requests) for span in self.spans]
        assert counts in (by_span, [len(requests)]), f"the counts are {by_span}"
        self._counted += requests

    def _assert_gap(self, words):
        groups = self._named(words)
        pieces = [p for p in self.pieces if p.gap.users in groups and p.began_earlier == bool(words["whole"])]
        self._stated_pieces += pieces
        by_group = [[piece for piece in pieces if piece.gap.users == users] for users in groups]
        lengths_ns = [length_ns(piece[1:] for piece in own) for own in by_group]
        if words["all"]:
            assert_rounds(length_ns(self.spans), words["lengths"], "the period")
            assert length_ns(self.spans) - min(lengths_ns) < TOGETHER_NS, f"the lengths are {lengths_ns}"
        else:
            assert_range(lengths_ns, words["lengths"], "a length")
        if words["whole"]:
            self.forms.add("gap that goes on")
            wholes_ns = [sum({p.gap: p.end_ns - p.gap.begin_ns for p in own}.values()) for own in by_group]
            assert_range(wholes_ns, words["whole"], "a whole length")
            ends_ns = {piece.gap: piece.end_ns for piece in pieces}
            goes_on = any(gap.end_ns - end_ns >= TOGETHER_NS for gap, end_ns in ends_ns.items())
            assert goes_on == (words["until"] == "so far"), f"it goes on: {goes_on}"
        if words["longest"]:
            begins_ns = [piece.gap.begin_ns if words["whole"] else piece.begin_ns for piece in pieces]
            longest_ns = max(piece.end_ns - begin_ns for piece, begin_ns in zip(pieces, begins_ns, strict=True))
            assert_rounds(longest_ns, words["longest"], "the longest")
        if words["to_end"]:
            last_ns = [max(piece.end_ns for piece in own) for own in by_group]
            assert self.truth.end_ns - min(last_ns) < TOGETHER_NS, f"they end at {last_ns}"
        waiting = [request for request in self.requests if any(piece.holds(request, self.spans) for piece in pieces)]
        self._assert_counts([request for request in waiting if request.slot == "failed"], words["counts"] or "0")
        if words["waited"]:
            assert int(words["waited"].replace(",", "")) == len(waits_ns(waiting)), f"{len(waits_ns(waiting))} waited"
        if words["wait"]:
            assert_rounds(max(waits_ns(waiting)), words["wait"], "the longest wait")

    def _assert_error(self, words):
        errors = [request.error or "never sent" for request in self.requests if request.slot == "failed"]
        assert 2 * errors.count(words["error"]) >= len(errors), f"the errors are {Counter(errors)}"

    def _assert_usual(self, words):
        self._as_usual.add(USUAL_SLOTS[words["noun"]])

    def _assert_few_stale(self, words):
        reads = [request for request in of(self._named(words), self.requests) if request.is_served]
        self._assert_counts([read for read in reads if read.slot == "stale"], words["count"])
        assert int(words["total"].replace(",", "")) == len(reads), f"of {len(reads)}"

    def _assert_count(self, words):
        slot = SLOTS[words["verb"]]
        requests = of(self._named(words), self.beside_gaps if slot == "failed" else self.requests)
        self._assert_counts([request for request in requests if request.slot == slot], words["count"])

    def _assert_by_region(self, words):
        """It is about the regions that it lists. The failures of another must stand in some other phrase."""
        regions = ", ".join(entry.split()[0] for entry in words["regions"].split(", "))
        self._assert_share(words | re.search(rf"\b{VERB}\b", words["who"]).groupdict() | {"where": f" in {regions}"})

    def _assert_share(self, words):
        slot = SLOTS[words["verb"]]
        self.forms.add(slot)
        requests = of(self._named(words), self.beside_gaps if "other" in words["who"] else self.requests)
        if slot == "stale":
            requests = [request for request in requests if request.is_served]
        harmed = [request for request in requests if request.slot == slot]
        self._assert_counts(harmed, words["counts"])
        self._assert_shares(harmed, requests, words)

    def _assert_shares(self, harmed, requests, words):
        """A phrase without a length holds for the whole period."""
        whole_s = length_ns(self.spans) / SECOND
        if "length" in words and not words["length"]:
            words = words | {"length": f"{whole_s:.1f} s" if whole_s < 9.95 else f"{whole_s:.0f} s"}
        self.assert_share(harmed, requests, self._named(words), words)

    def assert_share(self, harmed, requests, groups, words):
        """The share of some requests, by region too, and the time for which it held."""
        assert harmed, "there are none"
        spans = self.spans if len(self.spans) > 1 else [self._without_quiet_ends(harmed, requests, groups)]
        assert length_ns(spans) >= min(TOGETHER_NS, length_ns(self.spans)), "a moment has no share"
        if words.get("length"):
            assert_rounds(length_ns(spans), words["length"], "its time")
        assert not words["to_end"] or spans[-1][1] >= self.truth.end_ns, f"it ends at {spans[-1][1]}"
        if len(spans) == 1:
            requests = [request for request in requests if spans[0][0] <= request.counted_ns <= spans[0][1]]
        if words.get("share"):
            assert_rounds(len(harmed) / len(requests), words["share"], "the share")
        for region, share in (entry.split() for entry in (words.get("regions") or "").split(", ") if entry):
            groups = named(region, self.truth.groups)
            assert of(groups, requests), f"{region} has no requests"
            assert_rounds(len(of(groups, harmed)) / len(of(groups, requests)), share, f"the share of {region}")

    def _without_quiet_ends(self, harmed, requests, groups):
        ((begin_ns, end_ns),) = self.spans
        first_ns, last_ns = (extreme(request.counted_ns for request in harmed) for extreme in (min, max))
        share = len(harmed) / sum(first_ns <= request.counted_ns <= last_ns for request in requests)
        times_ns = [request.counted_ns for request in of(groups, self.requests)]
        if share * sum(at_ns < first_ns for at_ns in times_ns) >= 3:
            begin_ns = first_ns
        if share * sum(at_ns > last_ns for at_ns in times_ns) >= 3:
            end_ns = last_ns
        return begin_ns, end_ns

    def _assert_median(self, words):
        self._assert_median_of(self._named(words), words["median"])
        self.assert_ends_slower(words)

    def assert_ends_slower(self, words):
        """`to the end` needs a group whose median is raised in the last quarter of the run's last period."""
        if not words["to_end"]:
            return
        self.forms.add("latency to the end")
        assert self.spans[-1][1] >= self.truth.end_ns, "it is not the last period"
        begin_ns, end_ns = max(span for spans in self.truth.periods.values() for span in spans)
        last = [request for request in self.beside_gaps if request.counted_ns >= end_ns - (end_ns - begin_ns) // 4]
        for users in self._named(words):
            usual_ns, last_ns = waits_ns(of([users], self.truth.usual)), waits_ns(of([users], last))
            if usual_ns and last_ns and nearest_rank(last_ns, 50) >= 1.25 * nearest_rank(usual_ns, 50):
                return
        raise AssertionError("all have recovered")

    def _assert_median_of(self, groups, median):
        self._with_median |= groups
        assert_rounds(nearest_rank(waits_ns(of(groups, self.beside_gaps)), 50), median, "the median")

    def _assert_medians(self, words):
        for region, median in (entry.split(" ", 1) for entry in words["regions"].split(", ")):
            self._assert_median_of(self._named(words) & named(region, self.truth.groups), median)
        self.assert_ends_slower(words)

    def _slow_limits_ns(self, users):
        """From which wait a group's answers may be slow. Its own median counts only if the cell states it."""
        usual_ns, own_ns = waits_ns(of([users], self.truth.usual)), waits_ns(of([users], self.beside_gaps))
        has_usual = bool(usual_ns)
        least_ns = 1.5 * nearest_rank(usual_ns, 99) if has_usual else 0
        limits_ns = {max(2 * nearest_rank(usual_ns, 50) + MS, least_ns) if has_usual else inf}
        if own_ns and users in self._with_median:
            limits_ns.add(max(2 * nearest_rank(own_ns, 50) + MS, least_ns))
        return limits_ns

    def _slow_choices(self, users, answers):
        """Late answers are slow too, however few, unless the cell states their group's raised latency."""
        late_ns = self.truth.late_ns(users)
        late = [request for request in answers if request.wait_ns > late_ns and request.slot != "stale"]
        for limit_ns in self._slow_limits_ns(users):
            yield tuple(request for request in answers if request.wait_ns >= limit_ns or request in late)
            if users in self._with_median:
                yield tuple(request for request in answers if request.wait_ns >= limit_ns)
        if late:
            yield tuple(late)

    def _assert_few_slow(self, words):
        self.assert_slow(words)

    def assert_slow(self, words):
        groups = sorted(self._named(words))
        self._with_slow.update(groups)
        answers = [request for request in of(groups, self.beside_gaps) if request.is_served]
        choices = []
        for users in groups:
            own = of([users], answers)
            choices.append(set(self._slow_choices(users, own)))
        problems = []
        for by_group in product(*choices):
            try:
                return self._assert_these_are_slow([r for slow in by_group for r in slow], answers, words)
            except AssertionError as error:
                problems.append(str(error).splitlines()[0])
        raise AssertionError(" or ".join(problems[:4]))

    _assert_slow = assert_slow

    def _assert_these_are_slow(self, slow, answers, words):
        assert slow, "none is slow"
        if words["longest"]:
            assert_rounds(max(waits_ns(slow)), words["longest"], "the longest")
        if "count" in words:
            assert len(slow) == int(words["count"]), f"{len(slow)} are slow"
        else:
            medians_ns = _medians_ns(slow)
            assert_range([max(medians_ns)] if words.get("is_highest") else medians_ns, words["median"], "their median")
            self._assert_shares(slow, answers, words)

    def assert_rate(self, words):
        """The phrase doesn't say which part of the period it means, so any part of its length may fit."""
        arrivals_ns = self.truth.arrivals_ns(self._named(words))

        def ops_s(spans):
            answers = sum(bisect_left(arrivals_ns, end) - bisect_left(arrivals_ns, begin) for begin, end in spans)
            return answers * SECOND / length_ns(spans)

        assert not words["to_end"] or self.spans[-1][1] >= self.truth.end_ns, "it is not the last period"
        if not words["length"]:
            assert_rounds(ops_s(self.spans), words["rate"], "the rate")
            return
        ((begin_ns, end_ns),) = self.spans
        shortest_ns, longest_ns = map(int, bounds(words["length"]))
        rates = []
        for part_ns in range(shortest_ns, longest_ns + 1, (longest_ns - shortest_ns) // 10):
            begins_ns = [] if words["to_end"] else range(begin_ns, end_ns - part_ns, 5 * MS)
            rates += [ops_s([(at_ns, at_ns + part_ns)]) for at_ns in (*begins_ns, end_ns - part_ns)]
        low, high = bounds(words["rate"])
        assert min(rates) <= high, f"no part has less than {min(rates)}/s"
        assert low <= min(max(rates), ops_s(self.spans)), f"the whole period has {ops_s(self.spans)}/s"

    _assert_rate = assert_rate

    def _assert_no_requests(self, _):
        assert not self.requests, f"it has {len(self.requests)}"

    def _assert_no_harm(self, _):
        assert not any(request.slot for request in self.requests), "some request was harmed"
        assert self.requests, "it has no requests"
        assert self.truth.usual, "nothing is usual"

    def _assert_lack(self, words):
        assert bounds(words["length"])[0] <= length_ns(self.spans), "it is longer than the period"

    def _uncounted(self, slot, *, is_as_usual):
        """Each harmed request is in one phrase, or else its share is about the usual one."""
        harmed = Counter(request for request in self.requests if request.slot == slot)
        counted = Counter(request for request in self._counted if request.slot == slot)
        if counted - harmed:
            yield f"{(counted - harmed).total()} {slot} requests are counted twice"
        rest = harmed - counted
        if not rest:
            return
        if not is_as_usual:
            yield f"{rest.total()} {slot} requests are in no phrase"
            return
        calls = {tuple(request.users.split()[1:]) for request in rest}
        groups = {users for users in self.truth.groups if tuple(users.split()[1:]) in calls}
        usual = [request for request in self.truth.usual if request.counted_ns >= self.truth.begin_ns]
        if not any(request.slot == slot for request in usual):
            yield f"{rest.total()} {slot} requests as usual, though none is usual"
        elif of(groups, usual):
            usual_hits = sum(request.slot == slot for request in of(groups, usual))
            if standard_errors(rest.total(), len(of(groups, self.requests)), usual_hits, len(of(groups, usual))) > 3:
                yield f"{rest.total()} {slot} requests are more than usual"

    def _unstated_latencies(self):
        """A group whose ten or more answers were all a quarter and 1 ms slower than any usual one has a phrase."""
        for users in self.truth.groups - self._with_median - self._with_slow:
            usual_ns, own_ns = waits_ns(of([users], self.truth.usual)), waits_ns(of([users], self.beside_gaps))
            if min(len(own_ns), len(usual_ns)) >= 10 and min(own_ns) >= max(1.25 * max(usual_ns), max(usual_ns) + MS):
                yield f"no phrase says that {users} waited {min(own_ns) / MS} ms or more"
