"""Who was harmed and when, a picture of the cluster at each moment, and what happened: `scene.js` draws them."""

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import groupby, pairwise
from math import ceil
from operator import attrgetter
from typing import Any

from splitbrain.cluster.topology import Topology
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.measure.recording.command_outcomes import command_ends_ns
from splitbrain.experiments.measure.recording.final_phase import before_final_wait
from splitbrain.experiments.measure.recording.in_groups import has_groups
from splitbrain.experiments.measure.recording.intervals import Intervals
from splitbrain.experiments.measure.recording.leadership import Belief, beliefs
from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.measure.users.table import Table
from splitbrain.experiments.results.overview.fault_words import fault_title
from splitbrain.experiments.results.store.source import Source
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.views.axes import round_width_ns
from splitbrain.experiments.views.report.charts import harm_keys, key_entry
from splitbrain.experiments.views.report.chronicle import chronicle, seconds_text
from splitbrain.experiments.views.report.cluster_picture import cluster_picture, sites_of
from splitbrain.experiments.views.report.fault_marks import marks
from splitbrain.experiments.views.report.harm_areas import areas_of
from splitbrain.experiments.views.report.harm_strips import Strips
from splitbrain.experiments.views.report.lanes import absences
from splitbrain.experiments.views.report.markup import Markup, h

FEWEST_BINS, BINS = 40, 120  # of a strip, before their length is rounded up
DUE_PER_BIN = 8  # with fewer operations, chance would leave many bins empty
EXACT = 200  # with more terms of leaders, or with groups, leaders are sampled at BINS times


def with_picture(run: dict[str, Any], plan: Plan) -> dict[str, Any]:
    """Add the cluster's picture to the result of `scene_with`."""
    return run | {"picture": cluster_picture(plan)}


def with_strips(run: dict[str, Any], strips: Strips) -> dict[str, Any]:
    """Add the strips to the result of `scene_with`."""
    begin_ns, end_ns, step_ns = (round(time_s * 1e9) for time_s in (*run["span"], run["bin"]))
    by_title = strips.shares(begin_ns, step_ns, max(1, ceil((end_ns - begin_ns) / step_ns)))
    return run | {
        "strips": [(title, areas_of(shares)) for title, shares in by_title.items()],
        "hasGaps": not all(shares.has_requests.all() for shares in by_title.values()),
    }


