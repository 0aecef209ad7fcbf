"""What `show`, `report` and `compare` take without an argument."""

from pathlib import Path

from splitbrain.experiments.results.store import StoredRun, StoreError
from splitbrain.experiments.results.store.index import entries
from splitbrain.experiments.results.store.naming import groups_by_experiment, looked_in
from splitbrain.experiments.text.bad_request import BadRequest


def last_group(store: Path) -> str:
    """The name of the last group, or of the last run if that is in none. Raises StoreError if there is no run."""
    if not (stored := entries(store)):
        raise StoreError(f"there is no run in {looked_in(store)}; make some: {_command('run raft-vs-dynamo', store)}")
    return "@last-group" if stored[-1].group or stored[-1].problem else "@last"


def nothing_to_compare(store: Path, last: StoredRun) -> BadRequest:
    """The error for a last group with one variant, given one of its runs. It ends with a command that works."""
    experiment, own = last.plan.experiment, last.origin.group or last.origin.run
    problem = f"the last group, of {experiment}, has no variants to compare"
    if earlier := [group for group in groups_by_experiment(entries(store)).get(experiment, ()) if group != own]:
        command = _command(f"compare {earlier[-1]} {own}", store)
        return BadRequest(f"{problem}; compare it with the group before: {command}")
    return BadRequest(f"{problem}; add `variants:` to its file, or see it alone: {_command(f'show {own}', store)}")


def _command(arguments: str, store: Path) -> str:
    from splitbrain.experiments.views.terminal.group_view import store_option_of  # lazy: only for errors

    return f"splitbrain {arguments}{store_option_of(store)}"
