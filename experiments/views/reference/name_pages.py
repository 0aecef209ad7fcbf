"""The reference pages of built-in names: checkers, faults, mutants, experiments, and the glossary."""

from splitbrain.actors.real.faults import CLOCK_FAULTS, DRIFT, ONLY_VIRTUAL
from splitbrain.actors.real.server import RealServer
from splitbrain.actors.systems import SYSTEMS
from splitbrain.chaos.faults import FAULTS
from splitbrain.chaos.tolerance import faults_like, may_support
from splitbrain.chaos.zoo import FACTS, MUTANTS
from splitbrain.chaos.zoo.needs import NEEDS
from splitbrain.cluster.fabric_table import FABRIC_TABLE
from splitbrain.experiments.define.spec.setting_text import duration_text
from splitbrain.experiments.measure.checkers import CHECKERS
from splitbrain.experiments.measure.checkers.checker import Checker
from splitbrain.experiments.measure.workloads import WORKLOADS
from splitbrain.experiments.views.reference import glossary
from splitbrain.experiments.views.reference.anomalies import ANOMALIES
from splitbrain.experiments.views.reference.concepts import CONCEPTS
from splitbrain.experiments.views.reference.markup import code_list, fill_page, link, page, prose, settings_table, table


def checkers_md() -> str:
    """Every checker with what it needs and finds, then the anomalies and the models."""
    terms = sorted(glossary.checkers(), key=lambda term: term.name)
    parts = [table(("checker", "guarantee"), ((link(term.name), term.line) for term in terms))]
    first_with: dict[str, str] = {}
    for term in terms:
        checker = CHECKERS[term.name]
        inputs = _checker_inputs(checker)
        if inputs and (first := first_with.setdefault(inputs, term.name)) != term.name:
            inputs = f"- **Workloads and models:** as for {link(first)}\n"
        parts += [f"## {term.name}", prose(term.paragraph), inputs + _checker_facts(checker)]
    anomalies = ((f"`{name}`", one.meaning, ", ".join(map(link, one.checkers))) for name, one in ANOMALIES.items())
    models = ((f"`{term.name}`", term.line, glossary.model_functions(term.name)) for term in glossary.models())
    return fill_page(
        "checkers",
        checkers=parts,
        of_last_reads=", ".join(link(term.name) for term in terms if CHECKERS[term.name].reads_the_end),
        anomalies=table(("anomaly", "meaning", "found by"), anomalies),
        models=table(("model", "object", "functions (and aliases)"), models),
    )


def _checker_inputs(checker: Checker) -> str:
    """The list items on what a checker accepts; empty if it accepts any workload."""
    if not checker.models:
        return ""
    workloads = code_list(name for name, kind in WORKLOADS.items() if checker.understands(kind))
    return f"- **Workloads:** {workloads or 'none that is built in'}\n- **Models:** {code_list(checker.models)}\n"


def _checker_facts(checker: Checker) -> str:
    bound = duration_text(checker.within_ns) if checker.within_ns else ""
    facts = {
        "Needs one of the events": code_list(event.__name__ for event in checker.events),
        "Default of `within`": bound and f"`{bound}`{', or more if the run needs it' if checker.fits_bound else ''}",
        "Anomalies": code_list(checker.finds),
        "Detects violations of": "; ".join(checker.properties),
    }
    return "\n".join(f"- **{label}:** {value}" for label, value in facts.items() if value)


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


def mutants_md() -> str:
    """The mutants of each system."""
    parts = []
    for system in sorted(MUTANTS):
        rows = ((f"`{name}`", _mutant_text(system, name)) for name in MUTANTS[system])
        parts += [f"## {system}", table(("mutant", "bug"), rows)]
    return fill_page("mutants", mutants=parts)


def _mutant_text(system: str, name: str) -> str:
    fact = FACTS[system][name]
    needs = f" **Needs:** {NEEDS[system][name].text}." if name in NEEDS[system] else ""
    summary = glossary.mutant_summary(MUTANTS[system][name])
    hunted = "" if fact.hunted else " *Not hunted.*"
    return f"{summary} **Breaks:** {fact.breaks}.{needs} **Source:** {fact.source}.{hunted}"


def experiments_md() -> str:
    """The catalogue."""
    rows = ((f"`{term.name}`", term.line) for term in glossary.experiments())
    return fill_page("experiments", experiments=table(("experiment", "what it shows"), rows))


def glossary_md() -> str:
    """The concepts by topic, each under a heading so that pages can link to it."""
    parts = ["`splitbrain explain WORD` prints these definitions, and also explains every key, metric and column."]
    for topic, concepts in CONCEPTS.items():
        parts.append(f"## {topic}")
        for name, meaning in concepts.items():
            parts += [f"### {name.replace('-', ' ')}", prose(meaning)]
    return page("Glossary", *parts)
