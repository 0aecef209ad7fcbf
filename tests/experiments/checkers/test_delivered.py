"""`delivered` and `lost_messages` tell a backlog from a loss."""

import pytest
import yaml
from support.command import splitbrain


def summary_of(tmp_path, *, settle_s, chaos=(), check="delivered", record="events", **worker):
    """A consumer needs about 4 s for what comes in the first second."""
    phases = [{"for": "1s", "rate": "100/s"}, {"for": f"{settle_s}s", "rate": "10/s"}]
    file = {
        "name": "backlog",
        "services": {
            "shop": {"sender": {}},
            "log": {"nodes": 3, "broker": {}},
            "keeper": {"keeper": {}},
            "consumer": {"worker": {"work": "40ms", "group": {"faster": 10}, **worker}},
            "inbox": {"inbox": {}},
        },
        "workload": {"messages": {"clients": 20, "phases": phases, "settle": f"{settle_s}s"}},
        "duration": f"{1 + settle_s}s",
        "seed": 1,
        "chaos": list(chaos),
        "check": [check],
        "record": record,
    }
    (tmp_path / "backlog.yaml").write_text(yaml.safe_dump(file, sort_keys=False))
    (summary,) = splitbrain("run", tmp_path / "backlog.yaml", "--json", store=tmp_path / "runs").document["runs"]
    return summary["verdicts"][check], summary["metrics"].get("lost_messages")


@pytest.mark.parametrize(("settle_s", "valid", "lost"), [(1, "unknown", None), (6, True, 0)])
def test_a_backlog_is_no_loss(tmp_path, settle_s, valid, lost):
    verdict, counted = summary_of(tmp_path, settle_s=settle_s)
    assert (verdict["valid"], counted) == (valid, lost)
    assert ("longer settle" in verdict["reason"]) == (valid == "unknown")


def test_what_a_crash_took_is_lost(tmp_path):
    crash = {"at": "2s", "crash": {"nodes": "consumer"}, "for": "100ms", "max_affected": "all"}
    verdict, counted = summary_of(tmp_path, settle_s=8, commit="before", chaos=[crash])
    assert verdict["valid"] is False
    assert counted > 0


@pytest.mark.parametrize(("settle_s", "valid", "lost"), [(4, "unknown", None), (14, True, 0)])
def test_what_waits_for_the_session_of_a_crashed_consumer_is_no_loss(tmp_path, settle_s, valid, lost):
    """With Kafka's times that takes 10 s, in which no message has an effect."""
    restart = {"at": "500ms", "restart": {"nodes": "consumer"}, "max_affected": "all"}
    verdict, counted = summary_of(tmp_path, settle_s=settle_s, chaos=[restart], work="1ms", group={})
    assert (verdict["valid"], counted) == (valid, lost)


def test_what_waits_behind_copies_is_no_loss(tmp_path):
    """The consumer begins again after its last commit, and the inbox ignores all that it gets until the end."""
    restart = {"at": "9s", "restart": {"nodes": "consumer"}, "max_affected": "all"}
    verdict, counted = summary_of(tmp_path, settle_s=10, chaos=[restart], work="100ms", commit_every="50s")
    assert (verdict["valid"], counted) == ("unknown", None)


def crash_of_the_consumer(at, lasts):
    return {"at": at, "crash": {"nodes": "consumer"}, "for": lasts, "max_affected": "all"}


def test_the_sender_alone_is_judged_by_what_all_services_did(tmp_path):
    assert summary_of(tmp_path, settle_s=1, check="delivered of shop")[0]["valid"] == "unknown"
    loses = {"commit": "before", "chaos": [crash_of_the_consumer("2s", "100ms")]}
    assert summary_of(tmp_path, settle_s=8, check="delivered of shop", **loses)[0]["valid"] is False


@pytest.mark.parametrize(
    "how",
    [
        {"chaos": [crash_of_the_consumer("100ms", "100ms")], "group": {}, "commit_every": "5s", "work": "500ms"},
        {"chaos": [crash_of_the_consumer("500ms", "2500ms")], "work": "1ms"},
        {"work": "5s", "at_once": 10, "commit": "before"},
        {"record": "history"},
    ],
    ids=["crash before the first commit", "evicted without a successor", "committed and in work", "no events"],
)
def test_what_no_consumer_has_worked_through_is_no_loss(tmp_path, how):
    verdict, counted = summary_of(tmp_path, settle_s=2, **how)
    assert (verdict["valid"], counted) == ("unknown", None)
