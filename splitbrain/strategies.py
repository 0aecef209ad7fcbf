"""Hypothesis strategies for clusters, fault schedules and whole experiments. They need the package `hypothesis`.

    @settings(deadline=None)
    @given(strategies.scenarios("pay.yaml", faults=["pause", "crash"], targets=["api"]))
    def test_no_double_charge(experiment):
        with splitbrain.simulate(experiment) as sim:
            assert sim.finish().ok

They draw plain mappings and lists, with the keys of a file. Every draw is valid.
"""

from collections.abc import Collection, Mapping
from copy import deepcopy
from pathlib import Path
from typing import Any

from splitbrain.actors.settings import MS
from splitbrain.chaos.faults import FAULTS
from splitbrain.chaos.schedule import MINORITY
from splitbrain.experiments.define.spec.restart_ends import without_restart_ends
from splitbrain.experiments.define.spec.setting_text import duration_text
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.tools.search.hunt.fault_choices import (
    AMOUNTS,
    Choice,
    FaultChoices,
    document_of,
    fault_choices,
)
from splitbrain.experiments.tools.search.hunt.fault_limits import clamped

try:
    from hypothesis import strategies as st
except ModuleNotFoundError as error:
    raise ModuleNotFoundError(
        "splitbrain.strategies needs Hypothesis: pip install hypothesis", name=error.name
    ) from None

# fmt: off
__all__ = [  # noqa: RUF022 - by topic; the comments are the headings of the reference
    # Strategies
    "scenarios", "schedules", "clusters",
]
# fmt: on

_MAX_SEED = (1 << 31) - 1
_MAX_ROUND_TRIP_MS = 200


def clusters(*, min_nodes: int = 1, max_nodes: int = 5, max_regions: int = 3) -> st.SearchStrategy[dict[str, Any]]:
    """Values of `cluster`: servers in regions r1, r2, ..., with round trips of 1 to 200 ms between regions.

    They shrink to `min_nodes` servers in one region. Raises BadRequest for bounds that leave no cluster.
    """
    _require_count("min_nodes", min_nodes, least=1)
    _require_count("max_nodes", max_nodes, least=min_nodes)
    _require_count("max_regions", max_regions, least=1)
    return _clusters(min_nodes, max_nodes, max_regions)


def schedules(
    experiment: str | Path | Mapping[str, Any],
    *,
    faults: Collection[str] | None = None,
    targets: Collection[str] | None = None,
    max_faults: int = 4,
    beyond_fault_model: bool = False,
    variant: str | None = None,
) -> st.SearchStrategy[list[dict[str, Any]]]:
    """Values of `chaos` for an experiment: faults that begin and end within its duration, in order of time.

    They shrink to fewer, earlier, shorter and weaker faults. A run skips a fault that would take down too many servers.

    Args:
        experiment: a file, the name of a built-in experiment, or a mapping.
        faults: the kinds to draw, such as ["crash", "partition"]. By default all that act on servers or their links;
            never an operator's steps or faults of the load.
        targets: servers, services (any one of their servers) or other targets, such as "leader"; by default any server.
        beyond_fault_model: also draw the kinds and strengths that a system does not claim to survive.
        variant: which one, if the experiment has several.

    Raises: InvalidFile for a mistake in the experiment; BadRequest for a fault or a target that can't be drawn there.
    """
    _require_count("max_faults", max_faults, least=0)
    document = document_of(experiment, variant)
    choices = fault_choices(document, faults, targets, beyond=beyond_fault_model)
    return _schedules(choices, max_faults, document)


