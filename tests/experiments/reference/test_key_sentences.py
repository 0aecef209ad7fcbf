"""`explain` gives two sentences for a key, and finds a word in the singular and in the plural."""

import re

import pytest
from support.command import splitbrain

from splitbrain.experiments.views.reference.file_keys import explanations


def test_each_meaning_of_each_key_has_its_purpose_place_values_and_default() -> None:
    for name, (_, text) in explanations().items():
        for meaning in text.split("\n\n"):
            assert re.fullmatch(r"[A-Z`].*\. It belongs to .+ and takes .+; .*(default|required).*\.", meaning)
            assert f"`{name}" in meaning


@pytest.mark.costly
@pytest.mark.parametrize(
    ("name", "words"),
    [
        ("lifetime", "`lifetime`: how long a response may be cached. It belongs to directory and takes a time"),
        ("read_repair", "takes none, background or blocking; the default is background."),
        ("in_flight", "takes a whole number; the default is 1024."),
    ],
)
def test_a_key_is_explained_by_its_model(name: str, words: str) -> None:
    assert words in explanations()[name][1]


def test_no_purpose_needs_the_name_of_its_key_to_be_read() -> None:
    """Such as "of the log", behind `partitions`."""
    texts = "\n".join(text for _, text in explanations().values())
    assert re.findall(r"(?m)^`\w+`: (?:between|before|for|from|in|of(?! `)|that|to|until) .*", texts) == []


@pytest.mark.parametrize(("asked", "found"), [("sibling", "siblings"), ("digests", "digest"), ("crashes", "crash")])
def test_singular_and_plural_are_both_found(asked: str, found: str) -> None:
    assert {term["name"] for term in splitbrain("explain", asked, "--json").document["terms"]} == {found}
