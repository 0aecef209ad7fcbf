"""Documents generated from the code: metrics, the file format, the store and the API; sample output in other pages.

`python -m splitbrain.experiments.reference.documents` writes them; a test fails when they are out of date.
"""

import textwrap
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any

from splitbrain.actors.service import ServiceSettings
from splitbrain.actors.services.overload.service import ProtectedSettings
from splitbrain.actors.settings import Settings
from splitbrain.actors.workload import Phase, Retry
from splitbrain.chaos.faults import FAULTS
from splitbrain.experiments.metrics import METRICS
from splitbrain.experiments.reference import glossary
from splitbrain.experiments.reference.api import api_md
from splitbrain.experiments.reference.key_tables import allowed_values, default_of
from splitbrain.experiments.reference.limit_table import limits_md
from splitbrain.experiments.reference.samples import with_current_output
from splitbrain.experiments.spec.file_model import FileModel, Key, fields_of
from splitbrain.experiments.spec.models import ClaimFile, ExperimentFile, FinalFile, HuntFile, cluster_model
from splitbrain.experiments.spec.points import FIXED
from splitbrain.experiments.spec.schedule import MORE_STEP_KEYS, STEP_KEYS, chaos_model, step_model
from splitbrain.experiments.spec.sizing import SizeFile, SumFile
from splitbrain.experiments.store.document import store_md
from splitbrain.experiments.workloads import WORKLOADS

DOCS = Path(__file__).resolve().parents[2] / "docs"
_PAGES = (*DOCS.parent.glob("README.md"), *sorted(DOCS.rglob("*.md")))
SAMPLED = tuple(page for page in _PAGES if "```console" in page.read_text(encoding="utf-8"))
"""Pages that show commands with what they print."""

WIDTH = 118  # line width, in characters

EXAMPLES = {
    "name": "raft-under-partition",
    "description": "A leader cut off from its majority steps down.",
    "cluster": "{nodes: 5}",
    "system": "{raft: {election_timeout: 1s..2s}}",
    "workload": "{register: {clients: 10, rate: 200/s}}",
    "duration": "60s",
    "warm_up": "5s",
    "seed": "7",
    "repeat": "5",
    "chaos": "[{at: 10s, partition: {isolate: leader}, for: 5s}]",
    "check": "[linearizable, raft-safety]",
    "expect": '["availability >= 95%"]',
    "record": "history",
    "final": "{wait: 5s}",
    "hunt": "{calm: 2s, vary: {cluster.nodes: [3, 5]}}",
    "vary": "{cluster.nodes: [3, 5], system.raft.reads: [log, lease]}",
    "calm": "2s",
    "outside": "[{crash: {nodes: random}}]",
    "sometimes": '["snapshots_installed >= 1"]',
    "claim": '[{id: C1, says: "a median of 3 ms", metric: latency_p50_ms, figure: 3ms}]',
    "size": "{given: {writes: 20000/s, record: 200 B}, sums: {log: writes * record}}",
    "given": "{writes: 20000/s, record: 200 B}",
    "sums": "{log: writes * record}",
    "sum": "writes * record",
    "measured": "throughput_ops_s",
    "run": "{writes: 200/s}",
    "nodes": "5",
    "regions": "{us-east-1: 2, eu-west-1: 1}",
    "latency": "aws-2025",
    "inside_region": "0.5ms",
    "fsync": "5ms",
    "disk_throughput": "200MB/s",
    "cpu": "{message: 50us, byte: 5ns}",
    "capacity": "machine.yaml",
    "bandwidth": "1Gbit/s",
    "density": "4",
    "at": "10s",
    "every": "20s",
    "for": "5s",
}

CHOICES = {
    "system": "a name and its settings",
    "services": "a mapping from names to systems",
    "workload": "a name and its settings, or a list of these",
    "chaos": "a list of steps, the name of a mix, or a mapping",
}
"""The allowed values of keys whose models are generated from tables."""

SHARED: dict[str, type[Settings]] = {
    "Settings against overload": ProtectedSettings,
    "Settings of every service": ServiceSettings,
}
"""Settings that many systems have, the longest list first."""


