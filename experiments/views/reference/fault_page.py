"""docs/reference/faults.md: the faults and their settings."""

from splitbrain.actors.real.faults import CLOCK_FAULTS, DRIFT, ONLY_VIRTUAL
from splitbrain.actors.real.server import RealServer
from splitbrain.actors.systems import SYSTEMS
from splitbrain.chaos.faults import FAULTS
from splitbrain.chaos.tolerance import faults_like, may_support
from splitbrain.cluster.fabric_table import FABRIC_TABLE
from splitbrain.experiments.views.reference import glossary
from splitbrain.experiments.views.reference.markup import code_list, fill_page, link, prose, settings_table, table


def faults_md() -> str:
    """Every fault with its settings and the fabrics and real servers that support it."""
    terms = sorted(glossary.faults(), key=lambda term: term.name)
    rows = ((link(term.name), term.line, code_list(_fabrics_of(term.name)), _real_systems(term.name)) for term in terms)
    parts = [table(("fault", "effect", "fabrics", "real servers"), rows)]
    shared = [row for row in glossary.settings_rows(FAULTS["loss"]) if row.key in ("nodes", "peers", "direction")]
    parts += ["### Shared keys", settings_table(shared)]
    for term in terms:
        keys = code_list(row.key for row in term.rows() if row in shared)
        needs = code_list(message.__name__ for message in FAULTS[term.name].asks)
        notes = (
            keys and f"It takes [{keys}](#shared-keys).",
            needs and f"The system must handle the messages {needs}.",
        )
        parts += [f"## {term.name}", prose(term.paragraph), " ".join(filter(None, notes))]
        parts.append(settings_table(row for row in term.rows() if row not in shared))
    return fill_page("faults", faults=parts)


def _real_systems(fault: str) -> str:
    """The real systems that support a fault: all, none, or their names."""
    real = {name: kind for name, kind in SYSTEMS.items() if issubclass(kind, RealServer)}
    needed = set(faults_like(fault) or [fault])
    only_virtual = needed.intersection((*ONLY_VIRTUAL, DRIFT))
    supporting = [name for name, kind in real.items() if all(may_support(kind, like) for like in needed - only_virtual)]
    if supporting and only_virtual:
        return "with `clock: virtual`"
    if supporting and not needed.isdisjoint(CLOCK_FAULTS):
        return "with `clock: virtual`, or with libfaketime, but not `etcd`"
    return "all" if len(supporting) == len(real) else code_list(supporting) or "none"


def _fabrics_of(fault: str) -> list[str]:
    return [name for name, fabric in FABRIC_TABLE.items() if fabric.why_unsupported(fault) is None]
