"""docs/systems/distributed-transactions.md does what it shows, and names what there is."""

import re
from pathlib import Path

import splitbrain
from splitbrain.actors.systems import SYSTEMS
from splitbrain.chaos.zoo import MUTANTS

PAGE = Path(splitbrain.__file__).parents[1] / "docs/systems/distributed-transactions.md"
TEXT = PAGE.read_text()
FILES = dict(re.findall(r"```yaml\n# (\S+)\n(.*?)```", TEXT, flags=re.S))


def test_every_link_resolves() -> None:
    links = re.findall(r"\]\(([^)]+)\)", TEXT)
    assert [link for link in links if not (PAGE.parent / link).exists()] == []


def test_it_names_what_there_is() -> None:
    named = set(re.findall(r"`([a-z-]+)`", TEXT))
    for system in ("accounts", "two-phase-commit", "saga", "outbox", "inbox"):
        assert {system, *SYSTEMS[system].functions, *MUTANTS[system]} <= named


def test_what_it_shows_is_whole_though_the_coordinator_crashes(tmp_path: Path) -> None:
    (tmp_path / "transfers.yaml").write_text(FILES["transfers.yaml"])
    runs = splitbrain.run(tmp_path / "transfers.yaml", store=tmp_path)
    assert runs.ok
    assert runs.runs[0].metrics["operations[op=transfer]"] > 100
