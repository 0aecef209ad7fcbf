"""splitbrain's public interface: the command, and the functions for Python programs.

    import splitbrain
    runs = splitbrain.run("leader-election", seed=7)
    assert runs.ok, runs.verdicts()
    runs.history().aggregate("function, outcome, count(*)").show()

`run` also takes an experiment as a mapping, with the same keys as a file:

    splitbrain.run({"name": "t", "cluster": {"nodes": 3}, "system": "raft", "workload": "register", "duration": "5s"})

Other modules are imported only when a function needs them, so that `import splitbrain` is fast.
"""

from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any, NamedTuple

from splitbrain import old_names
from splitbrain.old_names import Shadowed, check_packages

if TYPE_CHECKING:
    import duckdb

    from splitbrain.experiments.checkers.verdict import Verdict
    from splitbrain.experiments.hunt.hunting import Outcome
    from splitbrain.experiments.judge import Judged
    from splitbrain.experiments.judge.claims import JudgedClaim
    from splitbrain.experiments.notebook.plots import Plot
    from splitbrain.experiments.recording import Recording
    from splitbrain.experiments.run.request import Wanted
    from splitbrain.experiments.store import StoredRun
    from splitbrain.experiments.store.summary import GroupExpected

__all__ = ["Run", "Runs", "Shadowed", "check_packages", "hunt", "load_run", "main", "run"]

old_names.install()


class Run(NamedTuple):
    """A recorded run."""

    stored: "StoredRun"

    def __repr__(self) -> str:
        plan, origin = self.stored.plan, self.stored.origin
        ended = "ok" if self.ok else "not ok" if self.stored.state == "complete" else self.stored.state
        return f"<run {origin.run}: {plan.title} on {plan.fabric}, seed {plan.seed}, {ended}>"

    @property
    def ok(self) -> bool:
        """Whether all checks and expectations held; False for a run that was cut off."""
        return self.stored.summary is not None and self.stored.summary.ok

    @property
    def metrics(self) -> dict[str, float]:
        """Name -> value; see docs/metrics.md."""
        return self.stored.summary.metrics if self.stored.summary else {}

    @property
    def verdicts(self) -> "dict[str, Verdict]":
        """Checker -> its verdict."""
        return self.stored.summary.verdicts if self.stored.summary else {}

    def recording(self) -> "Recording":
        """Operations, events and faults. Raises splitbrain.experiments.store.StoreError if they can't be read."""
        from splitbrain.experiments.run.kept_code import running_code_of
        from splitbrain.experiments.store import open_run
        from splitbrain.experiments.store.folder import trusted
        from splitbrain.experiments.store.recorded import recording_of

        stored = open_run(self.stored.path)  # it may have ended since
        if not self.stored.is_trusted:
            return recording_of(stored)
        with running_code_of(stored.path, say=lambda _: None):
            return recording_of(trusted(stored))

    def check(self) -> "Judged":
        """Judge the run again, as `splitbrain check` does: the result has `verdicts`, `metrics` and `ok`.

        Unless the run is trusted, a verdict that needs code of your own is the stored one, and is listed in `stored`.

        Raises: splitbrain.experiments.store.StoreError if the recording can't be read.
        """
        from splitbrain.experiments.run.kept_code import running_code_of
        from splitbrain.experiments.run.recheck import recheck
        from splitbrain.experiments.store.recorded import recording_of

        with running_code_of(self.stored.path if self.stored.is_trusted else None, say=lambda _: None):
            return recheck(self.stored, recording_of(self.stored))

    def history(self) -> "duckdb.DuckDBPyRelation":
        """One row per operation; `.df()` converts it to a pandas frame, `.arrow()` to an Arrow table."""
        return Runs([self], self.stored.origin.group, self.ok, ()).history()

    def plot(self, kind: str = "latency") -> "Plot":
        """A plot over the run's time, for a notebook: "latency", "throughput" or "roles".

        Raises: KeyError for any other kind, splitbrain.experiments.store.StoreError if the recording can't be read.
        """
        from splitbrain.experiments.notebook.plots import PLOTS

        return PLOTS[kind](self.recording())


