"""Which lines of servers' logs a story shows, and how."""

import pytest

from splitbrain.cluster.processes.logs import excerpt
from splitbrain.experiments.tools.search.counterexample.log_lines import (
    LONGEST,
    MOST_LINES,
    LogLine,
    plain_text,
    telling_lines,
)


@pytest.mark.parametrize(
    ("line", "text"),
    [
        ("7:M 01 Jan 2030 00:00:03.120 # Connection with master lost.", "Connection with master lost."),
        ('{"level":"warn","ts":"2030-01-01T00:00:03Z","msg":"lost leader","error":"EOF"}', "lost leader: EOF"),
        ("2030-01-01 00:00:03.120 UTC FATAL:  no such file", "FATAL: no such file"),
        ("{not json", "{not json"),
        ("x" * 1000, "x" * LONGEST + "..."),
    ],
    ids=["redis", "json", "postgres", "brace", "long"],
)
def test_a_line_becomes_its_message(line, text):
    assert plain_text(line) == text


def test_a_line_can_t_control_the_terminal():
    assert plain_text('{"msg": "a\\u001b[2J\\nb\\u0007\\ud800"}').isprintable()


def test_of_lines_that_differ_only_in_numbers_the_first_is_shown():
    lines = [LogLine(time_ns, 0, f"attempt {time_ns} failed") for time_ns in range(10, 99)]
    assert telling_lines(lines, 10, 99) == lines[:1]


def test_routine_lines_and_those_after_the_end_are_left_out():
    assert not telling_lines([LogLine(0, 0, "served 1"), LogLine(20, 0, "served 2"), LogLine(99, 0, "panic")], 10, 50)


def test_trouble_is_chosen_among_many_lines():
    lines = [*(LogLine(size, 0, "a" * size) for size in range(1, 50)), LogLine(60, 0, "truncating the log")]
    chosen = telling_lines(lines, 0, 99)
    assert (len(chosen), chosen[-1]) == (MOST_LINES, lines[-1])


@pytest.mark.parametrize(
    ("report", "cause"),
    [
        ("panic: commit 7 is out of range\n\ngoroutine 1 [running]:", "commit 7 is out of range"),
        ("=== ASSERTION FAILED ===\n==> db.c:41 'size > 0' is not true", "db.c:41"),
        ("store: log.c:78: load: Assertion `ret == 0' failed.\nAborted", "log.c:78"),
        ("thread 'main' panicked at log.rs:9:\nno such entry", "no such entry"),
        ("STORE PANIC\n!!!!!!\n\nthe log has a gap", "the log has a gap"),
    ],
    ids=["go", "redis", "c", "rust", "banner"],
)
def test_stories_and_verdicts_have_the_cause_of_a_crash_without_its_stack(report, cause):
    output = f"starting\n{report}\n" + "in recover_snapshot()\n" * 500 + "end\n"
    story = telling_lines([LogLine(5, 0, text) for text in output.splitlines()], 0, 9)
    for text in (excerpt(output.encode()), "\n".join(line.text for line in story)):
        assert cause in text
        assert "recover_snapshot" not in text


def test_a_verdict_has_all_of_a_short_crash_report():
    assert excerpt(b"starting\npanic: no log\nin load()\n") == "starting\npanic: no log\nin load()"
