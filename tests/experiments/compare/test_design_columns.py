"""Each column of the table of designs, and the same figures of two designs, on made-up runs."""

from itertools import product
from statistics import median

import pytest
from msgspec.structs import replace
from support.stores.compared_runs import PLAN, compared, stored
from support.stores.made_harms import EVERYONE, failover, grave, harm, run

from splitbrain.experiments.compare.answer import contrasts
from splitbrain.experiments.compare.designs.cases import Case
from splitbrain.experiments.compare.designs.columns import columns_of
from splitbrain.experiments.compare.designs.rows import DesignRow
from splitbrain.experiments.compare.designs.table import DesignTable
from splitbrain.experiments.results.harms.cells.design_cell import at_the_end, whole
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.store.harms import VERSION, Impact
from splitbrain.experiments.results.store.summary import Effects, StepRecord
from splitbrain.experiments.views.designs.usual_numbers import _row_of_metric
from splitbrain.experiments.views.designs.whole_runs import whole_runs

ODD, EVEN = (3, 9, 1, 5, 8), (3, 9, 4, 1, 6, 8)  # the first, last, smallest, largest and the median of 5 all differ


def harmed(*harms, metrics=None, version=VERSION, **more):
    return stored(metrics=metrics, impact=Impact(users=EVERYONE, harms=harms, version=version, **more))


def measured(name, values):
    return [harmed(metrics={name: value}) for value in values]


def outage(seconds, **more):
    return harm(seconds=seconds, is_total=True, **more)


def down(*seconds):
    return measured("no_answers_ms", [1_000 * length for length in seconds])


def losing(*counts):
    return [harmed(grave("lost", count=count)) if count else harmed() for count in counts]


def row(letter, design):
    """A design is its runs, or its runs by failure."""
    by_failure = design if isinstance(design, dict) else {"kill": design}
    cases = []
    for failure, stored_runs in by_failure.items():
        runs = [Run(made.plan, made.summary) for made in stored_runs]
        cases.append(Case(failure, failure == "calm", runs, at_the_end(runs)))
    all_runs = [made for stored_runs in by_failure.values() for made in stored_runs]
    return DesignRow(letter, letter, letter, "", all_runs, cases, None, (), is_spared=False)


def column(name, *designs, requested=()):
    rows = [row(letter, design) for letter, design in zip("abcde", designs, strict=False)]
    (found,) = (column for column in columns_of(rows, requested) if column.name == name)
    return found.values


def text(name, design):
    return column(name, design)[0].whole_text


def refusing(size):
    return stored(metrics={"refused_share": size / 100})


@pytest.mark.parametrize("sizes", [ODD, EVEN])
@pytest.mark.parametrize(
    ("name", "make", "number", "shown"),
    [
        ("availability", lambda size: harmed(metrics={"availability": size / 10}), 0.5, "50.0% (worst 10.0%)"),
        ("refused_share", refusing, 0.05, "5% (worst 9%)"),
        ("no_answers_ms", lambda size: harmed(metrics={"no_answers_ms": 1_000 * size}), 5_000, "5 s (worst 9 s)"),
        ("failed", lambda size: harmed(metrics={"failed": size}), 5, "5 (worst 9)"),
        ("latency_p50_ms", lambda size: harmed(metrics={"latency_p50_ms": size}), 5, "5 ms (worst 9 ms)"),
        ("latency_p99_ms", lambda size: harmed(metrics={"latency_p99_ms": size}), 5, "5 ms (worst 9 ms)"),
        ("throughput_ops_s", lambda size: harmed(metrics={"throughput_ops_s": size}), 5, "5/s (worst 1/s)"),
        ("stale_reads_share", lambda size: harmed(metrics={"stale_reads_share": size / 10}), 0.5, "50% (worst 90%)"),
        ("writes_lost", lambda size: harmed(grave("lost", count=size)), 5, "5 (worst 9)"),
        ("writes_doubled", lambda size: harmed(grave("doubled", count=size)), 5, "5 (worst 9)"),
    ],
)
def test_a_column_has_the_median_and_the_worst_seed(name, make, number, shown, sizes):
    value, *_ = column(name, list(map(make, sizes)), *[[make(2)]] * 4)
    assert (value.number, value.whole_text) == (pytest.approx(number), shown)
    assert [seed.number for seed in value.seed_values] == pytest.approx([number * size / 5 for size in sizes])


