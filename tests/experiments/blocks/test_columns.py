"""Each column of a block, on runs that are written out by hand. Their fault lasts from 5 to 10 s."""

import pytest
from msgspec.structs import replace
from support.stores.made_harms import failover, grave
from support.stores.made_periods import USERS, Fault, Hit, cut, failed, made, scenarios_of, shown_of, stale, taking

from splitbrain.experiments.measure.users.constants import DELIVERY
from splitbrain.experiments.results.store.harms import LateTime
from splitbrain.experiments.results.store.summary import Effects, StepRecord
from splitbrain.experiments.views.blocks.arranged import arranged, arranged_blocks
from splitbrain.experiments.views.blocks.block import Blocks
from splitbrain.experiments.views.blocks.builder import blocks_of_rows, worst_place_blocks
from splitbrain.experiments.views.blocks.lines import block_lines
from splitbrain.experiments.views.blocks.markdown import block_markdown

SIZES = (2, 4.5, 1, 3, 4)  # the first, last, smallest, largest and the median of 3 all differ
CLOSED = {"closed_loops": frozenset(["shop"])}
WITH_DELIVERIES = {"users": (*USERS[:3], USERS[3]._replace(function=DELIVERY))}  # in place of the writers in us


def down(seconds, **fields):
    return cut(failed(5, 5 + seconds, **fields))


def block_of(row, table):
    return blocks_of_rows([row], table).block(0)


def block(*designs, period=1):
    table = shown_of(*designs, with_measures=True)
    return block_of(table.rows[period], table)


def scenario_block(*designs, calm=None):
    table = scenarios_of({"kill": designs}, calm, with_measures=True)
    return block_of(table.rows[0], table)


def columns(of_block):
    """The texts of each column in its widest form, by its title and its head."""
    texts = {}
    for group in of_block.groups:
        for column in group.columns:
            texts[f"{group.title} {column.head}".strip()] = [entry.text for entry in column.entries]
    return texts


def lines(of_block, width=80):
    (view,) = arranged_blocks(Blocks((of_block.title,), of_block), width)
    return [" ".join(line.plain.split()) for line in block_lines(view, width)]


def without_leader(seconds, **fields):
    outage = replace(failover(seconds), spans_ms=((5_000, 5_000 + 1_000 * seconds),), **fields)
    return down(seconds).having(outages=(outage,))


@pytest.mark.sampled(every=4)
@pytest.mark.parametrize(
    ("title", "make", "text"),
    [
        ("failed", down, "300"),
        ("refused", lambda size: cut(Hit(5, 5 + size, "refused")), "300"),
        ("total outage", down, "3 s"),
        ("p50", lambda size: cut(taking(10 * size, 5, 10)), "30 ms"),
        ("max latency", lambda size: cut(taking(100 * size, 6, 7, every=10)), "300 ms"),
        ("stale reads", lambda size: cut(stale(5, 5 + size)), "60% (150)"),
        ("stale for", lambda size: cut(stale(5, 5 + size)), "3 s"),
        ("leader", without_leader, "new after 3 s"),
        ("leader", lambda size: without_leader(size, is_failover=False), "none for 3 s"),
        ("failed", lambda size: down(size) if size > 2 else cut(), "300"),
        ("failed", lambda size: down(size) if size > 3 else cut(), "0"),
        ("total outage", lambda size: down(size) if size in (2, 3, 4) else cut(), "2 s"),
        ("total outage", lambda size: down(size) if size in (2, 4) else cut(), "0"),
        ("worst run", lambda size: down(size) if size in (2, 4) else cut(), "400 failed, total outage 4 s"),
    ],
)
def test_a_column_has_the_median_of_the_seeds(title, make, text):
    assert columns(block(list(map(make, SIZES)), cut()))[title][0] == text


