"""A fault that recorded no links or actions gets them from its name and its description."""

import pytest
from msgspec.structs import replace
from support.histories.timelines import fault, recording
from support.stores.made_store import PLAIN

from splitbrain.actors.settings import SECOND
from splitbrain.chaos.schedule import Step
from splitbrain.cluster.fault_description import Action
from splitbrain.experiments.measure.checkers.internal.hindered_clients import hinders_clients
from splitbrain.experiments.results.harms.causes.links import cuts_of
from splitbrain.experiments.results.upgrade.recording import disk_actions, upgraded_fault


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


def upgraded(kind, detail):
    return upgraded_fault(replace(fault(kind, 2_000, 3_000), links=None, detail=detail), recording(), [])


@pytest.mark.parametrize(
    ("kind", "detail", "sides"),
    [
        ("partition", "n1 | n2,c1", (("n1",), "|", ("n2", "c1"), ())),
        ("partition", "n1 | n2 | n3,n4", (("n1",), "|", ("n2",), (("n3", "n4"),))),
        ("partition", "n1,n3 <-x- n2", (("n1", "n3"), "<-x-", ("n2",), ())),
        ("partition", "each talks to a majority of its own", None),
        ("Own", "a | b", None),
    ],
)
def test_only_a_partition_into_groups_has_sides(kind, detail, sides):
    assert upgraded(kind, detail).sides == sides


@pytest.mark.parametrize(
    ("detail", "links"),
    [("n1 | n2 | n3", {(0, 1), (1, 0), (0, 2), (2, 0), (1, 2), (2, 1)}), ("n1 <-x- n2", {(1, 0)})],
)
def test_a_partition_cuts_the_links_between_its_sides(detail, links):
    cuts = cuts_of(PLAIN, recording(faults=[upgraded("partition", detail)]))
    assert {(*sources, *targets) for _, (sources, targets) in cuts} == links


@pytest.mark.parametrize(("detail", "hinders"), [("n1 ignores c1", True), ("n1 ignores n2", False)])
def test_a_users_fault_hinders_the_clients_that_it_names(detail, hinders):
    assert hinders_clients(upgraded("Own", detail), recording().topology) is hinders
