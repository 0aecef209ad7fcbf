"""Carts, replication and failover between regions."""

import pytest
from support.histories.timelines import EU, every_100_ms, fault, final_metrics_of, metrics_of, ok

from splitbrain.actors.events.regions import ChangeHeld, RegionMarked
from splitbrain.actors.history import CallBegan
from splitbrain.actors.settings import MS
from splitbrain.cluster.journal import NodePaused, NodeResumed, NodeStarted, NodeStopped
from splitbrain.cluster.topology import Topology


def test_the_last_read_of_a_cart_shows_lost_and_returned_items():
    history = [
        *(ok(400 * item, 10, "add", value=item) for item in (1, 2, 3, 4, 5)),
        ok(2_100, 10, "remove", value=5, result=True),
        ok(10_000, 10, result=((3,), (4,), (3, 5))),
        ok(10_100, 10, result=((),), key="another cart"),
    ]
    metrics = final_metrics_of(history, model="carts")
    assert metrics["items_lost"] == 2
    assert metrics["items_returned"] == 1
    assert metrics["cart_versions_max"] == 3


def test_a_cart_is_stale_without_an_item_that_is_there_in_the_end():
    adds = [ok(100 * item, 10, "add", value=item) for item in (1, 2, 3)]
    items_by_due_ms = {999: (), 2_000: (), 3_000: (1, 2), 10_000: (1, 2)}
    reads = [ok(due_ms, 10, result=(items,)) for due_ms, items in items_by_due_ms.items()]
    assert metrics_of(adds + reads, model="carts")["stale_carts_share"] == 1 / 3


def test_a_change_lags_until_the_first_server_of_the_other_region_has_it():
    events = [(999, 2, ChangeHeld(2, 0)), (9_000, 0, ChangeHeld(2, 0))]
    for number, lag_ms in enumerate([*range(31, 101), *range(1, 31)], start=1):
        made_ms, change = 1_000 + number, ChangeHeld(origin=2, number=number)
        events += [(made_ms, 2, change), (made_ms + lag_ms, 0, change), (made_ms + 500, 1, change)]
    metrics = metrics_of(events=events)
    assert metrics["region_lag_p50_ms"] == 50
    assert metrics["region_lag_p99_ms"] == 99


def test_the_recovery_point_is_the_oldest_change_that_only_a_stopped_server_has():
    events = [
        (2_000, 2, ChangeHeld(origin=2, number=1)),
        (2_300, 2, ChangeHeld(origin=2, number=2)),
        (2_900, 2, ChangeHeld(origin=2, number=3)),
        (3_000, 2, NodeStopped()),
        (3_020, 0, ChangeHeld(origin=2, number=1)),  # it was in flight
        (5_000, 1, ChangeHeld(origin=1, number=1)),
        (5_200, 1, NodeStopped()),
    ]
    assert metrics_of(events=events)["rpo_ms"] == 3_000 - 2_300


def test_detection_and_recovery_count_from_the_start_of_a_regions_outage():
    events, failures_ms = [], []
    for begin_ms, detection_ms in [(2_000, 200), (4_000, 500), (6_000, 100), (8_000, 300)]:
        events.append((begin_ms, 2, NodeStopped()))
        events.append((begin_ms + detection_ms, 0, RegionMarked("eu", "down")))
        events.append((begin_ms + 1_000, 2, NodeStarted(1, "sim")))
        failures_ms.append((begin_ms, begin_ms + detection_ms + 200))
    metrics = metrics_of(every_100_ms(*failures_ms, node=EU), events=events)
    assert metrics["detection_ms"] == 500
    assert metrics["rto_ms"] == 4_600 - 4_000


def test_a_change_reaches_a_region_with_the_first_of_its_zones():
    topology = Topology(("us-a", "us-b", "eu", "us", "eu"), 3, zones={"us-a": "us", "us-b": "us"})
    from_eu = [(at_ms, node, ChangeHeld(2, 1)) for at_ms, node in [(1_000, 2), (1_070, 1), (1_500, 0)]]
    from_us = [(at_ms, node, ChangeHeld(0, 1)) for at_ms, node in [(2_000, 0), (2_001, 1), (2_040, 2)]]
    metrics = metrics_of(events=from_eu + from_us, topology=topology)
    assert metrics["region_lag_p50_ms"] == 40
    assert metrics["region_lag_p99_ms"] == 70


