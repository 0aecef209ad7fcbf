"""Lets the commands that need a schedule of faults take a finding that a hunt has turned into an order."""

import os
from contextlib import suppress
from pathlib import Path

import yaml

from splitbrain.experiments.define.revision import REVISION
from splitbrain.experiments.define.spec import InvalidFile
from splitbrain.experiments.define.spec.finding_header import header_of
from splitbrain.experiments.tools.search.counterexample.file import keep
from splitbrain.experiments.tools.search.counterexample.finding import made_absolute
from splitbrain.experiments.tools.search.counterexample.shrink import DoesNotFail
from splitbrain.experiments.tools.search.counterexample.shrink.still_fails import OutOfBudget
from splitbrain.experiments.tools.search.orders.counterexample import timed_path
from splitbrain.experiments.views.terminal.output import warn

SHRINK_RUNS = 200


def timed_run_of(target: str) -> str:
    """For a target that has an order: the file of the timed run that it was made of, or else the target."""
    if not os.path.isfile(timed := timed_path(Path(target))):
        return target
    warn(f"{target} holds an interleaving (`order`), so this uses the timed run that it came from, {timed}")
    # The command reports a file that is invalid or passes, and can use one that is not shrunk.
    with suppress(DoesNotFail, OutOfBudget, InvalidFile, OSError, UnicodeError, yaml.YAMLError):
        _shrink_once(timed)
    return str(timed)


def _shrink_once(path: Path) -> None:
    """The hunt has spent no time on this. Among its dozens of faults, no single one would be needed.

    A file of another revision stays as it is, because it records a run that today's emulator may not make.
    """
    text = path.read_text("utf-8")
    header, document = header_of(text), yaml.safe_load(text)
    if header is not None and not header.digest and header.revision == REVISION and isinstance(document, dict):
        warn(f"shrinking it first, in up to {SHRINK_RUNS} runs")
        keep(made_absolute(document, path.parent), path, violation=header.violation, budget_runs=SHRINK_RUNS)
