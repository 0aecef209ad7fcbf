"""`splitbrain validate`: list all errors and warnings of an experiment file at once."""

import shlex
from collections import Counter
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

import click
import msgspec
from rich.console import Console

from splitbrain.experiments.define.plan import Plan, encode, timeline
from splitbrain.experiments.define.plan.real_servers import check_images
from splitbrain.experiments.define.plan.scenarios import table_estimate
from splitbrain.experiments.define.selection import Selection, as_options
from splitbrain.experiments.define.spec.load import read_extended, with_overrides
from splitbrain.experiments.define.spec.setting_text import duration_text
from splitbrain.experiments.define.spec.systems import short_name
from splitbrain.experiments.results.judge.untested import steps_left_out
from splitbrain.experiments.results.store.summary import untested_line
from splitbrain.experiments.run.request import Changes, load_changed, overrides
from splitbrain.experiments.text.lists import listed
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.views.terminal.output import Answer, answering, experiment_argument, text

PLANS_SHOWN = 4


@click.command
@experiment_argument
@click.option(
    "--plan", "show_plan", is_flag=True, help="Show the schedule as a timeline; with --json the resolved plan too."
)
@click.option(
    "--set", "sets", multiple=True, metavar="PATH=VALUE", help="Override one value of the file; may be repeated."
)
@click.option("--variant", multiple=True, help="Count and show the runs of this variant only; may be repeated.")
@click.option(
    "--scenario",
    multiple=True,
    metavar="NAME[@PLACE]",
    help="Count and show the runs of this scenario only; may be repeated.",
)
@answering
def validate(
    file: Path, show_plan: bool, sets: tuple[str, ...] = (), variant: Selection = None, *, scenario: Selection = None
) -> Answer:
    """Check an experiment file, and list all its mistakes, each as `file:line: path: message`.

    Warnings point out what is allowed but likely unintended. --plan shows what would run.

    \b
    splitbrain validate split-brain --plan
    """
    changes = Changes(sets=sets, variant=variant, scenario=scenario)
    values = overrides(changes)
    spec, plans = load_changed(file, changes)
    check_images(plans)
    if any(point.file.hunt.vary for point in spec.points):
        from splitbrain.experiments.tools.search.hunt.swarm import swarm_of  # lazy: few files are for hunts

        swarm_of(file, values)  # validates each value that a hunt may draw
    if any(point.file.size for point in spec.points):
        from splitbrain.experiments.tools.capacity.size.section import (
            section_of,  # lazy: the units library is slow to import
        )

        section_of(with_overrides(read_extended(file), values))
    warnings = list(spec.warnings)
    untested = steps_left_out(plans)
    options = [word for item in sets for word in ("--set", item)] + as_options("--variant", variant)
    options += as_options("--scenario", scenario)

    def view(out: Console) -> None:
        for warning in warnings:
            out.print(f"{text(warning)} (warning)", soft_wrap=True)
        out.print(f"{file}: valid; {len(plans)} {'run' if len(plans) == 1 else 'runs'}", soft_wrap=True)
        if estimate := table_estimate(plans):
            out.print(estimate, soft_wrap=True)
        if untested and not show_plan:
            out.print(f"{untested_line(untested)} (--plan says why)", soft_wrap=True)
        if show_plan:
            _print_plans(out, _different(plans), file, options)

    document: dict[str, Any] = {
        "valid": True,
        "problems": [],
        "warnings": msgspec.to_builtins(warnings),
        "runs": len(plans),
    }
    if untested:
        document["untested"] = list(untested)
    if show_plan:
        document["plans"] = msgspec.to_builtins(plans)
        document["timelines"] = [[bar._asdict() for bar in timeline.bars(plan)] for plan in _different(plans)]
    return Answer(document, view)


def _print_plans(out: Console, plans: Sequence[Plan], file: Path, options: Sequence[str]) -> None:
    """Print the first few plans, and name the others."""
    for plan in plans[:PLANS_SHOWN]:
        print_plan(out, plan, file, options)
    if others := [plan.title for plan in plans[PLANS_SHOWN:]]:
        names = listed(others, most=PLANS_SHOWN)
        out.print(
            f"\n{len(others):,} more not shown: {names}; choose with --variant, --scenario or --set", soft_wrap=True
        )


def print_plan(out: Console, plan: Plan, file: Path, options: Sequence[str] = ()) -> None:
    """Print what a plan will do: its title, and its schedule as a timeline."""
    out.print()
    out.print(f"{plan.title}: {_servers(plan)}, {duration_text(plan.duration_ns)}", style="bold", soft_wrap=True)
    for line in _election_timeouts(plan):
        out.print(line, soft_wrap=True)
    for line in timeline.lines(plan) if plan.chaos else ("no faults are scheduled",):
        out.print(line, soft_wrap=True)
    if plan.final is not None:
        wait, timeout = duration_text(plan.final.wait_ns), duration_text(plan.final.timeout_ns)
        out.print(f"then the final phase: heal, wait {wait}, read for at most {timeout}", soft_wrap=True)
    out.print(
        f"all its settings: splitbrain validate {shlex.join([str(file), *options])} --plan --json", soft_wrap=True
    )


def _servers(plan: Plan) -> str:
    """How many servers there are, where, and what runs on them."""
    systems = ", ".join(f"{counted(part.servers, 'server')} with {short_name(part.system.name)}" for part in plan.parts)
    regions = Counter(plan.cluster.regions)
    where = ", ".join(f"{count} in {region}" for region, count in regions.items())
    return f"{systems} ({where})" if len(regions) > 1 else systems


def _election_timeouts(plan: Plan) -> Iterator[str]:
    """A line for each Raft's timeout, since a file need not write it."""
    for part in plan.parts:
        settings = part.system.settings
        for values in (settings, *(inner for inner in settings.values() if isinstance(inner, dict))):
            if "early_election" in values and part.servers > 1:
                of_service = f" of {part.name}" if plan.services else ""
                yield f"election timeout{of_service}: {'..'.join(map(duration_text, values['election_timeout_ns']))}"


def _different(plans: list[Plan]) -> list[Plan]:
    """The plans that differ in more than their seed."""
    distinct: dict[bytes, Plan] = {}
    for plan in plans:
        distinct.setdefault(encode(msgspec.structs.replace(plan, seed=0, place=0)), plan)
    return list(distinct.values())
