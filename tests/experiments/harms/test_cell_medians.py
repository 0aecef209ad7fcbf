"""Each number of a cell is a median over the seeds, on made-up runs."""

import pytest
from msgspec.structs import replace
from support.stores.made_harms import EVERYONE, failover, grave, harm, run, users

from splitbrain.experiments.results.harms.cells.design_cell import DesignCell, before_faults, whole
from splitbrain.experiments.results.harms.cells.run_parts import in_row
from splitbrain.experiments.results.harms.cells.statements import statements_of
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.harms.table.harm_cells import usual_cell
from splitbrain.experiments.results.harms.table.schedule_table import table_by_fault
from splitbrain.experiments.results.store.harms import DELIVERY, Exit, Ongoing, Reply
from splitbrain.experiments.results.store.timeline import UserGroup

# The first, last, smallest and largest differ, and no seed has the median of 5. No two seeds rank alike in both.
SIZES = (3, 9, 4, 1, 6, 8)
OTHER_SIZES = (8, 4, 1, 6, 9, 3)


def cell(make):
    return whole([run(*make(size, other)) for size, other in zip(SIZES, OTHER_SIZES, strict=True)])


def texts(result, **options):
    return [statement.text for statement in statements_of(result, **options)]


def outage(seconds, **more):
    return harm("slow", seconds, is_total=True, **more)


@pytest.mark.parametrize("lists_each_harm", [False, True])
def test_the_share_the_length_and_the_count_each_have_their_own_median(lists_each_harm):
    failures = cell(lambda size, other: [harm(seconds=size, share=other / 10, count=10 * other)])
    assert texts(failures, lists_each_harm=lists_each_harm) == ["50% fail for 5 s (50 failed)"]


def test_refusals_stay_refusals():
    refusals = cell(lambda size, _: [harm(count=10 * size, refused=10 * size, refusal="locked")])
    assert texts(refusals) == ["all refused for 2 s (50): locked"]


def test_waits():
    slow = cell(lambda size, other: [harm("slow", wait_ms=size, longest_wait_ms=100 * other, mean_wait_ms=10 * size)])
    (statement,) = statements_of(slow)
    assert (statement.text, statement.caption) == ("all slow for 2 s, median 5 ms, up to 500 ms", "slow 50 ms")


def test_throughputs():
    slow = cell(lambda size, other: [harm("slow", throughput_ops_s=10 * size, usual_throughput_ops_s=100 * other)])
    assert texts(slow) == ["50/s instead of 500/s for 2 s"]


def test_the_longest_burst():
    bursts = cell(lambda size, _: [outage(size + 1, spans_ms=((0, 1_000), (2_000, 2_000 + 1_000 * size)))])
    assert texts(bursts) == ["no answers for 6 s in all, longest 5 s", "10 s without answers in the worst run"]


@pytest.mark.parametrize("seconds", [(4, 5.9, 3), (0.2, 0.6, 0.1)])
def test_a_worst_outage_near_the_median_is_left_out(seconds):
    assert len(texts(whole([run(outage(length)) for length in seconds]))) == 1


def test_requests_and_deliveries():
    consumer = (UserGroup("eu", "shop", DELIVERY),)
    failures = cell(lambda size, other: [harm(count=10 * size), harm(count=other, who=consumer)])
    assert texts(failures)[0].endswith("(55 failed: 50 requests, 5 deliveries)")


def test_http_replies():
    failures = cell(lambda size, _: [harm(reply=Reply(status=502), replied=size)])
    assert texts(failures)[1] == "5 failed with HTTP 502"


def test_only_beside_the_number_of_harmed_runs_are_the_others_left_out():
    runs = [run(grave("lost", count=size), failover(size)) for size in SIZES]
    assert texts(whole(runs)) == ["5 writes lost", "9 writes lost in the worst run", "new leader after 5 s"]
    assert texts(whole([*runs, run()])) == [
        "5 writes lost in 6 of 7 runs",
        "9 writes lost in the worst run",
        "new leader after 5 s in 6 of 7 runs",
    ]


def test_half_a_count_is_rounded_up():
    assert texts(whole([run(grave("lost", count=count)) for count in (1, 4)])) == ["3 writes lost"]


@pytest.mark.parametrize(
    ("bound", "expected"),
    [
        (1, ["at least 5 writes lost", "9 writes lost in the worst run"]),
        (9, ["5 writes lost", "at least 9 writes lost in the worst run"]),
    ],
)
def test_a_median_is_a_lower_bound_if_it_rests_on_one(bound, expected):
    assert texts(cell(lambda size, _: [grave("lost", count=size, is_lower_bound=size == bound)])) == expected


def test_leaders_that_stall_under_other_names_are_one_outage():
    stalls = cell(lambda size, _: [replace(failover(size), is_failover=False, stalled_leaders=(f"n{size}",))])
    assert texts(stalls) == ["n6 stays leader for 5 s"]


def test_regions_that_differ_by_seed_are_all_named_and_the_commonest_first():
    outages = cell(lambda size, _: [outage(size, who=users("ap" if size in (4, 6) else "eu"))])
    assert texts(outages)[0] == "no answers in eu or ap for 5 s"


