"""docs/reference/faults.md: the faults and their settings."""

from collections import Counter, defaultdict
from collections.abc import Iterable

from splitbrain.actors.real.faults import CLOCK_FAULTS, DRIFT, ONLY_VIRTUAL
from splitbrain.actors.real.server import RealServer
from splitbrain.actors.systems import SYSTEMS
from splitbrain.chaos.faults import FAULTS
from splitbrain.chaos.tolerance import faults_like, may_support
from splitbrain.cluster.fabric_table import FABRIC_TABLE
from splitbrain.experiments.views.reference import glossary
from splitbrain.experiments.views.reference.markup import (
    code_list,
    fill_page,
    link,
    prose,
    settings_table,
    table,
    types_table,
)

LEAST_SHARING = 3  # the page lists a key once if this many faults describe it alike


def faults_md() -> str:
    """Every fault with its settings and the fabrics and real servers that support it."""
    terms = sorted(glossary.faults(), key=lambda term: term.name)
    shared = _shared_rows(terms)
    parts = [_support_table(term.name for term in terms)]
    parts += ["### Types", types_table(row for term in terms for row in term.rows())]
    parts += ["### Shared keys", settings_table(shared)]
    for term in terms:
        keys = code_list(row.key for row in term.rows() if row in shared)
        needs = code_list(message.__name__ for message in FAULTS[term.name].asks)
        notes = (keys and f"It takes [{keys}](#shared-keys).", needs and f"The system must handle {needs}.")
        parts += [f"## {term.name}", prose(term.paragraph), " ".join(filter(None, notes))]
        parts.append(settings_table(row for row in term.rows() if row not in shared))
    return fill_page("faults", faults=parts)


def _support_table(faults: Iterable[str]) -> str:
    """The faults, grouped by the fabrics and real servers that support them; the largest group first."""
    groups: dict[tuple[str, str], list[str]] = defaultdict(list)
    for fault in faults:
        groups[code_list(_fabrics_of(fault)), _real_systems(fault)].append(link(fault))
    by_size = sorted(groups.items(), key=lambda group: -len(group[1]))
    return table(("faults", "fabrics", "real servers"), ((", ".join(links), *support) for support, links in by_size))


def _real_systems(fault: str) -> str:
    """The real systems that support a fault: all, none, or their names."""
    real = {name: kind for name, kind in SYSTEMS.items() if issubclass(kind, RealServer)}
    needed = set(faults_like(fault) or [fault])
    only_virtual = needed.intersection((*ONLY_VIRTUAL, DRIFT))
    supporting = [name for name, kind in real.items() if all(may_support(kind, like) for like in needed - only_virtual)]
    if supporting and only_virtual:
        return "with `clock: virtual`"
    if supporting and not needed.isdisjoint(CLOCK_FAULTS):
        return "with `clock: virtual`; all except `etcd` also with libfaketime"
    return "all" if len(supporting) == len(real) else code_list(supporting) or "none"


def _fabrics_of(fault: str) -> list[str]:
    return [name for name, fabric in FABRIC_TABLE.items() if fabric.why_unsupported(fault) is None]


def _shared_rows(terms: Iterable[glossary.Term]) -> list[glossary.SettingRow]:
    """The most common row of each key that several faults have."""
    counts = Counter(row for term in terms for row in term.rows())
    by_key: dict[str, glossary.SettingRow] = {}
    for row, count in counts.most_common():
        if count >= LEAST_SHARING:
            by_key.setdefault(row.key, row)
    return list(by_key.values())