class Runs(NamedTuple):
    """What `run` returns: the runs of one experiment, read from their folders."""

    runs: list[Run]
    group: str
    ok: bool  # all checks and expectations hold, in every run and for all together
    expect: "Sequence[GroupExpected]"  # the expectations on several runs together
    claims: "Sequence[JudgedClaim]" = ()  # statements of a text, each with the measured value

    def __repr__(self) -> str:
        good = sum(run.ok for run in self.runs)
        return f"<group {self.group}: {good} of {len(self.runs)} runs ok{'' if self.ok else ', not ok as a whole'}>"

    def history(self) -> "duckdb.DuckDBPyRelation":
        """One row per operation, from all runs."""
        return self._relation("history")

    def events(self) -> "duckdb.DuckDBPyRelation":
        """One row per event: roles, faults, commits, ... `fields` is JSON."""
        return self._relation("events")

    def seconds(self) -> "duckdb.DuckDBPyRelation":
        """Counts and percentiles by second, region and function."""
        return self._relation("metrics")

    def metrics(self) -> list[dict[str, Any]]:
        """One row per run: its variant, seed, parameters and all its metrics."""
        from splitbrain.experiments.notebook.frames import figures

        return figures([run.stored for run in self.runs])

    def verdicts(self) -> "list[dict[str, Verdict]]":
        """The checkers' verdicts on each run."""
        return [run.verdicts for run in self.runs]

    def plot(self, metric: str = "latency_p50_ms") -> "Plot":
        """A plot of one metric with a dot per run, grouped by variant and matrix point."""
        from splitbrain.experiments.notebook.plots import spread
        from splitbrain.experiments.plan import point_name

        groups: dict[str, list[float]] = {}
        for run in self.runs:
            values = groups.setdefault(point_name(run.stored.plan), [])
            values += [run.metrics[metric]] if metric in run.metrics else []
        return spread(metric, groups)

    def _relation(self, table: str) -> "duckdb.DuckDBPyRelation":
        from splitbrain.experiments.notebook.frames import relation

        return relation([run.stored for run in self.runs], table)


def main() -> None:
    """The command `splitbrain`."""
    from splitbrain.experiments.cli import main as command

    command()


def run(
    experiment: str | Path | Mapping[str, Any],
    *,
    fabric: str | None = None,
    seed: int | None = None,
    repeat: int | None = None,
    duration: str | None = None,
    variant: str | None = None,
    sets: Mapping[str, str] | None = None,
    store: str | Path = "runs",
    address: str | None = None,
    current_code: bool = False,
) -> Runs:
    """Run an experiment file, a plan, a recorded run again, or an experiment given as a mapping.

    Args:
        experiment: a path, or the name of a built-in experiment such as `leader-election`.
        sets: dotted path -> value as the file would write it.
        store: the folder that holds the runs.
        address: a running Ray cluster's; without it the Ray fabric starts one.
        current_code: for a recorded run: execute your Python files as they are now, not the copies that it kept.

    Raises:
        splitbrain.experiments.spec.InvalidFile, splitbrain.experiments.run.request.BadRequest: the request is
        wrong. splitbrain.cluster.fabric.FabricError: the fabric failed; the run's folder is kept. KeyboardInterrupt:
        after the interrupted run's folder was closed.
    """
    from splitbrain.experiments.run.kept_code import folder_of, running_code_of
    from splitbrain.experiments.run.request import Changes, plans_of, plans_of_mapping

    assigned = tuple(f"{path}={value}" for path, value in (sets or {}).items())
    changes = Changes(fabric=fabric, seed=seed, sets=assigned, repeat=repeat, duration=duration, variant=variant)
    if isinstance(experiment, Mapping):
        return _run_all(plans_of_mapping(experiment, changes), Path(store), address)
    with running_code_of(folder_of(experiment, Path(store)), current=current_code):
        return _run_all(plans_of(str(experiment), Path(store), changes), Path(store), address)


