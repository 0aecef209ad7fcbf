"""What `why` says about steps, against the results of all subsets of a schedule."""

from itertools import combinations
from random import Random
from types import SimpleNamespace

import pytest
import yaml
from hypothesis import example, given
from hypothesis import strategies as st
from msgspec.structs import replace
from support.command import splitbrain

from splitbrain.actors.settings import MS
from splitbrain.experiments.define.plan import Step
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.run.execute import execute
from splitbrain.experiments.run.trial import plan_of
from splitbrain.experiments.tools.search.counterexample.omissions import without_all
from splitbrain.experiments.tools.search.counterexample.why import why

AVAILABLE = "availability >= 90%"
RAFT = {
    "name": "subsets",
    "cluster": {"nodes": 3},
    "system": {"raft": {"first_leader": "n3", "pre_vote": True}},
    "workload": {"register": {"rate": "30/s", "timeout": "200ms"}},
    "duration": "2s",
    "max_affected": "all",
    "expect": [AVAILABLE],
}
OLD_WRITES = {
    "name": "old-writes",
    "cluster": {"nodes": 2},
    "system": {"dynamo": {"n": 1, "r": 1, "w": 1}},
    "workload": {"set": {"keys": 8, "phases": [{"for": "1s", "rate": "30/s"}, {"for": "1s", "rate": "0/s"}]}},
    "duration": "2s",
    "final": {"wait": "1s"},
}
DELAY = {"at": "100ms", "delay": {"nodes": "n1", "time": "1us"}}


def cut(name, *servers):
    return {"name": name, "at": "500ms", "partition": {"between": ["n3", list(servers)]}}


def wipe(at):
    return {"at": at, "for": "100ms", "wipe": "n2"}


def why_of(document, chaos):
    return why(plan_of(document | {"chaos": chaos}), lambda _: None)


def subsets(names):
    return [frozenset(subset) for size in range(len(names) + 1) for subset in combinations(names, size)]


def assert_agrees(found, failure, fails):
    """Compare `why` with `fails`, which says for each subset of the steps whether its run has the failure."""
    steps = max(fails, key=len)
    assert (failure in found.failed) == fails[steps]
    assert (failure in found.without_any) == (fails[steps] and fails[frozenset()])
    for fault in found.faults:
        assert (failure in fault.violations) == (fails[steps] and not fails[steps - {fault.step}])
    groups = [group for group in found.together if failure in group.violations]
    for group in groups:
        rest = steps - set(group.steps)
        assert not fails[rest]
        sufficient = {step for step, harms in group.suffice.items() if failure in harms}
        assert sufficient == {step for step in group.steps if fails[rest | {step}]}
    if fails[steps]:
        needless = {step for step in steps if fails[steps - {step}]}
        assert bool(groups) == (not fails[steps - needless])
        assert fails[steps - {fault.step for fault in found.faults if fault.is_harmless}]
        assert fails[frozenset()] or groups or any(failure in fault.violations for fault in found.faults)


@pytest.fixture(scope="module")
def calm(tmp_path_factory):
    plan = plan_of(RAFT | {"duration": "100ms", "expect": []})
    return plan, execute(plan, tmp_path_factory.mktemp("calm"), group="calm", watch=lambda _: None).summary


@pytest.mark.costly
@given(
    causes=st.lists(st.frozensets(st.sampled_from("abcd")), max_size=3), noisy=st.frozensets(st.sampled_from("abcd"))
)
@example(causes=[{"a", "b"}, {"a", "c"}], noisy=set())
@example(causes=[{"a", "b"}, {"c"}], noisy=set())
@example(causes=[{"a"}, {"b"}], noisy={"a"})
@example(causes=[{"a", "b"}, {"a", "c"}], noisy={"b"})
def test_any_rule_by_which_steps_fail_a_check_is_reported_truly(calm, causes, noisy):
    """A run fails if it has all steps of some cause. Each noisy step also has an effect of its own: an election."""
    plan, summary = calm
    fails = {steps: any(cause <= steps for cause in causes) for steps in subsets("abcd")}
    ran = []

    def by_rule(changed, *_, **__):
        steps = frozenset(step.label for step in changed.chaos)
        ran.append(steps)
        verdicts = {"rule": Verdict(valid=not fails[steps], checked=1)}
        return SimpleNamespace(summary=replace(summary, verdicts=verdicts, metrics={"elections": len(steps & noisy)}))

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr("splitbrain.experiments.tools.search.counterexample.why.execute", by_rule)
        chaos = tuple(Step(fault="crash", label=name, key=name) for name in "abcd")
        found = why(replace(plan, chaos=chaos), lambda _: None)
    assert_agrees(found, "rule", fails)
    assert len(ran) == len(set(ran))


