"""Each column of a block, on runs that are written out by hand. Their fault lasts from 5 to 10 s."""

import pytest
from msgspec.structs import replace
from support.stores.made_harms import failover, grave
from support.stores.made_periods import USERS, Fault, Hit, cut, failed, made, scenarios_of, shown_of, stale, taking

from splitbrain.experiments.measure.users.constants import DELIVERY
from splitbrain.experiments.results.store.harms import LateTime
from splitbrain.experiments.results.store.summary import Effects, StepRecord
from splitbrain.experiments.views.blocks.builder import block_of, worst_place_block
from splitbrain.experiments.views.blocks.lines import block_lines
from splitbrain.experiments.views.blocks.markdown import block_markdown

SIZES = (2, 4.5, 1, 3, 4)  # the first, last, smallest, largest and the median of 3 all differ
CLOSED = {"closed_loops": frozenset(["shop"])}
WITH_DELIVERIES = {"users": (*USERS[:3], USERS[3]._replace(function=DELIVERY))}  # in place of the writers in us


def down(seconds, **fields):
    return cut(failed(5, 5 + seconds, **fields))


def block(*designs, period=1):
    table = shown_of(*designs, with_measures=True)
    return block_of(table.rows[period], table)


def scenario_block(*designs, calm=None):
    table = scenarios_of({"kill": designs}, calm, with_measures=True)
    return block_of(table.rows[0], table)


def columns(of_block):
    """The texts of each column, by its title and its head."""
    texts = {}
    for group in of_block.groups:
        for column in group.columns:
            texts[f"{group.title} {column.head}".strip()] = [entry.text for entry in column.entries]
    return texts


def lines(of_block, width=80):
    return [" ".join(line.plain.split()) for line in block_lines(of_block, width)]


def without_leader(seconds, **fields):
    outage = replace(failover(seconds), spans_ms=((5_000, 5_000 + 1_000 * seconds),), **fields)
    return down(seconds).having(outages=(outage,))


@pytest.mark.parametrize(
    ("title", "make", "text"),
    [
        ("failed", down, "300"),
        ("refused", lambda size: cut(Hit(5, 5 + size, "refused")), "300"),
        ("no answers", down, "3 s"),
        ("p50", lambda size: cut(taking(10 * size, 5, 10)), "30 ms"),
        ("slowest answer", lambda size: cut(taking(100 * size, 6, 7, every=10)), "300 ms"),
        ("stale reads", lambda size: cut(stale(5, 5 + size)), "60% (150)"),
        ("stale for", lambda size: cut(stale(5, 5 + size)), "3 s"),
        ("leader", without_leader, "new after 3 s"),
        ("leader", lambda size: without_leader(size, is_failover=False), "none for 3 s"),
        ("failed", lambda size: down(size) if size > 3 else cut(), "425 in 2/5 runs"),
        ("no answers", lambda size: down(size) if size in (2, 4) else cut(), "3 s in 2/5 runs"),
    ],
)
def test_a_column_has_the_median_of_the_seeds(title, make, text):
    assert columns(block(list(map(make, SIZES)), cut()))[title][0] == text


@pytest.mark.parametrize(
    ("title", "make", "text"),
    [
        ("writes lost", lambda size: [grave("lost", count=size)], "5"),
        ("writes lost", lambda size: [grave("lost", count=size, is_lower_bound=True)], "at least 5"),
        ("messages doubled", lambda size: [grave("doubled", item="message", count=size)], "5"),
        ("check set", lambda size: [grave("check", check="set")] * (size > 4), "fails in 3/5 runs"),
        ("worst run", lambda size: [grave("lost", count=size)], "9 writes lost"),
    ],
)
def test_a_scenario_has_columns_for_losses_and_checks(title, make, text):
    seeds = [cut().having(*make(size)) for size in (3, 9, 1, 5, 8)]
    assert columns(scenario_block(seeds, cut()))[title][0] == text


def test_equal_rows_merge_an_unharmed_design_has_numbers_and_a_cause_stands_below():
    saturated = down(2, is_saturated=True)
    assert lines(block(saturated, cut(), saturated, cut())) == [
        "5-10 s: cut",
        "failed no answers",
        "a, c 200 2 s",
        "b, d 0 0",
        "- a, c: n1 is saturated",
    ]


def test_a_block_that_harms_nobody_takes_one_line():
    assert lines(block(cut(), cut(), cut())) == ["5-10 s: cut: no harm"]


