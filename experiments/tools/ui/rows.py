"""What can be listed and chosen: a run, the seeds of one variant and matrix point of a group, or a group."""

from collections.abc import Callable, Hashable, Iterable, Sequence
from statistics import median
from typing import NamedTuple

from werkzeug.exceptions import NotFound

from splitbrain.experiments.compare.sides.settings import Designs
from splitbrain.experiments.compare.sides.titles import name_designs
from splitbrain.experiments.define.plan.plan import matrix_label
from splitbrain.experiments.define.spec.amounts import natural_order
from splitbrain.experiments.measure.over_seeds import OverSeeds, over_seeds
from splitbrain.experiments.results.store.index import Entry
from splitbrain.experiments.tools.ui.layout import address
from splitbrain.experiments.tools.ui.run_settings import designs_among, distinct, settings_of
from splitbrain.experiments.tools.ui.served import name_of, served_entries

SEEDS_OF = "seeds-of-"  # before the name of a run, it names its variant; commas join the variants of one design


class Row(NamedTuple):
    """Runs that are shown as one."""

    kind: str  # a key of KINDS
    entries: Sequence[Entry]
    tag: str = ""  # if they are together because they have it

    @property
    def first(self) -> Entry:
        """Its first complete run, or else its first readable one, if it has one."""
        for entry in self.entries:
            if entry.state == "complete":
                return entry
        return self.entries[0]

    @property
    def current(self) -> Sequence[Entry]:
        """Its runs, without the unfinished ones that a resumed sweep has repeated."""
        if len(self.entries) == 1 or all(entry.state == "complete" for entry in self.entries):
            return self.entries
        done = {(variant_key(one), one.seed) for one in self.entries if one.state == "complete"}
        return [one for one in self.entries if one.state == "complete" or (variant_key(one), one.seed) not in done]

    @property
    def is_complete(self) -> bool:
        """Whether it has all runs of its group, and each is complete."""
        entries = self.current
        return len(entries) >= self.first.group_size and all(entry.state == "complete" for entry in entries)

    @property
    def name(self) -> str:
        """Its name in addresses."""
        if self.tag:
            return self.tag
        if self.kind == "group" and self.first.group:
            return self.first.group
        if self.kind == "variant":
            return ",".join(SEEDS_OF + name_of(variant.first) for variant in rows_of(self.entries, "variant"))
        return name_of(self.first)

    @property
    def page(self) -> str:
        """The address of its page."""
        if self.kind == "run" or (len(self.entries) == 1 and self.first.group_size <= 1):
            return address("/run", id=name_of(self.first))
        return address("/group", id=self.name) if self.kind == "group" else address("/", of=self.name)

    @property
    def title(self) -> str:
        """Its experiment, and its variant unless it is a group."""
        variant = "" if self.kind == "group" else self.first.variant or ""
        return f"{self.first.experiment or self.first.folder} {variant}".strip()

    def over_seeds(self, metric: str) -> OverSeeds | None:
        """A metric over its runs. Unfinished runs have a value only if there is no other."""
        runs = self.current
        has_complete = any(entry.state == "complete" for entry in runs)
        values = (one.metrics.get(metric) if one.state == "complete" or not has_complete else None for one in runs)
        spread = over_seeds(values, (metric in entry.bounds for entry in runs))
        words = [entry.lag_bounds[metric] for entry in runs if metric in entry.lag_bounds]
        return spread._replace(lag_bound=words[0]) if spread and 2 * len(words) >= len(runs) else spread

    def value(self, metric: str) -> float | None:
        """A metric's median, as in `over_seeds` but faster: a ranking needs it of every row."""
        if len(self.entries) == 1:
            return self.entries[0].metrics.get(metric)
        whole = [entry for entry in self.entries if entry.state == "complete"] or self.entries
        values = [entry.metrics[metric] for entry in whole if metric in entry.metrics]
        return median(values) if values else None

    def is_bound(self, metric: str) -> bool:
        """Whether a metric's median is only a bound: a lower one, or one that the machine's lag leaves open."""
        for entry in self.entries:
            if metric in entry.bounds or metric in entry.lag_bounds:
                values = self.over_seeds(metric)
                return values is not None and (values.median_is_bound or bool(values.lag_bound))
        return False

    def setting(self, path: str) -> str:
        """The values of a setting, as text."""
        values = {settings_of(entry).get(path, "") for entry in distinct(self.entries)}
        return ", ".join(sorted(values - {""}, key=natural_order))


def variant_key(entry: Entry) -> Hashable:
    """What the runs of a group that differ only in their seed have in common."""
    return entry.group or entry.folder, entry.experiment, entry.fabric, entry.variant, matrix_label(entry.matrix)


KINDS: dict[str, Callable[[Entry], Hashable]] = {
    "run": lambda entry: entry.folder,
    "variant": variant_key,
    "group": lambda entry: entry.group or entry.folder,
}


def rows_of(entries: Iterable[Entry], kind: str) -> list[Row]:
    """Gather runs into rows, in the order of their first runs. Unreadable runs come last."""
    gathered: dict[Hashable, list[Entry]] = {}
    for entry in sorted(entries, key=lambda entry: bool(entry.problem)):
        gathered.setdefault(KINDS[kind](entry), []).append(entry)
    return [Row(kind, members) for members in gathered.values()]


def rows_by_tag(entries: Sequence[Entry]) -> list[Row]:
    """A row for each tag of these runs, in the order of their first runs."""
    tags = dict.fromkeys(tag for entry in entries for tag in entry.tags)
    return [Row("group", [entry for entry in entries if tag in entry.tags], tag) for tag in tags]


def titles_of_groups(groups: Sequence[Row]) -> dict[str, str]:
    """For each group's name, what tells it from the other groups of its experiment, such as `fsync=2ms`."""
    by_experiment: dict[str, dict[str, Designs]] = {}
    for group in groups:
        if designs := designs_among(group.entries):
            by_experiment.setdefault(group.first.experiment, {})[group.name] = designs
    titles: dict[str, str] = {}
    for experiment, sides in by_experiment.items():
        for name, title in zip(sides, name_designs(list(sides.values())).titles, strict=True):
            if title != experiment:
                titles[name] = title
    return titles


def rows_named(names: Sequence[str]) -> list[Row]:
    """The rows with these names or tags, each once. Raises NotFound."""
    known = _rows_by_name(names)
    if missing := [name for name in names if name not in known]:
        raise NotFound(f"The store has no run or group {missing[0]!r}. It may have been removed.")
    return list({known[name].name: known[name] for name in names}.values())


def unknown_among(names: Sequence[str]) -> list[str]:
    """The names that no row or tag has."""
    known = _rows_by_name(names) if names else {}
    return [name for name in names if name not in known]


def _rows_by_name(names: Sequence[str]) -> dict[str, Row]:
    """Rows by name, among them all that have one of these names."""
    entries = served_entries()
    known = {row.name: row for kind in ("group", "run") for row in rows_of(entries, kind)}
    if any(name.startswith(SEEDS_OF) for name in names):
        known |= {SEEDS_OF + name_of(entry): row for row in rows_of(entries, "variant") for entry in row.entries}
        for name in names:
            parts = name.split(",")
            if name not in known and all(part in known for part in parts):
                known[name] = Row("variant", [entry for part in parts for entry in known[part].entries])
    if any(name not in known for name in names):
        known = {row.tag: row for row in rows_by_tag(entries)} | known
    return known
