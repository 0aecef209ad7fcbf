"""A program's failure is a verdict that names the node."""

import shlex
import sys
from pathlib import Path

import pytest

import splitbrain

NODE = Path(__file__).with_name("moody_node.py")


def run(mood, store, **more):
    experiment = {
        "name": "moody",
        "cluster": {"nodes": 2},
        "system": {"program": {"command": shlex.join([sys.executable, "-S", str(NODE), mood])}},
        "workload": {"broadcast": {"clients": 2, "rate": "40/s"}},
        "duration": "1s",
    }
    return splitbrain.run(experiment | more, store=store).runs[0]


@pytest.mark.parametrize(
    ("mood", "words"),
    [
        ("raise", "n0 exited with status 1"),
        ("text", "n0 printed `got a value`"),
        ("bytes", "which is no message"),
        ("deeper", "which is no message"),
        ("reply-list", "in_reply_to must be"),
        ("unflushed", "n0 has not answered init"),
    ],
)
def test_a_failure_is_a_verdict(mood, words, tmp_path):
    verdict = run(mood, tmp_path).verdicts["servers-up"]
    assert verdict.valid is False
    assert words in verdict.reason


def test_a_schedule_counts_from_n0_and_the_plan_has_the_clock(tmp_path):
    done = run("c123", tmp_path, chaos=[{"at": "500ms", "crash": {"nodes": "n0"}, "for": "100ms"}])
    assert done.verdicts["servers-up"].valid is True
    assert (done.stored.path / "logs" / "n0.log").read_text().count("I am n0") == 2
    assert done.stored.plan.system.settings["clock"] != "auto"
