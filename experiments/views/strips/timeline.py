"""Strips of characters over time: the faults, what users saw, and the leader.

The measured time of a run is divided into STEPS equal steps, and a strip has one character for each. Variants whose
faults come at the same times form a block, with one time axis and one set of strips for the faults.
"""

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from typing import TYPE_CHECKING, NamedTuple, TypeAlias

from splitbrain.experiments.results.harms.cells.user_names import short_region
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.store.timeline import STEPS, FaultSteps, LeaderSteps, Timeline
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.views.axes import round_width_ns
from splitbrain.experiments.views.strips.marks import FINE, IDLE, keys_of

if TYPE_CHECKING:
    from splitbrain.experiments.results.harms.series import ClassCounts
    from splitbrain.experiments.views.strips.users import UserStrips

RunSeries: TypeAlias = Mapping[str, "ClassCounts"]  # by the folder of each readable run, its requests in STEPS steps

TWO_LEADERS = "!"
MOST_ROWS = 24  # of all variants together; then a workload's best strips share a row
MOST_VARIANTS = 12
MOST_FAULTS = 5  # rows
MOST_AXIS_GAPS = 6  # between the times on the axis


class Strip(NamedTuple):
    """A line below the time axis."""

    variant: str  # only in the first line of the variants that have these strips
    label: str
    steps: str  # STEPS characters
    fault: str = ""  # the title of the fault that `steps` marks
    is_of_users: bool = False


class Strips(NamedTuple):
    """The strips of a run or a group."""

    lines: list[Strip]
    legend: list[str]  # its entries


class _Variant(NamedTuple):
    name: str
    regions: Sequence[str]  # of the servers
    timelines: Sequence[Timeline]  # of the runs that the strips show
    users: UserStrips
    caption: str  # which runs these are, if the variant has several


