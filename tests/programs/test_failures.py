"""A program's failure is a verdict that names the node and shows its last output."""

import pytest
from support import moody
from support.toolchains import needs_stepper

pytestmark = pytest.mark.costly

FAILURES = {
    "raise": ("n0 exited with status 1", "KeyError: 'planted'"),
    "signal": ("n0 was killed by SIGKILL", "about to act"),
    "text": ("n0 printed `got a value`, which is no message", "log to standard error", "about to act"),
}


def failure(done):
    verdict = done.verdicts["servers-up"]
    assert (verdict.valid, done.ok, done.stored.state) == (False, False, "complete")
    return verdict.reason


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("clock", moody.CLOCKS)
@pytest.mark.parametrize("mood", FAILURES)
def test_a_failure_ends_the_run_and_shows_the_last_output(mood, clock, tmp_path):
    done = moody.run(tmp_path, mood, clock=clock, duration="1h")
    assert [words for words in FAILURES[mood] if words not in failure(done)] == []
    assert done.verdicts["servers-up"].violations[0].nodes == ("n0",)


@pytest.mark.parametrize("clock", moody.CLOCKS)
def test_an_exit_is_noticed_though_a_child_keeps_the_output_open(clock, tmp_path):
    assert "n0 exited with status 1" in failure(moody.run(tmp_path, "raise", "child", clock=clock, duration="1h"))


@pytest.mark.sampled(every=3)
@needs_stepper
@pytest.mark.parametrize(
    ("mood", "words"),
    [
        ("bytes", "which is no message"),
        ("empty", "n0 printed an empty line"),
        ("list", "which is no message"),
        ("deep", "more than 100 levels"),
        ("deeper", "which is no message"),
        pytest.param("huge", "n0 printed a line of more than 16 MiB", marks=pytest.mark.slow),
        ("stranger", "n0 sent a message to 'n9', but the servers are n0 to n1"),
        ("reply-list", "in_reply_to must be"),
        ("reply-none", "in_reply_to must be"),
        ("malformed", 'answered {"type":"read"} with'),
        ("unflushed", "flush its output. Its standard error ends with:\nI am n0"),
    ],
)
def test_a_breach_of_the_protocol_is_named(mood, words, tmp_path):
    assert words in failure(moody.run(tmp_path, mood))


@needs_stepper
@pytest.mark.parametrize("mood", ["c123", "reply-huge"])
def test_an_answer_that_no_client_waits_for_is_ignored(mood, tmp_path):
    done = moody.run(tmp_path, mood)
    assert "about to act" in moody.log_of(done, "n0")
    assert done.verdicts["servers-up"].valid is True


@needs_stepper
@pytest.mark.parametrize(("duration", "valid", "words"), [("1s", "unknown", "the run ended"), ("11s", False, "10 s")])
def test_a_missing_flush_is_noticed_though_the_program_has_timers(duration, valid, words, tmp_path):
    verdict = moody.run(tmp_path, "unflushed", "ticks", duration=duration).verdicts["servers-up"]
    assert verdict.valid == valid
    assert all(part in verdict.reason for part in ("n0 ha", words, "flush its output"))


@pytest.mark.slow
def test_a_missing_flush_is_noticed_in_real_time(tmp_path):
    reason = failure(moody.run(tmp_path, "unflushed", clock="real", duration="1h"))
    assert "n0 has not answered init within 10 s. It must print its answer, and flush" in reason


@pytest.mark.slow
@pytest.mark.parametrize("clock", moody.CLOCKS)
def test_a_long_log_blocks_nothing_and_keeps_both_ends(clock, tmp_path):
    done = moody.run(tmp_path, "verbose", "raise", clock=clock, duration="1h")
    log = moody.log_of(done, "n0")
    assert "KeyError: 'planted'" in failure(done)
    assert log.startswith("I am n0")
    assert "the end\n" in log
    assert len(log) < 5 << 20
