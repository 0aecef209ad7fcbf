"""docs/reference/file.md: the experiment file, key by key, from the models that read it."""

from collections.abc import Iterator

from splitbrain.actors.service import ServiceSettings
from splitbrain.actors.services.overload.service import ProtectedSettings
from splitbrain.actors.settings import Settings
from splitbrain.actors.workload import Phase, Retry
from splitbrain.experiments import defaults
from splitbrain.experiments.reference import glossary
from splitbrain.experiments.reference.key_tables import allowed_values, default_of
from splitbrain.experiments.reference.markup import code_list, page, prose, settings_table, table
from splitbrain.experiments.spec.file_model import FileModel, Key, fields_of
from splitbrain.experiments.spec.models import ClaimFile, ExperimentFile, FinalFile, HuntFile, cluster_model
from splitbrain.experiments.spec.points import FIXED
from splitbrain.experiments.spec.schedule import MORE_STEP_KEYS, STEP_KEYS, chaos_model, step_model
from splitbrain.experiments.spec.sizing import SizeFile, SumFile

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


_KEY_COLUMNS = ("key", "meaning", "allowed values", "default", "example")


def file_format_md() -> str:
    """The whole page."""
    return page(
        "The experiment file",
        *(_HEAD, _keys(ExperimentFile)),
        *("## cluster", _keys(cluster_model()), prose(_LATENCY)),
        *("## chaos", _CHAOS, _keys(chaos_model(step_model()))),
        *("### Steps", "Each step names one [fault](faults.md), and has some of these keys.", _step_keys()),
        *_words("conditions", "condition"),
        *_words("targets", "target"),
        *_words("mixes", "mix"),
        prose(_TAIL.format(fixed=code_list(FIXED))),
        *("## defaults", _DEFAULTS, _changed_defaults()),
        *("## final", _FINAL, _keys(FinalFile)),
        *("## hunt", _HUNT, _keys(HuntFile)),
        *("## claim", _CLAIM, _keys(ClaimFile)),
        *("## size", _SIZE, _keys(SizeFile), "A formula may be a mapping:", _keys(SumFile)),
        *_workloads(),
        *_systems(),
    )


def _keys(model: type[FileModel]) -> str:
    """The table of a model's keys."""
    rows = (
        _key_row(field.name, field.key, CHOICES.get(attribute) or allowed_values(field.annotation))
        for attribute, field in fields_of(model).items()
    )
    return table(_KEY_COLUMNS, rows)


def _changed_defaults() -> str:
    rows = [(str(change.number), change.summary) for change in defaults.CHANGES]
    return table(("number", "defaults"), [(str(defaults.FIRST), "those of the releases up to 0.9.5"), *rows])


def _step_keys() -> str:
    rows = [_key_row(key.alias or name, key, allowed_values(kind)) for name, (kind, key) in STEP_KEYS.items()]
    for name, (allowed, example, purpose) in MORE_STEP_KEYS.items():
        rows.append((f"`{name}`", purpose, allowed, "none", f"`{example}`"))
    return table(_KEY_COLUMNS, rows)


def _key_row(name: str, key: Key, allowed: str) -> tuple[str, ...]:
    default, example = default_of(key), f"`{EXAMPLES[name]}`" if name in EXAMPLES else ""
    shown = default if default in ("required", "none") else f"`{default}`"
    return f"`{name}`", key.description or "", allowed, shown, example


def _words(list_name: str, heading: str) -> tuple[str, str]:
    """A section with what `splitbrain list WHAT` prints."""
    rows = ((f"`{term.name}`", term.line) for term in glossary.LISTS[list_name]())
    return f"### {list_name.capitalize()}", table((heading, "meaning"), rows)


def _workloads() -> Iterator[str]:
    yield "## Workloads"
    for term in glossary.workloads():
        yield from (f"### {term.name}", prose(term.paragraph), _settings(term.settings))
    yield "## Settings of every workload"
    for name, kind in (("retry", Retry), ("phases", Phase)):
        yield from (f"### {name}", prose((kind.__doc__ or "").split("\n\n")[0]), _settings(kind))


def _systems() -> Iterator[str]:
    """The shared settings, then each system with its own."""
    yield from ("## Systems", _USER_SYSTEM)
    for title, kind in reversed(SHARED.items()):
        yield from (f"### {title}", _settings(kind))
    for term in glossary.systems():
        titles = [title.lower() for title in reversed(SHARED) if issubclass(term.settings or Settings, SHARED[title])]
        links = " and ".join(f"[{title}](#{title.replace(' ', '-')})" for title in titles)
        yield from (
            f"### {term.name}",
            prose(term.paragraph),
            links and f"It has the {links}.",
            _settings(term.settings),
        )


def _settings(kind: type[Settings] | None) -> str:
    """The table of a class's settings, without the rows that it inherits unchanged from a class in SHARED."""
    assert kind is not None
    base = next((other for other in SHARED.values() if other is not kind and issubclass(kind, other)), None)
    inherited = set(glossary.settings_rows(base)) if base else set()
    return settings_table(glossary.brief(row) for row in glossary.settings_rows(kind) if row not in inherited)


_CLAIM = """A statement, and what measures it. A `figure` is compared with the median over the runs, and a bound with
every run. The computed verdict must be the declared one. See [claims](../guides/claims.md)."""

_SIZE = "The formulas that `splitbrain size` computes; see [sizing](../guides/sizing.md). A run ignores them."

_DEFAULTS = """\
A change of defaults gets a new number. Plans, counterexamples and saved plays record theirs, and keep those defaults in
later versions. A number that is newer than this version is an error. A file without the key gets the current defaults,
with two exceptions:

- `experiment.yaml` in a run's folder has the number of the `plan.json` beside it.
- A finding of a release up to 0.9.5 has number 1. Its comments identify it, so add `defaults: 1` if you delete them."""

_FINAL = "Off without this key; `final: {}` takes the defaults. See [final reads](../guides/final-reads.md)."
_HUNT = "Settings for `splitbrain hunt`; see [the hunt](../guides/hunt.md). A plain run ignores them."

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

_USER_SYSTEM = (
    "Name a class of yours as `{use: file.py:ClassName, with: {...}}`; see [your own code](../guides/own-code.md)."
)

_HEAD = """\
This page lists every key. `splitbrain schema` prints them as a JSON Schema for editors, `splitbrain new NAME` writes a
first file, and `splitbrain validate FILE --plan` shows what would run.

Times, rates, sizes and shares carry their unit: `150ms`, `2s`, `200/s`, `4KiB`, `5%`. YAML is read as version 1.2:
the only booleans are `true` and `false`, and JSON is YAML too. Unknown keys are errors that name the nearest right one.
Files are in UTF-8, or in UTF-16 or UTF-32 as some editors save them. Every number has a [limit](limits.md).

A setting that has no effect beside the others, such as `staleness` without `reads: stale`, gets a warning that names
what it needs, from `validate`, `run`, `sweep` and `hunt`. There is none if it has an effect in some variant, at some
point of a matrix or sweep, with a value under `hunt: vary`, or after a `configure` fault.
`experiments/spec/setting_needs.py` lists the conditions.

## Top-level keys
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
read; units are checked. A checker that a line names needs to meet only that line; every other one under `check` must be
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
(but after a variant that `--variant` chooses); `--set variants.NAME.path=value` changes one variant.
`splitbrain sweep --over path=a,b,c` spans a grid over a file in the same way."""
