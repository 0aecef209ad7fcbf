"""A tag as a side of a comparison. A tag collects runs for ever, but a baseline must be one version of the system."""

from collections import Counter
from collections.abc import Iterable, Sequence
from pathlib import Path
from typing import Any, TypeAlias

from splitbrain.experiments.compare.sides.pairing import NewestRuns, coordinates_of, runs_by
from splitbrain.experiments.compare.sides.parameters import parameters
from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.results.store.marks import read_marks
from splitbrain.experiments.results.store.naming import some
from splitbrain.experiments.results.store.other_releases import release_of
from splitbrain.experiments.results.store.user_code import kept_code
from splitbrain.experiments.text.plurals import counted

_Group: TypeAlias = list[StoredRun]
"""The runs that one command made."""


def has_tag(run: StoredRun, name: str) -> bool:
    return name in read_marks(run.path).tags


def newest(runs: Sequence[StoredRun], names: Iterable[str]) -> NewestRuns:
    """Leave out the runs that newer ones with the same tag supersede. Names that are not tags have no effect.

    Each experiment, fabric, variant and matrix point keeps its newest group. An older group can only add seeds to it,
    and only if its settings and its code are the same.
    """
    reasons: dict[Path, str] = {}
    for name in names:
        tagged = sorted((run for run in runs if has_tag(run, name)), key=lambda run: -run.origin.created_ns)
        for point_runs in runs_by(tagged, lambda run: frozenset(coordinates_of(run).items())).values():
            newest_group, *older_groups = runs_by(point_runs, lambda run: run.origin.group).values()
            if older_groups:
                reasons |= _superseded(newest_group, older_groups)
    counts = Counter(reasons.values())
    left_out = [f"{counted(count, 'older run')} {reason}" for reason, count in counts.items()]
    return NewestRuns([run for run in runs if run.path not in reasons], left_out)


def _superseded(newest_group: _Group, older_groups: Sequence[_Group]) -> dict[Path, str]:
    """The runs to leave out of one point's groups: by the folder of each, the reason."""
    current = _setup(newest_group[0])
    kept_digests = _digests(newest_group)
    reasons: dict[Path, str] = {}
    for group in older_groups:
        setup = _setup(group[0])
        digests = _digests(group)
        changed_paths = [path for path in current | setup if current.get(path) != setup.get(path)]
        repeated_seeds = digests.keys() & kept_digests.keys()
        if changed_paths:
            reasons |= {run.path: f"from before a change of {some(changed_paths)}" for run in group}
        elif any(digests[seed] != kept_digests[seed] for seed in repeated_seeds):
            # Something changed that no setup shows, such as a rebuilt program.
            reasons |= {run.path: "from a group whose seeds now give other results" for run in group}
        else:
            reasons |= {run.path: "whose seed was run again" for run in group if run.plan.seed in kept_digests}
            kept_digests |= digests
    return reasons


def _setup(run: StoredRun) -> dict[str, Any]:
    """What determines a run besides its seed, as far as its folder shows."""
    user_code = kept_code(run.path)
    texts = {source.text for source in (*user_code.files, *user_code.modules.values())} if user_code else None
    code = run.origin.commit, release_of(run), texts
    return parameters(run) | {"seed": None, "the code": code}


def _digests(runs: Iterable[StoredRun]) -> dict[int, str | None]:
    """The digests of the complete runs, by seed. Runs in real time have None."""
    return {run.plan.seed: run.summary.digest for run in runs if run.summary and run.state == "complete"}