def strips_of(
    variants: Mapping[str, Sequence[Run]], series: RunSeries, *, has_leaders: bool = True, is_brief: bool = False
) -> Strips | None:
    """The strips of some runs by variant; None without timelines, or if there was no fault and no harm.

    Args:
        has_leaders: if not, a variant with users has a strip for its leaders only if its one run had two at once.
        is_brief: a variant with users gets one strip, for all of them.
    """
    failed_by_seed = _failed_by_seed(variants)
    drawable = []
    for name, runs in variants.items():
        if variant := _variant(name, runs, series, failed_by_seed=failed_by_seed):
            drawable.append(variant)
    if not any(map(_is_eventful, drawable)):
        return None
    shown = drawable[:MOST_VARIANTS]
    lines: list[Strip] = []
    for block in _by_schedule(shown):
        timelines = [timeline for variant in block for timeline in variant.timelines]
        lines.append(Strip("", "", _axis(timelines[0])))
        lines += _faults(timelines)
        names_by_strips: dict[tuple[Strip, ...], list[str]] = {}  # variants with equal strips are drawn once
        for variant in block:
            strips = _variant_strips(variant, MOST_ROWS // len(shown), has_leaders=has_leaders, is_brief=is_brief)
            names_by_strips.setdefault(strips, []).append(variant.name)
        for (first, *others), names in names_by_strips.items():
            name = ", ".join(names) if len(variants) > 1 else ""
            lines += [first._replace(variant=name), *others]
    return Strips(lines, _legend(shown, lines, left_out=len(variants) - len(shown)))


def _failed_by_seed(variants: Mapping[str, Sequence[Run]]) -> Counter[int]:
    """The failed requests of each seed, summed over the variants, so that all of them agree on the worst seed."""
    failed: Counter[int] = Counter()
    for runs in variants.values():
        for plan, summary in runs:
            if summary.impact:
                failed[plan.seed] += sum(harm.count for harm in summary.impact.harms if harm.kind == "failed")
    return failed


def _variant_strips(variant: _Variant, most_rows: int, *, has_leaders: bool, is_brief: bool) -> tuple[Strip, ...]:
    """The strips of a variant's users, then those of its leaders; or one blank strip that says why there are none."""
    user_lines = variant.users.together() if is_brief else variant.users.apart(most_rows)
    strips = [Strip("", label, marks, is_of_users=True) for label, marks in user_lines]
    if not user_lines or (has_leaders and not is_brief):
        strips += _leader_strips(variant)
    elif not is_brief and len(variant.timelines) == 1:
        strips += (strip for strip in _leader_strips(variant) if TWO_LEADERS in strip.steps)
    if not strips:
        reason = "no requests" if variant.users.is_readable else "no history"
        strips.append(Strip("", reason, " " * STEPS))
    return tuple(strips)


def _variant(
    name: str, runs: Sequence[Run], series: RunSeries, *, failed_by_seed: Mapping[int, int]
) -> _Variant | None:
    """What to draw of a variant; None if no run has a timeline.

    That is the median of all its runs if their faults come at the same times. Otherwise a median has no meaning, and
    it is the run of the worst seed.
    """
    plans, summaries, timelines = [], [], []
    worst_first = sorted(runs, key=lambda run: (-failed_by_seed[run.plan.seed], run.plan.seed))
    for plan, summary in worst_first:
        if summary.effects and summary.effects.timeline and summary.users:
            plans.append(plan)
            summaries.append(summary)
            timelines.append(summary.effects.timeline)
    if not timelines:
        return None
    from splitbrain.experiments.views.strips.users import UserStrips  # lazy: it imports numpy

    regions = plans[0].cluster.regions
    if not all(_is_same_schedule(timelines[0], other) for other in timelines):
        caption = f"seed {plans[0].seed} only, the worst"
        return _Variant(name, regions, timelines[:1], UserStrips(summaries[:1], series), caption)
    caption = _median_caption(len(timelines), len(runs))
    return _Variant(name, regions, timelines, UserStrips(summaries, series), caption)


def _median_caption(drawn_count: int, run_count: int) -> str:
    if run_count == 1:
        return ""
    if drawn_count < run_count:
        return f"median of {drawn_count} of {run_count} runs"
    return f"median of {run_count} runs"


def _is_eventful(variant: _Variant) -> bool:
    """Whether a variant had a fault, or a step in which its users were harmed."""
    has_harm = any(marks.strip(FINE + IDLE) for _, marks in variant.users.together())
    return has_harm or any(timeline.fault_count for timeline in variant.timelines)


def _by_schedule(variants: Sequence[_Variant]) -> list[list[_Variant]]:
    """The variants in blocks. Each joins the first variant that has the same faults at the same times."""
    blocks: dict[str, list[_Variant]] = {}
    for variant in variants:
        first = next(other for other in variants if _is_same_schedule(other.timelines[0], variant.timelines[0]))
        blocks.setdefault(first.name, []).append(variant)
    return list(blocks.values())


def _is_same_schedule(timeline: Timeline, other: Timeline) -> bool:
    """Whether two runs have the same faults at the same times. In real time they may be a step apart."""
    step_ns = (timeline.end_ns - timeline.begin_ns) / STEPS
    if abs(timeline.begin_ns - other.begin_ns) > step_ns or abs(timeline.end_ns - other.end_ns) > step_ns:
        return False
    return len(timeline.faults) == len(other.faults) and all(map(_is_same_fault, timeline.faults, other.faults))


def _is_same_fault(fault: FaultSteps, other: FaultSteps) -> bool:
    return fault.name == other.name and abs(fault.first - other.first) <= 1 and abs(fault.count - other.count) <= 1


def _axis(timeline: Timeline) -> str:
    """The time axis: `5 s       10 s      15 s`. Each time begins at its step; the last may end there instead."""
    length_ns = timeline.end_ns - timeline.begin_ns
    gap_ns = round_width_ns(length_ns, MOST_AXIS_GAPS)
    first_ns = (timeline.begin_ns + gap_ns - 1) // gap_ns * gap_ns  # rounded up to a multiple of the gap
    axis = ""
    for at_ns in range(first_ns, timeline.end_ns + 1, gap_ns):
        text = f"{at_ns / 1e9:,g} s"
        step = min(round((at_ns - timeline.begin_ns) * STEPS / length_ns), STEPS - len(text))
        if not axis or step > len(axis):  # a time that would touch the one before is left out
            axis = axis.ljust(step) + text
    return axis.ljust(STEPS)


def _faults(timelines: Sequence[Timeline]) -> Iterator[Strip]:
    """A line for each fault. Of many: one for all, and one for each of those that left most operations unanswered."""
    first = timelines[0]
    faults = list(zip(*(timeline.faults for timeline in timelines), strict=True))  # each fault as it was in every run
    if first.fault_count > MOST_FAULTS:
        yield Strip("", counted(first.fault_count, "fault"), first.any_fault.replace("0", " ").replace("1", "="))
        worst_first = sorted(faults, key=lambda in_runs: -sum(fault.unanswered for fault in in_runs))
        faults = sorted(worst_first[: MOST_FAULTS - 1], key=lambda in_runs: in_runs[0].first)
    for in_runs in faults:
        fault = in_runs[0]
        has_one_title = all(other.title == fault.title for other in in_runs)  # a title names the nodes that were hit
        yield Strip("", "", _bar(fault), fault=fault.title if has_one_title else fault.name)


def _bar(fault: FaultSteps) -> str:
    """The strip of a fault: `[====]` while it was active, or `|` if that was only one step."""
    bar = "|" if fault.count == 1 else f"[{'=' * (fault.count - 2)}]"
    return (" " * fault.first + bar).ljust(STEPS)


def _leader_strips(variant: _Variant) -> Iterator[Strip]:
    """The leaders of a single run, by service. Of several runs, the steps in which any service had two."""
    if len(variant.timelines) == 1:
        return _named_leaders(variant.timelines[0], variant.regions)
    return _two_leaders(variant.timelines)


def _named_leaders(timeline: Timeline, regions: Sequence[str]) -> Iterator[Strip]:
    """A strip for each service that had a leader: `n1 eu-------   n3 us------`."""
    lines: dict[str, str] = {}
    for steps in timeline.leaders:
        line = lines.get(steps.service, "")
        lines[steps.service] = line.ljust(steps.first) + _leader_text(steps, regions)
    for service, line in lines.items():
        label = f"leader of {service}" if len(lines) > 1 else "leader"
        yield Strip("", label, line.ljust(STEPS))


def _two_leaders(timelines: Sequence[Timeline]) -> Iterator[Strip]:
    """One strip that marks the steps in which any run had two leaders at once; none if there is no such step."""
    marked_steps: set[int] = set()
    run_count = 0
    for timeline in timelines:
        overlaps = [steps for steps in timeline.leaders if len(steps.regions) > 1]
        if overlaps:
            run_count += 1
        for steps in overlaps:
            marked_steps.update(range(steps.first, steps.first + steps.count))
    if marked_steps:
        marks = "".join(TWO_LEADERS if step in marked_steps else " " for step in range(STEPS))
        yield Strip("", f"leaders, {counted(run_count, 'run')}", marks)


def _leader_text(steps: LeaderSteps, regions: Sequence[str]) -> str:
    """The leaders' names, as far as they fit into their steps: `n1 eu-----`, `n1+n3!!!`.

    A single leader has its region too, if the servers are in several.
    """
    names = "+".join(steps.regions)
    longest_first = [names, ""]
    if len(steps.regions) == 1 and len(set(regions)) > 1:
        longest_first.insert(0, f"{names} {short_region(steps.regions[names], regions)}")
    fitting = next(text for text in longest_first if len(text) < steps.count)
    return fitting.ljust(steps.count, TWO_LEADERS if len(steps.regions) > 1 else "-")


def _legend(variants: Sequence[_Variant], lines: Sequence[Strip], *, left_out: int) -> list[str]:
    """What the marks in these lines mean, which runs they show, and how many variants they leave out."""
    marks = "".join(line.steps for line in lines if line.is_of_users)
    legend = keys_of(marks, {meaning for variant in variants for meaning in variant.users.meanings})
    if IDLE in marks:
        legend.append("blank: no requests")
    if any(TWO_LEADERS in line.steps for line in lines):
        legend.append(f"{TWO_LEADERS} two leaders")
    names_by_caption: dict[str, list[str]] = {}
    for variant in variants:
        names_by_caption.setdefault(variant.caption, []).append(variant.name)
    for caption, names in names_by_caption.items():
        if caption:
            legend.append(f"({', '.join(names)}: {caption})" if len(names_by_caption) > 1 else f"({caption})")
    if left_out:
        legend.append(f"({counted(left_out, 'variant')} left out)")
    return legend