@pytest.mark.costly
@pytest.mark.parametrize(
    ("title", "make", "text"),
    [
        ("writes lost", lambda size: [grave("lost", count=size)], "5"),
        ("writes lost", lambda size: [grave("lost", count=size, is_lower_bound=True)], "at least 5"),
        ("messages duplicated", lambda size: [grave("doubled", item="message", count=size)], "5"),
        ("check set", lambda size: [grave("check", check="set")] * (size > 4), "fails in 3/5 runs"),
        ("worst run", lambda size: [grave("lost", count=size)], "9 writes lost"),
        ("writes lost", lambda size: [grave("lost", count=size)] * (size > 4), "5"),
        ("writes lost", lambda size: [grave("lost", count=size)] * (size > 5), "9 at worst, in 2/5 runs"),
    ],
)
def test_a_scenario_has_columns_for_losses_and_checks(title, make, text):
    seeds = [cut().having(*make(size)) for size in (3, 9, 1, 5, 8)]
    assert columns(scenario_block(seeds, cut()))[title][0] == text


def test_equal_rows_merge_an_unharmed_design_has_numbers_and_a_cause_stands_below():
    saturated = down(2, is_saturated=True)
    assert lines(block(saturated, cut(), saturated, cut())) == [
        "5-10 s: cut",
        "failed total outage p50",
        "a, c 200 2 s 4 ms",
        "b, d 0 0 4 ms",
        "- a, c: n1 is saturated",
    ]


def test_a_block_that_harms_nobody_takes_one_line():
    assert lines(block(cut(), cut(), cut())) == ["5-10 s: cut: no impact"]


def test_the_time_without_a_fault_has_each_design_s_p50():
    assert columns(block(cut(), cut(taking(30, 0, 20)), period=0)) == {"p50": ["4 ms", "30 ms"]}


def test_failures_split_by_region_and_their_sum_comes_first():
    assert columns(block(down(2, who="eu"), down(3, who="us"), cut())) == {
        "failed all": ["100", "150", "0"],
        "failed eu": ["100", "0", "0"],
        "failed us": ["0", "150", "0"],
        "total outage eu": ["2 s", "0", "0"],
        "total outage us": ["0", "3 s", "0"],
        "p50": ["4 ms", "4 ms", "4 ms"],
    }


def test_a_measure_that_differs_for_one_group_has_a_column_for_each_region_and_kind_of_request():
    found = columns(block(down(4, who="eu read"), down(3)))
    assert {title: texts for title, texts in found.items() if title.startswith("total outage")} == {
        "total outage eu reads": ["4 s", "3 s"],
        "total outage eu writes": ["0", "3 s"],
        "total outage us reads": ["0", "3 s"],
        "total outage us writes": ["0", "3 s"],
    }


def test_reads_and_writes_that_differ_in_one_design_are_apart_in_all():
    found = columns(block(cut(taking(40, 5, 10, who="write")), cut(taking(20, 5, 10)), cut()))
    assert (found["p50 reads"], found["p50 writes"]) == (["4 ms", "20 ms", "4 ms"], ["40 ms", "20 ms", "4 ms"])


def test_one_region_s_stale_reads_never_stand_beside_everybody_s():
    assert columns(block(cut(stale(5, 10, "eu")), cut(stale(5, 10, every=5)))) == {
        "p50": ["4 ms", "4 ms"],
        "stale reads eu": ["100% (125)", "20% (25)"],
        "stale reads us": ["0", "20% (25)"],
    }


def test_a_region_that_only_some_seeds_hit_is_named_for_the_worst_run():
    found = columns(block([down(2, who=region) for region in ("eu", "us", "eu")], cut()))
    assert (found["total outage eu"][0], found["total outage us"][0]) == ("2 s", "0")
    assert found["worst run"][0] == "total outage 2 s in us"


def test_stale_reads_that_need_no_fault_are_counted_like_any_others():
    found = columns(block(cut(stale(5, 10)), cut(stale(0, 20, every=5)), cut()))
    assert found["stale reads"] == ["100% (250)", "20% (50)", "0"]