def test_the_time_without_a_fault_has_each_design_s_p50():
    assert columns(block(cut(), cut(taking(30, 0, 20)), period=0)) == {"p50": ["4 ms", "30 ms"]}


def test_failures_split_by_region_and_their_sum_comes_first():
    assert columns(block(down(2, who="eu"), down(3, who="us"), cut())) == {
        "failed all": ["100", "150", "0"],
        "failed eu": ["100", "0", "0"],
        "failed us": ["0", "150", "0"],
        "no answers eu": ["2 s", "0", "0"],
        "no answers us": ["0", "3 s", "0"],
    }


def test_users_who_have_no_short_name_are_the_others():
    found = columns(block(down(4, who="eu read"), down(3)))
    assert (found["no answers eu reads"], found["no answers others"]) == (["4 s", "3 s"], ["0", "3 s"])


def test_reads_and_writes_that_differ_in_one_design_are_apart_in_all():
    found = columns(block(cut(taking(40, 5, 10, who="write")), cut(taking(20, 5, 10)), cut()))
    assert (found["p50 reads"], found["p50 writes"]) == (["4 ms", "20 ms", "4 ms"], ["40 ms", "20 ms", "4 ms"])


def test_one_region_s_stale_reads_never_stand_beside_everybody_s():
    assert columns(block(cut(stale(5, 10, "eu")), cut(stale(5, 10, every=5)))) == {
        "stale reads eu": ["100% (125)", "20% (25)"],
        "stale reads us": ["0", "20% (25)"],
    }


def test_a_region_that_changes_with_the_seed_is_counted_in_its_runs():
    found = columns(block([down(2, who=region) for region in ("eu", "us", "eu")], cut()))
    assert (found["no answers eu"][0], found["no answers us"][0]) == ("2 s in 2/3 runs", "2 s in 1/3 runs")


def test_stale_reads_that_need_no_fault_are_counted_like_any_others():
    found = columns(block(cut(stale(5, 10)), cut(stale(0, 20, every=5)), cut()))
    assert found["stale reads"] == ["100% (250)", "20% (50)", "0"]


def test_a_design_without_answers_has_no_latency_and_no_share_of_stale_reads():
    found = columns(block(cut(taking(80, 5, 10), stale(5, 10, wait_ms=80)), down(5)))
    assert [found[title][1] for title in ("p50", "slowest answer", "stale reads")] == ["-", "-", "-"]


def test_the_slowest_answer_includes_those_that_waited_out_an_outage():
    found = columns(block(cut(Hit(5, 7, until_s=7)), cut()))
    assert (found["failed"], found["slowest answer"]) == (["0", "0"], ["2 s", "4 ms"])


@pytest.mark.parametrize(
    ("hits", "period", "text"),
    [
        ([failed(7, 12)], 2, "2 s (5 s in all)"),
        ([failed(7, 20)], 2, "> 10 s (13 s so far)"),
        ([failed(5, 6), failed(7, 9)], 1, "3 s (longest 2 s)"),
        ([failed(5, 5.25)], 1, "< 0.3 s"),
    ],
)
def test_a_time_without_answers_says_what_its_length_does_not(hits, period, text):
    assert columns(block(cut(*hits), cut(), period=period))["no answers"] == [text, "0"]


def test_outages_that_began_at_different_times_have_their_own_columns():
    found = columns(block(cut(failed(5, 13, who="eu"), failed(9, 13, who="us")), cut(), period=2))
    assert (found["no answers eu"], found["no answers us"]) == (["3 s (8 s in all)", "0"], ["3 s (4 s in all)", "0"])


def test_users_in_an_outage_do_not_get_the_p50_of_others():
    found = columns(block(cut(failed(5, 10, who="eu"), taking(40, 5, 10, who="us")), cut()))
    assert (found["p50 eu"], found["p50 us"]) == (["-", "4 ms"], ["40 ms", "4 ms"])


def test_one_answer_amid_failures_gives_no_p50():
    found = columns(block(cut(failed(5.01, 10)), cut(taking(40, 5, 10))))
    assert {texts[0] for title, texts in found.items() if title.startswith("p50")} == {"-"}


def test_waits_in_an_outage_bring_no_p50():
    assert "p50" not in columns(block(cut(Hit(5, 10, until_s=10)), cut()))