def metrics_md() -> str:
    """The table of all metrics."""
    lines = [
        "# Metrics",
        "",
        "Made from `METRICS` in `experiments/metrics/` by `make docs`; `splitbrain list metrics` prints the same.",
        "",
        "A metric with labels also comes for each client region, each function (`op`) and each pair of both, such as",
        "`latency_p99_ms[region=eu-west-1,op=write]`. A metric without data is left out of a run; an expectation on it",
        "is unknown. With several workloads, each has metrics of its operations: `availability[workload=shoppers]`.",
        "With several services, each has all metrics except those of the whole run, for the requests it received:",
        "from all callers (`latency_p99_ms[service=db]`), and from each (`latency_p99_ms[workload=web,service=db]`).",
        "`record: history` keeps no calls by services, so a service that another one names in `needs_services` has",
        "metrics of requests only by workload. For other services they count only the requests of clients.",
        "Operations that were meant to start before the end of `warm_up` count only in verdicts.",
        "Elections, compactions, background work, detections of crashes and the final state include the warm-up.",
        "",
        "A metric whose assumptions don't hold in a run has no value either. `run`, `show` and the run's page give the",
        "reason. `--json` has it under `no_value`, by metric, and as the `reason` of an unknown expectation.",
        "`run` leaves out the reason for `write_skews`, which has no value with appends or blind writes.",
        "",
        "| metric | unit | what it is | labels | better | smallest change that matters |",
        "|---|---|---|---|---|---|",
    ]
    for name, metric in METRICS.items():
        least = f"{metric.least:.3g}" if metric.least_is == "absolute" else f"{metric.least:.1%}"
        cells = (f"`{name}`", metric.unit, metric.formula, ", ".join(metric.labels), metric.better)
        lines.append(f"| {' | '.join(cells)} | {least if metric.least else ''} |")
    for more in dict.fromkeys(metric.more for metric in METRICS.values() if metric.more):
        names = ", ".join(f"`{metric.name}`" for metric in METRICS.values() if metric.more == more)
        lines += ["", f"## {names}", "", *textwrap.wrap(more, WIDTH)]
    return "\n".join(lines) + "\n"


def file_format_md() -> str:
    """The reference page of the experiment file, key by key."""
    parts = [_HEAD, *_table(ExperimentFile), "", "## cluster", "", *_table(cluster_model()), "", _LATENCY]
    parts += ["", "## chaos", "", _CHAOS, "", *_table(chaos_model(step_model())), ""]
    parts += [
        *_terms_table("conditions", "condition"),
        *_terms_table("targets", "target"),
        *_terms_table("mixes", "mix"),
    ]
    parts += ["## chaos: when", "", *_steps(), "", "Each step also names one of these faults.", ""]
    nested: dict[str, type[Settings]] = {"retry": Retry, "phases": Phase}
    for title, table in (("Faults", FAULTS), ("Workloads", WORKLOADS), ("Settings of every workload", nested)):
        parts += [f"## {title}", ""]
        for name, kind in table.items():
            parts += _settings(name, kind)
    parts += ["## Systems", "", _USER_SYSTEM, ""]
    for title, kind in reversed(SHARED.items()):
        parts += [f"### {title}", "", *_rows(glossary.settings_rows(kind), but=_shared_by(kind))]
    for term in glossary.systems():
        parts += _system(term)
    parts += ["## final", "", _FINAL, "", *_table(FinalFile), ""]
    parts += ["## hunt", "", _HUNT, "", *_table(HuntFile), ""]
    parts += [
        "## claim",
        "",
        _CLAIM,
        "",
        *_table(ClaimFile),
        "",
        "## size",
        "",
        _SIZE,
        "",
        *_table(SizeFile),
        "",
        "A sum may be a mapping:",
        "",
        *_table(SumFile),
        "",
        _TAIL.format(fixed=", ".join(f"`{key}`" for key in FIXED)),
        "",
        *limits_md(),
    ]
    return "\n".join(parts) + "\n"


