"""The manual stays short enough to finish. Words are counted as by `wc -w`.

If a budget is exceeded, drop a topic or move a rule beside its code. Do not compress the sentences.
"""

import pytest
from support.command import ROOT

from splitbrain.experiments.views.reference.concepts import CONCEPTS
from splitbrain.experiments.views.reference.markup import GENERATED

MANUAL = [*ROOT.glob("*.md"), *ROOT.glob("docs/**/*.md")]
FIRST_PAGES = [
    ROOT / "README.md",
    *(ROOT / "docs/start" / f"{name}.md" for name in ("install", "tutorial", "results", "schedules")),
    *(ROOT / "docs/guides" / f"{name}.md" for name in ("compare", "ray-cluster")),
]
"""The pages that teach launching, scheduling and comparing."""


def written_words(page):
    return len(GENERATED.sub("", page.read_text()).split())


def generated_words(page):
    return len(page.read_text().split()) - written_words(page)


@pytest.mark.parametrize(
    ("pages", "count", "budget"),
    [
        pytest.param([ROOT / "README.md"], written_words, 900, id="readme"),
        pytest.param(FIRST_PAGES, written_words, 9_000, id="first-pages"),
        pytest.param(MANUAL, written_words, 65_000, id="written"),
        pytest.param(MANUAL, generated_words, 58_000, id="generated"),
    ],
)
def test_the_pages_stay_within_their_budget(pages, count, budget):
    assert sum(map(count, pages)) <= budget


def test_the_glossary_has_at_most_sixty_entries():
    assert sum(map(len, CONCEPTS.values())) <= 60
