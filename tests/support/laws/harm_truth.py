"""The law True: each harm, and each phrase for it, holds in the history."""

import re
from math import inf, log

import pytest
from support.laws.harm_causes import assert_cause_holds
from support.laws.harm_counts import answers_within, printed_count
from support.laws.harm_files import MOST_CLIENTS

from splitbrain.experiments.measure.users.constants import DELIVERY
from splitbrain.experiments.results.harms.cells.phrases import harm_text

OF_REQUESTS = ("failed", "stale", "slow")
LONGER = 1.1
CHANCE = 1e-4  # that a group which is hit like the others has no harmed request
TIME = r"([\d.,]+) (us|µs|ms|s)\b"
UNITS_MS = {"us": 1e-3, "µs": 1e-3, "ms": 1, "s": 1e3}


def harmed(harm, seen):
    """The fewest and the most requests that may count as harmed. One in flight at an edge may count on either side."""
    if harm.slot == "slow":
        return 0, len(seen.waits_ms)
    due = {"failed": seen.unanswered, "refused": seen.refused, "stale": seen.stale}[harm.slot]
    return due - seen.open_at_end, due + seen.slots_in_flight.count(harm.slot)


def seen_by(run, users, harm):
    """As `History.seen`, but for a share of slow answers with only the waits that are longer than usual."""
    usual_ms, by_users = run.usual_waits_ms(), run.history.seen(users, harm.spans_ms)
    together = by_users.pop(None)
    for group, own in by_users.items():
        is_compared = run.disturbed_ms < run.history.end_ms and not harm.is_total and harm.share < 1
        least_ms = LONGER * usual_ms.get(group, 0) * is_compared
        waits_ms = own.response_waits_ms if harm.is_total else own.waits_ms  # a refusal may wait out an outage too
        by_users[group] = own._replace(waits_ms=[wait_ms for wait_ms in waits_ms if wait_ms > least_ms])
    waits_ms = sorted((wait_ms for own in by_users.values() for wait_ms in own.waits_ms), reverse=True)
    return together._replace(waits_ms=waits_ms), by_users


def seen_beside_outages(run, users, harm):
    """A share of failed or slow requests, and a raised latency, leave out those that waited in an outage."""
    outages = [other for other in run.harms if other.is_total]
    if harm.slot in ("failed", "slow") and not harm.is_total and outages:
        run = run._replace(history=run.history.beside(outages))
    return seen_by(run, users, harm)[0]


def judged_requests(run, users, harm):
    """The fewest and the most requests of which a harm may have its share, whenever they ended."""
    seen = run.history.ended_by(inf).seen(users, harm.spans_ms)[None]
    due = seen.requests - (seen.unanswered + seen.refused) * (harm.kind != "failed" and not harm.is_total)
    # A share of failed or slow requests leaves out those that waited in an outage.
    outages = [other for other in run.harms if other.is_total and not set(other.users).isdisjoint(users)]
    in_outages = 0
    if harm.slot in ("failed", "slow") and not harm.is_total:
        in_outages = sum(outage.count + outage.waited for outage in outages)
    return due - seen.open_at_end - in_outages, due + seen.in_flight


def assert_harm_holds(run, harm, *, is_usual):
    lengths_ms = [end_ms - begin_ms for begin_ms, end_ms in harm.spans_ms]
    assert min(lengths_ms) > 0, "an empty span"
    assert harm.length_ms == pytest.approx(sum(lengths_ms)), "length"
    if harm.lasts_to_end:
        assert_lasts_to_end(run, harm)
    seen, by_users = seen_by(run, harm.users, harm)
    (fewest, _), (_, most) = harmed(harm, seen_beside_outages(run, harm.users, harm)), harmed(harm, seen)
    assert fewest <= harm.count <= most, f"count, of {fewest} to {most}"
    regions = {one.region for one in harm.users}
    for region in regions if harm.count and regions < {one.region for one in run.impact.users} else ():
        of_region = [own for users, own in by_users.items() if users[0] == region]
        assert harm.is_total or any(harmed(harm, own)[1] for own in of_region), f"none in {region}"
    if not run.is_closed(harm.users[0].workload) or harm.kind == "stale":
        for users, own in by_users.items():
            assert harmed(harm, own)[1] or own.requests * harm.share < log(1 / CHANCE), f"none of {users}"
        fewest, most = judged_requests(run, harm.users, harm)
        assert fewest <= round(harm.count / harm.share, 3) <= most, f"share, of {seen.requests}"
    if harm.kind == "slow" and harm.count:
        assert_waits_hold(harm.count, harm.wait_ms, seen)
        assert any(abs(harm.longest_wait_ms - wait_ms) < 1e-3 for wait_ms in seen.waits_ms), "longest wait"
    if harm.throughput_ops_s is not None:
        from_warm_up = MOST_CLIENTS * is_usual  # answers to requests that were due before the measured time
        answers = harm.throughput_ops_s * harm.length_ms / 1e3
        assert seen.answers - from_warm_up <= round(answers, 3) <= seen.answers, "throughput"


