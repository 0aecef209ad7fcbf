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
NOT_OK = {"exit 0", ".runs[].expect[].holds is a boolean"}
BROKEN = {"files": dict.fromkeys(("run final.yaml", "check @last", "run final.yaml --seed 2"), NOT_OK)}
"""By scenario and step, the facts that the changelog withdraws: a limit on a register's lost writes is unknown."""
OF_EVERY_COMPARISON = (
    r"(\.points\[\])?\.((cells|groups|labelled|outages)\b|shift\[\]|metrics\[\]\.window )",
    r"\.points\[\]\.(differs|notes|lost|warnings|faults|points)\b",
    r"(\.points\[\])?\.metrics\[\]\.(looks|needed|ratio|difference\w*) is a ",  # only unshown rows had a value
    r"\.scenarios\.cells\[\]\.change ",
)
OF_POINTS = r"\.(metrics|judged|verdicts|shift|notes\[\])"
"""The keys of a comparison that the changelog withdraws: always, and if it has points or `--pool`."""
OF_EVERY_TABLE = r"(\.verdict)?\.table\.rows\[\]\.(time_served_share|(values|texts)\.(check|expect) )"
"""The columns of the table of designs that the changelog renames."""
OF_EVERY_HARM = (
    r".*harms\[\]\.(is_throughout|is_after_heal|follows_heal|mean_wait_ms|wait_range_ms|slow_from_ms|cause_share"
    r"|replied|usual_share)\b"
)
"""The keys of harms that no manual listed. `usual_share` is left out if it is 0."""
WITHOUT_VALUE = {
    "new --services": r"\.runs\[\]\.metrics\.writes_lost\b",  # without final reads, a cache may only lag
    "designs": r".*harms\[\]\.cause\.(servers|timeout_ms)",  # that cause held for less than two thirds of a harm
    "compare-values": r".*harms\[\]\.\w*wait_ms",  # no cell states the five slow answers that were a harm
}
"""By scenario, the keys that still exist, but have no value in its runs."""
CASES = [
    pytest.param(name, id="-".join(re.findall(r"\w+", name)), marks=MARKS.get(name, ()))
    for name in RECORDED
    if name not in SUBCLASSES
]


def input_of(scenario):
    return json.dumps({key: scenario[key] for key in ("files", "steps")})


def withdrawn_keys(name, step, facts, today):
    patterns = [OF_EVERY_TABLE, OF_EVERY_HARM]
    if name in WITHOUT_VALUE:
        patterns.append(WITHOUT_VALUE[name])
    if re.match(r"compare |python splitbrain\.compare", step):
        patterns += OF_EVERY_COMPARISON
        if ".points[] exists" in today or "--pool" in step:
            patterns.append(OF_POINTS)
    return {fact for fact in facts if any(re.match(pattern, fact) for pattern in patterns)}


@pytest.mark.costly
@pytest.mark.parametrize("name", CASES)
def test_exit_codes_and_keys_stay(name, tmp_path):
    """Values follow from the runs, so they are compared only while the revision is that of the release."""
    scenario = RECORDED[name]
    today = observed(input_of(scenario), tmp_path)
    lost = {step: set(facts) - today[step] for step, facts in scenario["facts"].items()}
    for step, withdrawn in BROKEN.get(name, {}).items():
        assert "exit 1" in today[step]
        lost[step] -= withdrawn
    lost = {step: facts - withdrawn_keys(name, step, facts, today[step]) for step, facts in lost.items()}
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
