"""What the address asks of the table: which rows, in which order, with which columns."""

from collections import Counter
from collections.abc import Callable, Sequence
from typing import Any, NamedTuple

from flask import request

from splitbrain.experiments.compare.designs.values import NO_ANSWERS
from splitbrain.experiments.define.spec.amounts import natural_order
from splitbrain.experiments.measure.metric_titles import title_of
from splitbrain.experiments.measure.metrics import CONSISTENCY_METRICS, own_among
from splitbrain.experiments.measure.metrics.client_waits import shortage_metrics
from splitbrain.experiments.results.overview.margins import with_margin
from splitbrain.experiments.results.overview.readings import key_metrics
from splitbrain.experiments.results.store.index import Entry
from splitbrain.experiments.results.store.run_result import result_of
from splitbrain.experiments.results.store.short_terms import FIELDS
from splitbrain.experiments.text.sort_keys import sorted_indexes
from splitbrain.experiments.tools.ui.results import RESULTS
from splitbrain.experiments.tools.ui.rows import KINDS, Row, rows_named, rows_of
from splitbrain.experiments.tools.ui.run_settings import differing, plans_of
from splitbrain.experiments.tools.ui.served import served_entries
from splitbrain.experiments.tools.ui.table.matching import matching
from splitbrain.experiments.tools.ui.table.ranking import doubts_about

PAGE_ROWS = 100
FACETS = ("experiment", "result", "tag")
USUAL_METRICS = ("availability", NO_ANSWERS, "throughput_ops_s", "latency_p50_ms", "latency_p99_ms")
GROUP_METRICS = ("availability", "latency_p99_ms")  # few, to leave room for the outcome, which states any outage
OWN_METRICS, SETTINGS = 3, 4  # the most columns of each kind, until the user chooses
SORT_KEYS: dict[str, Callable[[Row], Any]] = {
    "started": lambda row: row.first.created_ns,
    "name": lambda row: row.title,
    "seed": lambda row: row.first.seed,
    "result": lambda row: max(list(RESULTS).index(result_of(entry)) for entry in row.entries),
}


class Listing(NamedTuple):
    """The content of the table."""

    kind: str
    rows: list[Row]  # of all pages
    offset: int
    sort: str
    descending: bool
    metrics: list[str]
    settings: dict[str, str]  # the title of each path
    titles: dict[str, str]  # of all metrics
    all_metrics: list[str]
    all_settings: list[str]  # those that differ
    doubts: dict[str, str]  # see `doubts_about`
    is_ranked: bool  # rows of several experiments are ranked only once the user has chosen a metric

    @property
    def on_page(self) -> list[Row]:
        return self.rows[self.offset : self.offset + PAGE_ROWS]


def matching_rows() -> list[Row]:
    """The rows with a run that passes the filters. They keep their other runs, or a filter could hide failed seeds.

    Raises: BadRequest, NotFound.
    """
    return rows_with(matching_folders())


def matching_folders(*, by_design: bool | None = None) -> set[str]:
    """The folders of the runs that pass the filters. Raises BadRequest or NotFound.

    Args:
        by_design: a term on metrics or checks keeps or drops whole designs, as in `compare`. By default it does if
            the rows are designs.
    """
    passed = matching(request.args.get("q", ""), by_design=_kind() == "variant" if by_design is None else by_design)
    return passed & folders_by_menus(FACETS)


def folders_by_menus(facets: Sequence[str]) -> set[str]:
    """The runs that some of the menus select, of those that the address names. Raises NotFound."""
    entries = served_entries()
    for facet in facets:
        if wanted := request.args.get(facet):
            entries = [entry for entry in entries if wanted in FIELDS[facet](entry)]
    folders = {entry.folder for entry in entries}
    if names := request.args.getlist("of"):
        folders &= {entry.folder for row in rows_named(names) for entry in row.entries}
    return folders


def rows_with(folders: set[str], kind: str = "") -> list[Row]:
    """The rows with a run in these folders. `kind` is a key of KINDS; by default the one in the address."""
    rows = rows_of(served_entries(), kind or _kind())
    return [row for row in rows if any(entry.folder in folders for entry in row.entries)]