def scene_with(source: Source, table: Table) -> dict[str, Any]:
    """One run's data for `scene`, without its picture and its strips. Times are in seconds."""
    run = before_final_wait(source.recording)
    sites = sites_of(run.topology)
    start_ns = min([run.warm_up_ns, *(fault.injected_ns for fault in run.faults)])
    whole = Span(start_ns if start_ns < run.asked_until_ns else 0, max(1, run.asked_until_ns))
    due = min((table.cell(pool.groups, [whole]).requests for pool in table.pools), default=0)
    bins = _bins(whole, min(BINS, max(FEWEST_BINS, due // DUE_PER_BIN)))
    lines = chronicle(run)
    ends_ns = command_ends_ns(run)
    return {
        "seed": source.plan.seed,
        "span": _seconds(*whole),
        "bin": (bins[0].end_ns - bins[0].begin_ns) / 1e9,
        "faults": [
            {
                "span": _seconds(fault.injected_ns, ends_ns.get(fault.number, run.fault_end_ns(fault))),
                "title": fault_title(fault, run),
                **marks(fault, run.topology, sites),
            }
            for fault in run.faults
        ],
        "absences": [[*_seconds(start, end), node, state] for node, state, start, end in absences(run)],
        **_leaders(run, Span(0, whole.end_ns)),
        "lines": [[*_seconds(line.at_ns), seconds_text(line.at_ns), *line[1:]] for line in lines],
    }


def scene(variants: Mapping[str, Sequence[dict[str, Any]]]) -> tuple[Markup, dict[str, Any]]:
    """The frame that the script draws into, and the data block that the page must hold.

    Args:
        variants: for each, the data of its runs. The first seed of the first variant is shown at first.
    """
    runs = [run for of_variant in variants.values() for run in of_variant]
    if not runs:
        return Markup(""), {}
    pictures = list(dict.fromkeys(run["picture"] for run in runs))
    data = [
        {"name": name, "runs": [run | {"picture": pictures.index(run["picture"])} for run in _by_seed(of_variant)]}
        for name, of_variant in variants.items()
        if of_variant
    ]
    figure = h("figure", h("div", pictures, data_part="pictures"), h("figcaption", data_part="moment"))
    stage = h("div", h("div", _head(runs), h("div", data_part="strips")), figure, cls="stage")
    return h("div", stage, h("div", data_part="lines"), cls="scene"), {"scene": data}


def _head(runs: Sequence[dict[str, Any]]) -> Markup:
    """The title, the legend, and a place for the controls."""
    keys = harm_keys({layer for run in runs for _, areas in run["strips"] for layer in areas})
    has_gaps = any(run["hasGaps"] for run in runs)
    legend = [*map(key_entry, keys), h("span", "gap: no operations", cls="key") if has_gaps else None]
    return h("div", h("h3", "Who was affected, and when"), legend, h("span", data_part="tools"), cls="top")


def _by_seed(runs: Iterable[dict[str, Any]]) -> Iterator[dict[str, Any]]:
    """The runs, each with a name for its seed that no other has: "seed 1", "seed 1, run 2"."""
    seen: Counter[int] = Counter()
    for run in runs:
        seen[run["seed"]] += 1
        yield run | {"seed": f"seed {run['seed']}" + (f", run {seen[run['seed']]}" if seen[run["seed"]] > 1 else "")}


def _seconds(*times_ns: int) -> list[float]:
    return [round(time_ns / 1e9, 6) for time_ns in times_ns]


def _bins(whole: Span, most: int) -> list[Span]:
    """Divide a span into bins of a round length; the last may be shorter."""
    length_ns = round_width_ns(whole.end_ns - whole.begin_ns, most, (10, 20, 25, 50))
    return [Span(*ends) for ends in pairwise([*range(*whole, length_ns), whole.end_ns])]


def _leaders(run: Recording, whole: Span) -> dict[str, Any]:
    """Returns: "leads": [from, to, server, how many groups or else 0]; "lanes": [title, [[from, to, text]]]."""
    topology, held, is_grouped = run.topology, beliefs(run.events, run.end_ns), has_groups(run)
    lanes, leads = [], []
    for service, servers in topology.services.items():
        own = [belief for belief in held if belief.node in servers]
        if is_grouped or len(own) > EXACT:
            spans, bars = _sampled(own, _bins(whole, BINS), topology, is_grouped=is_grouped)
        else:
            spans = [[*_seconds(belief.start_ns, belief.end_ns), belief.node, 0] for belief in own]
            bars = [[start, end, _leader_text(int(node), topology)] for start, end, node, _ in spans]
        leads += spans
        title = "leaders" if is_grouped else "leader"
        if own:
            lanes.append([f"{service} {title}" if len(topology.services) > 1 else title, bars])
    return {"leads": leads, "lanes": lanes}


def _sampled(
    held: Sequence[Belief], bins: Sequence[Span], topology: Topology, *, is_grouped: bool
) -> tuple[list[list[Any]], list[list[Any]]]:
    """The leads and the bars of a lane, from the leaders in the middle of each bin."""
    intervals = Intervals(held, attrgetter("start_ns", "end_ns"))
    present = [intervals.overlapping(sum(span) // 2, sum(span) // 2) for span in bins]
    counts = [Counter(belief.node for belief in leaders) for leaders in present]
    leads = [
        [start, end, node, groups if is_grouped else 0]
        for node in sorted({belief.node for belief in held})
        for start, end, groups in _merged(bins, [of_bin[node] for of_bin in counts])
    ]
    if not is_grouped:
        return leads, sorted([start, end, _leader_text(int(node), topology)] for start, end, node, _ in leads)
    led = _merged(bins, [len({belief.group for belief in leaders}) for leaders in present])
    return leads, [[start, end, f"{counted(groups, 'group')} with a leader"] for start, end, groups in led]


def _merged(bins: Sequence[Span], values: Sequence[int]) -> Iterator[tuple[float, float, int]]:
    """(from, to, value) for each stretch of bins with the same value, other than 0."""
    for value, indexes in groupby(range(len(bins)), key=values.__getitem__):
        stretch = [bins[index] for index in indexes]
        if value:
            start, end = _seconds(stretch[0].begin_ns, stretch[-1].end_ns)
            yield start, end, value


def _leader_text(node: int, topology: Topology) -> str:
    name = topology.name(node)
    return f"{topology.regions[node]} ({name})" if len(set(topology.regions)) > 1 else name