def test_checks_and_expectations_have_the_worst_result():
    runs = [stored(verdicts={"set": size < 8}, expect={"elections < 5": size < 5}, ok=size < 5) for size in ODD]
    assert text("fails set", runs) == "fails (2 of 5 runs)"
    assert text("fails elections < 5", runs) == "fails (3 of 5 runs)"


def test_untested_steps_are_those_of_any_seed():
    skipped = Effects(steps=(StepRecord(place="0", fault="kill", outcome="skipped"),))
    assert text("not tested", [stored(effects=skipped if size == 1 else None) for size in ODD]) == "kill (1 of 5 runs)"


def test_seeds_are_counted_if_rows_differ_in_them():
    assert [value.number for value in column("seeds", list(map(stored, ODD)), list(map(stored, EVEN)))] == [5, 6]


def test_an_unharmed_seed_counts_as_zero():
    assert text("no_answers_ms", down(4, 0, 9, 0, 2, 6)) == "3 s (worst 9 s)"
    assert text("no_answers_ms", down(4, 0, 9, 0, 0)) == "0 s (worst 9 s)"


def test_a_seed_without_a_history_does_not():
    assert text("no_answers_ms", [*down(4), stored(), stored()]) == "4 s (1 of 3 runs)"


@pytest.mark.parametrize(("name", "worst"), [("availability", 1), ("stale_reads_share", 9)])
def test_a_row_has_its_worst_failure(name, worst):
    (value,) = column(name, {f"f{size}": measured(name, [size / 10]) for size in ODD}, requested=[name])
    assert (value.number, value.whole_note) == (worst / 10, f"f{worst}")


def test_the_worst_seed_may_be_of_another_failure_than_the_worst_median():
    assert text("no_answers_ms", {"kill": down(3, 4, 5), "cut": down(1, 9, 2)}) == "4 s (kill; worst 9 s, cut)"
    assert text("no_answers_ms", {"kill": down(3, 4, 9), "cut": down(1, 5, 2)}) == "4 s (kill; worst 9 s)"


def test_the_usual_latency_has_only_the_seeds_without_a_fault():
    design = {"calm": measured("latency_p50_ms", ODD), "kill": measured("latency_p50_ms", [70])}
    assert text("latency_p50_ms", design) == "5 ms (worst 9 ms)"


@pytest.mark.parametrize(
    ("name", "values", "expected"),
    [
        ("latency_p99_ms", (100, 149, 1), "100 ms"),
        ("latency_p99_ms", (100, 150, 1), "100 ms (worst 150 ms)"),
        ("availability", (0.9, 0.85, 1), "90.0%"),
        ("availability", (0.9, 0.84, 1), "90.0% (worst 84.0%)"),
    ],
)
def test_the_worst_seed_is_shown_only_if_it_is_far_worse(name, values, expected):
    assert text(name, measured(name, values)) == expected


@pytest.mark.parametrize(
    ("metric", "limit", "expected"),
    [
        ("latency_p99_ms", 105, "100 ms (worst 110 ms)"),
        ("latency_p99_ms", 50, "100 ms"),
        ("latency_p99_ms", 200, "100 ms"),
        ("latency_p50_ms", 105, "100 ms"),
    ],
)
def test_the_worst_seed_is_shown_if_it_misses_a_limit_on_the_metric_that_another_meets(metric, limit, expected):
    runs = [
        stored(metrics={"latency_p99_ms": ms}, expect={f"{metric} < {limit}ms": ms < limit}) for ms in (100, 110, 90)
    ]
    assert text("latency_p99_ms", runs) == expected


def test_the_throughput_of_an_open_loop_has_no_worst_seed():
    workloads = (replace(PLAN.workloads[0], settings={"rate": 5}),)
    runs = [stored(metrics={"throughput_ops_s": size}, workloads=workloads) for size in ODD]
    assert column("throughput_ops_s", runs, requested=["throughput_ops_s"])[0].whole_text == "5/s"


def test_a_harm_of_one_seed_gets_its_column():
    assert text("refused_share", list(map(refusing, (0, 9, 0)))) == "0% (worst 9%)"


