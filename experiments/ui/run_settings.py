"""The settings of listed runs, and which of them differ. One plan is read for all runs with the same settings."""

from collections import Counter
from collections.abc import Iterable, Mapping, Sequence

from splitbrain.experiments.compare.parameters import NO_SETTINGS
from splitbrain.experiments.compare.parameters import parameters as parameters_of
from splitbrain.experiments.compare.words import value_text
from splitbrain.experiments.plan.plan import last_word
from splitbrain.experiments.plan.short_names import short_values
from splitbrain.experiments.spec.amounts import amount_of as amount_of  # released names of this module
from splitbrain.experiments.spec.amounts import natural_order as natural_order
from splitbrain.experiments.store import StoreError, open_run
from splitbrain.experiments.store.index import Entry
from splitbrain.experiments.ui.served import store

MAIN = ("system", "faults")  # these come before other settings that nobody chose
_by_hash: dict[str, dict[str, str]] = {"": {}}


def settings_of(entry: Entry) -> Mapping[str, str]:
    """A run's settings by their dotted paths, defaults included; none if it can't be read."""
    if entry.settings not in _by_hash:
        try:
            parameters = parameters_of(open_run(store() / entry.folder))
        except StoreError:
            return {}
        faults = {value for path, value in parameters.items() if path.startswith("chaos.") and path.endswith(".fault")}
        words = set(map(last_word, parameters))  # a file may write a path in another way than the plan
        axes = {path: short_values([value])[0] for path, value in entry.matrix.items() if last_word(path) not in words}
        values = axes | parameters | {"faults": sorted(faults) or "none"}
        _by_hash[entry.settings] = {path: value_text(path, values[path]) for path in values if path not in NO_SETTINGS}
    return _by_hash[entry.settings]


def distinct(entries: Iterable[Entry]) -> list[Entry]:
    """One readable run for each combination of settings."""
    return list({entry.settings: entry for entry in entries if entry.settings}.values())


def differing(entries: Sequence[Entry]) -> list[str]:
    """The settings with several values: first those that a sweep, a variant or `--set` chose, and rare ones last."""
    runs = [settings_of(entry) for entry in distinct(entries)]
    pairs = dict.fromkeys(pair for run in runs for pair in run.items())
    counts = Counter(path for path, _ in pairs)
    # A setting of one system says nothing about another, but a cluster without a setting differs from one with it.
    counts.update([path for path in counts if path.startswith("cluster.") and any(path not in run for run in runs)])
    swept = swept_among(counts, entries)
    chosen = set(map(last_word, {path for entry in entries for path in entry.params}))

    def rank(path: str) -> tuple[bool, ...]:
        word, is_rare = last_word(path), sum(path in run for run in runs) < len(runs) / 2
        return is_rare, path not in swept, word not in chosen, path not in MAIN, path.startswith("chaos.")

    return sorted((path for path, count in counts.items() if count > 1), key=rank)


def swept_among(paths: Iterable[str], entries: Sequence[Entry]) -> list[str]:
    """Those of some settings that a sweep or a matrix chose."""
    words = set(map(last_word, {path for entry in entries for path in entry.matrix}))
    return [path for path in paths if last_word(path) in words]


def short_names(paths: Sequence[str]) -> dict[str, str]:
    """For each setting its last word, or its whole path where that word would be ambiguous."""
    words = Counter(map(last_word, paths))
    return {
        path: path if words[last_word(path)] > 1 or path.startswith("chaos.") else last_word(path) for path in paths
    }
