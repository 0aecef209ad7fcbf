"""Small files and plans for tests of what is made of them."""

from pathlib import Path

from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.unfold import unfold
from splitbrain.experiments.define.spec import load_spec

SMALL = """\
name: small
cluster: {nodes: 3}
system: raft
workload: {register: {rate: 50/s, clients: 3, timeout: 500ms}}
duration: 1s
chaos: [{at: 200ms, crash: {nodes: random}, for: 300ms}]
check: [linearizable]
expect: [availability >= 0%]
"""


def plans_of(folder: Path, text: str = SMALL, *, fabric: str = "sim") -> list[Plan]:
    path = folder / "small.yaml"
    path.write_text(text)
    return unfold(load_spec(path), fabric=fabric)
