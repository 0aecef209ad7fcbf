"""The examples in the help texts and the docs need no checkout: they work in any folder after `pip install`."""

import re
import shlex

import click
import pytest
from support.command import ROOT, refused, splitbrain

from splitbrain.experiments.cli import COMMANDS, cli
from splitbrain.experiments.define.spec import load_spec
from splitbrain.experiments.define.spec.catalogue import CATALOG, names_of_experiments

TAKE_A_FILE = ("run", "hunt", "validate", "sweep", "tip", "size")
EXAMPLE = re.compile(rf"splitbrain (?:{'|'.join(TAKE_A_FILE)}) [a-z].*?(?=  |[`'\n]| &&|$)")
PAGES = [ROOT / "README.md", ROOT / "splitbrain/__init__.py", *ROOT.glob("docs/*/*.md"), *CATALOG.glob("*.yaml")]


def test_no_example_names_a_file_of_the_checkout():
    texts = [*(page.read_text() for page in PAGES), *(splitbrain(name, "--help").out for name in COMMANDS)]
    calls = re.findall(r"splitbrain(?: [a-z]+ |\.[a-z_]+\()[^`\n]*", "\n".join(texts))
    assert len(calls) > 200
    assert [call for call in calls if re.search(r"[ \"](experiments|tests|docs)/\S+\.(yaml|py|edn)", call)] == []


@pytest.mark.costly
def test_the_examples_of_the_help_name_built_in_experiments_and_their_keys(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    examples = [found for name in TAKE_A_FILE for found in EXAMPLE.findall(splitbrain(name, "--help").out)]
    assert len(examples) >= len(TAKE_A_FILE)
    for example in examples:
        _, name, experiment, *options = shlex.split(example)
        assert experiment in names_of_experiments(), example
        cli.get_command(click.Context(cli), name).make_context(name, [experiment, *options])
        if name != "size":  # its --set names inputs of the calculation
            load_spec(CATALOG / f"{experiment}.yaml", dict(re.findall(r"--(?:set|over) (\S+)=([^\s,]+)", example)))


@pytest.mark.parametrize("command", [*TAKE_A_FILE, "replay"])
def test_the_error_for_a_path_of_the_catalogue_suggests_the_name(command, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    assert "only its name: hunt-raft" in refused(splitbrain(command, "experiments/catalog/hunt-raft.yaml"))


def test_no_name_is_suggested_for_another_missing_file(tmp_path):
    assert "built-in" not in refused(splitbrain("validate", tmp_path / "mine.yaml"))