def test_a_first_clause_that_includes_the_users_of_a_second_counts_for_it():
    in_two_clauses = run(outage(9, who=users("eu")), outage(2, who=users("us")))
    in_one = run(outage(6, who=users("eu") + users("us")))
    assert texts(whole([in_two_clauses, in_one])) == ["no answers in eu for 7.5 s, and in eu, us for 4 s"]


@pytest.mark.parametrize(("sizes", "ending"), [((6, 9), ""), ((6, 8, 9), ", to the end")])
def test_a_word_needs_half_of_the_runs(sizes, ending):
    outages = cell(lambda size, _: [outage(size, lasts_to_end=size in sizes)])
    assert texts(outages) == [f"no answers for 5 s{ending}", "9 s without answers in the worst run, to the end"]


def test_an_outage_names_the_users_whose_median_it_is():
    runs = [run(outage(3)), run(outage(9, who=users("eu"))), run(outage(4)), run(outage(5, who=users("eu")))]
    assert texts(whole([*runs, run(outage(6))]))[0] == "no answers in eu for 5 s, and for everyone for 3 s"


def test_a_short_outage_of_everyone_in_a_few_runs_is_not_hidden_by_a_longer_one_of_a_region():
    outages = cell(lambda size, _: [outage(size) if size in (1, 3) else outage(size, who=users("eu"))])
    assert texts(outages)[:2] == ["no answers in eu for 5 s", "no answers for everyone for 2 s in 2 of 6 runs"]


@pytest.mark.parametrize(
    ("sizes", "expected"),
    [
        ((4, 6), ["no answers in eu for 20 s", "no answers in eu, us for 5 s in 2 of 6 runs"]),
        ((1, 3, 6, 9), ["no answers in eu for 20 s, and in eu, us for 2 s"]),
    ],
)
def test_a_run_without_a_second_clause_counts_as_zero_unless_the_runs_are_named(sizes, expected):
    def outages(size, _):
        others = [outage(size, who=users("us"))] if size in sizes else []
        return [outage(20, who=users("eu")), *others]

    assert texts(cell(outages)) == expected


def test_an_outage_absorbs_no_failures_of_runs_without_it():
    runs = [run(harm(is_total=True)), run(harm(is_total=True)), run(harm())]
    assert texts(whole(runs)) == ["all fail for 2 s (120 failed)", "no answers for 2 s in 2 of 3 runs"]


def test_the_total_of_a_caption():
    failures = cell(lambda size, other: [harm(seconds=size, count=100), harm(share=0.01, count=other)])
    assert statements_of(failures)[0].caption == "all fail 5 s (105)"


def test_a_rare_harm_does_not_take_the_caption_of_a_common_one():
    slow = harm("slow", wait_ms=90)
    statements = statements_of(whole([run(slow), run(slow, outage(2)), run(slow)]))
    assert [statement.caption for statement in statements] == ["down 2 s in 1 of 3 runs", "slow 90 ms"]


def test_a_harm_that_goes_on():
    fields = {"row": 2, "from_rows": (1,), "topic": "outage", "users": EVERYONE, "is_milder": False}
    runs = [run(ongoing=(Ongoing(**fields, length_ms=1_000 * size, prolonged_ms=100 * size),)) for size in SIZES]
    earlier, later = (DesignCell(tuple(in_row(made, row) for made in runs)) for row in (1, 2))
    assert texts(earlier) == ["0.5 s of the outage under later faults only"]
    assert texts(later) == ["earlier outage goes on for 5 s, 0.5 s of it with the earlier fault healed"]


def test_exits():
    runs = [run(exits=(Exit(server="n1", status=1, count=size, at_ms=1, fault="kill"),)) for size in SIZES]
    assert texts(whole(runs)) == ["n1 exits 5 times"]


def test_the_usual_latency_and_throughput():
    runs = [run(wait_ms=size, usual_throughputs_ops_s={"register": 10 * size}) for size in SIZES]
    assert usual_cell(before_faults(runs), with_checks=False).text == "answers in 5 ms; throughput 50/s"


def test_lost_records_are_left_out_only_if_they_repeat_the_lost_messages_of_every_run():
    def losses(messages, records):
        return [grave("lost", item="message", count=messages), grave("lost", item="record", count=records)]

    assert texts(cell(lambda size, _: losses(size, size))) == ["5 messages lost", "9 messages lost in the worst run"]
    assert sorted(texts(cell(losses))) == [
        "5 messages lost",
        "5 records lost",
        "9 messages lost in the worst run",
        "9 records lost in the worst run",
    ]


def test_beside_lost_records_a_design_says_if_it_did_not_count_them():
    plan, summary = run()
    plan.record = "history"
    table = table_by_fault(
        {"lossy": [run(grave("lost", item="record", count=4))], "safe": [run()], "blind": [Run(plan, summary)]}
    )
    assert ["lost records not counted" in cell.text for cell in table.checks.cells] == [False, False, True]
