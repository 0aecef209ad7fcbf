"""Drawn and stored steps keep their meaning, although a file of the user's could not have them as they are."""

import pytest
import yaml

from splitbrain.experiments.define.plan.unfold import unfold
from splitbrain.experiments.define.spec import load_spec
from splitbrain.experiments.define.spec.restart_ends import without_restart_ends

FINDING = """\
# finding: 1
# violation: linearizable
# revision: {revision}
name: found
cluster: {{nodes: 3}}
system: raft
workload: register
duration: 3s
chaos: [{{at: 1s, for: 1s, wipe: n1}}, {{at: 1500ms, for: 1s, restart: n2}}]
"""


@pytest.mark.parametrize(
    ("written", "rewritten"),
    [
        ("{at: 1s, for: 2s, restart: n1}", "{at: 1s, restart: n1}"),
        ("{at: 1s, until: 2s, restart: n1}", "{at: 1s, restart: n1}"),
        ("{at: 1s, for: 30ms, restart: n1}", "{at: 1s, restart: {nodes: n1, down: 30ms}}"),
        ("{sequence: [{for: 100ms, restart: n1}]}", "{sequence: [{restart: n1}]}"),
        (
            "{sequence: [{for: 3s, restart: {nodes: n1, down: 1s}}, {for: 1s, crash: n2}]}",
            "{sequence: [{restart: {nodes: n1, down: 1s}}, {wait: 2s}, {for: 1s, crash: n2}]}",
        ),
    ],
)
def test_a_restart_keeps_its_downtime_and_its_place_in_a_sequence(written, rewritten):
    assert without_restart_ends(yaml.safe_load(written)) == yaml.safe_load(rewritten)


@pytest.mark.parametrize(("revision", "limit"), [(9, "minority"), (10, None)])
def test_a_finding_loads_with_the_limit_that_it_was_found_with(tmp_path, revision, limit):
    path = tmp_path / "found.yaml"
    path.write_text(FINDING.format(revision=revision))
    (plan,) = unfold(load_spec(path), fabric="sim")
    assert [(step.max_affected, step.for_ns) for step in plan.chaos] == [(limit, 10**9), (limit, None)]
