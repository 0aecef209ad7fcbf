"""The adversaries as `splitbrain list adversaries` and `splitbrain explain NAME` show them."""

from collections.abc import Iterator

from splitbrain.experiments.tools.search.hunt.adversaries.table import ADVERSARIES
from splitbrain.experiments.tools.search.hunt.themes import OF_ONE_SYSTEM
from splitbrain.experiments.views.reference.glossary import Term, term_from_docstring


def adversaries() -> Iterator[Term]:
    """Yield a term for each adversary."""
    for name, adversary in ADVERSARIES.items():
        term = term_from_docstring("adversary", name, adversary.__doc__)
        usage = f"To use it: `hunt: {{themes: [{name}]}}`."
        if name in OF_ONE_SYSTEM:
            usage += " It needs a file with one system, and does not work with services."
        yield term._replace(paragraph=f"{term.paragraph}\n\n{usage}")
