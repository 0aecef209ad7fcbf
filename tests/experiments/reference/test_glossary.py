"""What has a name can be listed and explained, from the tables alone."""

import ast
from collections.abc import Iterator
from pathlib import Path
from typing import get_args

import pytest
from support.command import splitbrain

from splitbrain.actors.systems import SYSTEMS
from splitbrain.chaos.faults import FAULTS
from splitbrain.chaos.zoo import MUTANTS
from splitbrain.experiments.compare.comparison import Word
from splitbrain.experiments.define.spec.catalogue import CATALOG, path_of
from splitbrain.experiments.define.spec.file_model import fields_of
from splitbrain.experiments.measure.checkers import CHECKERS
from splitbrain.experiments.measure.metrics import METRICS
from splitbrain.experiments.measure.metrics.staleness_curves import HEAD
from splitbrain.experiments.measure.workloads import WORKLOADS
from splitbrain.experiments.views.reference import catalogue_uses, column_terms, file_keys, glossary
from splitbrain.experiments.views.report.run_page import BY_REGION
from splitbrain.experiments.views.terminal.run_view import OPERATION_COLUMNS
from splitbrain.experiments.views.terminal.services_table import COLUMNS

TABLES = {
    "systems": SYSTEMS,
    "faults": FAULTS,
    "workloads": WORKLOADS,
    "checkers": CHECKERS,
    "metrics": METRICS,
    "mutants": [name for kinds in MUTANTS.values() for name in kinds],
    "experiments": [path.stem for path in sorted(CATALOG.glob("*.yaml"))],
}


@pytest.mark.parametrize("what", TABLES)
def test_a_list_has_a_row_for_each_row_of_its_table(what: str) -> None:
    assert [term.name for term in glossary.LISTS[what]()] == list(TABLES[what])


@pytest.mark.costly
@pytest.mark.parametrize("what", glossary.LISTS)
def test_each_term_is_one_sentence_in_a_list_and_a_paragraph_that_explains(what: str) -> None:
    for term in glossary.LISTS[what]():
        assert term.line, term.name
        assert "\n" not in term.line, term.name
        assert len(term.line) < 250, term.name
        assert len(term.paragraph) >= len(term.line) - 40, term.name
        assert "dict() ->" not in term.paragraph, f"{term.name} is explained by Python's own words"


@pytest.mark.costly
def test_a_name_of_each_list_is_found() -> None:
    names = {what: next(terms()).name for what, terms in glossary.LISTS.items()}
    assert set(names.values()) <= set(glossary.names())
    for name in names.values():
        assert {term.name for term in glossary.find(name)} == {name}
    assert glossary.find("no such thing") == []


@pytest.mark.costly
def test_a_word_with_two_meanings_is_known_to_have_them():
    """Words that are no keys are found without reading all that can be one."""
    names = {what: {term.name for term in terms()} for what, terms in glossary.LISTS.items()}
    others = set().union(*(those for what, those in names.items() if what not in glossary.LATE))
    assert file_keys.key_names() & others == glossary.KEYS_TOO
    assert names["mutants"].isdisjoint(others | names["keys"])
    assert {term.kind for term in glossary.find("queue")} == {"checker", "key", "system", "workload"}


def test_a_checker_is_explained_by_the_function_that_judges() -> None:
    (term,) = glossary.find("raft-safety")
    assert "log" in term.paragraph.lower()
    (term,) = glossary.find("election-safety")
    assert "At most one node is elected in any term" in term.line
    lines = [term.line for term in glossary.checkers()]
    assert len(set(lines)) == len(lines), "two checkers are explained by one function"


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize(
    "kind", [*FAULTS.values(), *WORKLOADS.values(), *(kind.settings_type for kind in SYSTEMS.values())]
)
def test_every_setting_says_what_it_is_for_or_what_may_stand_there(kind: type) -> None:
    for row in glossary.settings_rows(kind):
        assert row.what, row
        assert row.default, row
        assert "<" not in row.what + row.default, f"{row} shows a class"


def test_the_files_that_show_a_term() -> None:
    assert any(path.endswith("split-brain.yaml") for path in catalogue_uses.shown_by("bully"))
    assert any(path.endswith("raft-broken-quorum.yaml") for path in catalogue_uses.shown_by("commit-without-majority"))
    assert list(catalogue_uses.shown_by("no such thing")) == []


