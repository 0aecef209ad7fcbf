"""The story and the replay of a program have the names that it sees."""

import pytest
from support.command import splitbrain
from support.toolchains import needs_stepper

from splitbrain.experiments.run.trial import plan_of, try_plan
from splitbrain.experiments.tools.search.counterexample.causal_story import causal_story
from splitbrain.experiments.tools.search.counterexample.finding import yaml_of

pytestmark = needs_stepper

OVERWRITES = """#!/usr/bin/env python3
import json, sys

waiting = []

def send(dest, **body):
    print(json.dumps({"src": "n0", "dest": dest, "body": body}), flush=True)

def ask(request, **body):
    waiting.append(request)
    send("lin-kv", key="sum", msg_id=len(waiting), **body)

for message in map(json.loads, sys.stdin):
    body = message["body"]
    request = waiting[body["in_reply_to"] - 1] if "in_reply_to" in body else message
    asked, value = request["body"], body.get("value", 0)
    if body["type"] in ("add", "read"):
        ask(request, type="read")
    elif asked["type"] == "add" and body["type"] != "write_ok":
        ask(request, type="write", value=value + asked["delta"])
    else:
        result = {"value": value} if asked["type"] == "read" else {}
        send(request["src"], type=asked["type"] + "_ok", in_reply_to=asked["msg_id"], **result)
"""


@pytest.fixture
def lost_update(tmp_path):
    """Two equal additions that overlap."""
    (program := tmp_path / "node.py").write_text(OVERWRITES)
    program.chmod(0o755)
    return {
        "name": "lost",
        "cluster": {"nodes": 1},
        "system": {"program": {"command": str(program)}},
        "workload": {"g-counter": {"clients": 2}},
        "duration": "1s",
        "final": {"wait": "1s"},
        "check": ["g-counter"],
        "order": [{"request": "add", "value": 3, "to": "n0"}] * 2,
    }


@pytest.mark.costly
def test_a_story_shows_both_writes_of_a_lost_update(lost_update):
    plan = plan_of(lost_update)
    story = "\n".join(causal_story(plan, try_plan(plan).violations["g-counter"]))
    assert story.count('n0 -> lin-kv: write {"key":"sum","value":3}') == 2
    assert "c3: read() returns 3" in story
    assert "c3 -> n0: read" in story
    assert "This run has 1 server and 2 clients." in story


@pytest.mark.costly
def test_a_replay_shows_json(lost_update, tmp_path):
    (file := tmp_path / "lost.yaml").write_text(yaml_of(lost_update))
    shown = splitbrain("replay", file, "--node", "n0").out
    assert 'n0 send to lin-kv: {"key": "sum"' in shown
    assert "Line(" not in shown