@pytest.mark.parametrize(
    ("name", "designs", "best"),
    [
        ("no_answers_ms", [down(2, 9, 1), down(3, 3, 1)], [True, False]),
        ("no_answers_ms", [down(2, 9, 1), down(2, 2, 1)], [False, False]),
        ("no_answers_ms", [down(0, 9, 0), down(0, 0, 0)], [False, True]),
        ("no_answers_ms", [down(0, 4, 0), down(9, 0, 0), down(0, 0, 1), down(0, 6, 0)], [False, False, True, False]),
        ("writes_lost", [losing(0, 9, 0), losing(0, 0, 0)], [False, True]),
        ("writes_lost", [losing(0, 9, 0), losing(1, 1, 1)], [False, False]),
    ],
)
def test_the_best_median_wins_unless_its_zero_hides_a_harm(name, designs, best):
    assert [value.is_best for value in column(name, *designs)] == best


def answering(p99_ms, available):
    return [harmed(metrics={"latency_p99_ms": p99_ms, "availability": available})]


@pytest.mark.parametrize(
    ("designs", "best"),
    [
        ([answering(3, 1), answering(9, 0.5), answering(5, 1)], [True, False, False]),
        ([answering(3, 0.5), answering(9, 1), answering(5, 1)], [False, False, False]),
        ([answering(3, 0.5), answering(9, 1), answering(3, 1)], [False, False, True]),
        # The first has its p99 from the calm run, in which it answers everything.
        (
            [{"calm": answering(4, 1), "cut": answering(3, 0.2)}, {"calm": answering(8, 1), "cut": answering(9, 1)}],
            [False] * 2,
        ),
        # Both are down under one failure, which hides no difference under the other.
        (
            [
                {"kill": answering(4, 0.1), "cut": answering(3, 0.8)},
                {"kill": answering(8, 0.1), "cut": answering(9, 1)},
            ],
            [False] * 2,
        ),
    ],
)
def test_a_design_that_answers_fewer_has_no_best_latency_and_lets_no_slower_one_have_it(designs, best):
    assert [value.is_best for value in column("latency_p99_ms", *designs)] == best


def whole_table(*designs):
    """The texts that people see, by the title and the head of each column."""
    rows = tuple(row(letter, design) for letter, design in zip("abcde", designs, strict=False))
    columns = tuple(columns_of(rows, ()))
    block = whole_runs(DesignTable(rows, (), columns))
    return {
        f"{group.title} {column.head}".strip(): [entry.text for entry in column.entries]
        for group in block.groups
        for column in group.columns
    }


def open_loop(*harms, verdicts=None, **metrics):
    workloads = (replace(PLAN.workloads[0], settings={"rate": 5}),)
    impact = Impact(users=EVERYONE, harms=harms, version=VERSION)
    return stored(metrics=metrics, workloads=workloads, impact=impact, verdicts=verdicts or {})


def test_the_table_is_plain_and_begins_with_failed_checks_and_losses():
    design = [
        open_loop(*[grave("lost", count=size)] * (size > 5), verdicts={"set": size <= 5}, availability=size / 10)
        for size in ODD
    ]
    assert list(whole_table(design).items()) == [
        ("check set", ["fails, as expected in 2/5 runs"]),
        ("writes lost", ["9 at worst, in 2/5 runs"]),
        ("available", ["50.0%"]),
        ("worst seed available", ["10.0%"]),
    ]


def test_if_one_design_has_a_far_worse_seed_all_show_their_worst():
    designs = [measured("latency_p99_ms", values) for values in ((3, 9, 1), (20, 22, 18), (7, 7, 7))]
    assert whole_table(*designs) == {"p99": ["3 ms", "20 ms", "7 ms"], "worst seed p99": ["9 ms", "22 ms", "7 ms"]}
    assert whole_table(*designs[1:]) == {"p99": ["20 ms", "7 ms"]}


def test_a_loss_has_the_median_of_all_seeds_or_if_it_is_rare_the_worst():
    designs = losing(10, 0, 14, 0, 12), losing(0, 4, 0, 20, 0), losing(0, 0, 3, 0, 0), losing(0, 0, 0, 0, 0)
    assert whole_table(*designs) == {"writes lost": ["10", "20 at worst, in 2/5 runs", "3 in 1/5 runs", "0"]}


