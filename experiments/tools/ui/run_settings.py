"""The settings of listed runs, and which of them differ. One plan is read for all runs with the same settings."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import NamedTuple

from splitbrain.experiments.compare.sides import setups
from splitbrain.experiments.compare.sides.parameters import NO_SETTINGS
from splitbrain.experiments.compare.sides.settings import LACKING, Designs, Setting, differing_settings
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.parameters import parameters_of
from splitbrain.experiments.define.plan.plan import last_word
from splitbrain.experiments.define.plan.scenarios import design_of
from splitbrain.experiments.define.plan.seed_axis import without_seed_axis
from splitbrain.experiments.define.plan.setting_texts import FAULTS, setting_text
from splitbrain.experiments.define.plan.short_names import short_values
from splitbrain.experiments.results.opening import open_run
from splitbrain.experiments.results.store import StoreError
from splitbrain.experiments.results.store.index import Entry
from splitbrain.experiments.tools.ui.served import store

MAIN = ("system", FAULTS)  # these come before other settings that nobody chose


class _Read(NamedTuple):
    """What runs with the same settings and code have in common."""

    plan: Plan
    design: setups.Setup  # apart from its scenario
    settings: Mapping[str, str]  # of the run itself
    by_any_path: Mapping[str, str]  # also by the other paths that addresses may have, such as `cluster.regions.NAME`


_by_setup: dict[tuple[str, ...], _Read] = {}


def _read(entry: Entry) -> _Read | None:
    """None if the run can't be read."""
    if entry.settings and entry.setup not in _by_setup:
        try:
            run = open_run(store() / entry.folder)
        except StoreError:
            return None
        design = setups.setup_of_design([run])
        # The run stands for all with its settings, and other commands and versions of splitbrain may have made those.
        details = {path: text for path, text in design.details.items() if path.startswith("scenarios.")}
        design = design._replace(group="", axes={}, details=details)
        settings = dict(design.settings)
        if run.plan.scenario:
            settings |= setups.settings_of(run.plan)
        words = set(map(last_word, settings))  # a file may write a path in another way than the plan
        axes = {path: short_values([value])[0] for path, value in entry.matrix.items() if last_word(path) not in words}
        settings = axes | settings | {"fabric": entry.fabric}
        others = {
            path: setting_text(value) for path, value in parameters_of(run.plan).items() if path not in NO_SETTINGS
        }
        _by_setup[entry.setup] = _Read(run.plan, design, settings, others | settings)
    return _by_setup.get(entry.setup)


def settings_of(entry: Entry) -> Mapping[str, str]:
    """A run's settings by their dotted paths, defaults included; none if it can't be read."""
    read = _read(entry)
    return read.by_any_path if read else {}


def distinct(entries: Iterable[Entry]) -> list[Entry]:
    """One readable run for each combination of settings and code."""
    return list({entry.setup: entry for entry in entries if entry.settings}.values())


def _read_distinct(entries: Iterable[Entry]) -> Iterator[_Read]:
    return filter(None, map(_read, distinct(entries)))


def plans_of(entries: Iterable[Entry]) -> Iterator[Plan]:
    """A plan for each combination of settings. They are read only when they are asked for."""
    for read in _read_distinct(entries):
        yield read.plan


def designs_among(entries: Iterable[Entry]) -> Designs:
    """The setups of some runs, by which `name_designs` names them."""
    designs: dict[str, setups.Setup] = {}
    for read in sorted(_read_distinct(entries), key=lambda read: read.plan.place):
        designs.setdefault(design_of(without_seed_axis(read.plan)), read.design)
    return designs


def differing(entries: Sequence[Entry]) -> dict[str, str]:
    """The title of each setting that differs, by its path. Those that a sweep or `--set` chose come first."""
    sides = [{"": read.design._replace(settings=read.settings)} for read in _read_distinct(entries)]
    if not sides:
        return {}
    swept = set(map(last_word, {path for entry in entries for path in entry.matrix}))
    chosen = set(map(last_word, {path for entry in entries for path in entry.params}))

    def rank(setting: Setting) -> tuple[bool, ...]:
        word, is_rare = last_word(setting.path), setting.values.count(LACKING) > len(sides) / 2
        return (
            is_rare,
            word not in swept,
            word not in chosen,
            setting.path not in MAIN,
            setting.path.startswith("chaos."),
        )

    return {setting.path: setting.title for setting in sorted(differing_settings(sides), key=rank)}
