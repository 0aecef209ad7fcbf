"""Names the rows that a filter left by how they differ from the store's other runs of their experiments."""

from collections.abc import Sequence
from typing import NamedTuple

from splitbrain.experiments.compare.designs.setting_notes import unsaid_words
from splitbrain.experiments.compare.sides.setups import Setup
from splitbrain.experiments.compare.sides.titles import USUAL, name_designs
from splitbrain.experiments.results.store.index import Entry
from splitbrain.experiments.results.store.listed_plans import with_peers
from splitbrain.experiments.tools.ui.run_settings import designs_among, distinct
from splitbrain.experiments.tools.ui.served import served_entries


class StoreNames(NamedTuple):
    """What tells some runs from the others of their experiments."""

    words: dict[tuple[str, ...], str]  # by `Entry.setup`: `r=2 conflicts=lww`
    usual: list[str]  # the values that the words leave out, after the experiment's name if there are several
    has_unlisted: bool  # whether the store has other settings of these experiments


def store_names(listed: Sequence[Entry]) -> StoreNames:
    """It reads a plan for each combination of settings."""
    peers = distinct(sorted(with_peers(listed, served_entries()), key=lambda entry: entry.created_ns))
    found = StoreNames({}, [], has_unlisted=len(peers) > len(distinct(listed)))
    experiments = dict.fromkeys(entry.experiment for entry in peers)
    for experiment in experiments:
        setups: dict[tuple[str, ...], Setup] = {}
        for entry in peers:
            if entry.experiment == experiment and (designs := designs_among([entry])):
                (setups[entry.setup],) = designs.values()
        if not setups:
            continue
        different = list({repr(setup): setup for setup in setups.values()}.values())
        names = name_designs([{"": setup} for setup in different])
        unsaid = unsaid_words([" ".join(words) for words in names.words], names.settings, names.usual)
        for key, setup in setups.items():
            index = different.index(setup)
            found.words[key] = " ".join((*names.words[index], *unsaid[index])) or (USUAL if names.usual else "")
        if names.usual and len(experiments) > 1:
            found.usual.append(f"[{experiment}]")
        found.usual.extend(names.usual)
    return found
