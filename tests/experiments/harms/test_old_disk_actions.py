"""What the faults of earlier releases did to disks, going by their names."""

import pytest
from msgspec.structs import replace
from support.histories.timelines import fault

from splitbrain.actors.settings import SECOND
from splitbrain.chaos.schedule import Step
from splitbrain.cluster.fault_description import Action
from splitbrain.experiments.results.harms.causes.old_actions import disk_actions


def slow_fsync(delay_s, label=""):
    return Step(fault="slow_fsync", settings={"nodes": ["n1"], "time_ns": delay_s * SECOND}, label=label)


@pytest.mark.parametrize(("kind", "blocks"), [("disk_full", True), ("read_only", True), ("crash", False)])
def test_only_a_full_or_read_only_disk_blocks_writes(kind, blocks):
    expected = [Action("block_writes", (2,))] if blocks else []
    assert disk_actions(fault(kind, 1_000, 2_000, node=2), []) == expected


@pytest.mark.parametrize(("label", "delay_s"), [("", 2), ("named", 1), ("unknown", 0)])
def test_a_slow_sync_has_the_least_delay_of_the_steps_with_its_fault_and_label(label, delay_s):
    crash = Step(fault="crash", settings={"nodes": ["n1"]})
    steps = [slow_fsync(3), slow_fsync(2), crash, slow_fsync(1, "named"), slow_fsync(4)]
    slow = replace(fault("slow_fsync", 1_000, 2_000, node=2), step=label)
    assert disk_actions(slow, steps) == [Action("slow_syncs", (2,), time_ns=delay_s * SECOND)]
