"""`splitbrain maelstrom`: Maelstrom's command line. It makes an experiment, which is run or hunted like any other."""

import json
import sys
import traceback
from functools import wraps
from pathlib import Path
from typing import Any

import click

from splitbrain.cluster.failures import FabricError
from splitbrain.experiments.cli.run import run_all
from splitbrain.experiments.cli.tools import maelstrom_view
from splitbrain.experiments.cli.tools.maelstrom_options import maelstrom_options, options_of
from splitbrain.experiments.cli.tools.maelstrom_words import BAD_ARGUMENTS, MaelstromCommand, MaelstromGroup
from splitbrain.experiments.define.spec import InvalidFile, Problem
from splitbrain.experiments.pipeline.group_answer import name_stored_runs, naming_stored_runs
from splitbrain.experiments.results.store import StoreError
from splitbrain.experiments.results.store.recorded import load_recording
from splitbrain.experiments.run.execute import Finished, new_group
from splitbrain.experiments.run.request import Changes, plans_of_mapping
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.tools.maelstrom.experiment import Options, experiment_of
from splitbrain.experiments.tools.maelstrom.results import results_of
from splitbrain.experiments.tools.maelstrom.store import write_results
from splitbrain.experiments.tools.search.counterexample.finding import yaml_of
from splitbrain.experiments.views.terminal.output import (
    FABRIC_FAILED,
    OK,
    Answer,
    Command,
    answering,
    interrupt_on_signals,
    refusal,
    resource_error,
    store_option,
    warn,
)
from splitbrain.experiments.views.terminal.whole_number import WholeNumber

HARNESS_FAILED = 255
EXIT_CODES = {True: 0, False: 1, "unknown": 2}
OPTION_OF_KEY = {
    "command": "--bin",
    "clients": "--concurrency",
    "nodes": "--node-count",
    "duration": "--time-limit",
    "chaos": "--nemesis",
    "env": "--env",
    "inherited_variables": "--env",
    "date": "--date",
    **{key: f"--{key.replace('_', '-')}" for key in ("rate", "latency", "clock", "key_count", "max_txn_length")},
    "max_writes_per_key": "--max-writes-per-key",
}


@click.group(cls=MaelstromGroup)
def maelstrom() -> None:
    """Test a program that speaks Maelstrom's protocol, with Maelstrom's options.

    \b
    splitbrain new mine --program
    splitbrain maelstrom test -w broadcast --bin mine_broadcast.py --time-limit 20 --nemesis partition
    splitbrain maelstrom hunt -w broadcast --bin mine_broadcast.py -- --mistake

    Exits 0 if the result is valid, 1 if it is invalid, 2 if it is unknown, 254 for bad arguments, and 255 for an error
    of splitbrain or the machine. Each command takes --json.
    """


def with_exit_codes(command: Command) -> Command:
    """Decorator that turns errors into Maelstrom's exit codes."""

    @wraps(command)
    def body(**given: Any) -> Answer:
        try:
            return command(**given)
        except InvalidFile as error:
            messages = list(dict.fromkeys(map(_about_option, error.problems)))
            return refusal(messages, problems=error.problems, code=BAD_ARGUMENTS)
        except BadRequest as error:
            return refusal([str(error)], code=BAD_ARGUMENTS)
        except (FabricError, StoreError) as error:
            return refusal([str(error)], code=HARNESS_FAILED)
        except Exception as error:  # Python's exit code would be 1, which means invalid
            return refusal([resource_error(error) or traceback.format_exc()], code=HARNESS_FAILED)

    return body


def _about_option(problem: Problem) -> str:
    """A problem of the experiment, with the option that causes it."""
    keys = reversed(problem.path.replace("[", ".").split("."))
    place = next((OPTION_OF_KEY[key] for key in keys if key in OPTION_OF_KEY), problem.path)
    return f"{place}: {problem.message}" if place else problem.message