def test_a_healed_period_has_the_time_for_which_answers_were_slow():
    designs = cut(taking(90, 10, 13)), cut(taking(90, 10, 20)), cut(taking(90, 10, 13, every=20)), cut()
    assert columns(block(*designs, period=2))["slow for"] == [
        "3 s (100% of answers take 90 ms)",
        "to the end",
        "-",
        "-",
    ]


def test_a_slow_minority_shows_although_the_p50_is_as_usual():
    designs = cut(taking(90, 5, 10, every=3)), cut(taking(90, 5, 10, every=3, who="write")), cut(taking(90, 5, 10))
    expected = ["5 s (34% of answers take 90 ms)", "5 s (34% of writes take 90 ms)", "throughout"]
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
    assert (found["slowest answer"], found["slowest delivery"]) == (["4 ms", "4 ms"], ["90 ms", "4 ms"])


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
        "a no harm",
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
    assert lines(block(down(2), late(down(2))))[2:] == ["a 200 2 s", "b 200 2 s", "- b: the machine was late"]


def test_a_loss_that_was_not_checked_is_not_zero():
    designs = cut().having(grave("lost", count=3)), cut(), cut().having(checks_losses=False)
    assert columns(scenario_block(*designs))["writes lost"] == ["3", "0", "not checked"]


def test_a_loss_under_one_failure_has_a_column_under_each():
    table = scenarios_of({"kill": [cut().having(grave("lost", count=3))], "pause": [down(2)]}, with_measures=True)
    assert list(columns(block_of(table.rows[1], table))) == ["writes lost", "failed", "no answers"]


def test_a_scenario_s_answers_after_the_heal_have_their_own_columns():
    found = columns(scenario_block(cut(stale(5, 10), taking(40, 10, 20)), cut(stale(5, 20))))
    assert found["stale reads"] == ["100% (250)", "100% (250)"]
    assert found["stale reads after the heal"] == ["0", "100% (500)"]
    assert found["stale for after the heal"] == ["-", "10 s, to the end"]
    assert found["p50 after the heal"] == ["40 ms", "4 ms"]


def test_a_scenario_has_the_time_to_recover_after_its_heal():
    found = columns(scenario_block([cut(taking(90, 10, 13)), cut()], [cut(), cut()], calm=[[made()] * 2] * 2))
    assert found["slow for after the heal"] == ["3 s (100% of answers take 90 ms) in 1/2 runs", "-"]


def test_failures_under_an_overlapping_step_are_not_in_the_block_before():
    run = made([Fault("slow", 5, 15), Fault("kill", 8, 10)], [failed(8, 10), failed(6, 7)])
    assert [columns(block(run, period=period))["failed"] for period in (1, 2)] == [["100"], ["200"]]


@pytest.mark.parametrize("width", [30, 45, 60, 80, 160])
def test_no_width_drops_or_blends_a_number(width):
    latencies = taking(41, 5, 10, who="eu write"), taking(73, 5, 10, who="us write")
    of_block = block(cut(*latencies, stale(5, 10, "us"), failed(5, 7, who="eu read")), cut())
    shown = " ".join(lines(of_block, width))
    assert all(fact in shown for fact in ("41 ms", "73 ms", " 50", "2 s", "100% (125)")), shown
    assert max(line.cell_len for line in block_lines(of_block, width)) <= width
    assert (sum(line.startswith("a ") for line in lines(of_block, width)) == 1) == (width == 160)


def test_one_block_for_all_places_has_each_design_at_its_worst():
    designs = [
        {"eu": down(2), "us": down(7)},
        {"eu": down(1).having(grave("lost", count=4)), "us": down(9)},
        {"eu": down(3), "us": down(3)},
    ]
    table = scenarios_of({"kill": designs}, with_measures=True)
    assert lines(worst_place_block(table.rows, table))[1:] == [
        "worst at writes lost failed no answers",
        "a us 0 700 7 s",
        "b eu 4 100 1 s",
        "c any 0 300 3 s",
    ]


def test_markdown_and_json_have_the_same_entries_and_names_stay_text():
    of_block = block(down(2), cut())._replace(designs=("a|*b*", "c"))
    assert list(block_markdown(of_block))[3:] == [
        "|  | failed | no answers |",
        "| --- | --- | --- |",
        r"| a\|\*b\* | 200 | 2 s |",
        "| c | 0 | 0 |",
    ]
    harmed, spared = of_block.to_json()["rows"]
    assert (harmed["texts"], spared["values"]) == (["200", "2 s"], [0, 0])
    assert harmed["values"] == pytest.approx([200, 2_000], rel=0.03)
