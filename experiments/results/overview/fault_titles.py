"""Says what each fault was, for tables that name faults by their labels."""

from collections.abc import Iterable

from splitbrain.experiments.results.store import Summary


def fault_titles(summaries: Iterable[Summary]) -> dict[str, str]:
    """By label, each fault's title and time: `n1 crashed at 20 s`. What differs between the runs is left out."""
    titles: dict[str, set[str]] = {}
    times: dict[str, set[str]] = {}
    for summary in summaries:
        effects = summary.effects
        if not effects:
            continue
        if effects.timeline:
            for steps in effects.timeline.faults:
                titles.setdefault(steps.label, set()).add(steps.title)
        for fault in effects.faults:
            times.setdefault(fault.label, set()).add(f"at {round(fault.injected_ns / 1e9, 1):,g} s")
    by_label = {}
    for label in times:
        same_in_all_runs: list[str] = []
        for texts in (titles.get(label, set()), times[label]):
            if len(texts) == 1:
                same_in_all_runs += texts
        if label and same_in_all_runs:
            by_label[label] = " ".join(same_in_all_runs)
    return by_label
