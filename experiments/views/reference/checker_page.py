"""docs/reference/checkers.md: the checkers, anomalies and models."""

from splitbrain.experiments.define.spec.setting_text import duration_text
from splitbrain.experiments.measure.checkers import CHECKERS
from splitbrain.experiments.measure.checkers.checker import Checker
from splitbrain.experiments.measure.workloads import WORKLOADS
from splitbrain.experiments.views.reference import glossary
from splitbrain.experiments.views.reference.anomalies import ANOMALIES
from splitbrain.experiments.views.reference.markup import code_list, fill_page, link, prose, table

CORNER_CASES = "\n\nCorner cases:"
"""Where the part of a checker's docstring begins that only `explain` prints."""


def checkers_md() -> str:
    """Every checker with what it needs, then the anomalies and the models."""
    terms = sorted(glossary.checkers(), key=lambda term: term.name)
    parts = []
    first_with: dict[str, str] = {}
    for term in terms:
        checker = CHECKERS[term.name]
        inputs = _checker_inputs(checker)
        if inputs and (first := first_with.setdefault(inputs, term.name)) != term.name:
            inputs = f"- **Workloads, models:** as {link(first)}\n"
        text = term.paragraph.partition(CORNER_CASES)[0]
        parts += [f"## {term.name}", prose(text), inputs + _checker_facts(checker)]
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
    return f"- **Workloads:** {workloads or 'none built in'}\n- **Models:** {code_list(checker.models)}\n"


def _checker_facts(checker: Checker) -> str:
    bound = duration_text(checker.within_ns) if checker.within_ns else ""
    facts = {
        "Needs an event": code_list(event.__name__ for event in checker.events),
        "Default of `within`": bound and f"`{bound}`{', or more if the run needs it' if checker.fits_bound else ''}",
    }
    return "\n".join(f"- **{label}:** {value}" for label, value in facts.items() if value)