def test_a_design_without_answers_has_no_latency_and_no_share_of_stale_reads():
    found = columns(block(cut(taking(80, 5, 10), stale(5, 10, wait_ms=80)), down(5)))
    assert [found[title][1] for title in ("p50", "max latency", "stale reads")] == ["-", "-", "-"]


def test_the_slowest_answer_includes_those_that_waited_out_an_outage():
    found = columns(block(cut(Hit(5, 7, until_s=7)), cut()))
    assert (found["failed"], found["max latency"]) == (["0", "0"], ["2 s", "4 ms"])


@pytest.mark.parametrize(
    ("hits", "period", "in_period", "longest"),
    [
        ([failed(7, 12)], 2, "2 s", ["5 s in all", "-"]),
        ([failed(7, 20)], 2, "> 10 s", ["13 s so far", "-"]),
        ([failed(5, 6), failed(7, 9)], 1, "3 s", ["2 s", "-"]),
        ([failed(5, 7)], 1, "2 s", None),
        ([failed(5, 5.2)], 1, "0.2 s", None),
    ],
)
def test_the_longest_outage_has_a_column_if_it_is_not_the_time_without_answers(hits, period, in_period, longest):
    found = columns(block(cut(*hits), cut(), period=period))
    assert (found["total outage"], found.get("longest outage")) == ([in_period, "0"], longest)


def test_of_outages_that_began_at_different_times_the_longest_is_shown():
    found = columns(block(cut(failed(9, 13, who="eu"), failed(5, 13, who="us")), cut(), period=2))
    assert (found["total outage"], found["longest outage"]) == (["3 s", "0"], ["8 s in all", "-"])


def test_users_in_an_outage_do_not_get_the_p50_of_others():
    designs = cut(failed(5, 10, who="eu"), taking(40, 5, 10, who="us")), cut(taking(20, 5, 10, who="us"))
    found = columns(block(*designs))
    assert (found["p50 eu"], found["p50 us"]) == (["-", "4 ms"], ["40 ms", "20 ms"])


def test_the_p50_includes_the_waits_in_an_outage():
    assert columns(block(cut(Hit(5, 10, until_s=10)), cut()))["p50"] == ["2.5 s", "4 ms"]


def test_a_healed_period_has_the_time_for_which_answers_were_slow():
    designs = cut(taking(90, 10, 13)), cut(taking(90, 10, 20)), cut(taking(90, 10, 13, every=20)), cut()
    assert columns(block(*designs, period=2))["slow for"] == [
        "3 s (100% of requests take 90 ms)",
        "to the end",
        "-",
        "-",
    ]


def test_a_slow_minority_shows_although_the_p50_is_as_usual():
    designs = cut(taking(90, 5, 10, every=3)), cut(taking(90, 5, 10, every=3, who="write")), cut(taking(90, 5, 10))
    expected = ["5 s (34% of requests take 90 ms)", "5 s (34% of writes take 90 ms)", "throughout"]
    assert columns(block(*designs))["slow for"] == expected


@pytest.mark.parametrize(
    ("title", "hit", "text"),
    [
        ("stale for", stale(5, 20), "10 s, to the end"),
        ("slow for", taking(90, 5, 20), "to the end"),
        ("low for", Hit(5, 20, every=2, is_unsent=True), "to the end"),
    ],
)
def test_what_fills_a_period_gets_a_time_only_if_the_run_ends_in_it(title, hit, text):
    designs = cut(hit, **CLOSED), cut(**CLOSED)
    assert title not in columns(block(*designs, period=1))
    assert columns(block(*designs, period=2))[title] == [text, "-"]


def test_reads_and_writes_are_apart_if_their_shares_of_failures_differ_by_half():
    design = [cut(failed(5, 10, who="read", every=3), failed(5, 10, who="write", every=2))] * 3
    assert columns(block(design, cut())).keys() >= {"failed reads", "failed writes"}


