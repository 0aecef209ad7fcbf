"""docs/systems/active-active.md does what it shows, and names what there is."""

import re
from pathlib import Path

import pytest

import splitbrain
from splitbrain.actors.replicated_types import TYPES

PAGE = Path(splitbrain.__file__).parents[1] / "docs/systems/active-active.md"
TEXT = PAGE.read_text()
FILES = dict(re.findall(r"```(?:yaml|python)\n# (\S+)\n(.*?)```", TEXT, flags=re.S))


def test_it_names_every_type() -> None:
    assert set(TYPES) <= set(re.findall(r"`([a-z-]+)`", TEXT))


@pytest.mark.costly
def test_a_merge_by_intersection_loses_items_and_restores_none(tmp_path: Path) -> None:
    (tmp_path / "strict_carts.py").write_text(FILES["strict_carts.py"])
    regions = {"us-east-1": 1, "eu-west-1": 1, "ap-southeast-1": 1}
    store = {"regions": regions, "use": f"{tmp_path / 'strict_carts.py'}:StrictCarts", "with": {"conflicts": "merge"}}
    document = {
        "name": "strict-carts",
        "cluster": {"latency": "aws-2025"},
        "services": {"store": store},
        "workload": {"carts": {"clients": 30, "rate": "60/s", "removes": "20%", "settle": "3s"}},
        "duration": "15s",
        "final": {},
    }
    (run,) = splitbrain.run(document, store=tmp_path).runs
    assert run.metrics["items_lost"] >= 1
    assert run.metrics["items_returned"] == 0