def _run_all(wanted: "Wanted", store: Path, address: str | None) -> Runs:
    """Run all plans that were asked for; the first that fails or is interrupted raises."""
    from splitbrain.cluster.fabric import FabricError, unwatched
    from splitbrain.experiments.judge import judge_group
    from splitbrain.experiments.judge.claims import judge_claims
    from splitbrain.experiments.run.batch import Batch, run_batch
    from splitbrain.experiments.run.execute import new_group
    from splitbrain.experiments.spec import InvalidFile
    from splitbrain.experiments.store import open_run
    from splitbrain.experiments.store.folder import trusted

    batch = Batch(plans=wanted.plans, store=store, group=new_group(), source=wanted.source, address=address)
    ended = {}
    for place, done in run_batch(batch, unwatched):
        if isinstance(done, InvalidFile):
            raise done
        if isinstance(done, Exception):
            raise FabricError(f"a run was lost: {done}")
        if done.summary.failed is not None:
            raise FabricError(done.summary.failed)
        if done.summary.interrupted:
            raise KeyboardInterrupt
        ended[place] = done
    finished = [ended[place] for place in sorted(ended)]
    together = [(done.plan, done.summary) for done in finished]
    expected, claims = judge_group(together), judge_claims(together)
    ok = all(done.summary.ok for done in finished) and all(line.holds is True for line in expected)
    ok = ok and all(claim.as_declared for claim in claims)
    return Runs([Run(trusted(open_run(done.path))) for done in finished], batch.group, ok, expected, claims)


def hunt(
    experiment: str | Path,
    *,
    runs: int = 1000,
    until_found: bool = False,
    seed: int = 0,
    mutant: str | None = None,
    sets: Mapping[str, str] | None = None,
    jobs: int | None = None,
    budget_s: float | None = None,
    store: str | Path = "runs",
    address: str | None = None,
    shrink_runs: int = 2000,
) -> "Outcome":
    """Search seeds and schedules of an experiment file for runs that violate a property; see docs/hunt.md.

    Args:
        seed: the first one.
        mutant: a wrong variant of the file's system, by its name in `splitbrain list mutants`.
        jobs: worker processes; by default one per core.
        shrink_runs: the maximum number of runs spent on shrinking a finding.

    Returns: the findings, each with its file, and the lines of `sometimes` that were never seen.
    Raises:
        splitbrain.experiments.spec.InvalidFile, splitbrain.experiments.run.request.BadRequest: the request is
        wrong. KeyboardInterrupt: after the findings so far are saved.
    """
    from splitbrain.experiments.hunt.hunting import hunt as search
    from splitbrain.experiments.hunt.hunting import quarry_of
    from splitbrain.experiments.hunt.search import Effort
    from splitbrain.experiments.run.kept_code import folder_of, running_code_of
    from splitbrain.experiments.spec.catalogue import experiment_file

    effort = Effort(runs=runs, until_found=until_found, budget_s=budget_s, jobs=jobs, address=address)
    with running_code_of(folder_of(experiment, Path(store))):
        quarry = quarry_of(experiment_file(Path(experiment)), sets=sets, mutant=mutant)
        outcome = search(quarry, effort, Path(store), first=seed, shrink_runs=shrink_runs, told=lambda _: None)
    if outcome.interrupted:
        raise KeyboardInterrupt
    return outcome


def load_run(name: str | Path, *, store: str | Path = "runs", trust: bool = False) -> Run:
    """A recorded run. Reading it executes none of the Python files that it names or holds.

    Args:
        name: a folder, an id, a unique prefix, `@last` or `@last~1`.
        trust: execute them after all: `check` then judges by your own model, and events are of your own classes.

    Raises: splitbrain.experiments.store.StoreError if there is no such run, or it can't be read.
    """
    from splitbrain.experiments.store import find_run
    from splitbrain.experiments.store.folder import trusted

    stored = find_run(Path(store), str(name))
    return Run(trusted(stored) if trust else stored)
