"""The parts of a search for breaking points, on input that needs no run."""

from decimal import Decimal
from itertools import pairwise

import pytest
from hypothesis import given
from hypothesis import strategies as st
from support.command import write

from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.results.store.summary import SCHEDULE, Expected, Summary
from splitbrain.experiments.run.request import Changes, load_changed, overrides
from splitbrain.experiments.run.tip_hint import tip_command
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.tools.capacity.tip.limits.breaking import LimitSearch
from splitbrain.experiments.tools.capacity.tip.limits.designs import DesignFile
from splitbrain.experiments.tools.capacity.tip.limits.order import next_index
from splitbrain.experiments.tools.capacity.tip.limits.outcome import Limit, Limits
from splitbrain.experiments.tools.capacity.tip.limits.page import limits_page
from splitbrain.experiments.tools.capacity.tip.limits.ranges import size_of, sizes_between
from splitbrain.experiments.tools.capacity.tip.limits.runs import Miss, SizeResult, size_result
from splitbrain.experiments.tools.capacity.tip.limits.trigger import Trigger

FILE = """\
name: x
cluster: {nodes: 3}
system: raft
workload: {register: {rate: 20/s}}
duration: 10s
chaos:
  - {at: 1s, for: 1s, loss: {nodes: all, share: 5%}}
  - {name: down, at: 4s, for: 2s, crash: {nodes: n1}}
  - {at: 7s, for: 100ms, surge: {factor: 2}, repeat: 2}
  - {every: 2s, for: 100ms, bandwidth: {nodes: all, rate: 10Mbit/s}}
expect: [availability >= 90%]
"""


def search_of(folder, trigger, text=FILE, sets=None, seeds=None):
    file = DesignFile(write(folder, text), sets or {}, seeds=seeds)
    return LimitSearch(file, folder / "runs", trigger=trigger, told=int)


def texts(mildest, worst, **how):
    return [str(size) for size in sizes_between(size_of(mildest), size_of(worst), **how)]


@given(st.lists(st.integers(1, 10**6), min_size=2, max_size=2, unique=True), st.sampled_from(["ms", "%", "/s", ""]))
def test_sizes_go_from_one_end_to_the_other_and_are_at_most_a_tenth_apart(ends, unit):
    numbers = [size_of(text).number for text in texts(*(f"{end}{unit}" for end in ends))]
    assert [numbers[0], numbers[-1]] == [size_of(f"{end}{unit}").number for end in ends]
    assert numbers == sorted(set(numbers), reverse=ends[0] > ends[1])
    assert all(max(pair) <= Decimal("1.1") * min(pair) for pair in pairwise(numbers))


def test_counts_are_whole_and_units_are_converted():
    assert texts("1", "5", is_count=True) == ["1", "2", "3", "4", "5"]
    assert texts("1.1Mbit/s", "900kbit/s") == ["1.1Mbit/s", "1Mbit/s", "950kbit/s", "900kbit/s"]
    assert texts("55s", "1min", also=size_of("57s")) == ["55s", "57s", "60s"]
    assert texts("0%", "50%")[:2] == ["0%", "0.05%"]


@pytest.mark.parametrize(
    ("trigger", "path", "ends"),
    [
        (None, "chaos.1.for", ("20ms", "10s")),
        ("chaos[0].loss.share", "chaos.0.loss.share", ("0.05%", "100%")),
        ("workload.kv.rate", "workload.register.rate", ("2/s", "200/s")),
        ("chaos.2.surge.factor", "chaos.2.surge.factor", ("1", "20")),
        ("chaos.3.for", "chaos.3.for", ("1ms", "1.8s")),
        ("chaos.3.bandwidth.rate", "chaos.3.bandwidth.rate", ("100Mbit/s", "100kbit/s")),
    ],
)
def test_without_a_range_the_sizes_lie_on_both_sides_of_the_files(tmp_path, trigger, path, ends):
    found = search_of(tmp_path, trigger).trigger
    assert (found.path, found.sizes[0], found.sizes[-1]) == (path, *ends)
    assert found.in_file is not None


