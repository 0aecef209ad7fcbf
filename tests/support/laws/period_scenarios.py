"""Reads the cell and the captions of one run under a scenario, and compares each of their numbers with SQL.

Failures count from the first fault to the end. Answers count apart before the last heal, and after it.
"""

import re
from itertools import filterfalse

from support.laws.period_phrases import (
    NUMBER,
    TIME,
    TIMES,
    Cell,
    assert_range,
    assert_rounds,
    bounds,
    named,
    of,
    rounds_to,
    stated_ns,
    waits_ns,
)
from support.laws.period_sql import LOAD, MS, TOGETHER_NS, nearest_rank, overlaps

HEALED = "after the heal, "
SAME_LATENCIES = "these latencies stay after the heal"
SAME_TO_END = f"{SAME_LATENCIES}, to the end"
UNSAID = "stale reads as without faults"  # a cell may leave that out, but only if it is true
OF_FAILURES = re.compile(r"^outage|^no |^error: |\b(fail|failed|failures|refused|refusals)\b")
LATENCIES = re.compile(rf"(?:\D* take|latency(?: in \D*)?) {TIME}(?: for {TIME})?|\D*: [\w-]+ {TIME}.*")
CAPTIONS = {
    "down": rf"(?P<who>.*?) ?down (?P<length>{TIMES})",
    "count": r"(?P<count>[\d,]+)(?: more)? (?P<verb>failed|refused|stale|slow)",
    "share": rf"(?P<who>.*?) ?(?P<share>{NUMBER}%) (?P<verb>fail|refused|stale)(?: (?P<length>{TIME}))?",
    "slow_share": rf"(?P<who>.*?) ?(?P<share>{NUMBER}%) slow (?P<median>{TIME})",
    "slow": rf"(?P<who>\D*?) ?slow (?P<median>{TIMES})",
    "rate": rf"(?P<who>\D*?) ?(?P<rate>{NUMBER})/s(?: for (?P<length>{TIME}))?",
}


class Failures(Cell):
    slots = ("failed", "refused")

    def _unstated_latencies(self):
        return ()

    def _assert_no_harm(self, _):
        assert not any(request.slot in self.slots for request in self.requests), "some request was harmed"


class Answers(Cell):
    """The requests that waited in a gap belong to its phrase, which is among the failures."""

    slots = ("stale",)

    def __init__(self, truth, spans):
        super().__init__(truth, spans, has_own_gaps=False)
        self.pieces = []


def _has_fault(steps):
    return bool((steps.in_force | steps.begun) - {LOAD})


def cells_of(truth):
    """The failures, the answers until the last heal, and those after it. The last is None without such a time."""
    with_fault = [span for steps, spans in truth.periods.items() if _has_fault(steps) for span in spans]
    begin_ns = min(with_fault)[0] if with_fault else truth.begin_ns
    healed_ns = max(with_fault)[1] if with_fault else truth.end_ns
    healed = Answers(truth, [(healed_ns, truth.end_ns)]) if healed_ns < truth.end_ns else None
    return Failures(truth, [(begin_ns, truth.end_ns)]), Answers(truth, [(begin_ns, healed_ns)]), healed


