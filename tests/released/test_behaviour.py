"""The last release's files, commands and subclasses behave as `record.py` saw them behave with that release."""

import json
import lzma
import re

import pytest
from support.releases import LAST, LAST_REVISION, PACKED, RAISE_REVISION, RELEASES, assert_none_lost, observed

from splitbrain.experiments.define.revision import REVISION

RECORDED = json.loads(lzma.decompress((LAST / "behaviour.json.xz").read_bytes()))
SUBCLASSES = ("subclass-raft", "subclass-dynamo")
MARKS = {"commands": pytest.mark.smoke, "files": pytest.mark.smoke, "catalog": pytest.mark.costly}
WITHDRAWN_STEPS = ("compare before before --fail-on change",)
"""The steps that the changelog withdraws."""
WITHDRAWN_FACTS = re.compile(
    r"(?<![\w-])(unanswered|writes_(lost|lost_is_bound|overwritten)|resurrected|siblings_false)(?![\w-])"
    r"|\.(emulated|postgres)-a?sync with 1 workloads"
)
"""It also withdraws the metric `unanswered`, losses without final reads, and the register of one built-in file."""
OF_RAFT_RUNS = re.compile(r"answered=any\]|stale_share\[age=|\.usual_harms|\.params\.system\.raft\.")
"""Keys that depend on how a run goes. The scenario `overrides` runs today's built-in files, with today's Raft."""
CASES = [
    pytest.param(name, id="-".join(re.findall(r"\w+", name)), marks=MARKS.get(name, ()))
    for name in RECORDED
    if name not in SUBCLASSES
]


def input_of(scenario):
    return json.dumps({key: scenario[key] for key in ("files", "steps")})


def like_paper(scenario):
    """With the changelog's upgrade step, because many keys exist only if the elections go as they did."""

    def upgraded(text):
        return re.sub(r"(?m)^system: raft$", "system: {raft: {}}", text).replace("raft: {", "raft: {like: paper, ")

    return scenario | {"files": {name: upgraded(text) for name, text in scenario["files"].items()}}


@pytest.mark.costly
@pytest.mark.parametrize("name", CASES)
def test_exit_codes_and_keys_stay(name, tmp_path):
    """Values follow from the runs, so they are compared only while the revision is that of the release."""
    scenario = RECORDED[name] if name == "catalog" else like_paper(RECORDED[name])
    today = observed(input_of(scenario), tmp_path)
    lost = {step: set(facts) - today[step] for step, facts in scenario["facts"].items()}
    lost = {step: facts for step, facts in lost.items() if step not in WITHDRAWN_STEPS}
    lost = {step: {fact for fact in facts if not WITHDRAWN_FACTS.search(fact)} for step, facts in lost.items()}
    if name == "overrides":
        lost = {step: {fact for fact in facts if not OF_RAFT_RUNS.search(fact)} for step, facts in lost.items()}
    values = {step: {fact for fact in facts if " = " in fact} for step, facts in lost.items()}
    assert_none_lost({step: facts - values[step] for step, facts in lost.items()})
    if REVISION == LAST_REVISION:
        assert_none_lost(values, RAISE_REVISION)


@pytest.mark.costly
def test_overrides_are_still_called(tmp_path):
    """A new revision changes the runs. So a method that the release called with every seed must be called with some."""
    always, called = set(), set()
    for name in SUBCLASSES:
        always |= set.intersection(*map(set, RECORDED[name]["facts"].values()))
        today = observed(input_of(RECORDED[name]), tmp_path).values()
        assert all(today), "a run failed; see standard error"
        called.update(*today)
    assert {".Raft.propose exists", ".Dynamo.start exists"} <= always
    assert_none_lost({"subclass": always - called})


def test_the_main_scenarios_are_recorded():
    """`record.py` leaves out what a release refuses, so a broken installation would record nothing."""
    assert {"commands", "files", "catalog", "new", "overrides", *SUBCLASSES} <= set(RECORDED)
    assert "exit 0" in RECORDED["compare"]["facts"]["compare before after"]


def test_every_release_is_listed():
    assert {file.parent.name for file in PACKED.glob("*/store.json")} == set(RELEASES)