def scenarios(
    experiment: str | Path | Mapping[str, Any],
    *,
    cluster: st.SearchStrategy[dict[str, Any]] | None = None,
    faults: Collection[str] | None = None,
    targets: Collection[str] | None = None,
    max_faults: int = 4,
    beyond_fault_model: bool = False,
    variant: str | None = None,
) -> st.SearchStrategy[dict[str, Any]]:
    """One run of an experiment, as a mapping for `run` or `simulate`, with a drawn `seed` and `chaos`.

    The other arguments and the errors are those of `schedules`. Expectations about variants or groups are left out.

    Args:
        cluster: a strategy such as `clusters(min_nodes=3)`, whose values replace the `cluster` of an experiment with
            one `system`. Faults and targets must then suit each of its clusters.
    """
    _require_count("max_faults", max_faults, least=0)
    document = document_of(experiment, variant)

    def runs_of(base: dict[str, Any]) -> st.SearchStrategy[dict[str, Any]]:
        chaos = _schedules(fault_choices(base, faults, targets, beyond=beyond_fault_model), max_faults, base)
        drawn = st.fixed_dictionaries({"chaos": chaos, "seed": st.integers(0, _MAX_SEED)})
        return drawn.map(lambda keys: deepcopy(base) | keys)

    if cluster is None:
        return runs_of(document)
    if not isinstance(cluster, st.SearchStrategy):
        raise BadRequest(f"cluster={cluster!r} is not a strategy; pass one such as clusters(min_nodes=3)")
    if document.get("services"):
        raise BadRequest("cluster= places the servers of one system, and services place their own; leave it out")
    return cluster.flatmap(lambda drawn: runs_of(document | {"cluster": drawn}))


@st.composite
def _clusters(draw: st.DrawFn, min_nodes: int, max_nodes: int, max_regions: int) -> dict[str, Any]:
    places = draw(st.lists(st.integers(1, max_regions), min_size=min_nodes, max_size=max_nodes))
    counts = {f"r{number}": places.count(place) for number, place in enumerate(sorted(set(places)), 1)}
    if len(counts) == 1:
        return {"nodes": len(places)}
    names, round_trips = list(counts), st.integers(1, _MAX_ROUND_TRIP_MS).map("{}ms".format)
    latency = {one: {other: draw(round_trips) for other in names[after:]} for after, one in enumerate(names[:-1], 1)}
    return {"regions": counts, "latency": latency}


def _schedules(
    choices: FaultChoices, max_faults: int, document: Mapping[str, Any]
) -> st.SearchStrategy[list[dict[str, Any]]]:
    def in_order(drawn: list[tuple[int, Choice, dict[str, Any]]]) -> list[dict[str, Any]]:
        steps, bounded = [], set()
        for _, choice, step in sorted(drawn, key=lambda timed: timed[0]):
            if choice.fault not in bounded:
                steps.append(_among_other_faults(step, choice.fault, document))
            if choice.bounds:  # two at once would add up to more than the bound
                bounded.add(choice.fault)
        return steps

    return st.lists(_timed_steps(choices), max_size=max_faults).map(in_order)


def _among_other_faults(step: dict[str, Any], fault: str, document: Mapping[str, Any]) -> dict[str, Any]:
    """A drawn step need not happen: its servers may be down already, or too many others may be."""
    if FAULTS[fault].takes_down and "max_affected" not in step and document.get("max_affected") is None:
        step = step | {"max_affected": MINORITY}
    drawn: dict[str, Any] = without_restart_ends(step)
    return drawn | {"allow_empty": True}


@st.composite
def _timed_steps(draw: st.DrawFn, choices: FaultChoices) -> tuple[int, Choice, dict[str, Any]]:
    """A step, after its time in ms and its choice."""
    fault = draw(st.sampled_from(list(choices.by_fault)))
    choice = draw(st.sampled_from(choices.by_fault[fault]))
    settings = deepcopy(choice.settings) | {key: draw(st.sampled_from(AMOUNTS[key])) for key in choice.amounts}
    # Hypothesis favours small numbers, so times are drawn as hundredths: else most faults would be over at once.
    duration_ms = choices.duration_ns // MS
    at_ms = duration_ms * draw(st.integers(0, 99)) // 100
    step: dict[str, Any] = {"at": duration_text(at_ms * MS), fault: settings}
    if not FAULTS[fault].is_momentary:
        step["for"] = duration_text(max(1, (duration_ms - at_ms) * draw(st.integers(1, 100)) // 100) * MS)
    return at_ms, choice, clamped(step | choice.step_keys, choice.bounds)


def _require_count(argument: str, value: object, *, least: int) -> None:
    if type(value) is not int or value < least:
        raise BadRequest(f"{argument}={value!r}: it must be a whole number, at least {least}")