class ScenarioCell:
    def __init__(self, truth, phrases):
        self.failures, self.answers, self.healed = cells_of(truth)
        self.phrases, self.forms = phrases, set()

    def untrue_phrases(self):
        after_heal = [phrase.removeprefix(HEALED) for phrase in self.phrases if phrase.startswith(HEALED)]
        others = [phrase for phrase in self.phrases if "after the heal" not in phrase]
        for gap in [phrase for phrase in after_heal if phrase.startswith("outage")]:
            after_heal.remove(gap)
            others.append(gap)
            groups = named(gap.split(" for ")[0], self.failures.truth.groups)
            if any(
                overlaps(piece.gap, self.answers.spans) for piece in self.failures.pieces if piece.gap.users in groups
            ):
                yield f"`{gap}` is under a fault"
        if SAME_LATENCIES in self.phrases or SAME_TO_END in self.phrases:
            after_heal += filter(LATENCIES.fullmatch, others)
        if SAME_TO_END in self.phrases:
            self.healed.assert_ends_slower({"who": "", "to_end": True})
        yield from self.failures.untrue(list(filter(OF_FAILURES.search, others)))
        yield from self.answers.untrue([*filterfalse(OF_FAILURES.search, others), UNSAID])
        self.forms |= self.failures.forms | (self.answers.forms - {"usual"})
        if after_heal:
            self.forms.add("after the heal")
        if self.healed:
            yield from (f"{HEALED}{problem}" for problem in self.healed.untrue([*after_heal, UNSAID]))
        elif after_heal:
            yield "nothing was healed"

    def untrue_captions(self, captions, total):
        """`total` follows the captions in brackets, unless it is 0."""
        for caption in captions:
            text = caption.removesuffix(" to the end")
            answers = self.healed if text.endswith(" after the heal") else self.answers
            matches = {form: re.fullmatch(it, text.removesuffix(" after the heal")) for form, it in CAPTIONS.items()}
            try:
                form = next((form for form, match in matches.items() if match), None)
                assert form, "the reference has no such form"
                self.forms.add(f"caption {form}")
                words = matches[form].groupdict() | {"to_end": text != caption}
                getattr(self, f"_assert_{form}")(words, answers)
            except AssertionError as error:
                yield f"the caption `{caption}`: {str(error).splitlines()[0]}"
        unserved = sum(request.slot in Failures.slots for request in self.failures.requests)
        is_counted = any(re.match(f"{unserved:,} (failed|refused)", caption) for caption in captions) and not total
        has_usual = any(re.search("(failures|refusals) as without faults", phrase) for phrase in self.phrases)
        if captions and not is_counted and not (total == unserved or (has_usual and total < unserved)):
            yield f"{captions} have ({total}), and {unserved} failed or were refused"

    def _assert_down(self, words, _):
        """Each of these users had such a time. Those who differ by a tenth or 0.3 s at most count as the longest."""
        pieces = self.failures.pieces
        groups = named(words["who"], self.failures.truth.groups)
        by_group = [[piece for piece in pieces if piece.gap.users == users] for users in groups]
        low, _, high = words["length"].rpartition(" to ")
        least_ns, most_ns = bounds(f"{low} {high.split()[-1]}" if low and "s" not in low else low or high)
        least_ns -= max(most_ns / 10, 300 * MS)
        if words["who"] == "some users":
            by_group = [own for own in by_group if own and least_ns <= stated_ns(own) <= bounds(high)[1]]
        assert by_group, "nobody has this time"
        assert all(by_group), "some of these users got answers all the time"
        lengths_ns = list(map(stated_ns, by_group))
        assert_rounds(max(lengths_ns), high, "the length")
        assert least_ns <= min(lengths_ns) <= most_ns, f"the lengths are {lengths_ns}"
        last_ns = min(max(piece.end_ns for piece in own) for own in by_group)
        assert not words["to_end"] or self.failures.truth.end_ns - last_ns < TOGETHER_NS, f"one ends at {last_ns}"

    def _assert_count(self, words, _):
        """It names no users, so it repeats a phrase that does."""
        pattern = rf"^({HEALED})?{words['count']} .*{words['verb']}"
        assert any(re.search(pattern, phrase) for phrase in self.phrases), "no phrase has this count"

    def _assert_share(self, words, answers):
        everyone = answers.truth.groups
        if words["verb"] == "stale":
            readers = named(words["who"], {group for group in everyone if group.endswith(" read")})
            requests = [request for request in of(readers, answers.requests) if request.is_served]
            answers.assert_share([request for request in requests if request.slot == "stale"], requests, readers, words)
            return
        groups, slot = named(words["who"], everyone), "failed" if words["verb"] == "fail" else "refused"
        requests = of(groups, self.failures.beside_gaps if slot == "failed" else self.failures.requests)
        self.failures.assert_share([request for request in requests if request.slot == slot], requests, groups, words)

    def _assert_slow_share(self, words, answers):
        answers.assert_slow(words | {"longest": None, "is_highest": True})

    def _assert_slow(self, words, answers):
        """It is the median of these users, or the range of those of their regions."""
        groups = named(words["who"], answers.truth.groups)
        served = [request for request in of(groups, answers.slowest.beside_gaps) if request.is_served]
        by_region = {}
        for request in served:
            by_region.setdefault(request.users.split()[0], []).append(request.wait_ns)
        if " to " in words["median"] or not rounds_to(nearest_rank(waits_ns(served), 50), words["median"]):
            assert_range([nearest_rank(waits, 50) for waits in by_region.values()], words["median"], "a median")

    def _assert_rate(self, words, answers):
        answers.assert_rate(words, is_caption=True)