def listing_of(rows: Sequence[Row]) -> Listing:
    """Sort rows and choose their columns."""
    order = request.args.get("sort") or "-started"
    sort, descending = order.removeprefix("-"), order.startswith("-")
    entries = [entry for row in rows for entry in row.entries]
    all_metrics = metrics_among(entries)
    rows = _sorted(rows, sort, is_metric=sort in all_metrics, descending=descending)
    offset = max(0, min(request.args.get("page", 1, int) - 1, (len(rows) - 1) // PAGE_ROWS)) * PAGE_ROWS
    # Each combination of settings costs the reading of a plan, so a large table goes by the page that is shown.
    is_small = len({entry.settings for entry in entries}) <= PAGE_ROWS
    on_page = [entry for row in rows[offset : offset + PAGE_ROWS] for entry in row.entries]
    all_settings = differing(entries if is_small else on_page)
    has_groups = _kind() == "group"
    usual = [one for one in GROUP_METRICS if one in all_metrics] if has_groups else _usual_metrics(entries, all_metrics)
    metrics = _chosen("metric", usual)
    is_ranked = not has_groups and (sort in all_metrics or len(experiments_of(rows)) == 1)
    paths = _chosen("setting", [] if has_groups else list(all_settings)[:SETTINGS])
    return Listing(
        kind=_kind(),
        rows=rows,
        offset=offset,
        sort=sort,
        descending=descending,
        metrics=[*metrics, sort] if sort in all_metrics and sort not in metrics else metrics,
        settings={path: all_settings.get(path, path) for path in paths},
        titles={name: with_margin(title_of(name), name, plans_of(on_page)) for name in (*all_metrics, *metrics)},
        all_metrics=all_metrics,
        all_settings=list(all_settings),
        doubts=doubts_about(rows, served_entries(), are_rivals=is_ranked),
        is_ranked=is_ranked,
    )


def experiments_of(rows: Sequence[Row]) -> list[str]:
    """The experiments that have measured something, in the order of their rows."""
    return list(dict.fromkeys(row.first.experiment for row in rows if any(entry.metrics for entry in row.entries)))


def _usual_metrics(entries: Sequence[Entry], names: Sequence[str]) -> list[str]:
    """The default columns. Own metrics of another experiment than most runs have would be nearly empty."""
    counts = Counter(entry.experiment for entry in entries if entry.metrics)
    main = {experiment for experiment, count in counts.items() if 2 * count >= counts.total()}
    own = own_among(names if len(counts) == 1 else metrics_among([one for one in entries if one.experiment in main]))
    usual = [*USUAL_METRICS, *CONSISTENCY_METRICS, "leaderless_ms", *shortage_metrics(one.metrics for one in entries)]
    return [*own[:OWN_METRICS], *(name for name in usual if name in names)]


def metrics_among(entries: Sequence[Entry]) -> list[str]:
    """The metrics that some run has: the user's own, the key ones, then the others."""
    names = sorted(set[str]().union(*(entry.metrics for entry in entries)))
    key = [name for name in key_metrics(()) if name in names]
    return list(dict.fromkeys((*own_among(names), *key, *names)))


def _kind() -> str:
    return kind if (kind := request.args.get("by", "")) in KINDS else "run"


def _chosen(key: str, default: list[str]) -> list[str]:
    return list(dict.fromkeys(filter(None, request.args.getlist(key)))) if key in request.args else default


def _sorted(rows: Sequence[Row], sort: str, *, is_metric: bool, descending: bool) -> list[Row]:
    """Rows without a value come last in either direction. Of equal rows the newest is first, as in `list`."""

    def key(row: Row) -> Any:
        if sort in SORT_KEYS:
            return SORT_KEYS[sort](row)
        if is_metric:
            return row.value(sort)
        return natural_order(text) if (text := row.setting(sort)) else None

    newest_first = sorted(range(len(rows)), key=lambda index: -rows[index].first.created_ns)
    return [rows[index] for index in sorted_indexes(newest_first, list(map(key, rows)), is_descending=descending)]
