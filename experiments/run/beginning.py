"""Begins the group of a `run`: names it, and records its input files."""

from collections.abc import Iterator, Sequence
from contextlib import contextmanager, nullcontext, suppress
from pathlib import Path
from typing import NamedTuple

from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.scenarios import scenario_of
from splitbrain.experiments.define.plan.user_classes import has_user_code
from splitbrain.experiments.results.store import StoreError
from splitbrain.experiments.run.execute import Finished, new_group
from splitbrain.experiments.run.request import RunRequest


class Begun(NamedTuple):
    """A group whose missing runs can be made now."""

    group: str
    finished: dict[int, Finished]  # by their plan's index
    notes: tuple[str, ...] = ()


def is_table(plans: Sequence[Plan]) -> bool:
    """Whether the plans are a table of scenarios, which may reuse runs. A single plan may be a replay."""
    return len(plans) > 1 and any(map(scenario_of, plans))


@contextmanager
def begin_group(request: RunRequest, store: Path, *, may_continue: bool = True) -> Iterator[Begun]:
    """A new group, unless the latest table of this size was interrupted, and its runs stand. Raises StoreError."""
    new, plans = Begun(new_group(), {}), request.plans
    if not (is_table(plans) or any(map(has_user_code, plans))):
        yield new
        return
    from splitbrain.experiments.results.store.groups import holding_group  # lazy: likewise
    from splitbrain.experiments.results.store.inputs import inputs_of_plans, keep_inputs  # lazy: likewise
    from splitbrain.experiments.run.resuming import continued  # lazy: a plain run needs none of these

    inputs = inputs_of_plans(plans, request.folders, store)

    def choose(running: set[str]) -> Begun:
        with suppress(StoreError, OSError):  # a damaged group is not continued
            if may_continue:
                return continued(new, plans, store, inputs=inputs, running=running)
        return new

    with holding_group(store, choose) if is_table(plans) else nullcontext(new) as begun:
        keep_inputs(store, begun.group, inputs)
        yield begun
