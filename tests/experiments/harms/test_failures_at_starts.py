"""The operations that fail while their server starts. Times are in ms."""

from support.histories.timelines import fail, ok, recording
from support.stores.made_store import PLAIN

from splitbrain.actors.real.events import Answering
from splitbrain.actors.settings import MS
from splitbrain.cluster.journal import NodeStarted
from splitbrain.experiments.results.harms.causes.starts import failed_at_starts


def test_a_failed_operation_is_held_for_its_overlap_with_all_starts_of_its_server():
    events = [
        (2_000, 0, NodeStarted(1, "host")),
        (3_000, 0, Answering()),
        (4_000, 0, NodeStarted(2, "host")),
        (4_500, 0, Answering()),
    ]
    history = [
        fail(1_900, 130, server=0),
        ok(2_100, 10, server=0),
        fail(2_200, 10, server=1),
        fail(2_900, 1_300, server=0),
        fail(3_000, 1_000, server=0),
    ]
    held = list(failed_at_starts(PLAIN, recording(history, events=events)))
    assert held == [(history[0], 0, 30 * MS), (history[3], 0, 300 * MS)]
