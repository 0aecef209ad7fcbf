"""The settings of each workload and of each system, as two pages of docs/reference/appendix/."""

from collections.abc import Iterable, Iterator

from splitbrain.actors.programs.program import ProgramSettings
from splitbrain.actors.programs.workload import ProgramWorkload
from splitbrain.actors.protocols.raft.settings import RaftSettings
from splitbrain.actors.real.server import RealSettings
from splitbrain.actors.service import ServiceSettings
from splitbrain.actors.services.overload.service import ProtectedSettings
from splitbrain.actors.settings import Settings
from splitbrain.actors.workload import Phase, Retry, Workload
from splitbrain.experiments.views.reference import glossary
from splitbrain.experiments.views.reference.markup import code_list, fill_page, link, prose, settings_table, types_table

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
"""Classes whose rows a page lists only once, subclasses first -> the link to those rows."""


def workload_settings_md() -> str:
    """The page of the workloads: the shared settings, then each workload with its own."""
    workloads = list(glossary.workloads())
    parts = [
        *_types(workloads),
        "## Settings of every workload",
        "A workload's own table repeats one of these only if its meaning or default differs.",
        settings_table(_rows(Workload)),
    ]
    for name, kind in (("retry", Retry), ("phases", Phase)):
        parts += [f"### {name}", prose((kind.__doc__ or "").split("\n\n")[0]), settings_table(_rows(kind))]
    parts += ["## Settings of Maelstrom's workloads", settings_table(_rows(ProgramWorkload))]
    return fill_page("appendix/workload-settings", workloads=[*parts, *_sections(workloads)])


def system_settings_md() -> str:
    """The page of the systems: the shared settings, then each system with its own."""
    systems = [_summarised(term) for term in glossary.systems()]
    with_mutants = code_list(term.name for term in systems if "mutant" in (row.key for row in term.rows()))
    parts = [
        "The key `mutant` runs a version of the system with a known bug, to test whether the checkers find it. It "
        "takes a name from `splitbrain list mutants`, or `path/to/file.py:ClassName`. "
        f"These systems have it: {with_mutants}.",
        *_types(systems),
    ]
    for title, kind in reversed(SHARED.items()):
        parts += [f"## {title}", settings_table(_rows(kind))]
    return fill_page("appendix/system-settings", systems=[*parts, *_sections(systems)])


def _types(terms: Iterable[glossary.Term]) -> list[str]:
    nested = glossary.settings_rows(Retry)
    return ["## Types", types_table([*nested, *(row for term in terms for row in term.rows())])]


def _summarised(system: glossary.Term) -> glossary.Term:
    """Keep only the first paragraph of a system, unless it starts processes: then its text says what is executed."""
    if issubclass(system.settings or Settings, RealSettings | ProgramSettings):
        return system
    return system._replace(paragraph=system.paragraph.partition("\n\n")[0])


def _sections(terms: Iterable[glossary.Term]) -> Iterator[str]:
    """Each workload or system, with links to the settings that it inherits or shares with an earlier one."""
    tables: dict[str, list[glossary.SettingRow]] = {}
    for term in terms:
        kind = term.settings or Settings
        links = [f"the {text}" for base, text in reversed(_LINKS.items()) if issubclass(kind, base)]
        rows = [] if kind in SHARED.values() else _rows(kind)
        is_linked_to = kind is RaftSettings  # so its table must be whole
        for name, earlier in () if is_linked_to else tables.items():
            shared = [row for row in rows if row in earlier]
            if len(shared) > 1:  # a single row is quicker to read than to look up
                links.append(f"the keys {code_list(row.key for row in shared)} of {link(name)}")
                rows = [row for row in rows if row not in shared]
        tables[term.name] = rows
        yield from (f"## {term.name}", prose(term.paragraph))
        if links and not is_linked_to:
            yield f"It takes {', and '.join(links)}."
        yield settings_table(rows)


def _rows(kind: type[Settings]) -> list[glossary.SettingRow]:
    """A class's settings, without those that it inherits unchanged from a class with a table."""
    bases: list[type[Settings]] = [*_LINKS, Workload]
    base = next((other for other in bases if other is not kind and issubclass(kind, other)), None)
    inherited = set(glossary.settings_rows(base)) if base else set()
    rows = (row for row in glossary.settings_rows(kind) if row.key != "mutant")  # the page explains that key once
    return [glossary.brief(row) for row in rows if row not in inherited]
