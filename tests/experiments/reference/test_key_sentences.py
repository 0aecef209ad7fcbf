"""`explain` gives two sentences for a key, and finds a word in the singular and in the plural."""

import re

import pytest
from support.command import splitbrain

from splitbrain.experiments.reference.file_keys import explanations


def test_each_meaning_of_each_key_has_its_purpose_place_values_and_default() -> None:
    for name, (_, text) in explanations().items():
        for meaning in text.split("\n\n"):
            assert re.fullmatch(r"[A-Z`].*\. It belongs to .+ and takes .+; .*(default|required).*\.", meaning)
            assert f"`{name}" in meaning


@pytest.mark.parametrize(
    ("name", "words"),
    [
        ("lifetime", "`lifetime` specifies the lifetime of an answer. It belongs to directory and takes a time"),
        ("at", "Use `at` to inject it once"),
        ("storage", "With `storage: memory`, a crash loses"),
        ("in_flight", "takes a whole number; the default is 1024."),
    ],
)
def test_a_fragment_becomes_a_sentence(name: str, words: str) -> None:
    assert words in explanations()[name][1]


@pytest.mark.parametrize(("asked", "found"), [("sibling", "siblings"), ("digests", "digest"), ("crashes", "crash")])
def test_singular_and_plural_are_both_found(asked: str, found: str) -> None:
    assert {term["name"] for term in splitbrain("explain", asked, "--json").document["terms"]} == {found}