def test_a_catalogue_file_is_named_as_it_can_be_typed(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.chdir(tmp_path)
    assert Path(path_of("split-brain")).is_file()
    monkeypatch.chdir(CATALOG)
    assert path_of("split-brain") == "split-brain.yaml"


def _heads(path: Path) -> Iterator[str]:
    """The heads of the tables that a module writes: texts in the calls that make them."""
    for node in ast.walk(ast.parse(path.read_text())):
        if isinstance(node, ast.Call) and isinstance(node.func, ast.Name):
            texts: list[ast.expr] = []
            if node.func.id in ("plain_table", "TextTable", "Table"):
                texts = node.args
            elif node.func.id == "table" and node.args and isinstance(node.args[0], ast.List):
                texts = node.args[0].elts
            yield from (one.value for one in texts if isinstance(one, ast.Constant) and isinstance(one.value, str))
        if isinstance(node, ast.Assign) and getattr(node.targets[0], "id", "") == "head":
            elements = getattr(node.value, "elts", [])
            yield from (one.value for one in elements if isinstance(one, ast.Constant) and isinstance(one.value, str))


@pytest.mark.slow
def test_every_column_is_explained() -> None:
    """In the terminal and on pages."""
    known = {*glossary.names(), *column_terms.COLUMNS}
    made = {head for path in (CATALOG.parent).rglob("*.py") for head in _heads(path) if head}
    assert len(made) > 60, "the tables are made in another way now; look there"
    columns = made | {*OPERATION_COLUMNS, *BY_REGION, *COLUMNS, HEAD[0]}
    assert {head for head in columns if glossary.named(head) not in known} == set()


def test_the_words_of_verdicts_and_comparisons_are_explained() -> None:
    words = (*get_args(Word), "valid", "invalid", "holds", "violated", "sim", "ray", "pt", "Holm", "incarnation")
    assert [word for word in words if not glossary.find(word)] == []


@pytest.mark.costly
def test_a_word_that_is_like_no_other_is_answered_with_where_to_look() -> None:
    refused = splitbrain("explain", "zzzzzzzz")
    assert refused.code == 2
    assert "`splitbrain list terms`" in refused.err


def test_every_key_of_the_file_is_explained() -> None:
    """With its purpose, not only with what may stand there."""
    keys = {term.name for term in glossary.LISTS["keys"]()}
    for model in file_keys.KEYS_OF.values():
        for field in fields_of(model()).values():
            assert field.key.description or field.name in FAULTS, field.name
            assert field.name in keys | set(FAULTS), field.name
    kinds = [*FAULTS.values(), *WORKLOADS.values(), *(kind.settings_type for kind in SYSTEMS.values())]
    assert {
        f"{kind.__name__}.{row.key}" for kind in kinds for row in glossary.settings_rows(kind) if not row.purpose
    } == set()


@pytest.mark.costly
@pytest.mark.parametrize(
    "name",
    ["quorum", "term", "digest", "avail", "recovery", "unanswered", "settle", "retry", "phases", "variants", "matrix"],
)
def test_a_word_is_explained_in_plain_sentences(name: str) -> None:
    for term in glossary.find(name):
        assert 20 < len(term.line) < 250
        assert name not in ("settle", "retry") or "{" not in term.line
    assert glossary.find(name)


@pytest.mark.sampled(every=5)
@pytest.mark.parametrize(
    ("name", "setting"),
    [
        ("retry", "attempts"),
        ("phases", "for"),
        ("raft", "election_timeout"),
        ("group", "session"),
        ("cluster", "fsync"),
        ("cpu", "cores"),
        ("services", "nodes"),
        ("chaos", "stop_when"),
        ("steps", "sequence"),
        ("random", "between"),
        ("steady_state", "timeout"),
        ("hunt", "calm"),
        ("claim", "figure"),
        ("size", "given"),
        ("sums", "measured"),
    ],
)
def test_a_key_with_settings_of_its_own_lists_them(name: str, setting: str) -> None:
    (term,) = (term for term in glossary.find(name) if term.kind == "key")
    assert setting in [row.key for row in term.rows()]
    assert all(row.what and row.default for row in term.rows())