@pytest.mark.costly
@pytest.mark.sampled(every=4)
@pytest.mark.parametrize("seed", range(4))
def test_generated_schedules_agree_with_the_runs_of_all_their_subsets(tmp_path, seed):
    faults = [
        *({fault: server} for fault in ("crash", "pause") for server in ("n1", "n2")),
        *({"partition": {"isolate": server}} for server in ("n1", "n2")),
        {"delay": {"nodes": "n3", "time": "1us"}},
    ]
    drawn = Random(seed).sample(faults, 4)
    chaos = [
        {"name": name, "at": "500ms", "allow_empty": True, **fault} for name, fault in zip("abcd", drawn, strict=True)
    ]
    fails = {}
    for steps in subsets("abcd"):
        plan = plan_of(RAFT | {"chaos": [step for step in chaos if step["name"] in steps]})
        summary = execute(plan, tmp_path, group="subsets", watch=lambda _: None).summary
        fails[steps] = summary.metrics["availability"] < 0.9
    assert_agrees(why_of(RAFT, chaos), AVAILABLE, fails)


@pytest.mark.costly
def test_steps_that_each_suffice_are_named_and_none_of_their_group_is_called_harmless(tmp_path):
    chaos = [DELAY, cut("one", "n1"), cut("other", "n1"), {"at": "1s", "kill": "n2"}]
    (file := tmp_path / "file.yaml").write_text(yaml.safe_dump(RAFT | {"chaos": chaos}))
    lines = splitbrain("why", file, "--no-changes", "--jobs", 1, store=tmp_path).out.splitlines()
    results = {line.split("  ")[0]: line.split()[-1] for line in lines if line.startswith("with")}
    assert (results["without step 2 (one: n3 cut off from n1)"], results["without steps 1, 2 and 3"]) == (
        "fails",
        "passes",
    )
    assert f"steps 1, 2 and 3 helps, although leaving out only one does not, with: {AVAILABLE}" in " ".join(lines)
    assert [line.split()[1] for line in lines if ") suffices for: " in line] == ["2", "3"]
    assert not any("no measurable effect" in line for line in lines)


def test_steps_that_are_harmless_together_too_are_called_so():
    found = why_of(RAFT, [DELAY, DELAY | {"delay": {"nodes": "n2", "time": "1us"}}])
    assert [fault.is_harmless for fault in found.faults] == [True, True]
    assert found.together == []


@pytest.mark.costly
@pytest.mark.parametrize("block", ["together", "sequence"])
def test_a_block_is_not_harmless_if_its_members_suffice(block):
    members = [cut(name, "n1") | {"for": "2s"} for name in ("one", "other")]
    members = [{key: value for key, value in member.items() if key != "at"} for member in members]
    found = why_of(RAFT, [{"at": "500ms", block: members}, cut("third", "n1"), {"at": "1s", "kill": "n2"}])
    assert not any(fault.is_harmless for fault in found.faults)
    (group,) = found.together
    assert group.steps == ["one", "other", "third"]
    assert {"one", "third"} <= group.suffice.keys()


def test_a_block_that_loses_all_members_waits_for_its_time():
    block = Step(together=(Step(fault="crash"), Step(fault="pause")), at_ns=MS, for_ns=5 * MS, key="block")
    assert without_all((block,), [(0, 0), (0, 1)]) == (Step(at_ns=MS, wait_ns=5 * MS, key="block"),)


def test_lost_writes_are_traced_to_the_wipe_that_came_long_after_them(tmp_path):
    late_wipe = wipe("1500ms") | {"allow_empty": True}  # no request follows it
    (file := tmp_path / "file.yaml").write_text(yaml.safe_dump(OLD_WRITES | {"chaos": [DELAY, late_wipe]}))
    answer = splitbrain("why", file, "--no-changes", "--json", "--jobs", 1, store=tmp_path).document
    delay, wiped = answer["faults"]
    lost = int(answer["harms"][0].split()[0])
    assert (wiped["step"], wiped["title"]) == ("wipe (step 2)", "n2 wiped")
    assert wiped["losses"] == {"lost writes": {"with": lost, "without": 0}}
    assert f"{lost} writes lost with this fault, none without it" in wiped["caused"]
    assert delay["is_harmless"]
    assert {event["text"].split()[0] for event in answer["events"]} == {"the", "wipe:", "wipe"}


def test_two_wipes_each_suffice_for_the_same_loss():
    found = why_of(OLD_WRITES, [wipe("1300ms"), wipe("1600ms")])
    (group,) = found.together
    assert group.suffice == {"wipe (step 1)": ["lost writes"], "wipe (step 2)": ["lost writes"]}
    assert len(found.labels_behind_losses()) == 2