def _table(model: type[FileModel]) -> Iterator[str]:
    """A Markdown table of a model's keys."""
    yield "| key | allowed values | default | example | |"
    yield "|---|---|---|---|---|"
    for attribute, field in fields_of(model).items():
        example = EXAMPLES.get(field.name, "")
        cells = (
            f"`{field.name}`",
            CHOICES.get(attribute) or allowed_values(field.annotation),
            _default(field.key),
            f"`{example}`" if example else "",
            field.key.description or "",
        )
        yield "| " + " | ".join(cell.replace("|", "\\|") for cell in cells) + " |"


def _steps() -> Iterator[str]:
    yield "| key | allowed values | default | example | |"
    yield "|---|---|---|---|---|"
    for name, (annotation, field) in STEP_KEYS.items():
        key = field.alias or name
        example = EXAMPLES.get(key, "")
        shown = f"`{example}`" if example else ""
        yield f"| `{key}` | {allowed_values(annotation)} | {_default(field)} | {shown} | {field.description or ''} |"
    for key, (allowed, example, purpose) in MORE_STEP_KEYS.items():
        yield f"| `{key}` | {allowed} | none | `{example}` | {purpose} |"


def _terms_table(list_name: str, heading: str) -> Iterator[str]:
    """A Markdown table of what `splitbrain list WHAT` prints."""
    yield f"| {heading} | |"
    yield "|---|---|"
    yield from (f"| `{term.name}` | {term.line} |" for term in glossary.LISTS[list_name]())
    yield ""


def _settings(name: str, kind: Any) -> Iterator[str]:
    """A workload or fault with its settings."""
    yield f"### {name}"
    yield ""
    yield " ".join((kind.__doc__ or "").strip().split("\n\n")[0].split())
    yield ""
    yield from _rows(glossary.settings_rows(kind))


def _system(term: glossary.Term) -> Iterator[str]:
    """A system with its own settings, and links to the shared ones."""
    assert term.settings is not None
    shared = next((title for title, kind in SHARED.items() if issubclass(term.settings, kind)), None)
    yield f"### {term.name}"
    yield ""
    titles = [title for title in reversed(SHARED) if issubclass(term.settings, SHARED[title])]
    links = " and ".join(f"[{title.lower()}](#{title.lower().replace(' ', '-')})" for title in titles)
    yield term.line + (f" It has the {links}." if links else "")
    yield ""
    yield from _rows(glossary.settings_rows(term.settings), but=SHARED[shared] if shared else None)


def _shared_by(kind: type[Settings]) -> type[Settings] | None:
    """The other class in SHARED that this one extends, or None."""
    return next((other for other in SHARED.values() if other is not kind and issubclass(kind, other)), None)


def _rows(rows: Iterable[glossary.SettingRow], *, but: type[Settings] | None = None) -> Iterator[str]:
    """A table of settings, without the rows that are identical in the class `but`."""
    elsewhere = set(glossary.settings_rows(but)) if but else set()
    rows = [glossary.brief(row) for row in rows if row not in elsewhere]
    if rows:
        yield "| key | allowed values | default | |"
        yield "|---|---|---|---|"
        for row in rows:
            default = "required" if row.default == "required" else f"`{row.default}`"
            yield f"| `{row.key}` | {row.what} | {default} | {row.purpose} |"
        yield ""


def _default(key: Key) -> str:
    text = default_of(key)
    return text if text in ("required", "none") else f"`{text}`"


_CLAIM = """A statement, and what measures it. A figure is compared with the median over the runs, a bound with every
run. The computed verdict must be the declared one. [Claims](../guides/claims.md) explains the kinds and the headline."""

_SIZE = "The resources a system needs, computed by `splitbrain size`; see [sizing.md](../guides/sizing.md). A run ignores it."

_FINAL = "Off without this key; `final: {}` takes the defaults. See [final reads](../guides/final-reads.md)."
_HUNT = "Settings for `splitbrain hunt`; see [hunt.md](../guides/hunt.md). A plain run ignores them."

_CHAOS = """\
A list of steps, the name of a mix (`chaos: cloud-weather`), or a mapping with both and with settings for all steps. A
mix is limited to what the system claims to survive, unless `beyond_fault_model: true`. It leaves out steps whose target
the cluster lacks, such as the minority of two servers, with a warning. `splitbrain list conditions`,
`list targets` and `list mixes` print the words below; besides these targets there are a server's name (`n1`), a region,
`random 3`, `not X`, and lists."""

