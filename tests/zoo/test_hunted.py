"""The general experiments find wrong protocols, and never accuse the right ones."""

import pytest
from support.search import sized

from splitbrain.benchmarks.hunt import CATALOG, HUNTED, HuntResult, summed
from splitbrain.chaos.zoo import huntable
from splitbrain.experiments.tools.search.hunt.attempt import Effort
from splitbrain.experiments.tools.search.hunt.hunting import read_target
from splitbrain.experiments.tools.search.hunt.progress import Progress
from splitbrain.experiments.tools.search.hunt.search import search

EASY = [("raft", "half-is-majority"), ("raft", "commit-goes-back"), ("dynamo", "context-dropped")]
PATIENCE = 40  # runs
BESIDE = 15  # seeds of the right code
STARTS = sized(1, search=20)
LONG_PATIENCE = sized(200, search=20_000)
EASY_IN_OTHER_SYSTEMS = [
    ("bully", "rounds-forgotten"),
    ("gossip", "versions-reused"),
    ("multi-raft", "begins-with-less"),
    ("multi-raft", "one-snapshot-for-all"),
    ("multi-raft", "split-keeps-keys"),
    ("transactions", "uncommitted-read"),
]
ALL = [(system, name) for system in HUNTED for name in huntable(system)]  # some take minutes to find


def found_after(system: str, mutant: str, *, first: int, runs: int) -> int | None:
    """The number of the run that caught it."""
    progress = Progress(first=first)
    search(
        read_target(CATALOG / HUNTED[system], mutant=mutant),
        progress,
        Effort(runs=runs, until_found=True),
        lambda _: None,
    )
    assert not progress.accused, "the right code is condemned too"
    assert not progress.lost
    return progress.found[0].seed - first + 1 if progress.found else None


@pytest.mark.costly
@pytest.mark.parametrize(("system", "mutant"), EASY)
@pytest.mark.sampled(every=3)
def test_a_hunt_catches_it(system: str, mutant: str) -> None:
    assert found_after(system, mutant, first=11, runs=PATIENCE)


@pytest.mark.costly
@pytest.mark.parametrize("system", HUNTED)
@pytest.mark.sampled(every=4)
def test_the_right_code_is_never_accused(system: str) -> None:
    progress = Progress(first=23)
    search(read_target(CATALOG / HUNTED[system]), progress, Effort(runs=BESIDE), lambda _: None)
    assert progress.done == BESIDE
    assert not progress.found, progress.found
    assert not progress.lost


@pytest.mark.slow
@pytest.mark.timeout(sized(180, search=4 * 3600))
@pytest.mark.parametrize(("system", "mutant"), sized(EASY_IN_OTHER_SYSTEMS, search=ALL))
@pytest.mark.parametrize("start", range(STARTS))
def test_a_mutant_is_found_within_a_bounded_number_of_runs(system: str, mutant: str, start: int) -> None:
    """From seed 0, and in a search from 19 more starts."""
    assert found_after(system, mutant, first=start * LONG_PATIENCE, runs=LONG_PATIENCE)


def test_one_that_is_not_found_counts_as_endless() -> None:
    caught = [HuntResult(3, 1.0, True, 2), HuntResult(5, 1.0, True, 4), HuntResult(90, 8.0, False)]
    figures = summed(caught)
    assert (figures["mutants"], figures["found"]) == (3, 2)
    assert (figures["runs_to_find_median"], figures["runs_to_find_worst"]) == (5, float("inf"))
    assert (figures["faults_after_shrink_median"], figures["runs_s"]) == (3, 9.8)
