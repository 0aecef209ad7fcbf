"""docs/systems/log-shipping.md does what it shows."""

import re
from pathlib import Path

import pytest

import splitbrain

PAGE = Path(__file__).parents[2] / "docs/systems/log-shipping.md"


@pytest.mark.costly
def test_a_standby_takes_over_and_nothing_is_lost(tmp_path):
    (name, text) = re.search(r"```yaml\n# (\S+)\n(.*?)```", PAGE.read_text(), flags=re.S).groups()
    (tmp_path / name).write_text(text)
    (run,) = splitbrain.run(tmp_path / name, store=tmp_path / "runs").runs
    assert run.ok
    assert (run.metrics["elections[service=db]"], run.metrics["confirmed_lost"]) == (2, 0)