@pytest.mark.parametrize(("made_ms", "lag_ms"), [(11_900, None), (11_990, 40)])
def test_a_change_that_is_still_on_its_way_hides_the_longest_lag_only_if_it_is_older(made_ms, lag_ms):
    events = [(2_000, 2, ChangeHeld(2, 1)), (2_040, 0, ChangeHeld(2, 1)), (made_ms, 2, ChangeHeld(2, 2))]
    assert metrics_of(events=events)["region_lag_p99_ms"] == lag_ms


def test_a_change_is_exposed_when_its_last_copy_stops_even_if_that_server_returns():
    change = ChangeHeld(origin=2, number=1)
    events = [
        (2_000, 2, change),
        (2_050, 0, change),
        (3_000, 2, NodeStopped()),
        (3_400, 0, NodeStopped()),
        (5_000, 0, NodeStarted(1, "sim")),
        (5_000, 0, change),
    ]
    assert metrics_of(events=events[:3])["rpo_ms"] == 0
    assert metrics_of(events=events)["rpo_ms"] == 3_400 - 2_000


# The last answered health check was sent at 3_000, and the next one failed at 3_300.
MARK = (4_000, 0, RegionMarked("eu", "down", answered_ago_ns=1_000 * MS, failed_ago_ns=700 * MS))


@pytest.mark.parametrize(
    ("other", "detection_ms"),
    [
        (fault("delay", 2_000, 9_000, node=2), 4_000 - 3_200),
        (fault("delay", 3_100, 9_000, node=2), 4_000 - 3_200),
        (fault("half_open", 3_000, 9_000, node=2), 4_000 - 3_000),
        (fault("half_open", 3_000, 3_100, node=2), 4_000 - 3_200),  # it is over before the check fails
        (fault("half_open", 3_000, 9_000, node=1), 4_000 - 3_200),  # in another region
    ],
)
def test_an_outage_starts_with_the_fault_that_made_the_first_check_fail(other, detection_ms):
    assert metrics_of(events=[(3_200, 2, NodeStopped()), MARK], faults=[other])["detection_ms"] == detection_ms


def test_a_delay_starts_an_outage_unless_another_may_have_done_so():
    delay, elsewhere = fault("delay", 3_100, 9_000, node=2), fault("delay", 3_200, 9_000, node=1)
    at_directory = fault("delay", 3_200, 9_000, node=0)
    assert metrics_of(events=[MARK], faults=[delay, elsewhere])["detection_ms"] == 4_000 - 3_100
    assert metrics_of(events=[MARK], faults=[delay, at_directory])["detection_ms"] is None


def test_only_a_region_that_is_marked_as_down_is_detected():
    events = [(3_200, 2, NodeStopped()), (3_500, 0, RegionMarked("eu", "behind"))]
    assert metrics_of(events=events)["detection_ms"] is None


def test_the_recovery_of_a_region_leaves_out_other_users_and_failures_after_it_is_back():
    events = [(3_200, 2, NodePaused()), MARK, (6_000, 2, NodeResumed())]
    history = every_100_ms((3_200, 4_500), (6_000, 7_000), node=EU) + every_100_ms((3_200, 5_500))
    assert metrics_of(history, events=events)["rto_ms"] == 4_400 - 3_200


@pytest.mark.parametrize(("second_ms", "last_failure_ms"), [(5_000, 6_900), (5_001, 4_900)])
def test_a_second_fault_prolongs_the_outage_of_a_region_only_without_a_gap(second_ms, last_failure_ms):
    events = [(3_200, 2, NodeStopped()), MARK, (5_000, 2, NodeStarted(1, "sim"))]
    history, faults = every_100_ms((3_200, 7_000), node=EU), [fault("half_open", second_ms, 7_000, node=2)]
    assert metrics_of(history, events=events, faults=faults)["rto_ms"] == last_failure_ms - 3_200


def test_a_failure_that_a_later_fault_explains_does_not_prolong_the_recovery_of_a_region():
    """The web server of the region stays up, so its users could be served from elsewhere."""
    topology = Topology.of({"web": ["eu"], "directory": ["us"], "db": ["eu"]}, [("us", "web"), ("eu", "web")])
    call = CallBegan(process=1, cause=0, cause_serial=1, service="db", function="read", key="k1", value=None)
    events = [(100, 0, call), (3_200, 2, NodeStopped()), (3_500, 1, RegionMarked("eu", "down", "db"))]
    history = every_100_ms((3_200, 4_000), (6_000, 7_000), node=EU)
    faults = [fault("crash", 3_200, 11_000, node=2), fault("pause", 6_000, 7_000, node=0)]
    assert metrics_of(history, events=events, faults=faults, topology=topology)["rto_ms"] == 3_900 - 3_200
