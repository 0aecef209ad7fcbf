"""A hunt finds the same whatever its workers are, goes on where it stopped, and never accuses the right code."""

from pathlib import Path
from typing import Any

import pytest

from splitbrain.chaos.zoo import FACTS, MUTANTS
from splitbrain.experiments.define.spec.catalogue import CATALOG
from splitbrain.experiments.define.spec.load import read_extended
from splitbrain.experiments.run import trial
from splitbrain.experiments.run.trial import try_document
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.tools.search.hunt import hunting
from splitbrain.experiments.tools.search.hunt import search as searching
from splitbrain.experiments.tools.search.hunt import target as targets
from splitbrain.experiments.tools.search.hunt.attempt import Attempt, Effort
from splitbrain.experiments.tools.search.hunt.hunting import hunt, read_target
from splitbrain.experiments.tools.search.hunt.progress import Progress
from splitbrain.experiments.tools.search.hunt.properties import judges_of
from splitbrain.experiments.tools.search.hunt.search import search
from splitbrain.experiments.tools.search.hunt.swarm import draw_document, swarm_of_mapping
from splitbrain.experiments.tools.search.hunt.target import HuntTarget, drawn_for

pytestmark = pytest.mark.costly

BASE: dict[str, Any] = {
    "name": "small",
    "cluster": {"nodes": 5, "latency": "lan"},
    "system": {"raft": {"election_timeout": "150ms..300ms"}},
    "workload": {"register": {"clients": 3, "rate": "20/s", "timeout": "400ms"}},
    "duration": "2500ms",
    "chaos": [{"random": {"between": "1s", "heal": "2s"}, "partition": {"isolate": "leader"}}],
    "check": ["raft-safety", "linearizable"],
    "hunt": {"sometimes": ["elections >= 2", "snapshots_installed >= 1"]},
}
WRONG = HuntTarget(swarm_of_mapping(BASE, mutant="half-is-majority"), "half-is-majority", frozenset({"raft-safety"}))
RIGHT = HuntTarget(swarm_of_mapping(BASE))


def searched(target: HuntTarget, effort: Effort, progress: Progress | None = None) -> Progress:
    progress = progress or Progress(first=0)
    search(target, progress, effort, lambda _: None)
    return progress


def told(progress: Progress) -> Any:
    return progress.done, [(one.seed, one.violated) for one in progress.found], progress.seen


def test_one_worker_and_several_find_the_same() -> None:
    efforts = [Effort(runs=200, until_found=True, jobs=jobs) for jobs in (1, 2)]
    one, two = (searched(WRONG, effort) for effort in efforts)
    assert told(one) == told(two)
    assert one.found


def test_a_hunt_in_two_parts_is_the_hunt_in_one() -> None:
    whole = searched(RIGHT, Effort(runs=20, jobs=1))
    part = searched(RIGHT, Effort(runs=7, jobs=1))
    assert part.done == 7
    assert told(searched(RIGHT, Effort(runs=20, jobs=1), part)) == told(whole)


def test_it_names_what_it_never_saw(tmp_path: Path) -> None:
    outcome = hunt(RIGHT, Effort(runs=20, jobs=1), tmp_path, first=0, told=lambda _: None)
    assert outcome.never_seen == ["snapshots_installed >= 1"]
    assert outcome.runs == 20
    assert not outcome.found


@pytest.mark.slow
def test_what_it_finds_fails_again_from_its_file_and_the_right_code_passes_it(tmp_path: Path) -> None:
    import yaml

    outcome = hunt(
        WRONG, Effort(runs=200, until_found=True, jobs=1), tmp_path, first=0, shrink_runs=60, told=lambda _: None
    )
    (found,) = outcome.found
    document = yaml.safe_load(Path(found.file).read_text())
    assert found.violation in try_document(document).violated
    del document["system"]["raft"]["mutant"]
    assert found.violation not in try_document(document).violated
    assert found.faults_after <= found.faults_before


