"""The laws of cells: each step has its row, and each short phrase holds for all that it stands for."""

import re
from itertools import pairwise

import pytest
from support.laws.harm_counts import answers_within, is_of_deliveries
from support.laws.harm_truth import TIME, judged_requests, named_users, time_ms

from splitbrain.experiments.results.harms.cells.statements import topic_text
from splitbrain.experiments.results.harms.table.marks import FINE, marks_of
from splitbrain.experiments.results.harms.table.series import series_of

LONGEST_PHRASE = 200  # characters
WINDOW_MS = 2_000
LONG_PAUSE_MS = 1_500
STEPS = """SELECT begin_ms, (SELECT count(*) FROM faults earlier
                             WHERE earlier.begin_ms < later.begin_ms AND earlier.end_ms > later.begin_ms)
           FROM faults later GROUP BY ALL ORDER BY ALL"""
OF_USERS = "workload = $name AND region LIKE $region"
ANSWERS = f"SELECT ended_ms FROM requests WHERE {OF_USERS} AND answered AND ended_ms < $end_ms ORDER BY 1"
WAITING = f"SELECT count(*), min(due_ms) FROM requests WHERE {OF_USERS} AND ended_ms > $begin AND due_ms < $end"
SERVED = """SELECT count(*) FROM requests WHERE list_contains($users, users) AND answered AND NOT is_refused
            AND ended_ms >= $begin AND ended_ms < $end"""


def misplaced_rows(run):
    """A row for each time at which steps began, which names those that were still in force. No step repeats."""
    rows = [row for row in run.table().rows if row.cells[0].design_cell.typical.rows]
    expected = run.history.rows(STEPS)
    if [(row.begin_ms, len(row.in_force)) for row in run.impact.rows] != expected:
        yield f"the rows are {run.impact.rows}, and the steps {expected}"
    if ["(still: " in row.heading for row in rows] != [count > 0 for _, count in expected]:
        yield f"the headings are {[row.heading for row in rows]}"


def phrases(run):
    """Yields what each cell of a failure shows on requests, with its text."""
    for row in run.table().rows:
        result = row.cells[0].design_cell
        for topic_harms in result.topics:
            if topic_harms.harm.length_ms and topic_harms.harm.share is not None and not topic_harms.harm.is_unknown:
                yield topic_harms, topic_text(result, topic_harms)


def untrue_phrases(run):
    for topic_harms, text in phrases(run):
        if topic_harms.topic in ("check", "lost", "doubled") or any(map(is_of_deliveries, topic_harms.clauses)):
            continue
        try:
            assert len(text) <= LONGEST_PHRASE, "too long"
            for harm, clause in zip(topic_harms.clauses, text.split(", and "), strict=False):
                assert_clause_holds(run, topic_harms.topic, harm, clause)
            if longest := re.search(f"up to {TIME}", text):
                longest_ms = max(harm.longest_wait_ms for harm in topic_harms.example.harms)
                assert time_ms(*longest.groups()) == pytest.approx(longest_ms, rel=0.06), "longest latency"
        except AssertionError as error:
            yield f"`{text}` in {topic_harms.harm.spans_ms}: {error}"


def assert_clause_holds(run, topic, harm, text):
    subject = re.split(r": | \(", text)[0]
    users = {group for part in subject.split(" and ") for group in named_users(part, run.impact.users, harm)}
    assert users >= set(harm.users), "it leaves out some of its users"
    length_ms = sum(end_ms - begin_ms for begin_ms, end_ms in harm.spans_ms)
    if length := re.search(f"for {TIME}", subject):
        assert time_ms(*length.groups()) == pytest.approx(length_ms, rel=0.06, abs=50), "length"
    seen = run.history.seen(users, harm.spans_ms, with_open=True)[None]
    if topic == "outage":
        assert not answers_within(run.history, users, harm.spans_ms), "there are answers"
    elif rate := re.match(r"([\d.,]+)/s instead", text):
        assert float(rate[1].replace(",", "")) == pytest.approx(seen.answers * 1e3 / length_ms, rel=0.06), "throughput"
        assert_throughput_was_not_back(run, harm)
    elif share := re.match(r"all\b|([\d.]+)%", text):
        stated, judged = float(share[1] or 100) / 100, judged_requests(run, users, harm)
        assert harm.count / (judged + seen.in_flight) - 0.011 <= stated <= harm.count / judged + 0.011, "share"
        most = {"failed": seen.unanswered + seen.unanswered_in_flight, "refused": seen.refused}
        assert harm.count <= most.get(topic, judged), "count"