_LATENCY = """\
`latency` is a profile's name (`splitbrain list profiles`), or round trips of your own: in the file, or in a CSV file
beside it, whose numbers are then stored in the run's plan.

    latency: {us: {eu: 80ms}, eu: {eu: 1ms}}      # from us to eu and back; inside eu
    latency: rtt.csv                              # a matrix, regions over its columns and before its rows
    latency: {file: pings.csv, provider: aws}     # a table with columns from, to, rtt_ms: the rows of one provider

One direction is used for both if the other is missing, and the trip from a region to itself is the one inside it
(else 0.5 ms). A CSV file may come from any spreadsheet, with semicolons, decimal commas and a title above. Its numbers
are in ms, unless a cell, the corner or the column's head gives another unit. Ambiguous input is refused."""

_USER_SYSTEM = "One of your own: `{use: path/to/file.py:ClassName, with: {...}}`; see [own.md](../guides/own-code.md)."

_HEAD = """\
# The experiment file

Made from the models in `experiments/spec/` by `make docs`. `splitbrain schema` prints the same as a JSON Schema, so
that an editor completes files; `splitbrain new NAME` writes a first one; `splitbrain validate FILE --plan` shows what
would run.

Times, rates, sizes and shares carry their unit: `150ms`, `2s`, `200/s`, `4KiB`, `5%`. YAML is read as version 1.2:
the only booleans are `true` and `false`, and JSON is YAML too. Unknown keys are errors that name the nearest right one.
Files are in UTF-8, or in UTF-16 or UTF-32 as some editors save them. Every number has a [limit](#limits).

A setting that has no effect beside the others, such as `staleness` without `reads: stale`, gets a warning that names
what it needs, from `validate`, `run`, `sweep` and `hunt`. There is none if it has an effect in some variant, at some
point of a matrix or sweep, with a value under `hunt: vary`, or after a `configure` fault.
`experiments/spec/setting_needs.py` lists the conditions.

## The file
"""

_TAIL = """\
## expect

A line is a metric compared with a number or an expression, or a verdict:

    availability >= 95%
    latency_p99_ms[region=eu-west-1,op=write] <= 200ms
    linearizable is valid
    "naive: linearizable is invalid"                           # of one variant
    cured.latency_p99_ms <= 0.2 * naive.latency_p99_ms         # each pair of runs of the same seed
    availability >= 99% in 90% of runs

It holds in every run (of its variant) unless it says otherwise. Sums, differences, products, quotients and brackets are
read; units are checked. A checker that a line names is judged by that line alone; every other one under `check` must be
valid. An expectation without data is unknown, which is not ok.

A time, a rate or a size that does not fit the other side is an error. A count that is compared with a share, such as
`failed <= 5%`, gets a warning: write `failed <= 5% * operations`.

## variants, matrix, extends, seeds

    variants:                       # the same seeds, one after another
      naive: {{system.raft.batch: 1}} # dotted paths, or nested mappings
      batched: {{}}
    matrix:                         # every combination
      cluster.fsync: [0ms, 5ms]
    extends: base.yaml              # this file overrides that one

Mappings merge, lists and scalars replace; `system` is replaced whole when its name changes, and `nodes` and `regions`
replace each other. A variant or a matrix can't
change {fixed}, which apply to the whole file. `--set path=value` does the same from the command line, before all others
(but after a variant that `--variant` chooses);
`splitbrain sweep --over path=a,b,c` spans a grid over a file from outside."""


def main() -> None:
    """Write all documents."""
    DOCS.mkdir(exist_ok=True)
    for name, text in documents().items():
        (DOCS / name).write_text(text)
    for page in SAMPLED:
        page.write_text(with_current_output(page.read_text()))


def documents() -> dict[str, str]:
    """File name -> its expected content."""
    return {
        "reference/metrics.md": metrics_md(),
        "reference/file.md": file_format_md(),
        "guides/store.md": store_md(),
        "reference/api.md": api_md(),
    }


if __name__ == "__main__":
    main()
