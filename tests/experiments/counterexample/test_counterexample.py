"""A counterexample: a file that fails by itself, and tells somebody who didn't write it what happens."""

import itertools
from pathlib import Path
from typing import Any

import pytest
import yaml
from support.command import splitbrain

from splitbrain.experiments.define.spec.finding_header import header_of
from splitbrain.experiments.run.trial import Trial, try_document
from splitbrain.experiments.tools.search.counterexample import file as counterexample
from splitbrain.experiments.tools.search.counterexample.file import keep
from splitbrain.experiments.tools.search.counterexample.finding import yaml_of
from splitbrain.experiments.tools.search.counterexample.nearest import named, neighbours

FAILS: dict[str, Any] = {
    "name": "forgetful",
    "description": "n2 is cut off while the others commit, and wins the next election with an empty log.",
    "cluster": {"nodes": 3},
    "system": {"raft": {"like": "paper", "mutant": "no-log-freshness"}},
    "workload": {"register": {"clients": 2, "keys": 1, "rate": "20/s"}},
    "duration": "800ms",
    "seed": 2,
    "chaos": [
        {"at": "10ms", "partition": {"isolate": ["n2"]}, "for": "700ms"},
        {"at": "600ms", "delay": {"nodes": ["n1"], "time": "3ms"}, "for": "100ms"},
    ],
    "check": ["raft-safety", "linearizable"],
}


@pytest.fixture(scope="module")
def file(tmp_path_factory: pytest.TempPathFactory) -> Path:
    seed = next(seed for seed in range(30) if "raft-safety" in try_document({**FAILS, "seed": seed}).violated)
    path = tmp_path_factory.mktemp("found") / "forgetful.yaml"
    keep({**FAILS, "seed": seed}, path, violation="raft-safety", found="Found by a test.", budget_runs=60)
    return path


@pytest.mark.costly
def test_it_is_an_experiment_that_fails_again_by_itself(file):
    assert try_document(yaml.safe_load(file.read_text())).violated == {"raft-safety"}


def test_run_fails_with_it_too(file, tmp_path):
    said = splitbrain("run", file, "--json", store=tmp_path)
    assert (said.code, said.document["runs"][0]["digest"]) == (1, header_of(file.read_text()).digest)


def test_replay_gives_the_same_digest_and_the_same_violation(file):
    said = splitbrain("replay", str(file), "--json")
    told = {key: said.document[key] for key in ("same", "fails", "violation")}
    assert (said.code, told) == (1, {"same": True, "fails": True, "violation": "raft-safety"})


def test_replay_says_that_it_is_another_run_once_the_file_was_changed(file, tmp_path):
    other = tmp_path / "other.yaml"
    other.write_text(file.read_text().replace("name: forgetful", "name: other").replace("nodes: 3", "nodes: 5"))
    said = splitbrain("replay", str(other))
    assert "not the run that was found" in said.out
    assert "was changed since" in said.out


@pytest.mark.costly
def test_replay_says_which_splitbrain_found_it_if_another_did(file, tmp_path):
    other = tmp_path / "other.yaml"
    text = file.read_text().replace("# written by: splitbrain ", "# written by: splitbrain 0.0.")
    other.write_text(text.replace("nodes: 3", "nodes: 5"))
    assert "it was found by splitbrain 0.0." in splitbrain("replay", str(other)).out


@pytest.mark.costly
def test_once_the_code_is_right_replay_ends_well(file, tmp_path):
    cured = tmp_path / "cured.yaml"
    cured.write_text(file.read_text().replace("mutant: no-log-freshness", "pre_vote: false"))
    said = splitbrain("replay", str(cured), "--json")
    assert (said.code, said.document["fails"], said.document["same"]) == (0, False, False)


def test_its_comments_say_what_went_wrong_who_did_what_and_what_it_takes(file):
    lines = [line for line in file.read_text().splitlines() if line.startswith("#")]
    told = "\n".join(lines)
    for said in (
        "What goes wrong: raft-safety (leader completeness) failed.",
        "n2 became leader of term",
        "The rule: ",
        "Setup: 3 servers running raft with the bug no-log-freshness; seed",
        "a partition separates n2 from n1, n3",
        "becomes leader in term 1",
        "Faults needed: the partition. The run passes without it.",
        "The correct code passes with the same file and seed.",
        "A similar run passes: the one with",
        "  only in the failing run: ",
        "  only in the passing run: ",
        "splitbrain replay forgetful.yaml",
        "Found by a test.",
    ):
        assert said in told, said
    assert all(len(line) <= 118 for line in lines)


@pytest.mark.costly
def test_replay_shows_the_step_in_which_they_part(file):
    (line,) = [line for line in file.read_text().splitlines() if "--around '#" in line]
    number = line.split("'")[1]
    said = splitbrain("replay", str(file), "--around", number)
    (at,) = [line for line in said.out.splitlines() if line.startswith(">")]
    assert at.startswith(f"> {number} ")


def test_a_document_as_yaml_is_that_document():
    assert yaml.safe_load(yaml_of(FAILS)) == FAILS


def test_the_neighbours_of_a_document_are_near_first_and_each_is_another_one():
    found = list(neighbours(FAILS))
    assert found[0][0] == "with the partition starting 1 ms later"
    assert all(document != FAILS for _, document in found)


def test_a_step_is_named_so_that_it_can_be_told_from_its_like():
    steps = [{"at": f"{at}s", "crash": {"nodes": [f"n{at}"]}} for at in (3, 1)] + [
        {"at": "2s", "pause": {"nodes": ["n1"]}}
    ]
    assert [named(steps, place) for place in range(3)] == [
        "the crash of n3 at 3000.0 ms",
        "the crash of n1 at 1000.0 ms",
        "the pause of n1",
    ]
    assert named([steps[0], steps[0]], 1) == "the crash of n3 in the second step"


@pytest.mark.costly
def test_an_interrupt_keeps_what_was_made_smaller_so_far(tmp_path, monkeypatch):
    calls = itertools.count()

    def interrupted(document: dict[str, Any], **options: Any) -> Trial:
        if next(calls) == 12:
            raise KeyboardInterrupt
        return try_document(document, **options)

    monkeypatch.setattr(counterexample, "try_document", interrupted)
    seed = next(seed for seed in range(30) if "raft-safety" in try_document({**FAILS, "seed": seed}).violated)
    shrunk = keep({**FAILS, "seed": seed}, tmp_path / "kept.yaml", violation="raft-safety")
    assert (shrunk.runs < 20, shrunk.fixed) == (True, False)
    assert try_document(yaml.safe_load((tmp_path / "kept.yaml").read_text())).violated == {"raft-safety"}


def test_any_other_file_has_no_marks():
    assert header_of("name: x\n# digest: of what\n") is None


def test_a_long_schedule_has_a_neighbour_for_each_step_and_not_for_each_shift():
    steps = [{"at": f"{second}s", "pause": {"nodes": ["n1"]}, "for": "600ms"} for second in range(1, 21)]
    changes = [change for change, _ in neighbours({"seed": 0, "chaos": steps})]
    assert [change.split()[0] for change in changes] == ["without"] * 20 + ["with"] * 20
