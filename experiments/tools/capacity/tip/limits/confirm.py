"""Confirms a breaking point on Ray: one run on each side of it, with real processes in real time."""

from collections.abc import Iterable
from pathlib import Path

from splitbrain.experiments.tools.capacity.tip.confirm import Confirmation, run_on_ray
from splitbrain.experiments.tools.capacity.tip.limits.breaking import LimitSearch
from splitbrain.experiments.tools.capacity.tip.limits.outcome import Limit
from splitbrain.experiments.tools.capacity.tip.limits.ranges import DOUBLING
from splitbrain.experiments.tools.capacity.tip.limits.runs import size_result


def confirm(search: LimitSearch, store: Path, *, design: int, limit: Limit) -> list[Confirmation]:
    """Run a design with its first seed at about half and twice its breaking point, which a busy machine shifts.

    If the simulator's result is unknown there, as when the fault outlasts the run, a closer size takes its place.

    Raises: FabricError, StoreError, KeyboardInterrupt.
    """
    simulated: dict[int, bool] = {}
    if limit.holding is not None:
        simulated |= _first_known(search, design, range(max(0, limit.holding + 1 - DOUBLING), limit.holding + 1))
    if limit.failing is not None:
        farthest = min(len(limit.sizes) - 1, limit.failing + DOUBLING)
        simulated |= _first_known(search, design, range(farthest, limit.failing - 1, -1))
    elif limit.holding is not None:
        simulated |= _first_known(search, design, [limit.holding])
    search.probes.finish()
    if not simulated:
        return []
    questions = [search.questions(design, index)[0] for index in simulated]
    runs = run_on_ray([question.plan for question in questions], store, search.file.folders)
    confirmations = []
    for index, question, ended in zip(simulated, questions, runs, strict=True):
        holds = size_result([ended.plan], [question.result_of(ended.summary)]).holds
        on_ray = None if holds == "unknown" else holds
        confirmations.append(Confirmation(limit.sizes[index], simulated[index], on_ray, str(ended.path)))
    return confirmations


def _first_known(search: LimitSearch, design: int, indexes: Iterable[int]) -> dict[int, bool]:
    """The first of these sizes at which the first seed has a result, and whether it holds; empty if there is none."""
    for index in indexes:
        question = search.questions(design, index)[0]
        answers = search.probes.answers({index: question})
        if (holds := size_result([question.plan], [answers[index]]).holds) != "unknown":
            return {index: holds}
    return {}
