"""The texts around the table that all views share."""

from splitbrain.experiments.harms.words import length_text
from splitbrain.experiments.overview.heads import first_leaders, head
from splitbrain.experiments.plurals import counted
from splitbrain.experiments.store.what_ran import what_ran, what_ran_in_short
from splitbrain.experiments.survival.names import as_design
from splitbrain.experiments.survival.table import Survival


def size_text(table: Survival) -> str:
    """`seed 1; 4 designs under 9 failures`."""
    seeds = {plan.seed for plan, _ in table.runs}
    designs = f"{len(table.designs)} designs under " * (len(table.designs) > 1)
    seed = (
        f"seed {min(seeds)}"
        if len(seeds) == 1
        else f"{'worse' if len(seeds) == 2 else 'typical'} of {len(seeds):,} seeds"
    )
    return f"{seed}; {designs}{counted(len(table.failures), 'failure')}"


def facts(table: Survival, width: int | None = None) -> list[str]:
    """The servers, the users and the timeout of the designs, and how long most faults last; in short for a width."""
    designs = [(as_design(plan), None) for plan, _ in table.runs]
    lines = what_ran(designs) if width is None else what_ran_in_short(designs, width - len("; most faults last 10 s"))
    faults = [fault for _, run in table.runs if run.effects for fault in run.effects.faults[:1]]
    lengths = [length_text((fault.healed_ns - fault.injected_ns) / 1e6) for fault in faults if fault.healed_ns]
    usual = max(lengths, key=lengths.count, default="")
    if lines and usual != length_text(0) and 2 * lengths.count(usual) > len(faults):
        lines[0] += f"; {'most ' * (lengths.count(usual) < len(faults))}faults last {usual}"
    return lines


def heads(table: Survival) -> list[str]:
    """The name of each design, with the region of its first leader if its servers are in several."""
    found = []
    for column, design in enumerate(table.designs):
        runs = next(place.runs for row in table.rows for place in row.cells[column].places)
        found.append(head(design, first_leaders(runs)))
    return found


def left_out(table: Survival) -> list[str]:
    return [f"left out: {'; '.join(table.without_row)}"] if table.without_row else []