def test_under_scenarios_it_has_the_p50_of_the_calm_run_and_the_worst_of_each_harm():
    design = {
        "kill": [open_loop(availability=0.5, no_answers_ms=4_000, latency_p50_ms=70, latency_p99_ms=900)],
        "calm": [open_loop(availability=1, latency_p50_ms=2, latency_p99_ms=6)],
        "cut": [open_loop(grave("lost", count=7), availability=0.8, stale_reads_share=0.1, latency_p99_ms=3)],
    }
    assert whole_table(design) == {
        "writes lost": ["7"],
        "lowest availability": ["50.0%"],
        "total outage": ["4 s"],
        "stale reads": ["10%"],
        "p99": ["900 ms"],
        "without a fault p50": ["2 ms"],
    }


def test_the_availability_of_a_closed_loop_is_titled_time_served_unless_another_loop_is_open():
    closed = measured("availability", [0.5])
    assert whole_table(closed) == {"availability": ["50.0%"]}
    assert whole_table(closed, [open_loop(availability=0.9)]) == {"available": ["50.0%", "90.0%"]}


def names_of(*designs, requested=()):
    rows = [row(letter, design) for letter, design in zip("abcde", designs, strict=False)]
    return [column.name for column in columns_of(rows, requested)]


@pytest.mark.parametrize("name", ["failed", "refused_share", "stale_reads_share"])
@pytest.mark.parametrize("has_scenarios", [False, True])
def test_a_harm_has_a_column_if_any_run_has_it_even_if_all_designs_are_alike(name, has_scenarios):
    def design(*values):
        runs = measured(name, values)
        return {"calm": measured(name, [0]), "kill": runs} if has_scenarios else runs

    assert names_of(design(0, 0, 0), design(0, 0, 0)) == []
    assert names_of(design(0, 0, 0), design(0, 1, 0)) == [name]
    assert names_of(design(1), design(1)) == [name]


@pytest.mark.parametrize(("length_ms", "fault_ms", "has_column"), [(0, None, False), (9, None, True), (0, 1_000, True)])
def test_the_time_without_answers_has_a_column_if_there_is_any_or_a_fault(length_ms, fault_ms, has_column):
    design = [harmed(metrics={"no_answers_ms": length_ms}, disturbed_from_ms=fault_ms)]
    assert ("no_answers_ms" in names_of(design)) == has_column


def test_a_store_that_keeps_the_last_write_hides_no_stale_reads():
    last_write_wins = [harmed(metrics={"stale_reads_share": 0.28}, keeps_last_write=True)]
    assert whole_table(measured("stale_reads_share", [0.57]), last_write_wins) == {"stale reads": ["57%", "28%"]}


@pytest.mark.parametrize(
    ("slowest_ms", "fault_ms", "has_column"), [(21, 1_000, True), (20, 1_000, False), (21, None, False)]
)
def test_the_slowest_answer_under_faults_has_a_column_if_the_p99_hides_it(slowest_ms, fault_ms, has_column):
    design = [harmed(metrics={"latency_p99_ms": 10, "latency_max_ms": slowest_ms}, disturbed_from_ms=fault_ms)]
    assert ("latency_max_ms" in names_of(design)) == has_column


@pytest.mark.parametrize(("counts", "has_column"), [((1, 3), True), ((2, 2), False), ((0, 3), False)])
def test_the_elections_have_a_column_if_all_designs_have_some_and_differ(counts, has_column):
    assert ("elections" in names_of(*(measured("elections", [count]) for count in counts))) == has_column


def test_the_slowest_delivery_has_a_column_if_any_design_has_deliveries():
    assert names_of(measured("delivery_max_ms", [40]), [harmed()]) == ["delivery_max_ms"]


def test_the_throughput_of_closed_loops_has_a_column_even_if_all_lose_as_much():
    assert names_of(*[measured("throughput_ops_s", [40])] * 2) == ["throughput_ops_s"]


