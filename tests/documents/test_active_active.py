"""docs/systems/active-active.md does what it shows, and names what there is."""

import doctest
import re
from pathlib import Path

import pytest

import splitbrain
from splitbrain.actors.replicated_types import TYPES
from splitbrain.chaos.zoo import MUTANTS

PAGE = Path(splitbrain.__file__).parents[1] / "docs/systems/active-active.md"
TEXT = PAGE.read_text()
FILES = dict(re.findall(r"```(?:yaml|python)\n# (\S+)\n(.*?)```", TEXT, flags=re.S))


def test_every_link_resolves() -> None:
    links = re.findall(r"\]\(([^)#]+)\)", TEXT)
    assert [link for link in links if not (PAGE.parent / link).exists()] == []


def test_it_names_what_there_is() -> None:
    named = set(re.findall(r"`([a-z-]+)`", TEXT))
    assert {*TYPES, *MUTANTS["carts"], *MUTANTS["typed-replica"]} <= named
    _, _, types = TEXT.partition("## Replicated data types")
    for name, kind in TYPES.items():
        (operations,) = re.findall(rf"^\| `{name}` \| ([^|]+) \|", types, flags=re.M)
        assert tuple(re.findall(r"`(\w+)`", operations)) == kind.operations


def test_a_type_in_python() -> None:
    assert doctest.testfile(str(PAGE), module_relative=False).failed == 0


@pytest.mark.parametrize("name", ["carts.yaml", "strict_carts.yaml"])
def test_its_experiments_come_out_as_they_say(name: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    for file, text in FILES.items():
        (tmp_path / file).write_text(text)
    runs = splitbrain.run(tmp_path / name, store=tmp_path)
    assert runs.ok, runs
