"""Reads the phrases of one run's cell as a user would, and compares each of their numbers with SQL."""

import re
from bisect import bisect_left
from collections import Counter
from functools import cached_property
from itertools import product
from math import inf
from typing import NamedTuple

from support.laws.period_shares import FEW, during, held_share, standard_errors
from support.laws.period_sql import MS, SECOND, TOGETHER_NS, Gap, is_in, joined, length_ns, nearest_rank, overlaps

NUMBER = r"\d[\d,]*(?:\.\d+)?"
TIME = rf"{NUMBER} m?s"
TIMES = rf"(?:{NUMBER}(?: ms)? to )?{TIME}"
SHARE = rf"(?P<share>all|{NUMBER}% of)"
TO_END = "(?P<to_end>, to the end)?"
FOR = rf"for (?P<pauses>a total of )?(?P<length>{TIME})"
LASTING = rf"(?: {FOR})?{TO_END}"
COUNTS = r"(?P<counts>[\d,]+(?: \+ [\d,]+)*)"
VERB, REASON = "(?P<verb>fail|failed|refused|stale)", r"(?:: \D.*)?"
SLOTS = {"fail": "failed", "failed": "failed", "refused": "refused", "stale": "stale"}
USUAL_SLOTS = {"failures": "failed", "refusals": "refused", "stale reads": "stale"}
OF_USERS = re.compile(r"outage|responses/s|\b(take|latency)\b|\bslow\b.*up to|\d%|^\d.*\b(failed|refused|stale)\b")


class Piece(NamedTuple):
    """The part of a gap that lies in one span of a period."""

    gap: Gap
    begin_ns: int
    end_ns: int

    @property
    def began_earlier(self):
        return self.begin_ns - self.gap.begin_ns >= TOGETHER_NS

    @property
    def goes_on(self):
        return self.gap.end_ns - self.end_ns >= TOGETHER_NS

    @property
    def stated_ns(self):
        """A gap that only reaches a little into other periods has its whole length."""
        return length_ns([self[1:] if self.began_earlier or self.goes_on else self.gap[1:]])

    @property
    def so_far_ns(self):
        return (self if self.goes_on else self.gap).end_ns - self.gap.begin_ns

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


