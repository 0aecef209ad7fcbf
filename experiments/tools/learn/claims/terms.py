"""Claims as `splitbrain list claims` and `splitbrain explain C03` show them: nothing is run."""

from collections.abc import Iterator

from splitbrain.experiments.tools.learn.claims.chapter import chapter_of
from splitbrain.experiments.tools.learn.claims.table import CLAIMS
from splitbrain.experiments.views.reference.glossary import Term


def claims() -> Iterator[Term]:
    """Yield a term for each claim, with the experiment that measures it."""
    for claim in CLAIMS:
        line = f"{claim.says} ({claim.experiment})"
        yield Term("claim", claim.id, line, line)


def explained(name: str) -> list[Term]:
    """The claim of this name with the text of its chapter; none if there is no such claim."""
    terms = []
    for claim in CLAIMS:
        if claim.id == name.upper():
            chapter = chapter_of(claim.id)
            run = f"Measure it: splitbrain claims --only {claim.id}"
            text = "\n\n".join((f"{chapter.title}: {claim.says}.", *chapter.text, run))
            terms.append(Term("claim", claim.id, claim.says, text))
    return terms
