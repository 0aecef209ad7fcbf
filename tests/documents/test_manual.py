"""The manual is complete, and what points into it leads somewhere."""

import re
from urllib.parse import unquote

import pytest
import yaml
from markdown_it import MarkdownIt
from support.command import ROOT

DOCS = ROOT / "docs"
PAGES = sorted(DOCS.rglob("*.md"))
SOURCES = ("actors", "benchmarks", "chaos", "cluster", "experiments", "tests/documents")


def test_every_page_is_in_the_navigation_once():
    config = yaml.safe_load((DOCS / "site/mkdocs.yml").read_text())
    navigation = config["nav"]
    assert sorted(re.findall(r"[\w/.-]+\.md", str(navigation))) == sorted(str(page.relative_to(DOCS)) for page in PAGES)


def anchors(page):
    """The anchors that GitHub gives to a page's headings."""
    prose = re.sub(r"^```.*?^```", "", page.read_text(), flags=re.M | re.S)
    return {re.sub(r"[^\w -]", "", title).lower().replace(" ", "-") for title in re.findall(r"^#+ (.*)", prose, re.M)}


@pytest.mark.sampled(every=9)
@pytest.mark.parametrize("page", [*sorted(ROOT.glob("*.md")), *PAGES], ids=lambda page: str(page.relative_to(ROOT)))
def test_links_resolve_as_plain_markdown(page):
    tokens = [child for token in MarkdownIt().parse(page.read_text()) for child in token.children or ()]
    links = {unquote(token.attrGet("href") or token.attrGet("src") or "") for token in tokens}
    broken = []
    for link in sorted(link for link in links if link and not re.match(r"[a-z]+:", link)):
        path, _, anchor = link.partition("#")
        target = page.parent / path if path else page
        if not target.exists() or (anchor and anchor not in anchors(target)):
            broken.append(link)
    assert broken == []


@pytest.mark.costly
def test_pages_that_the_source_names_exist():
    files = [
        file for folder in SOURCES for kind in ("py", "pyx", "yaml") for file in (ROOT / folder).rglob(f"*.{kind}")
    ]
    files += [*ROOT.glob("splitbrain/*.py"), ROOT / "ray_config.yaml", ROOT / "Makefile"]
    named = re.compile(r"(?:\bdocs/|\b(?=(?:start|guides|systems|reference|internals)/))([\w/.-]+\.md)")
    pages = {
        (page, file.name) for file in files if file.name != "test_site.py" for page in named.findall(file.read_text())
    }
    assert len(pages) > 10
    assert {(page, file) for page, file in pages if not (DOCS / page).is_file()} == set()