def stated_ns(pieces):
    return sum(piece.stated_ns for piece in pieces)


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

    def __init__(self, truth, spans, *, has_own_gaps=True):
        """Without `has_own_gaps` it is a part of a longer time, whose phrases state all gaps."""
        self.truth, self.spans, self._has_own_gaps = truth, spans, has_own_gaps
        self.requests = truth.counted_in(spans)
        pieces = [Piece(gap, *part) for gap in truth.gaps for part in overlaps(gap, spans)]
        self.pieces = [piece for piece in pieces if piece.end_ns - piece.begin_ns >= TOGETHER_NS]
        self.forms = set()  # that were judged
        self._counted = []  # the failed, refused and stale requests that some phrase has counted
        self._stated_pieces, self._as_usual = [], set()
        self._with_median, self._with_slow = set(), set()  # groups

    @cached_property
    def beside_gaps(self):
        if not self._has_own_gaps:
            return [request for request in self.requests if request.gap_ns is None]
        return [r for r in self.requests if not any(piece.holds(r, self.spans) for piece in self.pieces)]

    @cached_property
    def periods(self):
        """The spans of each period that it joins."""
        inside = ([span for span in spans if is_in(span[0], self.spans)] for spans in self.truth.periods.values())
        return list(map(joined, sorted(filter(None, inside))))

    @cached_property
    def slowest(self):
        """The time of its latencies, rates and slow answers: the period that added the most wait, and those like it."""
        if len(self.periods) == 1:
            return self
        by_period = []  # the median and the number of answers of each group that has ten
        for spans in self.periods:
            requests = Cell(self.truth, spans, has_own_gaps=False).beside_gaps
            by_group = {users: waits_ns(of([users], requests)) for users in self.truth.groups}
            by_period.append({users: (nearest_rank(w, 50), len(w)) for users, w in by_group.items() if len(w) >= 10})

        def added_ns(medians):
            least_ns = {users: min(other[users][0] for other in by_period if users in other) for users in medians}
            return sum((p50_ns - least_ns[users]) * answers for users, (p50_ns, answers) in medians.items())

        worst, alike = max(by_period, key=added_ns), []
        for spans, medians in zip(self.periods, by_period, strict=True):
            if not any(are_apart([medians[users][0], worst[users][0]]) for users in medians.keys() & worst.keys()):
                alike += spans
        return self if joined(alike) == self.spans else Cell(self.truth, joined(alike), has_own_gaps=False)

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
            "gap": rf"outage(?P<plural>s)?(?P<who>.*?) for (?:(?P<all>all )|(?P<several>a total of ))?"
            rf"(?P<lengths>{TIMES})"
            rf"(?P<more> more)?(?:, (?P<whole>{TIMES}) (?P<until>in all|so far))?"
            rf"(?:, each up to (?P<longest>{TIME}))?"
            rf"{TO_END}(?: \((?:{COUNTS} failed)?(?:, )?"
            rf"(?:(?P<waited>[\d,]+) waited(?: up to (?P<wait>{TIME}))?)?\))?",
            "usual": "(?:other )?(?P<noun>failures|refusals|stale reads) as without faults",
            "few_stale": r"(?P<count>\d+) of (?P<total>[\d,]+) (?P<who>reads.*) stale",
            "share": rf"{SHARE} (?P<who>.*?) {VERB}{LASTING} "
            rf"\({COUNTS}(?:, and (?P<others>[\d,]+) at other times)?\){REASON}",
            "count": rf"(?P<count>[\d,]+)(?P<who>.*?) {VERB}(?P<where> in [^:]*)?{REASON}",
            "few_slow": rf"(?:for (?P<length>{TIME}), )?(?P<count>\d+)(?P<who>.*) slow(?P<where>.*), "
            rf"up to (?P<longest>{TIME})",
            "slow": rf"(?:{FOR}, )?{SHARE} (?P<who>.*) take (?P<median>{TIMES})"
            rf"(?: \(up to (?P<longest>{TIME})\))?{TO_END}",
            "median": rf"(?P<who>\D*(?= take )|latency(?: in \D*)?)(?: take)? (?P<median>{TIME}){LASTING}",
            "medians": rf"(?P<who>\D*): (?P<regions>[\w-]+ {TIME}(?:, [\w-]+ {TIME})+){LASTING}",
            "rate": rf"(?P<rate>{NUMBER}) responses/s(?P<who> to \w+)?{LASTING}",
            "no_requests": "no requests",
            "no_harm": "no impact|responses as without faults",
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
        pieces = [p for p in self.pieces if p.gap.users in groups and p.began_earlier == bool(words["more"])]
        self._stated_pieces += pieces
        by_group = [[piece for piece in pieces if piece.gap.users == users] for users in groups]
        assert all(by_group), "some of these users have no such time"
        lengths_ns = list(map(stated_ns, by_group))
        if words["all"]:
            assert_rounds(length_ns(self.spans), words["lengths"], "the period")
            covered_ns = [length_ns(piece[1:] for piece in own) for own in by_group]
            assert length_ns(self.spans) - min(covered_ns) < TOGETHER_NS, f"the lengths are {covered_ns}"
        else:
            assert_range(lengths_ns, words["lengths"], "a length")
        most_gaps = max(len({piece.gap for piece in own}) for own in by_group)
        assert (most_gaps > 1) == bool(words["several"]) == bool(words["longest"]), f"there are {most_gaps} outages"
        assert bool(words["plural"]) == bool(words["several"]), f"there are {most_gaps} outages"
        if words["longest"]:
            assert_rounds(max(piece.so_far_ns for piece in pieces), words["longest"], "the longest")
        elif words["more"]:
            self.forms.add("gap that goes on")
            assert_range([own[-1].so_far_ns for own in by_group], words["whole"], "a whole length")
            goes_on = any(own[-1].goes_on for own in by_group)
            assert goes_on == (words["until"] == "so far"), f"it goes on: {goes_on}"
        if words["to_end"]:
            last_ns = [max(piece.end_ns for piece in own) for own in by_group]
            assert self.truth.end_ns - min(last_ns) < TOGETHER_NS, f"they end at {last_ns}"
        waiting = [request for request in self.requests if any(piece.holds(request, self.spans) for piece in pieces)]
        self._assert_counts([request for request in waiting if request.slot == "failed"], words["counts"] or "0")
        waited_ns = [request.wait_ns for request in waiting if request.slot != "failed"]
        if words["waited"]:
            assert int(words["waited"].replace(",", "")) == len(waited_ns), f"{len(waited_ns)} waited"
        if words["wait"]:
            assert_rounds(max(waited_ns), words["wait"], "the longest wait")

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

    def _assert_share(self, words):
        slot = SLOTS[words["verb"]]
        self.forms.add(slot)
        requests = of(self._named(words), self.beside_gaps if "other" in words["who"] else self.requests)
        if slot == "stale":
            requests = [request for request in requests if request.is_served]
        harmed = [request for request in requests if request.slot == slot]
        in_time = self._assert_shares(harmed, requests, words)
        self._assert_counts(in_time, words["counts"])
        others = Counter(harmed) - Counter(in_time)
        assert f"{others.total():,}" == (words["others"] or "0"), f"{others.total()} are at other times"
        self._counted += others.elements()

    def _assert_shares(self, harmed, requests, words, *, time=None):
        """A phrase without a length holds for the whole period."""
        whole_s = length_ns(self.spans) / SECOND
        if "length" in words and not words["length"]:
            words = words | {"length": f"{whole_s:.1f} s" if whole_s < 9.95 else f"{whole_s:.0f} s"}
            del words["pauses"]
        return self.assert_share(harmed, requests, self._named(words), words, time=time)

    def held(self, harmed, requests, groups):
        return held_share(self.periods, harmed, requests, of(groups, self.requests))

    def assert_share(self, harmed, requests, groups, words, *, time=None):
        """The share of some requests, and the time for which it held. Returns the harmed requests of that time."""
        assert len(harmed) >= FEW, f"{len(harmed)} have no share"
        spans, harmed, requests = (time or self).held(harmed, requests, groups)
        assert length_ns(spans) >= TOGETHER_NS, "a moment has no share"
        if words.get("length"):
            assert_rounds(length_ns(spans), words["length"], "its time")
        if "pauses" in words:
            assert bool(words["pauses"]) == (len(spans) > 1), f"its time is {spans}"
        assert not words["to_end"] or spans[-1][1] >= self.truth.end_ns, f"it ends at {spans[-1][1]}"
        assert_rounds(len(harmed) / len(requests), words["share"], "the share")
        return harmed

    def _assert_time_of_slowest(self, words):
        """Numbers that are not of the whole time must come with their own."""
        assert bool(words["length"]) == (self.slowest is not self), f"it is of {self.slowest.spans}"
        if words["length"]:
            self.forms.add("slowest periods")
            assert_rounds(length_ns(self.slowest.spans), words["length"], "its time")

    def _assert_median(self, words):
        self._assert_median_of(self._named(words), words["median"])
        self._assert_time_of_slowest(words)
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
        assert_rounds(nearest_rank(waits_ns(of(groups, self.slowest.beside_gaps)), 50), median, "the median")

    def _assert_medians(self, words):
        for region, median in (entry.split(" ", 1) for entry in words["regions"].split(", ")):
            self._assert_median_of(self._named(words) & named(region, self.truth.groups), median)
        self._assert_time_of_slowest(words)
        self.assert_ends_slower(words)

    def _slow_limits_ns(self, users):
        """From which wait a group's answers may be slow. Its own median counts only if the cell states it."""
        usual_ns, own_ns = waits_ns(of([users], self.truth.usual)), waits_ns(of([users], self.slowest.beside_gaps))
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
        self._assert_time_of_slowest(words)
        words = words | {"length": None}
        self.assert_slow(words)

    def assert_slow(self, words):
        groups = sorted(self._named(words))
        self._with_slow.update(groups)
        answers = [request for request in of(groups, self.slowest.beside_gaps) if request.is_served]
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
        if "count" in words:
            spans, in_time, _ = self.slowest.held(slow, answers, self._named(words))
            slow = in_time if length_ns(spans) >= TOGETHER_NS else slow
            assert len(slow) == int(words["count"]), f"{len(slow)} are slow"
        else:
            slow = self._assert_shares(slow, answers, words, time=self.slowest)
            medians_ns = _medians_ns(slow)
            assert_range([max(medians_ns)] if words.get("is_highest") else medians_ns, words["median"], "their median")
        if words["longest"]:
            assert_rounds(max(waits_ns(slow)), words["longest"], "the longest")

    def assert_rate(self, words, *, is_caption=False):
        """The phrase doesn't say which part of the period it means, so any part of its length may fit."""
        arrivals_ns = self.truth.arrivals_ns(self._named(words))

        def ops_s(spans):
            answers = sum(bisect_left(arrivals_ns, end) - bisect_left(arrivals_ns, begin) for begin, end in spans)
            return answers * SECOND / length_ns(spans)

        spans = self.slowest.spans
        assert not words["to_end"] or spans[-1][1] >= self.truth.end_ns, "it is not the last period"
        if not words["length"]:
            assert is_caption or self.slowest is self, f"it is of {spans}"
            assert_rounds(ops_s(spans), words["rate"], "the rate")
            return
        if rounds_to(length_ns(spans), words["length"]) and rounds_to(ops_s(spans), words["rate"]):
            return
        ((begin_ns, end_ns),) = spans
        shortest_ns, longest_ns = map(int, bounds(words["length"]))
        rates = []
        for part_ns in range(shortest_ns, longest_ns + 1, (longest_ns - shortest_ns) // 10):
            begins_ns = [] if words["to_end"] else range(begin_ns, end_ns - part_ns, 5 * MS)
            rates += [ops_s([(at_ns, at_ns + part_ns)]) for at_ns in (*begins_ns, end_ns - part_ns)]
        low, high = bounds(words["rate"])
        assert min(rates) <= high, f"no part has less than {min(rates)}/s"
        assert low <= min(max(rates), ops_s(spans)), f"the whole period has {ops_s(spans)}/s"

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
            yield f"{rest.total()} {slot} requests as without faults, though none is usual"
        elif of(groups, usual):
            times = [of(groups, usual)]
            at_same_time = during(self.spans, times[0])  # of a calm run, which is usual too
            times += [at_same_time] * (sum(request.slot == slot for request in at_same_time) >= FEW)
            found = rest.total(), len(of(groups, self.requests))
            if all(standard_errors(*found, sum(r.slot == slot for r in time), len(time)) > 3 for time in times):
                yield f"{rest.total()} {slot} requests are more than usual"

    def _unstated_latencies(self):
        """A group whose ten or more answers were all a quarter and 1 ms slower than any usual one has a phrase."""
        for users in self.truth.groups - self._with_median - self._with_slow:
            usual_ns, own_ns = waits_ns(of([users], self.truth.usual)), waits_ns(of([users], self.beside_gaps))
            if min(len(own_ns), len(usual_ns)) >= 10 and min(own_ns) >= max(1.25 * max(usual_ns), max(usual_ns) + MS):
                yield f"no phrase says that {users} waited {min(own_ns) / MS} ms or more"
