"""The plans behind the entries of the index. One is read for all runs with the same settings."""

from collections.abc import Collection, Iterable, Sequence
from contextlib import suppress
from pathlib import Path

from splitbrain.experiments.results.store.errors import StoreError
from splitbrain.experiments.results.store.folder import StoredRun, read_run
from splitbrain.experiments.results.store.index import Entry
from splitbrain.experiments.text.near_words import did_you_mean

MOST_UNLISTED = 100  # combinations of settings; each costs the reading of a plan


class ListedPlans:
    """Opens runs on demand. One that was removed or damaged since it was listed has no plan and no settings."""

    def __init__(self, store: Path) -> None:
        self.store = store
        self._runs: dict[tuple[str, ...], StoredRun] = {}
        self._settings: dict[Path, dict[str, str]] = {}

    def run_like(self, entry: Entry) -> StoredRun | None:
        """A run with the entry's settings and code, and any seed."""
        if entry.setup not in self._runs:
            with suppress(StoreError):
                self._runs[entry.setup] = read_run(self.store / entry.folder)
        return self._runs.get(entry.setup)

    def settings(self, entry: Entry) -> dict[str, str]:
        """The `setting_texts` of a run."""
        from splitbrain.experiments.define.plan.setting_texts import setting_texts  # lazy: it imports all faults

        if (run := self.run_like(entry)) is None:
            return {}
        if run.path not in self._settings:
            self._settings[run.path] = setting_texts(run.plan)
        return self._settings[run.path]


def with_peers(listed: Sequence[Entry], stored: Sequence[Entry]) -> list[Entry]:
    """Some runs, and the store's other runs of their experiments: of many, those with the newest settings.

    Args:
        stored: oldest first.
    """
    experiments = {entry.experiment for entry in listed}
    folders = {entry.folder for entry in listed}
    setups = {entry.setup for entry in listed}
    others = [entry for entry in stored if entry.experiment in experiments and entry.folder not in folders]
    unlisted = dict.fromkeys(entry.setup for entry in reversed(others) if entry.setup not in setups)
    setups.update(list(unlisted)[:MOST_UNLISTED])
    return [*listed, *(entry for entry in others if entry.setup in setups and not entry.problem)]


def paths_ending_in(name: str, paths: Iterable[str]) -> list[str]:
    """The settings that the end of a path names, such as `nodes`. Of several, only the shortest ones count.

    Those of the final phase count only if there is no other, since nobody means `final.timeout` by `timeout`.
    """
    matches = sorted({path for path in paths if f".{path}".endswith(f".{name}")})
    matches = [path for path in matches if not path.startswith("final.")] or matches
    depth = min((path.count(".") for path in matches), default=0)
    return [path for path in matches if path.count(".") == depth]


def no_such_name(name: str, columns: Collection[str], paths: Collection[str]) -> str:
    """The error for a name that is no column and no setting. It may be a part of a path, as views show it."""
    words = name.split(".")
    whole = [path for path in paths if path.endswith(f".{words[-1]}") and set(words) <= set(path.split("."))]
    hint = f"did you mean {' or '.join(whole[:3])}?" if whole else did_you_mean(name, (*columns, *paths))
    return f"no run has a column, metric or setting {name}; {hint}"