def assert_waits_hold(count, median_ms, seen):
    """Half of the harmed requests take that long."""
    assert sum(wait_ms >= median_ms - 1e-3 for wait_ms in seen.waits_ms) >= count / 2, "waits are overstated"


def assert_lasts_to_end(run, harm):
    """What follows it is too short, or has too few requests, to show a recovery."""
    after_ms = harm.spans_ms[-1][1], run.history.end_ms
    seen = run.history.seen(harm.users, [after_ms])[None]
    during = run.history.seen(harm.users, harm.spans_ms)[None]
    expected = (seen.requests - seen.unanswered) * harm.count / during.requests
    assert after_ms[1] - after_ms[0] < 1_000 or expected < 10, "it does not last to the end"


def named_users(text, everyone, harm):
    """The users of whom a phrase speaks: for each way to tell them apart, those that it names, or else all."""
    words = set(re.findall(r"[\w-]+", text))
    users = [one for one in everyone if one.function != DELIVERY]
    if harm.kind == "stale":
        users = [one for one in users if one.function in ("read", "get")]
    for is_named in (
        lambda one: one.workload in words,
        lambda one: not words.isdisjoint((one.function, f"{one.function}s")),
        lambda one: words.isdisjoint((one.region, one.region.split("-")[0])) == ("all but" in text),
    ):
        users = list(filter(is_named, users)) or users
    return users


def time_ms(number, unit):
    return float(number.replace(",", "")) * UNITS_MS[unit]


def assert_phrase_holds(run, harm, text):
    subject = re.split(r": | \(", text)[0]
    users = {group for part in subject.split(" and ") for group in named_users(part, run.impact.users, harm)}
    assert users >= set(harm.users), "it leaves out some of its users"
    seen, _ = seen_by(run, users, harm)
    beside_outages = seen_beside_outages(run, users, harm)
    (fewest, _), (_, most) = harmed(harm, beside_outages), harmed(harm, seen)
    count = harm.count
    if share := re.match(r"all\b|([\d.]+)%", text):
        low, high = (1, 1) if share[0] == "all" else (float(share[1]) / 100 + by for by in (-0.006, 0.006))
        judged = judged_requests(run, users, harm)
        count = int(low * judged[0])
        assert max(fewest, count) <= min(most, high * judged[1]), f"{fewest} to {most} of {judged}"
    if (printed := printed_count(text)) or harm.kind == "failed":
        assert fewest <= printed <= most, f"{fewest} to {most}"
    if length := re.search(rf"(?:for|in (\d+) bursts,) {TIME}", subject):
        assert int(length[1] or 1) == len(harm.spans_ms), "bursts"
        assert time_ms(*length.groups()[1:]) == pytest.approx(harm.length_ms, rel=0.06, abs=50), "length"
    if waits := re.search(rf": {TIME}(?:, at most {TIME})?", text):
        median_ms, longest_ms = time_ms(waits[1], waits[2]), time_ms(waits[3] or waits[1], waits[4] or waits[2])
        assert median_ms == pytest.approx(harm.wait_ms, rel=0.06), "median"
        longest_waits_ms = []  # an outage that only reaches a little into the period keeps none of its requests
        for some in (seen, beside_outages):
            longest_waits_ms += some.waits_ms[: 1 + some.in_flight + some.open_at_end]
        assert any(longest_ms == pytest.approx(wait_ms, rel=0.06) for wait_ms in longest_waits_ms), "longest"
    if text.startswith("outage"):
        assert length, "an outage without its length"
        assert not answers_within(run.history, users, harm.spans_ms), "there are answers"
    if rate := re.match(r"([\d.,]+)/s instead", text):
        expected = pytest.approx(seen.answers * 1e3 / harm.length_ms, rel=0.06)
        assert float(rate[1].replace(",", "")) == expected, "throughput"


def without_faults(run):
    if run.calm or not run.history.faults_ms:
        return run.calm or run
    return run._replace(history=run.history.ended_by(run.disturbed_ms))


def untrue(run):
    """The problems with a run's harms. Returns them, and the harms that were judged."""
    impact, problems, judged = run.impact, [], []
    for is_usual, harms in ((False, impact.harms), (True, impact.usual_harms)):
        for harm in harms:
            # A request that is late when a fault begins counts before it, although it fails later.
            source = without_faults(run) if is_usual and (run.calm or harm.slot != "failed") else run
            if harm.kind not in OF_REQUESTS or harm.is_unknown or any(one.function == DELIVERY for one in harm.users):
                continue
            if harm.kind == "stale" and not any({"register", "set"} & set(each) for each in run.file["workload"]):
                continue  # the oracle knows the stale reads of no others
            text = harm_text(harm, impact.users)
            try:
                assert_harm_holds(source, harm, is_usual=is_usual)
                assert_phrase_holds(source, harm, text)
                if harm.cause:
                    assert_cause_holds(source.history, harm)
            except AssertionError as error:
                problems.append(f"`{text}` in {harm.spans_ms}: {error}")
            judged.append(harm)
    return problems, judged
