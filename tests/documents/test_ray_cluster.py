"""The experiment in docs/guides/ray-cluster.md is one."""

import re
from pathlib import Path

from splitbrain.experiments.define.plan.unfold import unfold
from splitbrain.experiments.define.spec import load_spec

DOCUMENT = Path(__file__).parents[2] / "docs/guides/ray-cluster.md"


def test_the_experiment_for_machines_that_are_truly_far_apart(tmp_path: Path) -> None:
    """Its regions are those of the machines, and its links add next to nothing."""
    (text,) = re.findall(r"```yaml\n(.*?)```", DOCUMENT.read_text(), re.DOTALL)
    path = tmp_path / "far.yaml"
    path.write_text(text)
    (plan,) = unfold(load_spec(path), fabric="ray")
    assert len(set(plan.cluster.regions)) == 2
