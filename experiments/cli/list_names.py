"""What `list` calls its runs: by their experiment, and by what tells them from its other runs in the store."""

from collections.abc import Sequence
from typing import TYPE_CHECKING, NamedTuple

from splitbrain.experiments.define.plan.scenarios import design_of, scenario_of
from splitbrain.experiments.define.plan.short_title import short_title
from splitbrain.experiments.results.store.folder import StoredRun
from splitbrain.experiments.results.store.index import Entry
from splitbrain.experiments.results.store.listed_plans import ListedPlans, with_peers

if TYPE_CHECKING:
    from splitbrain.experiments.compare.sides.setups import Setup


class RunNames(NamedTuple):
    """The names of some runs."""

    titles: list[str]  # of each run: `failover fsync=10ms`
    usual: dict[str, Sequence[str]]  # by experiment, the values that its titles leave out


def name_runs(
    runs: Sequence[Entry], plans: ListedPlans, *, beside: Sequence[str] = (), stored: Sequence[Entry] = ()
) -> RunNames:
    """Name some runs. If those of an experiment differ only in their seed, no plan is read.

    Args:
        beside: the paths of the settings that have their own columns, and so stand in no name.
        stored: all runs of the store, so that a name means the same under every filter.
    """
    experiments: dict[str, dict[tuple[str, ...], Entry]] = {}
    for entry in sorted(with_peers(runs, stored), key=lambda entry: entry.created_ns):
        experiments.setdefault(entry.experiment, {})[entry.setup] = entry
    titles, usual = {}, {}
    for experiment, by_setup in experiments.items():
        for setup, entry in by_setup.items():
            titles[setup] = short_title(experiment, entry.variant, entry.matrix)
        if len(by_setup) > 1:
            opened = {setup: run for setup, entry in by_setup.items() if (run := plans.run_like(entry))}
            if opened:
                texts, usual[experiment] = _names(list(opened.values()), beside)
                titles.update(zip(opened, texts, strict=True))
    return RunNames([titles[entry.setup] for entry in runs], {name: words for name, words in usual.items() if words})


def _names(runs: Sequence[StoredRun], beside: Sequence[str]) -> tuple[list[str], Sequence[str]]:
    """A whole title for each of some runs of one experiment, and the values that these leave out."""
    # lazy: these take longer than most lists
    from splitbrain.experiments.compare.designs.setting_notes import unsaid_words
    from splitbrain.experiments.compare.sides.titles import name_designs

    setups = _setups(runs)
    distinct = {_identity(setup): setup for setup in setups}
    names = name_designs([{"": setup} for setup in distinct.values()])
    places = {identity: place for place, identity in enumerate(distinct)}
    in_column = {word for setting in names.settings if setting.path in beside for word in setting.words}
    unsaid = unsaid_words([" ".join(words) for words in names.words], names.settings, names.usual)
    titles = []
    for run, setup in zip(runs, setups, strict=True):
        place, scenario = places[_identity(setup)], scenario_of(run.plan)
        label = names.labels[place]
        variant = "" if label.startswith(setup.variant) else setup.variant
        settings = [word for word in (*names.words[place], *unsaid[place]) if word not in in_column]
        words = [setup.experiment, variant, label, *settings]
        if scenario:
            words += scenario.point.values()
        titles.append(" ".join(filter(None, words)))
    return titles, [word for word in names.usual if word not in in_column]


def _setups(runs: Sequence[StoredRun]) -> list[Setup]:
    """The setup of each run's design. The scenarios of a design share one."""
    from splitbrain.experiments.compare.sides.setups import setup_of_design

    keys = [(run.origin.group, design_of(run.plan)) if scenario_of(run.plan) else run.path for run in runs]
    designs: dict[object, list[StoredRun]] = {}
    for key, run in zip(keys, runs, strict=True):
        designs.setdefault(key, []).append(run)
    setups = {}
    for design, members in designs.items():
        setup = setup_of_design(members)
        # A run stands for all with its settings, and other versions of splitbrain may have made those.
        details = {path: text for path, text in setup.details.items() if path.startswith("scenarios.")}
        setups[design] = setup._replace(details=details)
    return [setups[key] for key in keys]


def _identity(setup: Setup) -> tuple[object, ...]:
    return setup.variant, setup.fabric, *setup.settings.items(), *setup.details.items()
