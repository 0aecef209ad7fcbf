"""`splitbrain bench`: benchmarks of splitbrain itself on this machine."""

import sys
from importlib import import_module
from importlib.util import find_spec
from pathlib import Path
from typing import Any

import click
from rich.console import Console

from splitbrain.benchmarks import BENCHES, SCALES, SUBJECTS, WITH_BUDGET, WITH_PEERS
from splitbrain.benchmarks.failures import BenchmarkFailed
from splitbrain.experiments.cli.tools.hunt import seconds
from splitbrain.experiments.results.store.origin import machine
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.views.terminal.output import FABRIC_FAILED, Answer, answering, console, plain_table, refusal
from splitbrain.experiments.views.terminal.whole_number import WholeNumber


@click.command(epilog=f"NAME is one of {', '.join(f'{name} ({SUBJECTS[name]})' for name in BENCHES)}.")
@click.argument("name")
@click.option("--small", is_flag=True, help="Run at a small size, only to check that the benchmark works.")
@click.option("--scale", is_flag=True, help="Measure how the cost grows with size instead.")
@click.option("--peers", is_flag=True, help="Measure other implementations in the same run (raft, ray: PySyncObj).")
@click.option("--budget", metavar="TIME", help="The time limit, such as 9m. In `hunt`, all mutants share it.")
@click.option("--runs", type=WholeNumber(1), help="hunt: the most runs for each mutant, without a time limit.")
@click.option("--seed", type=WholeNumber(0), help="hunt: the first seed; 0 if not given.")
@click.option("--held-out", is_flag=True, help="blind: also score the held-out set, which must not be used for tuning.")
@click.option(
    "--baseline",
    metavar="FOLDER",
    type=click.Path(path_type=Path),
    help="commands, instructions: also measure the version in this folder, such as a checkout of a release.",
)
@answering
def bench(
    name: str,
    *,
    scale: bool,
    peers: bool,
    budget: str | None,
    runs: int | None,
    seed: int | None,
    small: bool = False,
    held_out: bool = False,
    baseline: Path | None = None,
) -> Answer:
    """Measure splitbrain itself on this machine; a ratio compares it with a baseline measured in the same run.

    \b
    splitbrain bench sim
    """
    if name not in BENCHES:
        raise BadRequest(f"no benchmark {name!r}; there are {', '.join(BENCHES)}")
    if scale and name not in SCALES:
        raise BadRequest(f"bench {name} has no --scale; {', '.join(SCALES)} has")
    stderr = console(sys.stderr)
    if peers and name not in WITH_PEERS:
        raise BadRequest(f"nothing is measured beside {name!r}; --peers goes with {', '.join(WITH_PEERS)}")
    if peers and find_spec(WITH_PEERS[name]) is None:
        raise BadRequest(f"{WITH_PEERS[name]} is not installed: in a checkout, pip install '.[bench]'")
    if budget is not None and name not in WITH_BUDGET:
        raise BadRequest(f"bench {name} has no time limit; --budget goes with {', '.join(WITH_BUDGET)}")
    hunt_options = {key: value for key, value in (("runs", runs), ("first", seed)) if value is not None}
    if hunt_options and name not in WITH_BUDGET:
        raise BadRequest(f"--runs and --seed go with bench hunt and bench blind, not with bench {name}")
    if runs is not None and budget is not None:
        raise BadRequest("--runs and --budget both set a limit; give only one of them")
    if held_out and name != "blind":
        raise BadRequest(f"--held-out goes with bench blind, not with bench {name}")
    if baseline is not None and name not in ("commands", "instructions"):
        raise BadRequest(f"--baseline goes with bench instructions and bench commands, not with bench {name}")
    module, _, function = (SCALES if scale else BENCHES)[name].partition(":")
    options: dict[str, Any] = {"peers": True} if peers else {**hunt_options}
    if budget is not None:
        options["budget_s"] = seconds(budget)
    if small:
        options["small"] = True
    if held_out:
        options["held_out"] = True
    if baseline is not None:
        options["baseline"] = baseline
    measure = getattr(import_module(module), function)
    try:
        results = measure(lambda line: stderr.print(str(line), soft_wrap=True), **options)
    except BenchmarkFailed as error:
        return refusal(f"bench {name} failed: {error}".splitlines(), code=FABRIC_FAILED)

    def view(out: Console) -> None:
        table = plain_table("metric", name, right=1)
        for metric, value in results.items():
            table.add_row(metric, f"{value:,.0f}" if abs(value) >= 1000 else f"{value:.4g}")
        out.print(table)
        if small:
            out.print("note: these figures are of the small size, whatever size their names give")

    return Answer({"bench": name, "small": small, "figures": results, "machine": machine()}, view)
