"""The plugin's options and ini keys, checked."""

import os
from collections.abc import Mapping
from pathlib import Path
from typing import NamedTuple

from splitbrain.cluster.fabric_table import FABRIC_TABLE
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.views.terminal.durations import option_ns
from splitbrain.experiments.views.terminal.output import STORE, STORE_VARIABLE


class Settings(NamedTuple):
    """What applies unless a test passes its own value. None: not given."""

    root: Path  # pytest's root directory
    cwd: Path  # where pytest was started, and so where the commands in a failure will be typed
    store: Path
    seed: int | None
    repeat: int | None
    runs: int | None
    budget_s: float | None
    shrink_runs: int | None
    fabric: str | None
    jobs: int | None


def settings_of(
    options: Mapping[str, str], ini: Mapping[str, str], *, root: Path, cwd: Path, is_worker: bool
) -> Settings:
    """Read the settings. An option overrides its ini key, and a budget among the options also the ini key of runs.

    Args:
        is_worker: whether this is a process of pytest-xdist. The other cores are taken then.

    Raises: BadRequest.
    """
    given = {name: text for name, text in ini.items() if name != "runs" or "budget" not in options} | dict(options)

    def place(name: str) -> str:
        return f"--splitbrain-{name}" if name in options else f"splitbrain_{name}"

    def number(name: str, least: int) -> int | None:
        text = given.get(name)
        if text is not None and not (text.isdecimal() and len(text) < 19 and int(text) >= least):
            raise BadRequest(f"{place(name)} {text}: write a whole number of at least {least}, with at most 18 digits")
        return None if text is None else int(text)

    if (fabric := given.get("fabric")) not in (None, *FABRIC_TABLE):
        raise BadRequest(f"{place('fabric')} {fabric}: there is no such fabric; there are {', '.join(FABRIC_TABLE)}")
    typed_store = options.get("store") or os.environ.get(STORE_VARIABLE)
    return Settings(
        root=root,
        cwd=cwd,
        store=cwd / typed_store if typed_store else root / ini.get("store", STORE),
        seed=number("seed", 0),
        repeat=number("repeat", 1),
        runs=number("runs", 1),
        budget_s=option_ns(place("budget"), given["budget"]) / 1e9 if "budget" in given else None,
        shrink_runs=number("shrink", 0),
        fabric=fabric,
        jobs=1 if is_worker else None,
    )