def test_only_what_must_be_whole_is_a_count(tmp_path):
    assert search_of(tmp_path, "chaos.2.repeat=1..3").trigger.sizes == ("1", "2", "3")
    assert "1.5" in search_of(tmp_path, "chaos.2.surge.factor=1..3").trigger.sizes


@pytest.mark.parametrize(
    ("trigger", "text", "says"),
    [
        ("chaos.1.for=0s..1s", FILE, "0s is not accepted there: a fault that lasts no time"),
        ("chaos.1.for=1s", FILE, "write a range from the mildest size to the worst"),
        ("chaos.1.for=1s..5%", FILE, "write both ends in the same unit"),
        ("chaos.1.fro", FILE, "did you mean for?"),
        ("chaos.1.crash.nodes", FILE, "n1 is not a number"),
        ("chaos.0.loss", FILE, "name one of its keys: nodes, share"),
        ("chaos.7.for", FILE, "the file has no chaos.7; it has chaos.0.for"),
        ("cluster.nodes", FILE, "name a number in a fault or a workload"),
        (None, FILE.partition("chaos")[0] + "expect: [failed <= 0]", "as in --trigger workload.register.rate"),
        (None, FILE + "scenarios: common", "--set scenarios=null"),
        (None, FILE.partition("expect")[0], "it has no `expect:`"),
        (None, FILE.replace("availability >= 90%", "failed > 0"), "only compares designs or expects failures"),
    ],
)
def test_what_can_not_be_searched_is_refused_with_a_remedy(tmp_path, trigger, text, says):
    with pytest.raises(BadRequest) as refusal:
        search_of(tmp_path, trigger, text)
    assert says in str(refusal.value)


def test_the_trigger_replaces_a_variants_value_and_an_axis_and_a_variant_may_lack_it(tmp_path):
    variants = "variants: {a: {}, longer: {chaos.1.for: 3s}, calm: {chaos: []}}\n"
    search = search_of(tmp_path, "chaos.1.for=1s..2s", FILE + variants)
    assert [design.variant for design in search.designs] == ["a", "longer"]
    assert search.plans(1, 0)[0].chaos[1].for_ns == 10**9
    search = search_of(tmp_path, "chaos.1.for", FILE + "matrix: {chaos.1.for: [1s, 2s], cluster.fsync: [1ms, 2ms]}")
    assert [design.matrix for design in search.designs] == [{"cluster.fsync": "1ms"}, {"cluster.fsync": "2ms"}]


def test_a_schedule_that_only_some_variants_have_is_varied_in_those(tmp_path):
    variants = """
      calm: {}
      paused: {chaos: [{at: 1s, for: 1s, pause: {nodes: n1}}]}
      until: {chaos: [{at: 1s, until: 3s, pause: {nodes: n1}}]}"""
    search = search_of(tmp_path, None, f"{FILE.partition('chaos')[0]}expect: [failed <= 0]\nvariants:{variants}")
    assert [design.variant for design in search.designs] == ["paused"]
    assert search.plans(0, 0)[0].chaos[0].for_ns == 10**7
    assert search.run_command(0, 0).endswith("--variant paused --set variants.paused.chaos.0.for=10ms")


def test_a_value_of_the_command_line_goes_only_to_the_variants_that_have_its_setting(tmp_path):
    text = FILE + "variants: {raft: {}, dynamo: {system: dynamo}}"
    search = search_of(tmp_path, None, text, sets={"system.raft.pre_vote": "true"})
    assert ["pre_vote" in search.run_command(design, 0) for design in (0, 1)] == [True, False]


@pytest.mark.parametrize(
    ("more", "seeds", "meant"),
    [("repeat: 2", None, (1, 2)), ("seed: [7, 3]", None, (7, 3)), ("seed: [7, 3]", 3, (7, 8, 9))],
)
def test_the_seeds_are_those_of_the_file_unless_their_number_is_given(tmp_path, more, seeds, meant):
    assert search_of(tmp_path, None, FILE + more, seeds=seeds).seeds == meant


