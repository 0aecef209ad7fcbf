"""The code of each metric of operations gives what the query in the reference gives."""

import json
from functools import cache
from itertools import product

import duckdb
import pytest
from hypothesis import Phase, given, settings
from hypothesis import strategies as st
from msgspec.structs import replace
from support.histories.long import lengthened
from support.histories.made import FAR, MS, NEAR, TOPOLOGY, fault, operation, recording
from support.search import sized

import splitbrain
from splitbrain.experiments.measure.metrics import METRICS, columns, measure, recoveries
from splitbrain.experiments.measure.metrics.phases import labelled_faults
from splitbrain.experiments.measure.metrics.queries import EVERYONE, whole_query
from splitbrain.experiments.measure.recording import Unsent, long_history
from splitbrain.experiments.measure.recording.answers import answered_in
from splitbrain.experiments.results.store import load_recording, tables
from splitbrain.experiments.results.store.query import query

pytestmark = pytest.mark.slow

END_MS = 12_000
NO_SHRINKING = (Phase.explicit, Phase.generate)  # it takes minutes, since each attempt runs a query
RECOVERY = "recovery_max_ms"
OF_PHASES = [name for name in METRICS if whole_query(name) and name != RECOVERY]
ENDS = [("ok", None)] * 4 + [("info", "timed-out"), ("fail", "refused: timed-out"), ("fail", "refused: sold out")]
MOMENTS = st.integers(0, END_MS // 100).map(lambda tenths: tenths * 100)  # so that moments often coincide


@st.composite
def operations_of(draw, node):
    """Periods in which a client node does well, badly or both. In a closed loop each operation follows the last."""
    history, due_ms, is_closed, rng = (
        [],
        draw(st.sampled_from([0, 700])),
        draw(st.booleans()),
        draw(st.randoms(use_true_random=True)),
    )
    for _ in range(draw(st.integers(1, 6))):
        ends, took_ms = (
            draw(st.lists(st.sampled_from(ENDS), min_size=1, max_size=3)),
            draw(st.sampled_from([100, 400, 2_500])),
        )
        for _ in range(draw(st.integers(1, 30))):
            (outcome, error), took, function = (
                rng.choice(ends),
                rng.randrange(0, took_ms + 1, 50),
                rng.choice(["read", "write"]),
            )
            if due_ms < END_MS:
                history.append(operation(due_ms, took, node=node, function=function, outcome=outcome, error=error))
            due_ms += took if is_closed else rng.choice([0, 50, 100, 200])
    return history


@st.composite
def runs(draw):
    history = [replace(each, process=n) for n, each in enumerate(draw(operations_of(3)) + draw(operations_of(4)))]
    spans = sorted(draw(st.lists(st.tuples(MOMENTS.filter(lambda ms: ms < END_MS), MOMENTS), max_size=4)))
    faults = [
        replace(fault(at_ms, number=n, kind=("crash", "pause")[n % 3 == 1]), healed_ns=min(END_MS, at_ms + for_ms) * MS)
        for n, (at_ms, for_ms) in enumerate(spans)
    ]
    unsent = draw(st.lists(st.builds(Unsent, st.sampled_from([3, 4]), MOMENTS.map(MS.__mul__)), max_size=9))
    times = {"warm_up_ns": draw(st.sampled_from([0, 1_000])) * MS, "duration_ns": END_MS * MS, "end_ns": 15_000 * MS}
    return recording(history, faults=faults, abandoned=unsent, **times)


@cache
def database():
    return duckdb.connect(config={"threads": 1})


def stored(run):
    """A connection with the tables of a run, as `splitbrain sql` has them."""
    events = [("Abandoned", 0, each.node, {"intended_ns": each.intended_ns}) for each in run.abandoned]
    events.append(("Traffic", run.end_ns, -1, {}))
    for each in run.faults:
        events.append(("FaultInjected", each.injected_ns, -1, {"number": each.number, "fault": each.fault, "step": ""}))
        events.append(("FaultHealed", each.healed_ns, -1, {"number": each.number}))
    history = tables.history_columns(TOPOLOGY, run.history) | {"answered": answered_in(run)}
    connection = database()
    given_history = {
        name: tables.array(history[name], kind) for name, kind in tables.HISTORY_COLUMNS.items() if name != "server"
    }
    connection.register("given", given_history)
    connection.execute(
        "CREATE OR REPLACE TABLE history AS SELECT 'r' AS run, * REPLACE (answered::BOOL AS answered) FROM given"
    )
    connection.execute(
        """CREATE OR REPLACE TABLE events AS SELECT 'r' AS run, row->>0 AS kind, (row->>1)::BIGINT AS time_ns,
           (row->>2)::INT AS node, row->>3 AS fields FROM unnest(?::JSON::JSON[]) AS rows(row)""",
        [json.dumps(events)],
    )
    connection.execute(f"CREATE OR REPLACE TABLE runs AS SELECT 'r' AS run, {END_MS / 1000}::DOUBLE AS duration_s")
    warm_up = f"{run.warm_up_ns // MS}ms"
    connection.execute(
        f"CREATE OR REPLACE TABLE settings AS SELECT 'r' AS run, 'warm_up' AS path, '{warm_up}' AS value"
    )
    return connection


def assert_agree(metrics, rows_of, metric, region, function):
    conditions = [f"{column} = '{name}'" for column, name in (("region", region), ("function", function)) if name]
    sql = whole_query(metric).replace(EVERYONE, f"WHERE {' AND '.join(conditions) or 'true'}")
    group = [f"{label}={name}" for label, name in (("region", region), ("op", function)) if name]
    queried = {",".join([*group, phase]).removesuffix("all").rstrip(","): value for _, phase, value in rows_of(sql)}
    computed = {}
    for name, value in metrics.items():
        base, _, labels = name.rstrip("]").partition("[")
        rest = [
            label
            for label in labels.split(",")
            if label.partition("=")[0] not in ("", "phase", "before", "during", "after")
        ]
        if base == metric and rest == group and value is not None:
            computed[labels] = value
    assert computed == pytest.approx(queried), metric


def assert_recoveries_agree(run, rows):
    labels = {each.number: label for label, each in labelled_faults(run.faults).items()}
    computed = {labels[row.number]: (row.recovery_ns / MS, row.open) for row in recoveries(run) if row.asked}
    assert computed == {label: (ms, is_bound) for _, label, ms, is_bound in rows}


@settings(max_examples=sized(40, search=100), deadline=None, phases=NO_SHRINKING)
@given(runs(), st.sampled_from(OF_PHASES), st.sampled_from([None, NEAR, FAR]), st.sampled_from([None, "read"]))
def test_a_group_has_in_each_phase_the_value_of_the_query(run, metric, region, function):
    if function is None or any(each.function == function for each in run.history):
        assert_agree(measure(run), lambda sql: stored(run).execute(sql).fetchall(), metric, region, function)


@settings(max_examples=sized(25, search=100), deadline=None, phases=NO_SHRINKING)
@given(runs())
def test_each_fault_has_the_recovery_of_the_query(run):
    assert_recoveries_agree(run, stored(run).execute(whole_query(RECOVERY)).fetchall())


@settings(max_examples=2, deadline=None, phases=NO_SHRINKING)
@given(runs())
def test_a_history_that_is_read_in_batches_has_the_same_values(run):
    with pytest.MonkeyPatch.context() as patch, lengthened(run) as long:
        patch.setattr(columns, "MOST", 0)
        patch.setattr(long_history, "BATCH", 1 + len(run.history) // 3)
        assert (measure(long), recoveries(long)) == (measure(run), recoveries(run))


CHAOS = [
    {"at": "1500ms", "crash": {"nodes": "leader"}, "for": "2s"},
    {"name": "slow", "at": "3s", "delay": {"nodes": "all", "time": "30ms"}},
    {"at": "5s", "pause": {"nodes": "all"}, "max_affected": "all"},
]
STORED = {
    "unsent operations and final reads": {
        "workload": {"register": {"rate": "40/s", "clients": 4, "timeout": "1s"}},
        "final": {},
    },
    "a closed loop": {"workload": {"register": {"clients": 2}}},
    "a run that is stopped": {"chaos": {"steps": CHAOS, "stop_when": ["crashes > 0"]}, "warm_up": "0s"},
}


@pytest.mark.parametrize("kind", STORED)
def test_the_queries_run_on_a_store(tmp_path, kind):
    document = {
        "name": "queried",
        "cluster": {"regions": {"us": 2, "eu": 1}, "latency": {"us": {"eu": "40ms"}}, "inside_region": "10ms"},
        "system": "raft",
        "workload": {"register": {"rate": "40/s"}},
        "duration": "6s",
        "warm_up": "0.25s",
        "chaos": CHAOS,
    }
    (run,) = splitbrain.run(document | STORED[kind], store=tmp_path).runs
    metrics = [name for name in OF_PHASES if (name, kind) != ("availability", "a closed loop")]
    for metric, group in product(metrics, [(None, None), ("eu", "write")]):
        assert_agree(run.metrics, lambda sql: query(tmp_path, sql).rows, metric, *group)
    assert_recoveries_agree(load_recording(run.stored.path), query(tmp_path, whole_query(RECOVERY)).rows)
