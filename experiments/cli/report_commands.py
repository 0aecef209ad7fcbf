"""The command that shows the sides of a page in a terminal, also after further runs were made."""

import shlex
from collections.abc import Sequence
from pathlib import Path

from splitbrain.experiments.compare.sides.tagged import has_tag
from splitbrain.experiments.results.opening import find_runs
from splitbrain.experiments.results.store import StoredRun, StoreError
from splitbrain.experiments.results.store.filters import NO_FILTER, RunFilter, compared_entries
from splitbrain.experiments.results.store.lost import lacks_others
from splitbrain.experiments.results.store.naming import steps_back
from splitbrain.experiments.views.terminal.group_view import store_option_of

TITLE = "The same in a terminal"


def pinned(store: Path, name: str) -> str:
    """An id in place of a name that moves with the next run, such as @last or NAME~1. Raises StoreError."""
    return _pinned_among(find_runs(store, name), name)


def _pinned_among(runs: Sequence[StoredRun], name: str) -> str:
    first = runs[0]
    if has_tag(first, name) or not (name.startswith("@") or steps_back(name)[0] == first.plan.experiment):
        return name
    return first.origin.run if len(runs) == 1 and not lacks_others(first, name) else first.origin.group


def group_command(
    store: Path, name: str, runs: Sequence[StoredRun], metrics: Sequence[str], *, is_sorted: bool = False
) -> dict[str, str]:
    """The command for the page of one name, which stands for `runs`, under its title."""
    return _command(["compare" if metrics or is_sorted else "show", _pinned_among(runs, name)], store, metrics)


def compare_command(
    store: Path, names: Sequence[str], filters: RunFilter, *, baseline: str | None, metrics: Sequence[str]
) -> dict[str, str]:
    """The command for the page of `select_sides`, under its title. Filters become a list of the runs that match now."""
    words = ["compare"]
    if filters == NO_FILTER or len(names) > 1:
        words += [pinned(store, name) for name in names]
    if filters != NO_FILTER:
        ids = dict.fromkeys(
            f"'{entry.run}'" for of_name in compared_entries(store, filters, names) for entry in of_name
        )
        words += ["--where", f"run IN ({', '.join(ids)})"]
    if baseline is not None:
        words += ["--baseline", _pinned_baseline(store, baseline)]
    return _command(words, store, metrics)


def with_sort(commands: dict[str, str], sort: Sequence[str]) -> dict[str, str]:
    """The commands with these values of `--sort`."""
    options = "".join(f" --sort {_quoted(keys)}" for keys in sort)
    return {title: command + options for title, command in commands.items()}


def _pinned_baseline(store: Path, baseline: str) -> str:
    try:
        return pinned(store, baseline)
    except StoreError:  # it is the title of a side
        return baseline


def _command(words: Sequence[str], store: Path, metrics: Sequence[str]) -> dict[str, str]:
    options = [word for metric in metrics for word in ("--metric", metric)]
    return {TITLE: " ".join(map(_quoted, ("splitbrain", *words, *options))) + store_option_of(store)}


def _quoted(word: str) -> str:
    """Double quotes keep a list of ids readable, if the shell expands nothing in them."""
    is_plain = "'" in word and all(character.isalnum() or character in "'(), -" for character in word)
    return f'"{word}"' if is_plain else shlex.quote(word)
