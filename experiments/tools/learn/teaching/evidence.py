"""Gets the failing run for a mystery, from an existing counterexample or from a new hunt."""

from collections.abc import Callable
from pathlib import Path

from splitbrain.actors.systems import SYSTEMS
from splitbrain.chaos.zoo import MUTANTS, is_own
from splitbrain.cluster.user_class import NoSuchClass, load_class
from splitbrain.experiments.define.spec.catalogue import CATALOG
from splitbrain.experiments.define.spec.load import read_extended
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.tools.learn.teaching.mystery import HUNTED
from splitbrain.experiments.tools.search.counterexample.shrink.paths import Document
from splitbrain.experiments.tools.search.hunt.attempt import Effort
from splitbrain.experiments.tools.search.hunt.hunting import hunt, read_target
from splitbrain.experiments.tools.search.hunt.progress import Progress

RUNS, SHRINK_RUNS = 1_000, 400


def failing_run_of(file: Path | None, mutant: str | None, store: Path, told: Callable[[str], None]) -> Document:
    """The document of a run that fails.

    Args:
        file: a counterexample, or with a mutant the experiment to hunt it with; None: the built-in one.

    Raises: BadRequest if the mutant is not found; splitbrain.experiments.define.spec.InvalidFile.
    """
    if mutant is not None:
        file = _hunt_counterexample(file or _experiment_for(mutant), mutant, store, told)
    assert file is not None, "the command asks for one of them"
    document: Document = read_extended(file).plain()
    return document


def _hunt_counterexample(file: Path, mutant: str, store: Path, told: Callable[[str], None]) -> Path:
    """Hunt the mutant, and return the path of the counterexample."""

    def now_and_then(progress: Progress) -> None:
        if progress.done % 50 == 0:
            told(f"{progress.done} of {RUNS:,} runs: no failure yet")

    told(f"looking for a run that fails with {mutant} and passes without it; with shrinking this takes a minute or two")
    effort = Effort(runs=RUNS, until_found=True)
    outcome = hunt(read_target(file, mutant=mutant), effort, store, first=0, shrink_runs=SHRINK_RUNS, told=now_and_then)
    if outcome.interrupted:
        raise KeyboardInterrupt
    if not outcome.found:
        longer = f"splitbrain hunt {file} --mutant {mutant} --until-found --runs {100 * RUNS}"
        raise BadRequest(f"{mutant} passed every check in {counted(outcome.runs, 'run')}; search longer: {longer}")
    return Path(outcome.found[0].file)


def _experiment_for(mutant: str) -> Path:
    """The hunt experiment of the mutant's system. Raises BadRequest if there is none."""
    try:
        kind = load_class(mutant) if is_own(mutant) else None
    except NoSuchClass as error:
        raise BadRequest(f"--mutant {mutant}: {error}") from error
    for system, name in HUNTED.items():
        if mutant in MUTANTS[system] or (kind is not None and issubclass(kind, SYSTEMS[system])):
            return CATALOG / name
    raise BadRequest(f"--mutant {mutant}: also give its system's experiment: splitbrain mystery FILE --mutant ...")