def searched(results, sizes=None, **trigger):
    """The limit that a search finds, if each size has the given result."""
    sizes = tuple(sizes or (f"{index + 1}ms" for index in range(len(results))))
    tried = {}
    while (index := next_index(Trigger("", sizes, **{"in_file": None} | trigger), tried)) is not None:
        assert index not in tried
        tried[index] = results[index]
    return Limit("", sizes, {index: SizeResult(holds) for index, holds in tried.items()})


@given(st.lists(st.sampled_from([True, False, "unknown"]), min_size=2, max_size=70), st.integers(0, 69))
def test_in_any_order_only_unknown_sizes_are_tried_between_the_two_that_are_reported(results, in_file):
    in_file %= len(results)
    limit = searched(results, in_file=in_file)
    assert {0, in_file} <= limit.tried.keys()
    end = len(results) if limit.failing is None else limit.failing
    assert limit.failing is None or results[limit.failing] is False
    assert limit.holding is None or results[limit.holding] is True
    for index in limit.tried:
        if index < end:
            is_between = limit.holding is None or index > limit.holding
            assert results[index] == "unknown" if is_between else results[index] is not False
    assert max(0, end - 1) in limit.tried


@given(st.integers(0, 25), st.integers(9, 25), st.integers(0, 25), st.integers(9, 25), st.integers(0, 25))
def test_unknown_sizes_on_any_side_hide_neither_end_of_the_breaking_point(before, holding, between, failing, after):
    unknown = ["unknown"]
    limit = searched(unknown * before + [True] * holding + unknown * between + [False] * failing + unknown * after)
    assert (limit.holding, limit.failing) == (before + holding - 1, before + holding + between)


@given(st.integers(10, 95))
def test_shares_that_fail_over_five_points_are_found_though_a_total_loss_holds(least):
    sizes = texts("0.1%", "100%")
    results = [not least <= float(size[:-1]) < least + 5 for size in sizes]
    assert searched(results, sizes).failing == results.index(False)


@pytest.mark.parametrize(
    ("results", "failing"), [([False, True, True, True, False], 4), ([True, False, "unknown", False, False], 1)]
)
def test_a_load_is_searched_below_the_files_only_if_it_does_not_hold_there(results, failing):
    assert searched(results, in_file=2, starts_in_file=True).failing == failing


def result_of_summaries(search, *runs):
    """The result of the mildest size, if the summaries of its seeds have these fields."""
    named = {"run": "", "dir": "", "experiment": "x", "variant": None, "fabric": "sim", "params": {}, "digest": None}
    results = [
        question.result_of(Summary(**named, seed=question.plan.seed, **fields))
        for question, fields in zip(search.questions(0, 0), runs, strict=True)
    ]
    return size_result(search.plans(0, 0), results)


@pytest.mark.parametrize(("availabilities", "holds"), [((1, 0.5, 1), True), ((1, 0.5, 0.5), False)])
def test_a_line_on_a_share_of_the_runs_is_judged_by_all_seeds(tmp_path, availabilities, holds):
    search = search_of(tmp_path, None, FILE.replace("90%", "90% in 60% of runs") + "repeat: 3")
    result = result_of_summaries(
        search, *({"ok": True, "metrics": {"availability": value}} for value in availabilities)
    )
    assert result == SizeResult(holds, () if holds else (Miss("availability >= 90% in 60% of runs"),))


MET = {"ok": True}
MISSED = {"expect": (Expected(text="availability >= 90%", holds=False),)}
UNDECIDED = {"expect": (Expected(text="availability >= 90%", holds="unknown"),)}
CUT_SHORT = {"verdicts": {SCHEDULE: Verdict(valid="unknown", checked=1, reason="the run ended first")}}