def served_ops_s(run, users, begin_ms, end_ms):
    ((count,),) = run.history.rows(SERVED, users=list(map(" ".join, users)), begin=begin_ms, end=end_ms)
    return count * 1e3 / (end_ms - begin_ms)


def assert_throughput_was_not_back(run, harm):
    window_ms = max(WINDOW_MS, 100e3 / harm.usual_throughput_ops_s)
    for begin_ms, end_ms in harm.spans_ms:
        for at_ms in range(int(begin_ms), int(end_ms - window_ms), 500):
            is_back = served_ops_s(run, harm.users, at_ms, at_ms + window_ms) >= 0.97 * harm.usual_throughput_ops_s
            assert not is_back, f"the throughput is back at {at_ms} ms"


def unstated_outages(run):
    """The longest time in which a workload waited for any answer is stated. That of a region is, within a second."""
    outages = [topic_harms.harm for topic_harms, _ in phrases(run) if topic_harms.topic == "outage"]
    stated_ms = max((harm.length_ms for harm in outages), default=0)
    for name, region in run.history.rows("SELECT DISTINCT workload, unnest([region, '%']) FROM requests"):
        users, margin_ms = {"name": name, "region": region}, 0 if region == "%" else 1_000
        answers_ms = [at_ms for (at_ms,) in run.history.rows(ANSWERS, **users, end_ms=run.history.end_ms)]
        for begin_ms, end_ms in pairwise([*answers_ms, run.history.end_ms]):
            if end_ms - max(begin_ms, run.disturbed_ms) < LONG_PAUSE_MS:
                continue
            ((waiting, first_ms),) = run.history.rows(WAITING, **users, begin=begin_ms, end=end_ms)
            if (waiting >= 10 or run.is_closed(name)) and stated_ms + margin_ms < 0.85 * (
                end_ms - max(begin_ms, first_ms)
            ):
                yield f"{users} got no answer from {begin_ms} to {end_ms} ms, and cells state {stated_ms} ms"


def lost_throughput_drawn_as_fine(run):
    """No window in which a closed loop got a third fewer answers than in any usual one is drawn as fine."""
    begin_ms, end_ms = run.history.begin_ms, run.history.end_ms
    series = series_of(run.summary, int((end_ms - begin_ms) // WINDOW_MS))
    window_ms = (end_ms - begin_ms) / series.answers.shape[1]
    for name in filter(run.is_closed, (workload["name"] for workload in run.file["workload"])):
        groups = {index: group for index, group in enumerate(series.facts.users) if group.workload == name}
        groups = {index: group for index, group in groups.items() if group.function != "delivery"}
        usual_ms = range(int(begin_ms), int(run.disturbed_ms - window_ms) + 1, 500)
        usual = min(served_ops_s(run, groups.values(), at_ms, at_ms + window_ms) for at_ms in usual_ms)
        marks, _ = marks_of(series, run.impact, groups)
        for index, mark in enumerate(marks):
            at_ms = begin_ms + index * window_ms
            rate = served_ops_s(run, groups.values(), at_ms, at_ms + window_ms)
            if mark == FINE and rate < min(2 / 3 * usual, usual - 2 * usual**0.5):
                yield f"{name} has {rate}/s of {usual}/s at {at_ms} ms, and the strip {marks}"
