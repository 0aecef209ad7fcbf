"""docs/reference/file.md: the experiment file, key by key, from the models that read it."""

from collections.abc import Iterable, Iterator

from splitbrain.actors.programs.workload import ProgramWorkload
from splitbrain.actors.protocols.raft.settings import RaftSettings
from splitbrain.actors.real.server import RealSettings
from splitbrain.actors.service import ServiceSettings
from splitbrain.actors.services.overload.service import ProtectedSettings
from splitbrain.actors.settings import Settings
from splitbrain.actors.workload import Phase, Retry, Workload
from splitbrain.experiments import defaults
from splitbrain.experiments.reference import glossary
from splitbrain.experiments.reference.key_tables import allowed_values, default_of
from splitbrain.experiments.reference.markup import code_list, fill_page, link, prose, settings_table, table
from splitbrain.experiments.spec.file_model import FileModel, Key, fields_of
from splitbrain.experiments.spec.models import ClaimFile, ExperimentFile, FinalFile, HuntFile, cluster_model
from splitbrain.experiments.spec.points import FIXED
from splitbrain.experiments.spec.schedule import MORE_STEP_KEYS, STEP_KEYS, chaos_model, step_model
from splitbrain.experiments.spec.sizing import SizeFile, SumFile
from splitbrain.experiments.spec.warning_table import Warn
from splitbrain.experiments.workloads import WORKLOADS

EXAMPLES = {
    "name": "raft-under-partition",
    "description": "A leader cut off from its majority steps down.",
    "cluster": "{nodes: 5}",
    "system": "{raft: {election_timeout: 1s..2s}}",
    "workload": "{register: {rate: 200/s}}",
    "duration": "60s",
    "warm_up": "5s",
    "max_affected": "all",
    "redraw": "true",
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
    "Settings of every real server": RealSettings,
}
"""Settings that many systems have, subclasses first."""

_LINKS: dict[type[Settings], str] = {
    **{kind: f"[{title.lower()}](#{title.lower().replace(' ', '-')})" for title, kind in SHARED.items()},
    RaftSettings: "[settings of `raft`](#raft)",
    ProgramWorkload: "[settings of Maelstrom's workloads](#settings-of-maelstroms-workloads)",
}
"""Classes whose rows the page lists only once, subclasses first -> the link to those rows."""


_KEY_COLUMNS = ("key", "meaning", "allowed values", "default", "example")


def file_format_md() -> str:
    """The whole page."""
    return fill_page(
        "file",
        warnings=table(("name", "cause"), [(f"`{warning.label}`", warning.value) for warning in Warn]),
        top_level=_keys(ExperimentFile),
        cluster=_keys(cluster_model()),
        chaos=_keys(chaos_model(step_model())),
        steps=_step_keys(),
        conditions=_words("conditions", "condition"),
        targets=_words("targets", "target"),
        mixes=_words("mixes", "mix"),
        fixed=code_list(FIXED),
        defaults=_changed_defaults(),
        final=_keys(FinalFile),
        hunt=_keys(HuntFile),
        claim=_keys(ClaimFile),
        size=_keys(SizeFile),
        formula=_keys(SumFile),
        workloads=_workloads(),
        systems=_systems(),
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


def _words(list_name: str, heading: str) -> str:
    """A table of what `splitbrain list WHAT` prints."""
    rows = ((f"`{term.name}`", term.line) for term in glossary.LISTS[list_name]())
    return table((heading, "meaning"), rows)


def _workloads() -> Iterator[str]:
    """The shared settings, then each workload with its own."""
    yield "### Settings of every workload"
    yield "A workload's own table repeats one of these only if its meaning or default differs."
    yield _settings(Workload)
    for name, kind in (("retry", Retry), ("phases", Phase)):
        yield from (f"#### {name}", prose((kind.__doc__ or "").split("\n\n")[0]), _settings(kind))
    yield from ("### Settings of Maelstrom's workloads", _settings(ProgramWorkload))
    yield from _sections(glossary.workloads())


def _systems() -> Iterator[str]:
    """The shared settings, then each system with its own."""
    with_mutants = code_list(term.name for term in glossary.systems() if "mutant" in (row.key for row in term.rows()))
    yield (
        "The key `mutant` runs a version with a known mistake, to see whether checkers find it. It takes "
        f"[a mutant's name](mutants.md) or `path/to/file.py:ClassName`. These systems have it: {with_mutants}."
    )
    for title, kind in reversed(SHARED.items()):
        yield from (f"### {title}", _settings(kind))
    yield from _sections(glossary.systems())


def _sections(terms: Iterable[glossary.Term]) -> Iterator[str]:
    """Each workload or system, with links to the settings that it inherits or shares with an earlier one."""
    tables: dict[str, list[glossary.SettingRow]] = {}
    for term in terms:
        kind = term.settings or Settings
        links = [f"the {text}" for base, text in reversed(_LINKS.items()) if issubclass(kind, base)]
        rows = [] if kind in SHARED.values() else _rows(kind)
        for name, earlier in tables.items():
            shared = [row for row in rows if row in earlier]
            if len(shared) > 1:  # a single row is quicker to read than to look up
                links.append(f"the keys {code_list(row.key for row in shared)} of {link(name)}")
                rows = [row for row in rows if row not in shared]
        if term.kind == "workload" or term.name not in WORKLOADS:  # else a link would lead to the workload
            tables[term.name] = rows
        yield from (f"### {term.name}", prose(term.paragraph))
        if links and kind is not RaftSettings:  # whose link leads to this section
            yield f"It has {', and '.join(links)}."
        yield settings_table(rows)


def _settings(kind: type[Settings]) -> str:
    return settings_table(_rows(kind))


def _rows(kind: type[Settings]) -> list[glossary.SettingRow]:
    """A class's settings, without those that it inherits unchanged from a class with a table."""
    bases: list[type[Settings]] = [*_LINKS, Workload]
    base = next((other for other in bases if other is not kind and issubclass(kind, other)), None)
    inherited = set(glossary.settings_rows(base)) if base else set()
    rows = (row for row in glossary.settings_rows(kind) if row.key != "mutant")  # `_systems` explains that key
    return [glossary.brief(row) for row in rows if row not in inherited]