@pytest.mark.parametrize(
    ("runs", "holds"),
    [
        ((MET, MET), True),
        ((MET, MISSED), False),
        ((UNDECIDED, MISSED), False),
        ((MET, UNDECIDED), "unknown"),
        ((MET, CUT_SHORT), "unknown"),
        ((MISSED, MISSED | CUT_SHORT), "unknown"),
    ],
)
def test_a_size_fails_only_if_it_ran_in_full_and_something_is_known_to_be_missed(tmp_path, runs, holds):
    assert result_of_summaries(search_of(tmp_path, None, seeds=2), *runs).holds == holds


@pytest.mark.parametrize(
    ("trigger", "places"),
    [
        ("chaos.1.sequence.1.for", ("1.1",)),
        ("chaos.1.at", ("1", "1.0", "1.1")),
        ("chaos.0.for", ("0",)),
        ("workload.register.rate", ()),
    ],
)
def test_a_trigger_varies_its_step_and_those_within(tmp_path, trigger, places):
    block = "{at: 4s, sequence: [{pause: n1, for: 1s}, {pause: n2, for: 1s}]}"
    text = FILE.replace("{name: down, at: 4s, for: 2s, crash: {nodes: n1}}", block)
    assert search_of(tmp_path, trigger, text).questions(0, 0)[0].places == places


def test_each_kind_of_result_has_its_words_on_the_screen_and_the_page():
    sizes, markup = ("1s", "2s", "3s"), "<script>alert(1)</script>"
    holds, unknown = SizeResult(True), SizeResult("unknown", why_unknown="the run ended")
    fails = SizeResult(False, (Miss("failed <= 0"), Miss("linearizable", is_unknown=True)))
    limits = (
        Limit("between", sizes, {0: holds, 1: fails}),
        Limit("never", sizes, {0: unknown, 1: holds, 2: holds}),
        Limit("short", sizes, {0: holds, 1: unknown, 2: unknown}),
        Limit(markup, sizes, {0: fails, 1: holds}),
        Limit("first known", sizes, {0: unknown, 1: fails}),
        Limit("none known", sizes, {0: unknown, 2: unknown}),
    )
    assert [limit.row()[1:] for limit in limits] == [
        ("1s", "2s", "failed <= 0; linearizable (unknown)"),
        ("3s (the worst)", "-", "nothing"),
        ("1s", "-", "unknown"),
        ("-", "1s (the mildest)", "failed <= 0; linearizable (unknown)"),
        ("-", "2s", "failed <= 0; linearizable (unknown)"),
        ("-", "-", "unknown"),
    ]
    found = Limits("x", "chaos.0.for", sizes, (1,), limits, runs=6)
    assert [found._replace(limits=(limits[0], limit)).ok for limit in limits] == [True] * 3 + [False] * 3
    assert found.remarks() == [
        "short: unknown at the sizes tried from 2s to 3s: the run ended",
        f"{markup}: not monotonic, it holds again at 2s; to search from there: --trigger chaos.0.for=2s..3s",
        "first known: unknown at 1s: the run ended",
        "none known: unknown at the sizes tried from 1s to 3s: the run ended",
    ]
    page = limits_page(found, {}).html()
    assert "holds at 1s, fails at 2s" in page
    assert markup not in page


@pytest.mark.parametrize(
    ("text", "sets", "options"),
    [
        (FILE, (), "--trigger chaos.1.for"),
        (FILE, ("chaos.0.for=3s",), "--trigger chaos.0.for --set chaos.0.for=3s"),
        (FILE.replace("chaos:\n", "chaos:\n steps:\n"), (), "--trigger chaos.steps.1.for"),
        (FILE, ("chaos=[{at: 1s, crash: {nodes: n1}}]",), None),
        (FILE, ("scenarios=common",), None),
        (FILE + "matrix: {chaos: [[{at: 1s, for: 1s, pause: n1}]]}", (), None),
        (FILE, ("expect=[failed > 0]",), None),
    ],
)
def test_the_hint_names_the_longest_fault_unless_tip_would_refuse(tmp_path, text, sets, options):
    path, changes = write(tmp_path, text), Changes(sets=sets)
    command = tip_command(load_changed(path, changes)[1], str(path), overrides(changes))
    assert command == (f"splitbrain tip {path} --by expect {options}" if options else "")
