"""Each network and load fault has its effect on a real program, as the program itself observes it. One run has all."""

from itertools import pairwise
from statistics import median

import pytest
from support.observed_run import ObservedRun
from support.real_servers import needs

pytestmark = [pytest.mark.ray, pytest.mark.slow, needs()]

N2 = {"nodes": "n2", "peers": "n1"}
LINK_FAULTS = {
    "reset": {"reset": N2},
    "delay": {"delay": {**N2, "time": "100ms"}},
    "jitter": {"jitter": {**N2, "time": "100ms"}},
    "duplicate": {"duplicate": {**N2, "share": "50%"}},
    "reorder": {"reorder": {**N2, "share": "30%", "time": "100ms"}},
    "loss": {"loss": {**N2, "share": "50%"}},
    "corrupt": {"corrupt": {**N2, "share": "50%"}},
    "bursty-loss": {"bursty_loss": {**N2, "share": "50%", "length": 8}},
    "flapping": {"flapping": {**N2, "time": "300ms"}},
    "bandwidth": {"bandwidth": {**N2, "rate": "5kB/s", "buffer": "2kB"}},
    "partition": {"partition": {"isolate": "n2"}},
    "one-way": {"partition": {"isolate": "n2", "direction": "out"}},
    "half-open": {"half_open": {"nodes": "n2"}},
    "region-cut": {"region_cut": {"region": "b"}},
    "swizzle-clog": {"swizzle_clog": {"nodes": "n2", "time": "300ms"}},
}
LOAD_FAULTS = {
    "surge": {"surge": {"factor": 4}},
    "hot-key": {"hot_key": {"share": "90%"}},
    "slow-client": {"slow_client": {"time": "1s"}},
}


@pytest.fixture(scope="module")
def run(ray_session, tmp_path_factory):
    faults = ({"name": name, **fault, "for": "2s"} for name, fault in (LOAD_FAULTS | LINK_FAULTS).items())
    steps = [step for fault in faults for step in (fault, {"wait": "1s"})]
    return ObservedRun(tmp_path_factory.mktemp("network"), steps, duration_s=3 * len(steps) // 2 + 4)


def arrived(run, step, sender="n2", receiver="n1"):
    return run.datagrams(sender, receiver, run.during(step))


def delays(datagrams):
    return [datagram.time - datagram.sent for datagram in datagrams]


def gaps(datagrams):
    """The length of each run of lost datagrams."""
    numbers = sorted({datagram.number for datagram in datagrams})
    return [later - earlier - 1 for earlier, later in pairwise(numbers) if later > earlier + 1]


def lost_share(datagrams):
    return sum(gaps(datagrams)) / (sum(gaps(datagrams)) + len(datagrams))


def is_healthy(datagrams):
    numbers = [datagram.number for datagram in datagrams]
    is_whole = len(numbers) > 5 and numbers == list(range(numbers[0], numbers[0] + len(numbers)))
    return is_whole and min(delays(datagrams)) < 0.05


@pytest.mark.parametrize("step", LINK_FAULTS)
def test_a_fault_spares_other_links_and_heals(run, step):
    assert run.faults[step].messages > 0
    assert is_healthy(arrived(run, step, "n3", "n1"))
    begin, end = run.after(step, 0.9)
    assert is_healthy(run.datagrams("n2", "n1", (begin + 0.3, end)))  # once the queue of `bandwidth` is empty


def test_runs_without_fsync_and_clock_faults_have_only_the_filter_for_outside_writes(run):
    with open("/proc/self/status") as status:
        filters = status.read().partition("Seccomp_filters:")[2].split()[0]
    assert {seen.filters for seen in run.seen("seccomp")} == {str(int(filters) + 1)}
    assert not any("faketime" in (start.preload or "") for start in run.seen("start"))


def test_reset_ends_busy_and_idle_connections_at_both_ends(run):
    begin, end = run.span("reset")
    span = begin - 0.5, end
    for kind in ("busy", "idle"):
        first, *later = (ended.error for ended in run.seen(f"{kind} connection ended", "n2", span))
        assert (first, set(later)) == ("ECONNRESET", {"ECONNREFUSED"})
        assert not run.seen(f"{kind} connection ended", "n3", span)
    assert [ended.error for ended in run.seen("accepted connection ended", "n1", span)] == ["ECONNRESET"] * 2
    assert is_healthy(arrived(run, "reset"))
    assert run.seen("echo", "n2", run.after("reset", 1))


def test_delay(run):
    assert 0.1 <= min(delays(arrived(run, "delay"))) < 0.15
    assert 0.2 <= min(echo.time - echo.sent for echo in run.seen("echo", "n2", run.during("delay"), by="sent")) < 0.4


def test_jitter_keeps_the_order(run):
    datagrams = arrived(run, "jitter")
    assert median(delays(datagrams)) > 0.04
    assert max(delays(datagrams)) - min(delays(datagrams)) > 0.03
    assert all(earlier.number < later.number for earlier, later in pairwise(datagrams))


def test_duplicate(run):
    datagrams = arrived(run, "duplicate")
    assert 1.25 < len(datagrams) / len({datagram.number for datagram in datagrams}) < 1.75


def test_reorder(run):
    assert sum(earlier.number > later.number for earlier, later in pairwise(arrived(run, "reorder"))) >= 5


@pytest.mark.parametrize("step", ["loss", "corrupt"])
def test_datagrams_are_lost(run, step):
    assert 0.25 < lost_share(arrived(run, step)) < 0.75


@pytest.mark.parametrize(("step", "burst"), [("bursty-loss", 6), ("flapping", 10), ("swizzle-clog", 10)])
def test_datagrams_are_lost_in_bursts(run, step, burst):
    assert max(gaps(arrived(run, step))) >= burst


def test_bandwidth(run):
    begin, end = run.during("bandwidth")
    received = [seen for seen in run.seen("datagram", "n1", (begin, end)) if seen.sender == "n2"]
    assert 2500 < 400 * len(received) / (end - begin) < 5500


@pytest.mark.parametrize(
    ("step", "receives"), [("partition", False), ("region-cut", False), ("one-way", True), ("half-open", True)]
)
def test_cuts(run, step, receives):
    assert not arrived(run, step)
    assert bool(arrived(run, step, "n1", "n2")) == receives
    begin, end = run.during(step)
    assert all(echo.sent < begin for echo in run.seen("echo", "n2", (begin, end)))


def rate(run, span):
    return len(run.seen("client", span=span)) / (span[1] - span[0])


def test_surge_and_slow_client(run):
    assert rate(run, run.during("surge")) > 70
    assert 15 < rate(run, run.before()) < 50
    assert rate(run, run.during("slow-client")) < 12


def test_hot_key(run):
    keys = [operation.key for operation in run.operations(run.during("hot-key"))]
    assert keys.count("k1") > 0.7 * len(keys) > 0
