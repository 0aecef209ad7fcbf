"""docs/reference/glossary.md: the terms that the manual uses."""

from splitbrain.experiments.views.reference.concepts import CONCEPTS
from splitbrain.experiments.views.reference.markup import fill_page, prose


def glossary_md() -> str:
    """The concepts by topic, each under a heading so that pages can link to it."""
    parts = []
    for topic, concepts in CONCEPTS.items():
        parts.append(f"## {topic}")
        for name, meaning in concepts.items():
            parts += [f"### {name.replace('-', ' ')}", prose(meaning)]
    return fill_page("glossary", concepts=parts)
