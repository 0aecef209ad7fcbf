"""The reference is as new as the code, and lists all that the code has."""

import re

import click
import pytest
from markdown import markdown

from splitbrain.actors.real.server import RealSettings
from splitbrain.chaos.faults import FAULTS
from splitbrain.experiments.cli import COMMANDS, cli
from splitbrain.experiments.define.spec.setting_text import TYPES, purposes
from splitbrain.experiments.measure.checkers import CHECKERS
from splitbrain.experiments.views.reference import api, glossary, markup
from splitbrain.experiments.views.reference.concepts import CONCEPTS
from splitbrain.experiments.views.reference.documents import documents
from splitbrain.experiments.views.reference.markup import DOCS, GENERATED


@pytest.fixture(scope="module")
def pages():
    return documents()


def test_the_reference_is_as_new_as_the_code(pages):
    marked = {str(page.relative_to(DOCS)) for page in DOCS.rglob("*.md") if GENERATED.search(page.read_text())}
    assert marked == set(pages)
    assert [name for name, text in pages.items() if (DOCS / name).read_text() != text] == [], "run `make docs`"


@pytest.mark.costly
@pytest.mark.parametrize(("page", "names"), [("commands", COMMANDS), ("checkers", CHECKERS), ("faults", FAULTS)])
def test_every_name_has_a_section(page, names, pages):
    assert set(names) <= set(re.findall(r"^## (.*)", pages[f"reference/{page}.md"], re.M))


@pytest.mark.parametrize("module", api.MODULES)
def test_every_public_name_has_a_section_in_the_api_or_its_appendix(module, pages):
    text = pages["reference/api.md"] + pages["reference/appendix/nodes.md"]
    shown = set(re.findall(r"^#+ `(\w+)`$", text, re.M))
    assert {defined.name for defined in api.public_definitions(module)} <= shown


def test_every_option_is_in_the_section_of_its_command(pages):
    sections = dict(section.split("\n", 1) for section in pages["reference/commands.md"].split("\n## "))
    for name in COMMANDS:
        options = [one for one in cli.get_command(click.Context(cli), name).params if isinstance(one, click.Option)]
        flags = [flag for option in options if not option.hidden for flag in option.opts]
        assert [flag for flag in flags if flag not in sections[name]] == [], name


def test_a_section_and_the_settings_that_it_links_to_have_exactly_the_rows_of_its_class(pages):
    for text, terms, of_all in (
        (pages["reference/appendix/workload-settings.md"], glossary.workloads(), ["settings-of-every-workload"]),
        (pages["reference/appendix/system-settings.md"], glossary.systems(), []),
    ):
        titled = (section.split("\n", 1) for section in re.split(r"\n##+ ", text)[1:])
        sections = {title.lower().replace(" ", "-").replace("'", ""): body for title, body in titled}
        for term in terms:
            linked = re.findall(r"\[settings [^]]*\]\(#(.*?)\)", sections[term.name])
            shown = {}
            for anchor in (*of_all, *linked, term.name):
                shown |= rows_by_key(sections[anchor])
            for keys, anchor in re.findall(r"the keys ([`\w, ]+) of \[.*?\]\(#(.*?)\)", sections[term.name]):
                shown |= {key: rows_by_key(sections[anchor])[key] for key in re.findall(r"\w+", keys)}
            whole = rows_by_key(markup.settings_table(map(glossary.brief, glossary.settings_rows(term.settings))))
            assert bool(whole.pop("mutant", "")) == bool(re.search(f"These systems have it:.*`{term.name}`", text))
            assert shown == whole, term.name


@pytest.mark.costly
def test_a_fault_and_the_shared_keys_that_it_names_have_exactly_the_rows_of_its_class(pages):
    sections = dict(section.split("\n", 1) for section in re.split(r"\n##+ ", pages["reference/faults.md"]))
    shared = rows_by_key(sections["Shared keys"])
    for term in glossary.faults():
        named = "".join(re.findall(r"\[(.*)\]\(#shared-keys\)", sections[term.name]))
        shown = rows_by_key(sections[term.name]) | {key: shared[key] for key in re.findall(r"\w+", named)}
        assert shown == rows_by_key(markup.settings_table(term.rows())), term.name


@pytest.mark.parametrize("page", ["faults", "appendix/system-settings", "appendix/workload-settings"])
def test_a_page_defines_each_type_that_its_settings_have(page, pages):
    text = pages[f"reference/{page}.md"]
    types = re.findall(r"^\| `\w+` \| .* \| (.*) \| (?:required|`.*`) \|$", text, re.M)
    used = set(types) & set(TYPES)
    assert "duration" in used
    assert [name for name in used if f"\n| {name} | {TYPES[name]} |" not in text] == []
    assert [name for name in types if "such as" in name] == []


def test_a_docstring_below_a_field_describes_it_like_a_comment():
    described = purposes(RealSettings)
    assert described["restart_within_ns"].startswith("how long a server may take")
    assert described["restart_within_ns"].endswith("without faults")
    assert described["mtu"] == "the largest IP packet, in bytes"


def test_the_api_shows_the_summary_of_a_docstring_and_the_attributes_that_it_lists(pages):
    section = pages["reference/api.md"].partition("#### `NodeState`")[2].partition("####")[0]
    assert "A node as it was when it was inspected." in section
    assert "They are copies" not in section
    assert "incarnation:" in section


def rows_by_key(text):
    return dict(re.findall(r"^\| `(\w+)` (.*)", text.partition("| key | meaning |")[2], re.M))


def test_explain_prints_the_definitions_of_the_glossary():
    terms = {term.name: term.paragraph for term in glossary.terms()}
    for concepts in CONCEPTS.values():
        assert concepts.items() <= terms.items()


def test_text_from_the_code_is_not_taken_for_markup():
    html = markdown(markup.table(("one", "two"), [("`--to a|b`", "a | <name> of R* or S*")]), extensions=["tables"])
    assert re.findall(r"<td>(.*)</td>", html) == ["<code>--to a&#124;b</code>", "a &#124; &lt;name&gt; of R* or S*"]
    assert markdown(markup.escaped("*its* own **bug**")) == "<p><em>its</em> own <strong>bug</strong></p>"
    assert "<li>one</li>" in markdown(markup.prose("These:\n- one\n- two"))
