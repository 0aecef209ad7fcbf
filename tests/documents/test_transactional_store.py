"""docs/systems/transactional-store.md does what it shows, and names what there is."""

import re
from pathlib import Path

import pytest

import splitbrain
from splitbrain.actors.services.transactions.levels import LEVELS
from splitbrain.actors.services.transactions.steps import STEPS
from splitbrain.actors.services.transactions.transactions import Transactions

PAGE = Path(splitbrain.__file__).parents[1] / "docs/systems/transactional-store.md"
TEXT = PAGE.read_text()
FILES = dict(re.findall(r"```(?:python|yaml)\n# (\S+)\n(.*?)```", TEXT, flags=re.S))


def test_it_names_what_there_is() -> None:
    named = set(re.findall(r"`([a-z-]+)`", TEXT))
    assert {*LEVELS, *STEPS, *Transactions.functions} <= named


@pytest.mark.slow
def test_what_it_shows_is_valid_and_invalid_at_a_weaker_level(tmp_path: Path) -> None:
    (tmp_path / "levels.yaml").write_text(FILES["levels.yaml"])
    for level, valid in (("serializable", True), ("read-committed", False)):
        sets = {"services.db.transactions.level": level}
        (run,) = splitbrain.run(tmp_path / "levels.yaml", sets=sets, store=tmp_path).runs
        assert run.verdicts["list-append"].valid is valid


@pytest.mark.costly
def test_transfers_of_ones_own_read_before_they_write(tmp_path: Path) -> None:
    (tmp_path / "transfers.py").write_text(FILES["transfers.py"])
    workload = {"use": f"{tmp_path / 'transfers.py'}:Transfers", "clients": 5}
    document = {"name": "transfers", "services": {"db": {"transactions": {}}}, "workload": workload, "duration": "1s"}
    (run,) = splitbrain.run(document, store=tmp_path).runs
    moved = [one.result for one in run.recording().history if one.outcome == "ok"]
    assert len(moved) > 50
    for (_, _, had), (_, _, has), (_, _, left), (_, _, now) in moved:
        assert (left, now) == ((had or 0) - 1, (has or 0) + 1)