def test_a_new_leader_has_its_column_even_if_no_user_noticed():
    outage = replace(failover(2), spans_ms=((5_000, 7_000),))
    assert columns(block(cut().having(outages=(outage,)), cut()))["leader"] == ["new after 2 s", "-"]


def test_scenarios_share_a_block_only_if_they_harm_nobody():
    failures = {"a": [cut(failed(5, 8))], "b": [cut(failed(6, 9))], "c": [cut()], "d": [cut()]}
    failures = {title: [run.with_summary(digest=title)] for title, (run,) in failures.items()}
    assert [row.title for row in scenarios_of(failures, with_measures=True).rows] == ["a", "b", "c, d"]


def test_a_time_without_a_leader_is_a_bound_if_the_run_ended_first():
    design = without_leader(15, is_failover=False, lasts_to_end=True)
    assert columns(block(design, cut(), period=2))["leader"] == ["none for > 10 s", "-"]


def test_deliveries_are_never_blended_with_requests():
    hits = failed(5, 7, who="us write"), failed(5, 6, who="eu read"), taking(90, 8, 10, who="us write")
    found = columns(block(cut(*hits, **WITH_DELIVERIES), cut(**WITH_DELIVERIES)))
    assert (found["failed requests eu reads"], found["failed deliveries"]) == (["25", "0"], ["50", "0"])
    assert (found["max latency"], found["slowest delivery"]) == (["4 ms", "4 ms"], ["90 ms", "4 ms"])


def test_a_closed_loop_has_its_mean_rate_its_lowest_and_how_long_it_was_low():
    designs = cut(Hit(6, 8, every=2, is_unsent=True), **CLOSED), cut(**CLOSED)
    found = {group.title: [entry.number for entry in group.columns[0].entries] for group in block(*designs).groups}
    assert found["mean rate"] == [80, 100]
    assert found["lowest throughput"] == pytest.approx([50, 100], abs=2)
    assert found["low for"] == [pytest.approx(2_000, abs=250), None]  # it is measured in slices
    assert columns(block(*designs, period=0))["mean rate"] == ["100/s", "100/s"]


def late(run):
    return run.having(machine_late=(LateTime(span_ms=(5_000, 9_000)),))


def test_what_is_unknown_or_not_tested_never_merges_with_no_harm():
    skipped = cut().with_summary(effects=Effects(steps=(StepRecord(place="0", fault="kill", outcome="skipped"),)))
    assert lines(scenario_block(cut(), skipped, late(cut()), cut().without_requests(), {}))[1:6] == [
        "a no impact",
        "b not tested",
        "c slowness unknown",
        "d the requests can't be read",
        "e not run",
    ]


def test_beside_a_harm_a_design_that_shows_nothing_has_words_and_no_zeros():
    skipped = cut().with_summary(effects=Effects(steps=(StepRecord(place="0", fault="kill", outcome="skipped"),)))
    words = scenario_block(down(2), cut(), skipped, cut().without_requests(), {}).words
    assert words == ("", "", "not tested", "the requests can't be read", "not run")


def test_a_doubt_keeps_equal_numbers_apart():
    assert lines(block(down(2), late(down(2))))[2:] == [
        "a 200 2 s 4 ms",
        "b 200 2 s 4 ms",
        "- b: the machine was overloaded",
    ]


def test_a_loss_that_was_not_checked_is_not_zero():
    designs = cut().having(grave("lost", count=3)), cut(), cut().having(checks_losses=False)
    assert columns(scenario_block(*designs))["writes lost"] == ["3", "0", "not checked"]


def test_a_loss_under_one_failure_has_a_column_under_each():
    table = scenarios_of({"kill": [cut().having(grave("lost", count=3))], "pause": [down(2)]}, with_measures=True)
    assert [columns(of_failure)["writes lost"] for of_failure in blocks_of_rows(table.rows, table).each()] == [
        ["3"],
        ["0"],
    ]