def test_resuming_tries_no_seed_twice(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    tried: list[int] = []
    true_try = searching.try_seed

    def noted(target: HuntTarget, seed: int, unseen: tuple[str, ...] = (), **options: Any) -> Attempt:
        tried.append(seed)
        if len(tried) == 13:
            raise KeyboardInterrupt
        return true_try(target, seed, unseen, **options)

    monkeypatch.setattr(searching, "try_seed", noted)
    effort = Effort(runs=20, jobs=1)
    first = hunt(RIGHT, effort, tmp_path, first=100, told=lambda _: None)
    assert first.interrupted
    assert first.runs == 12, "the finished seeds of the interrupted batch count"
    tried.clear()
    again = hunt(RIGHT, effort, tmp_path, first=100, resume=True, told=lambda _: None)
    assert (again.runs, tried) == (20, list(range(112, 120)))


def test_a_mutant_is_tried_only_where_it_can_do_something_wrong() -> None:
    """Reads at a lease are one of several kinds. What a seed draws stays as it is if the mutant can fail there."""
    reads = {"vary": {"system.raft.reads": ["log", "read-index", "lease"]}}
    swarm = swarm_of_mapping(BASE | {"hunt": reads}, mutant="lease-without-margin")
    target = HuntTarget(swarm, "lease-without-margin", frozenset({"linearizable"}))
    anew = 0
    for seed in range(20):
        first, document = draw_document(swarm, seed, calm=False), drawn_for(target, seed)
        assert document["system"]["raft"]["reads"] == "lease"
        assert document["seed"] == seed
        anew += document != first
        assert (document == first) is (first["system"]["raft"]["reads"] == "lease")
    assert 0 < anew < 20


def test_what_the_right_code_breaks_too_is_no_find_and_is_told(monkeypatch: pytest.MonkeyPatch) -> None:
    document = draw_document(WRONG.swarm, 0)
    monkeypatch.setattr(targets, "draw_document", lambda *_, **__: {**document, "expect": ["elections <= 0"]})
    attempt = searching.try_seed(HuntTarget(WRONG.swarm, "half-is-majority", frozenset({"elections <= 0"})), 0)
    assert attempt.accuses_the_right
    assert not attempt.is_found


def test_a_seed_that_cant_be_tried_is_lost_and_the_hunt_goes_on(monkeypatch: pytest.MonkeyPatch) -> None:
    true_try = searching.try_seed

    def fails(target: HuntTarget, seed: int, unseen: tuple[str, ...] = (), **options: Any) -> Attempt:
        if seed == 3:
            raise RuntimeError("a bug of the hunt")
        return true_try(target, seed, unseen, **options)

    monkeypatch.setattr(searching, "try_seed", fails)
    monkeypatch.setattr(searching, "CHUNK", 2)
    progress = searched(RIGHT, Effort(runs=8, jobs=2))
    assert progress.done == 8
    assert [(one.seed, one.lost) for one in progress.lost] == [(2, "a bug of the hunt"), (3, "a bug of the hunt")]


def test_a_budget_ends_it() -> None:
    assert searched(RIGHT, Effort(runs=100_000, jobs=1, budget_s=0.2)).done < 1_000


def test_every_mutant_has_its_facts_and_its_judges() -> None:
    assert {system: set(facts) for system, facts in FACTS.items()} == {
        name: set(kinds) for name, kinds in MUTANTS.items()
    }
    for system, facts in FACTS.items():
        assert all(judges_of(system, name) for name in facts)


def test_an_unknown_mutant_is_told_which_there_are(tmp_path: Path) -> None:
    with pytest.raises(BadRequest, match="local-read"):
        read_target(CATALOG / "hunt-raft.yaml", mutant="local-reads")


def test_the_door_hunts_as_the_command_does(tmp_path: Path) -> None:
    import yaml

    import splitbrain

    file = tmp_path / "f.yaml"
    file.write_text(yaml.safe_dump(BASE))
    outcome = splitbrain.hunt(file, runs=4, jobs=1, store=tmp_path / "s")
    assert (outcome.runs, outcome.found) == (4, [])


def test_runs_that_are_cut_off_are_counted_and_nobody_is_accused_of_them(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(trial, "MOST_BULKS", 2)
    monkeypatch.setattr(trial, "WITHOUT_MUTANT", 1)
    outcome = hunt(RIGHT, Effort(runs=3, jobs=1), tmp_path, first=5, told=lambda _: None)
    assert (outcome.cut_off, outcome.found) == ([5, 6, 7], [])


@pytest.mark.slow
@pytest.mark.parametrize("name", ["hunt-raft", "hunt-dynamo"])
def test_hardly_any_run_of_the_right_code_is_cut_off(name: str) -> None:
    """A run that nobody judges finds nothing."""
    target = read_target(CATALOG / f"{name}.yaml")
    assert not searched(target, Effort(runs=12, jobs=1), Progress(first=300)).cut_off


@pytest.mark.slow
def test_a_wrong_protocol_of_the_users_own_is_found_as_the_documents_say(tmp_path: Path) -> None:
    """The example of docs/reference/searches.md."""

    text = (CATALOG.resolve().parents[1] / "docs/reference/searches.md").read_text()
    own = tmp_path / "mine.py"
    own.write_text(text.partition("```python\n# mine.py\n")[2].partition("```")[0])
    target = read_target(CATALOG / "hunt-raft.yaml", mutant=f"{own}:AnswersTooSoon")
    outcome = hunt(
        target, Effort(runs=40, until_found=True, jobs=1), tmp_path, first=0, shrink_runs=20, told=lambda _: None
    )
    (found,) = outcome.found
    assert "AnswersTooSoon" in Path(found.file).name
    left = Path(found.file).read_text()
    assert f"splitbrain replay {Path(found.file).name}\n" in left
    document = read_extended(Path(found.file)).plain()
    assert found.violation in try_document(document).violated
    del document["system"]["raft"]["mutant"]
    assert found.violation not in try_document(document).violated


@pytest.mark.parametrize("place", ["nowhere.py:X", "{own}:Nobody", "{own}:Mine"])
@pytest.mark.sampled(every=3)
def test_a_class_that_is_no_variant_of_the_system_is_refused(tmp_path: Path, place: str) -> None:
    own = tmp_path / "mine.py"
    own.write_text("class Mine: pass")
    with pytest.raises(BadRequest, match=r"no file|no class|not a subclass"):
        read_target(CATALOG / "hunt-raft.yaml", mutant=place.format(own=own))


def losing(seeds):
    """Outcomes in which the worker of these seeds is lost."""

    def outcomes(batches):
        for index, batch in enumerate(batches):
            yield index, OSError("gone") if set(batch.seeds) & seeds else searching.try_seeds(batch)

    return outcomes


@pytest.mark.sampled(every=4)
@pytest.mark.parametrize("until_found", [False, True])
@pytest.mark.parametrize("lost", [{0}, {8}, {16, 39}, {0, 24}])
def test_resuming_after_lost_seeds_gives_the_undisturbed_hunt(tmp_path, monkeypatch, lost, until_found):
    def try_seed(target, seed, unseen=(), **_):
        violated = {"raft-safety": "two leaders"} if seed % 10 == 9 else {}
        return Attempt(seed=seed, violated=violated, faults=seed, order={} if seed < 20 else None, is_cut_off=seed < 3)

    def hunted(store, resume=False):
        outcome = hunt(RIGHT, effort, store, first=0, resume=resume, told=lambda _: None)
        return outcome.found, outcome.cut_off, until_found or (outcome.runs, outcome.faults, outcome.lost)

    monkeypatch.setattr(searching, "try_seed", try_seed)
    monkeypatch.setattr(hunting, "keep", lambda _, attempt, **__: attempt.seed)
    monkeypatch.setattr(hunting, "_is_new_kind", lambda *_: False)
    effort = Effort(runs=40, jobs=1, until_found=until_found)
    with monkeypatch.context() as patch:
        patch.setattr(searching, "_in_this_process", losing(lost))
        hunted(tmp_path)
        hunted(tmp_path, resume=True)  # some are lost twice
    assert hunted(tmp_path, resume=True) == hunted(tmp_path / "undisturbed")
    assert hunted(tmp_path, resume=True)[0] == ([9] if until_found else [9, 29, 39])
