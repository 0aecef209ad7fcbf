"""Distributions of times: their draws against the formulas, and their form in files."""

import math
import re
from random import Random
from statistics import NormalDist

import msgspec
import pytest
import yaml
from support.plans.small import plans_of

from splitbrain.actors.fault_model import Bound
from splitbrain.actors.settings import MS, SECOND
from splitbrain.cluster.models.distributions import Distribution, added, at_least, draw_ns, longest_ns, median_ns
from splitbrain.cluster.models.link_rule import LinkRule
from splitbrain.cluster.models.portable_math import exp, ln, normal_score
from splitbrain.cluster.sim.checked_loop import PlainLoop
from splitbrain.experiments.define.plan.parameters import parameters_of
from splitbrain.experiments.define.spec.distributions import random_duration_ns
from splitbrain.experiments.define.spec.problem import InvalidFile
from splitbrain.experiments.define.spec.setting_text import random_duration_text
from splitbrain.experiments.run.in_memory import InMemoryRun
from splitbrain.experiments.tools.search.hunt.fault_limits import clamped
from splitbrain.experiments.tools.search.hunt.strength import drawn

TAIL = "{p50: 2ms, p99: 40ms}"
PARETO = "{distribution: pareto, min: 1ms, alpha: 1.5}"
SHARES_BELOW = {
    TAIL: {2: 0.5, 10: NormalDist().cdf(2.3263 * math.log(5, 20)), 40: 0.99},
    "{min: 38ms, p50: 40ms, p90: 45ms, p999: 1s, max: 1001ms}": {37.9: 0, 40: 0.5, 45: 0.9, 1000: 0.999, 1001: 1},
    "{p50: 0ms, p90: 0ms, p99.5: 1s}": {1000: 0.995},
    "{distribution: lognormal, median: 2ms, sigma: 1.2}": {
        ms: NormalDist(math.log(2), 1.2).cdf(math.log(ms)) for ms in (0.3, 2, 30)
    },
    PARETO: {ms: 1 - ms**-1.5 for ms in (1.1, 2, 30)},
    "{distribution: exponential, mean: 300us, max: 1s}": {ms: 1 - math.exp(-ms / 0.3) for ms in (0.1, 1)},
    "{distribution: uniform, mean: 5ms, min: 1ms}": {0.9: 0, 1: 0.1, 7: 0.7, 10: 1},
    "{distribution: uniform, min: 80ms, max: 120ms}": {80: 0, 90: 0.25, 116: 0.9, 120: 1},
    "{distribution: uniform, min: 0ms, max: 10ms}": {3: 0.3, 10: 1},
    "{mixture: [{share: 70%, mean: 1ms}, {share: 30%, distribution: uniform, mean: 5ms}]}": {0.5: 0.015, 5: 0.85},
}
"""A distribution -> a time in ms -> the share of draws up to that time."""

DRAWS = 5000
REST = "name: tails\nsystem: raft\nworkload: {register: {rate: 50/s}}\nduration: 1s\ncheck: [linearizable]\n"


def parsed(text):
    return random_duration_ns(yaml.safe_load(text))


def plan_with(folder, cluster, more=""):
    return plans_of(folder, f"{REST}cluster: {{{cluster}}}\n{more}")[0]


def trips_ns(link):
    return [link.pass_(now_ns)[0] - now_ns for now_ns in range(DRAWS)]


def assert_follows(times_ns, shares_below):
    for time_ms, share in shares_below.items():
        measured = sum(time_ns <= time_ms * MS for time_ns in times_ns) / len(times_ns)
        assert abs(measured - share) <= 4 * math.sqrt(share * (1 - share) / len(times_ns)), time_ms


def test_the_portable_functions_agree_with_the_standard_library():
    for share in (2**-33, 1e-6, *(index / 200 for index in range(1, 200)), 1 - 2**-33):
        assert ln(share) == pytest.approx(math.log(share), abs=1e-10)
        assert exp(100 * share - 50) == pytest.approx(math.exp(100 * share - 50), rel=1e-10, abs=0)
        assert normal_score(share) == pytest.approx(NormalDist().inv_cdf(share), abs=5e-4)


def test_a_tail_reaches_one_in_a_million():
    assert draw_ns(parsed(PARETO), int((1 - 1e-6) * 2**64)) == pytest.approx(10 * SECOND, rel=1e-3)


@pytest.mark.costly
@pytest.mark.parametrize("text", SHARES_BELOW)
def test_a_busy_link_has_the_percentiles_of_the_formula(tmp_path, text):
    network = InMemoryRun(plan_with(tmp_path, f"nodes: 2, latency: {text}")).loop.network
    assert_follows(trips_ns(network.link(0, 1)), SHARES_BELOW[text])


def test_a_route_has_its_distribution_both_ways_unless_the_way_back_is_given(tmp_path):
    latency = f"{{a: {{b: {{one_way: {TAIL}}}, c: {{one_way: {PARETO}}}}}, c: {{a: 8ms, b: 8ms}}}}"
    network = InMemoryRun(plan_with(tmp_path, f"regions: {{a: 1, b: 1, c: 1}}, latency: {latency}")).loop.network
    assert_follows(trips_ns(network.link(1, 0)), SHARES_BELOW[TAIL])
    assert_follows(trips_ns(network.link(0, 2)), SHARES_BELOW[PARETO])
    assert set(trips_ns(network.link(2, 0))) == {4 * MS}