@maelstrom.command("test", cls=MaelstromCommand)
@maelstrom_options
@store_option
@answering
@with_exit_codes
def run_test(store: Path, **given: Any) -> Answer:
    """Run a program against a workload, and check the result.

    The results, the history and the servers' logs are written to store/latest. Jepsen's options for ssh are ignored.
    """
    options, group = options_of(given), new_group()
    interrupt_on_signals()
    tests = []
    for seed in range(given["seed"], given["seed"] + given["test_count"]):
        done = _run(options, seed, store, group)
        with naming_stored_runs(store, group):
            recording = done.recording or load_recording(done.path)
            results = results_of(options, done.summary, recording)
            folder = write_results(options.workload, results, recording, done.path)
            maelstrom_view.print_logs(done, recording, given)
        tests.append(maelstrom_view.TestRun(done.summary, results, folder))
        if results["valid?"] is not True:
            break
    plain = [json.loads(json.dumps(test.results)) for test in tests]  # --json can't encode EDN's keywords
    runs = [
        {**test.summary.contract(), "results": results, "store": str(test.folder)}
        for test, results in zip(tests, plain, strict=True)
    ]
    valid = plain[-1]["valid?"]
    return Answer({"valid": valid, "runs": runs}, lambda out: maelstrom_view.print_tests(out, tests), EXIT_CODES[valid])


def _run(options: Options, seed: int, store: Path, group: str) -> Finished:
    """Run the experiment of one seed to its end. Raises InvalidFile, FabricError or KeyboardInterrupt."""
    document = experiment_of(options, seed)
    request = plans_of_mapping(document, Changes())._replace(source=yaml_of(document).encode())
    finished = run_all(request, store, group=group, address=None, quiet=not sys.stderr.isatty())
    if finished and finished[0].summary.failed is not None:
        raise FabricError(finished[0].summary.failed)
    if not finished or finished[0].summary.interrupted:
        name_stored_runs(store, group)
        raise KeyboardInterrupt
    return finished[0]


@maelstrom.command("file", cls=MaelstromCommand)
@maelstrom_options
@answering
@with_exit_codes
def print_file(**given: Any) -> Answer:
    """Print the experiment that `test` runs with these options."""
    document = experiment_of(options_of(given), given["seed"])
    plans_of_mapping(document, Changes())
    if given["test_count"] > 1:
        warn("the file has the faults of the first seed; `splitbrain run --repeat` keeps their times")
    return Answer(document, lambda _: click.echo(yaml_of(document), nl=False), OK)


@maelstrom.command("hunt", cls=MaelstromCommand)
@maelstrom_options
@click.option("--budget", metavar="TIME", default="60s", show_default=True, help="Stop searching after this time.")
@click.option("--runs", type=WholeNumber(1), default=1000, show_default=True, help="Maximum runs, one per seed.")
@click.option("--orders", type=WholeNumber(0), help="Interleavings to try with each run; default: 1. 0 tries none.")
@click.option("--shrink", "shrink_runs", type=WholeNumber(0), help="The most runs to spend on shrinking a failure.")
@click.option("--jobs", type=WholeNumber(1), help="Processes; by default one per core.")
@store_option
@answering
@with_exit_codes
def run_hunt(store: Path, **given: Any) -> Answer:
    """Search for a run in which a program fails, and shrink it.

    Each run draws its clients, rate, length, latency and faults. The faults are partitions, unless --nemesis names
    others or none. With faults, each run is followed by interleavings: which message arrives next, and which timer
    fires.
    """
    from splitbrain.experiments.cli.tools.hunt import hunt_answer, seconds  # lazy: `test` needs no search
    from splitbrain.experiments.tools.search.hunt.attempt import Effort
    from splitbrain.experiments.tools.search.hunt.swarm import swarm_of_mapping, without_own_runs
    from splitbrain.experiments.tools.search.hunt.target import HuntTarget

    document = experiment_of(options_of(given), given["seed"])
    if given["nemesis"] is not None:
        document.setdefault("chaos", [])
    budget_s = seconds(given["budget"])
    effort = Effort(given["runs"], until_found=True, budget_s=budget_s, jobs=given["jobs"], orders=given["orders"])
    target = HuntTarget(without_own_runs(swarm_of_mapping(document)))
    answer = hunt_answer(target, effort, store, first=given["seed"], shrink_runs=given["shrink_runs"])
    if answer.code == FABRIC_FAILED and not answer.document["judged"]:
        return answer._replace(code=EXIT_CODES["unknown"])
    return answer._replace(code=HARNESS_FAILED) if answer.code == FABRIC_FAILED else answer
