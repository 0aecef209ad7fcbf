"""Repeated runs of real servers in real time."""

import secrets

import splitbrain


def runs_of(experiment, folder, repeat):
    """New seeds each time, because no seed repeats a run of real servers anyway."""
    return splitbrain.run(experiment, seed=secrets.randbelow(1_000_000), repeat=repeat, store=folder / "runs").runs


def assert_at_most_one_seed_fails(experiment, folder, seeds):
    """Of a file with two variants or more. The last seed runs only if it decides the matter.

    With the 2 seeds of the normal size, one good seed is enough, which only shows that the file can be ok.
    The rate of 19 in 20 needs the 20 seeds of a search.
    """
    runs = runs_of(experiment, folder, seeds - 1)
    assert len(runs) >= 2 * (seeds - 1)
    failed = {run.stored.plan.seed for run in runs if not run.ok}
    assert len(failed) <= 1, f"these seeds failed: {failed}"
    if failed:
        assert all(run.ok for run in runs_of(experiment, folder, 1)), f"the last seed failed, and so did {failed}"
