"""Refusals, on made-up histories of 20 s with a fault from 4 s to 10 s."""

import pytest
from msgspec.structs import replace
from support.histories import made
from support.histories.long import lengthened
from support.histories.made import MS

from splitbrain.experiments.measure.metrics.user_table import table_of
from splitbrain.experiments.results.harms.cells.user_names import users_text
from splitbrain.experiments.results.store.timeline import UserGroup

TIMES_MS = range(0, 20_000, 50)


def run_of(history):
    faults = [replace(made.fault(4_000), healed_ns=10_000 * MS)]
    return made.recording(history, duration_ns=20_000 * MS, end_ns=22_000 * MS, warm_up_ns=1_000 * MS, faults=faults)


@pytest.mark.costly
@pytest.mark.parametrize(
    ("error", "refused_ms", "downtime_ms"),
    [
        ("busy", range(4_000, 10_000), 6_000),
        ("refused: sold out", range(5_000, 20_000), 0),
        ("compare-failed", range(4_000, 10_000), 0),
        ("refused: sold out", range(3_000, 20_000), 0),
        ("refused: sold out", range(16_000, 20_000), 0),
    ],
)
def test_busy_is_downtime_and_a_refusal_is_an_answer(error, refused_ms, downtime_ms):
    refusal = {"outcome": "fail", "error": error}
    run = run_of([made.operation(at_ms, 5, **(refusal if at_ms in refused_ms else {})) for at_ms in TIMES_MS])
    with lengthened(run) as long:
        for table in map(table_of, (run, long)):
            assert table.downtime_ms(table.groups()) == pytest.approx(downtime_ms, abs=60)


def test_requests_are_named_in_the_plural():
    groups = [UserGroup("eu", "register", function) for function in ("cas", "read", "write")]
    assert [users_text([group], groups) for group in groups] == ["cas", "reads", "writes"]
