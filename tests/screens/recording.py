"""Calls the command so that its screen and its JSON are the same on every machine, day and commit.

Ids and times are fixed at their source, before any line is wrapped or any column is measured. Hashes are masked
afterwards, by placeholders of the same width.
"""

import itertools
import json
import os
import re
import shlex
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from importlib import import_module
from pathlib import Path
from types import SimpleNamespace
from typing import Any
from unittest.mock import patch

from support.command import splitbrain

ENVIRONMENT = {"COLUMNS": "100", "TZ": "UTC"}
FORCING_COLOUR = ("FORCE_COLOR", "TTY_COMPATIBLE", "TTY_INTERACTIVE")
NEW_YEAR_2000_NS = 946_684_800 * 10**9
HASH = re.compile(r"\b(?:[0-9a-f]{16}){1,2}\b|(?<=\bs)[0-9a-f]{8}\b")
"""A run's digest, whole or halved, and a sweep's id.

They change with any byte of a message or a plan, even if no result does. `tests/released` watches the digests.
"""


def screen_of(command: str) -> str:
    """The command, what it prints, and its exit code."""
    said = splitbrain(*shlex.split(command))
    screen = f"$ splitbrain {command}\n{said.out}\n[exit code {said.code}]\n"
    if said.err:
        screen += f"\n[standard error]\n{said.err}"
    return masked(screen)


def document_of(command: str) -> dict[str, Any]:
    """The command, its exit code, and what it prints with `--json`."""
    said = splitbrain(*shlex.split(command), "--json")
    return {"command": f"splitbrain {command} --json", "exit_code": said.code, "output": json.loads(said.out)}


def masked(text: str) -> str:
    """The text without the working folder, and with a placeholder for each hash."""
    return HASH.sub(lambda found: "x" * len(found[0]), text.replace(f"{Path.cwd()}/", ""))


@contextmanager
def fixed_surroundings() -> Iterator[None]:
    """Fix the terminal, the number of cores, the clocks and the ids that commands see."""
    folder = import_module("splitbrain.experiments.results.store.folder")
    execute = import_module("splitbrain.experiments.run.execute")
    runs, groups = itertools.count(1), itertools.count(1)
    environment = {name: value for name, value in os.environ.items() if name not in FORCING_COLOUR} | ENVIRONMENT
    replacements = [
        patch.dict(os.environ, environment, clear=True),
        # With one core, all runs stay in this process, where these replacements hold, and they end in one order.
        patch("splitbrain.cluster.available_cores.cores_allowed", lambda: 1),
        # No real time passes: wall times are 0, no progress line is due, and no checker gives up on a busy machine.
        _replaced_clock("monotonic", lambda: 0.0),
        # The date stands still too, but for the microseconds that order the runs.
        _replaced_clock("time_ns", itertools.count(NEW_YEAR_2000_NS, 1000).__next__),
        patch.object(folder, "new_id", lambda: f"aa{next(runs):06}"),
        patch.object(execute, "secrets", SimpleNamespace(token_hex=lambda _: f"bb{next(groups):06}")),
    ]
    with ExitStack() as stack:
        stack.callback(time.tzset)
        for replacement in replacements:
            stack.enter_context(replacement)
        time.tzset()
        yield


@contextmanager
def _replaced_clock(name: str, fake: Callable[[], float]) -> Iterator[None]:
    """Replace a function of `time`. A module that is first imported meanwhile may keep it, so it turns real later."""
    real, current = getattr(time, name), fake
    try:
        with patch.object(time, name, lambda: current()):
            yield
    finally:
        current = real