def test_a_scenario_s_answers_after_the_heal_are_remarks():
    of_block = scenario_block(cut(stale(5, 10), taking(40, 10, 20)), cut(stale(5, 20)))
    found = columns(of_block)
    assert (found["p50"], found["stale reads"]) == (["4 ms", "4 ms"], ["100% (250)", "100% (250)"])
    assert of_block.remarks == (
        (0, "after the heal, latency 40 ms, to the end"),
        (1, "after the heal, all reads stale for 10 s, to the end (500)"),
    )


def test_a_scenario_has_the_time_to_recover_after_its_heal():
    of_block = scenario_block([cut(taking(90, 10, 13)), cut()], [cut(), cut()], calm=[[made()] * 2] * 2)
    assert lines(of_block)[-1] == "- a: after the heal, in 1 of 2 runs, for 3 s, all requests take 90 ms"


def test_failures_under_an_overlapping_step_are_not_in_the_block_before():
    run = made([Fault("slow", 5, 15), Fault("kill", 8, 10)], [failed(8, 10), failed(6, 7)])
    assert [columns(block(run, period=period))["failed"] for period in (1, 2)] == [["100"], ["200"]]


@pytest.mark.parametrize(
    ("width", "rows"),
    [
        (30, ["a 50 2 s* 0 41 ms", "a 73 ms 0 100% (125)"]),
        (45, ["a 50 2 s* 0 41 ms 73 ms 125"]),
        (60, ["a 50 50 0 2 s* 0 41 ms 4 ms 73 ms 62% (125)"]),
        (160, ["a 50 50 0 0 0 2 s 0 0 0 4 ms 41 ms 4 ms 73 ms 73 ms 0 100% (125)"]),
    ],
)
def test_a_narrow_screen_has_every_measure_with_fewer_splits(width, rows):
    latencies = taking(41, 5, 10, who="eu write"), taking(73, 5, 10, who="us write")
    table = shown_of(cut(*latencies, stale(5, 10, "us"), failed(5, 7, who="eu read")), cut(), with_measures=True)
    (view,) = arranged_blocks(blocks_of_rows(table.rows[1:2], table), width)
    shown = block_lines(view, width)
    titles = [group.title for band in view.bands for group in band.groups]
    assert titles == ["failed", "total outage", "p50", "max latency", "stale reads"]
    assert [" ".join(line.plain.split()) for line in shown if line.plain.startswith("a ")] == rows
    assert max(line.cell_len for line in shown) <= width


def test_one_block_for_all_places_has_each_design_at_its_worst():
    designs = [
        {"eu": down(2), "us": down(7)},
        {"eu": down(1).having(grave("lost", count=4)), "us": down(9)},
        {"eu": down(3), "us": down(3)},
    ]
    table = scenarios_of({"kill": designs}, with_measures=True)
    assert lines(worst_place_blocks([table.rows], table).block(0))[1:] == [
        "worst at writes lost failed total outage p50",
        "a us 0 700 7 s -",
        "b eu 4 100 1 s 4 ms",
        "c any 0 300 3 s 4 ms",
    ]


def test_markdown_and_json_have_the_same_entries_and_names_stay_text():
    of_block = block(down(2), cut())._replace(designs=("a|*b*", "c"))
    assert list(block_markdown(arranged(of_block)))[3:] == [
        "|  | failed | total outage | p50 |",
        "| --- | --- | --- | --- |",
        r"| a\|\*b\* | 200 | 2 s | 4 ms |",
        "| c | 0 | 0 | 4 ms |",
    ]
    harmed, spared = of_block.to_json()["rows"]
    assert (harmed["texts"], spared["values"]) == (["200", "2 s", "4 ms"], [0, 0, 4])
    assert harmed["values"] == pytest.approx([200, 2_000, 4], rel=0.03)