def test_a_drawn_delay_adds_to_other_faults(tmp_path):
    link = InMemoryRun(plan_with(tmp_path, "nodes: 2, latency: {mean: 1ms}")).loop.network.link(0, 1)
    link.judge((LinkRule(sources=(0,), targets=(1,), drawn_delay=parsed(TAIL), delay_ns=MS, duplicate=1),))
    assert_follows([trip_ns - 2 * MS for trip_ns in trips_ns(link)], SHARES_BELOW[TAIL])
    assert len(link.pass_(0)) == 2


def test_syncs_have_the_percentiles_of_the_formula(tmp_path):
    run = InMemoryRun(plan_with(tmp_path, f"nodes: 1, fsync: {TAIL}"))
    run.run()
    assert_follows([run.loop.sync_ns(run.loop.nodes[0]) for _ in range(DRAWS)], SHARES_BELOW[TAIL])


def test_the_terms_of_a_sum_are_independent():
    uniform, rng = Distribution("uniform", 5 * MS), Random(1)
    total = at_least(added([uniform, MS, uniform]), 3 * MS)
    assert_follows([draw_ns(total, rng.getrandbits(64)) for _ in range(DRAWS)], {2.9: 0, 6: 0.125, 16: 0.875})
    assert longest_ns(total) == 21 * MS


def test_all_loops_give_one_digest(tmp_path):
    steps = (f"{{at: 400ms, for: 300ms, {fault}: {{nodes: all, time: {PARETO}}}}}" for fault in ("delay", "slow_fsync"))
    plan = plan_with(tmp_path, f"nodes: 3, latency: {TAIL}, fsync: {TAIL}", f"chaos: [{', '.join(steps)}]")

    def digest(**options):
        run = InMemoryRun(plan, **options)
        run.run()
        assert run.failure is None
        return run.loop.hexdigest()

    assert digest(make_loop=PlainLoop) == digest()


@pytest.mark.parametrize("text", SHARES_BELOW)
def test_a_distribution_is_the_same_after_it_was_written_or_stored(text):
    distribution = parsed(text)
    assert parsed(random_duration_text(distribution)) == distribution
    assert msgspec.json.decode(msgspec.json.encode(distribution), type=Distribution) == distribution


@pytest.mark.parametrize("text", SHARES_BELOW)
def test_a_hunt_scales_a_distribution_within_the_bound(text):
    assert median_ns(parsed(text).scaled(2)) == pytest.approx(2 * median_ns(parsed(text)), rel=0.01)
    for seed in range(10):
        step = {"delay": drawn("delay", {"nodes": "n1", "time": yaml.safe_load(text)}, Random(seed), aims=("n2",))}
        assert random_duration_ns(step["delay"]["time"]).shape == parsed(text).shape
        bounded = clamped(step, [Bound("delay", "time_ns", 30 * MS, "")])
        assert longest_ns(random_duration_ns(bounded["delay"]["time"])) <= 30 * MS


@pytest.mark.parametrize(("override", "result"), [(PARETO, PARETO), ("{p99: 1s}", "{p50: 2ms, p99: 1s}")])
def test_an_override_of_another_form_replaces_the_distribution(tmp_path, override, result):
    plan = plan_with(tmp_path, f"nodes: 3, fsync: {TAIL}", f"variants: {{other: {{cluster.fsync: {override}}}}}")
    assert parameters_of(plan)["cluster.fsync"] == result


@pytest.mark.parametrize(
    ("cluster", "message"),
    [
        ("fsync: {}", "write a distribution as"),
        ("fsync: {p99: 1ms}", "one percentile is not enough"),
        ("fsync: {p50: 2ms, p99: 1ms}", "p99 is below p50"),
        ("fsync: {p50: 2ms, p100: 3ms}", "'p100' is not a percentile"),
        ("fsync: {p999: 2ms, p99.9: 3ms}", "given twice"),
        ("fsync: {p50: 2ms, p99: 3ms, min: 1s}", "min is above the first percentile"),
        ("fsync: {distribution: [pareto]}", "there is no distribution"),
        ("fsync: {distribution: pareto, mean: 1ms}", PARETO),
        ("fsync: {distribution: pareto, min: 0ms, alpha: 1}", "min above 0"),
        ("fsync: {distribution: pareto, min: 1ms, alpha: 0}", "from 0.1 to 1,000"),
        ("fsync: {mixture: [{share: 5%, mean: 1ms}]}", "add up to 5%"),
        ("fsync: {mixture: [1ms]}", "part 1 of the mixture"),
        (f"latency: {{a: {{b: {TAIL}}}}}", f"{{one_way: {TAIL}}}"),
    ],
)
def test_a_mistake_is_named(tmp_path, cluster, message):
    with pytest.raises(InvalidFile, match=re.escape(message)):
        plan_with(tmp_path, f"nodes: 3, {cluster}")


def test_a_closed_loop_takes_drawn_syncs(tmp_path):
    text = f"{REST.replace('rate: 50/s', 'clients: 2')}cluster: {{nodes: 3, latency: {TAIL}, fsync: {TAIL}}}"
    assert plans_of(tmp_path, text)[0].cluster.fsync_ns == parsed(TAIL)


def test_the_syncs_of_real_servers_take_no_distribution(tmp_path):
    step = f"{{at: 0s, slow_fsync: {{nodes: n1, time: {TAIL}}}}}"
    with pytest.raises(InvalidFile, match="take no distribution"):
        plans_of(tmp_path, f"{REST.replace('raft', 'etcd')}cluster: {{nodes: 3}}\nchaos: [{step}]")


def test_a_range_is_refused_with_its_distribution():
    with pytest.raises(ValueError, match="distribution: uniform, min: 80ms, max: 120ms"):
        parsed("80ms..120ms")
