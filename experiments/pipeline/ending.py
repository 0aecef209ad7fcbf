"""Compares the designs of one group, for the end of its screen and for its JSON."""

from collections.abc import Callable, Sequence
from functools import cache, partial
from typing import TYPE_CHECKING, Any

from msgspec.structs import replace

from splitbrain.experiments.define.plan.scenarios import has_designs
from splitbrain.experiments.results.opening import open_run
from splitbrain.experiments.results.store import StoredRun, StoreError
from splitbrain.experiments.results.store.folder import origin_of
from splitbrain.experiments.run.execute import Finished
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.views.terminal.ending import NO_ENDING, Ending, NumberRows

if TYPE_CHECKING:  # a single design has no comparison, and `--json` no screen, so the functions import what they need
    from splitbrain.experiments.compare.comparison import Comparison
    from splitbrain.experiments.pipeline.decisions import Budgets
    from splitbrain.experiments.results.decision.decision import Decision


def ending_of(done: Sequence[Finished], metrics: Sequence[str] = ()) -> Ending:
    """Compare the designs of some runs, by `metrics` if there are any."""
    if not has_designs(run.plan for run in done):
        return NO_ENDING
    decision = _decision(done, "missed")
    compare = cache(partial(_compare, done, metrics))
    try:
        if of_two := _remembered_of_two(done, metrics, compare):
            return Ending(*of_two, decision=decision)
        comparison = compare()
    except (BadRequest, StoreError) as error:
        from splitbrain.experiments.compare.designs.of_group import no_verdict

        return Ending(no_verdict(error)["sentences"], decision=decision)
    from splitbrain.experiments.compare.designs.table import design_table
    from splitbrain.experiments.pipeline.designs import design_screen

    return Ending(screen=design_screen(design_table(comparison), decision), decision=decision)


def decision_document(done: Sequence[Finished]) -> dict[str, Any]:
    """The key `decision` of a group's JSON; empty if it has none."""
    decision = _decision(done, "all") if has_designs(run.plan for run in done) else None
    if decision is None:
        return {}
    from splitbrain.experiments.views.decision.document import decision_record

    return {"decision": decision_record(decision)}


def _decision(done: Sequence[Finished], budgets: Budgets) -> Decision | None:
    if not any(run.plan.expect or run.plan.group_expect for run in done):
        return None
    from splitbrain.experiments.pipeline.decisions import decision_of_group

    return decision_of_group([replace(_unopened(run), summary=run.summary) for run in done], budgets)


def _unopened(run: Finished) -> StoredRun:
    origin = origin_of(run.path)
    return StoredRun(path=run.path, plan=run.plan, origin=origin, state=run.summary.state, summary=None)


def verdict_document(done: Sequence[Finished], metrics: Sequence[str] = ()) -> dict[str, Any]:
    """The same comparison for the key `verdict` of the JSON; empty for a single design."""
    if not has_designs(run.plan for run in done):
        return {}
    from splitbrain.experiments.compare.designs.of_group import no_verdict
    from splitbrain.experiments.pipeline.documents import verdict_record

    try:
        comparison = _compare(done, metrics)
    except (BadRequest, StoreError) as error:
        return no_verdict(error)
    return verdict_record(comparison)


def _compare(done: Sequence[Finished], metrics: Sequence[str]) -> Comparison:
    """Raises BadRequest or StoreError."""
    from splitbrain.experiments.compare.designs.of_group import compare_designs

    return compare_designs([replace(open_run(run.path), plan=run.plan) for run in done], metrics)


def _remembered_of_two(
    done: Sequence[Finished], metrics: Sequence[str], compare: Callable[[], Comparison]
) -> tuple[list[str], NumberRows] | None:
    """The sentences and the numbers of two designs; None for more. If the store's cache has them, no run is opened."""
    from splitbrain.experiments.results.store.derived import remembered_of_runs
    from splitbrain.experiments.results.store.lost import lost_runs

    def of_two() -> tuple[list[str], NumberRows] | None:
        from splitbrain.experiments.compare.answer.verdict import verdict_sentences
        from splitbrain.experiments.compare.designs.table import has_design_table
        from splitbrain.experiments.views.designs.sides import number_rows

        comparison = compare()
        return None if has_design_table(comparison) else (verdict_sentences(comparison), number_rows(comparison))

    runs = list(map(_unopened, done))
    return remembered_of_runs(runs, ("ending", metrics, lost_runs(runs)), tuple[list[str], NumberRows] | None, of_two)