def with_p50s(p50s_ms, **more):
    """A design whose users have these median latencies, by their region and function."""
    metrics = {"latency_p50_ms": median(p50s_ms.values())}
    for (region, function), p50_ms in p50s_ms.items():
        metrics[f"latency_p50_ms[region={region},op={function}]"] = p50_ms
        metrics[f"latency_p50_ms[region={region}]"] = median(ms for key, ms in p50s_ms.items() if region in key)
        metrics[f"latency_p50_ms[op={function}]"] = median(ms for key, ms in p50s_ms.items() if function in key)
    return [harmed(metrics=metrics, **more)]


USERS = list(product(("eu-west-1", "us-east-1"), ("read", "write")))


@pytest.mark.parametrize(
    ("p50s_ms", "heads"),
    [
        ((10, 11, 10, 11), []),
        ((10, 30, 10, 30), ["reads", "writes"]),
        ((10, 10, 30, 30), ["eu", "us"]),
        ((10, 30, 10, 10), ["eu reads", "eu writes", "us reads", "us writes"]),
    ],
)
def test_without_faults_the_p50_has_the_fewest_labels_that_tell_users_apart_in_any_design(p50s_ms, heads):
    table = whole_table(with_p50s(dict.fromkeys(USERS, 5)), with_p50s(dict(zip(USERS, p50s_ms, strict=True))))
    assert list(table) == ["p50", *(f"latency without faults {head}" for head in heads)]


def test_too_many_groups_of_users_get_fewer_labels_and_with_faults_none():
    everyone = product(("ap", "eu", "sa", "us"), ("read", "write"))
    p50s_ms = {group: 2**index for index, group in enumerate(everyone)}
    by_region = [f"latency_p50_ms[region={region}]" for region in ("ap", "eu", "sa", "us")]
    assert names_of(with_p50s(p50s_ms)) == ["latency_p50_ms", *by_region]
    assert names_of(with_p50s(p50s_ms, disturbed_from_ms=1_000)) == ["latency_p50_ms"]


def test_all_percentiles_are_titled_alike():
    rows = [row("a", [harmed()])]
    assert [column.title for column in columns_of(rows, ["latency_p90_ms", "latency_p99_ms"])] == ["p90", "p99"]


def test_a_loss_of_a_few_seeds_is_never_zero_for_a_program():
    rows = (row("a", losing(0, 4, 0, 20, 0)),)
    (document,) = DesignTable(rows, (), tuple(columns_of(rows, ()))).to_json()["rows"]
    assert document["texts"]["writes_lost"] == "0 (20 at worst, in 2/5 runs)"
    assert document["values"]["writes_lost"] == 20


def test_a_seed_that_cannot_tell_its_losses_is_not_zero():
    unknown = [harmed(grave("lost", is_unknown=True)), harmed(checks_losses=False)]
    design = [*losing(4), *unknown]
    assert column("writes_lost", design)[0].number == 4
    assert whole_table(design) == {"writes lost": ["4 in 1/3 runs"]}


def test_records_that_were_not_counted_are_not_zero():
    messages, records = (grave("lost", item=item, count=7) for item in ("message", "record"))
    counted = [harmed(records), harmed(messages), harmed(version=3)]
    uncounted = [harmed(messages, version=3), stored(record="history", impact=Impact(version=VERSION))]
    values = column("records_lost", *([made] for made in counted + uncounted))
    assert [value.text for value in values] == ["7", "0", "0", "not checked", "not checked"]


def test_two_designs_have_their_worst_seeds_too():
    comparison = compared("latency_p99_ms", ODD, [4, 5, 5.1, 5.2, 3])
    numbers = _row_of_metric(comparison, comparison, "latency_p99_ms")
    assert numbers.texts == {"a": "5 ms (worst seed 9 ms)", "b": "5 ms"}


@pytest.mark.parametrize(("least", "clause"), [(3, "has a new leader after 10 s, not 5 s"), (6, None)])
def test_a_sentence_quotes_the_medians_of_the_failovers(least, clause):
    """A seed without one counts as 0, and most must have one."""
    baseline = whole([run(outage(size), failover(size)) for size in EVEN])
    side = whole([run(outage(2 * size), *([failover(2 * size)] if size >= least else [])) for size in EVEN])
    quote = contrasts.failover_times(baseline.runs, side.runs)
    assert (quote and quote.clause) == clause
