"""The shop in docs/systems/log.md does what the page says, and the built-in ledger passes its checks."""

import re
from pathlib import Path

import pytest
import yaml

import splitbrain
from splitbrain.experiments.measure.recording.services import calls

ROOT = Path(splitbrain.__file__).parents[1]
TEXT = (ROOT / "docs/systems/log.md").read_text().split("\n## The event store\n")[1].split("\n## ")[0]
LEDGER = """
name: tellers
services: {ledger: {nodes: 2, ledger: {}}, events: {event-store: {}}, balances: {balances: {}}}
workload:
  - {name: tellers, service: ledger, ledger: {clients: 20, rate: 100/s, mix: {move: 80%, balance: 10%, past: 10%}}}
  - {name: screens, service: balances, ledger: {clients: 20, rate: 100/s, mix: {look: 100%}, timeout: 200ms}}
duration: 5s
chaos:
  - {at: 2s, crash: {nodes: events}, for: 500ms}
  - {at: 4s, upgrade: {nodes: balances, to: 2}}
check: [ledger, streams of events]
"""


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    """The shop's files, each named by its first line."""
    blocks = re.findall(r"```(?:python|yaml)\n# (\S+)\n(.*?)```", TEXT, flags=re.S)
    assert [name for name, _ in blocks] == ["shop.py", "shop.yaml"]
    for name, text in blocks:
        (tmp_path / name).write_text(text)
    return tmp_path


@pytest.mark.costly
def test_the_ledger_survives_a_crash_and_a_rebuild(tmp_path: Path) -> None:
    run = splitbrain.run(yaml.safe_load(LEDGER), store=tmp_path).runs[0]
    assert {verdict.valid for verdict in run.verdicts.values()} == {True}
    assert run.metrics["rebuild_max_ms"] > 0


@pytest.mark.costly
def test_the_shop_sells_each_piece_once_and_its_read_model_knows(folder: Path) -> None:
    (run,) = splitbrain.run(folder / "shop.yaml", store=folder / "runs").runs
    recording = run.recording()
    left = [one.result for one in recording.history if one.function == "buy" and one.outcome == "ok"]
    assert sorted(left) == sorted([*range(100)] * 2)
    sold = [one.result for one in recording.history if one.function == "sold" and one.outcome == "ok"]
    assert sold[-1] == 100
    assert run.verdicts["streams of events"].valid is True
    assert calls(recording)["events"].operations


@pytest.mark.ray
def test_the_same_shop_runs_on_ray(ray_session, folder: Path) -> None:
    (run,) = splitbrain.run(folder / "shop.yaml", fabric="ray", duration="4s", store=folder / "runs").runs
    assert run.verdicts["streams of events"].valid is True
    assert run.metrics["operations[service=events]"] > 0
