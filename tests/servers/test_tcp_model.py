"""The model of TCP against Linux's TCP between containers, under the same cuts."""

import json
import sys
from itertools import pairwise

import pytest
from msgspec.structs import replace
from support.command import splitbrain
from support.fabrics import tcp_stream
from support.fabrics.scenario import Script, simulate, small_setup
from support.fabrics.talkers import Talker, TalkerSettings, got
from support.real_servers import needs

from splitbrain.actors.settings import MS, SECOND
from splitbrain.cluster.control import LinkRule
from splitbrain.cluster.fabric import ActorSpec

pytestmark = [pytest.mark.ray, pytest.mark.slow, needs()]

HOME, FAR = "us-east-1", "eu-west-1"
CUT_AT_MS, END_MS = 6000, 14_000  # by then Linux has forgotten the round trips of the boot, which has no delay
# (region of the partner, length, one-way). Each ends midway between two retransmissions: near one, chance decides.
CUTS = ((HOME, 2200, False), (FAR, 2200, False), (FAR, 3700, False), (FAR, 2200, True))
IDLE = "from splitbrain.servers import Connection\nclass Idle(Connection):\n    def invoke(self, *_): pass\n"


def longest_gap_ms(times_ns):
    return max(later - earlier for earlier, later in pairwise(times_ns)) / MS


@pytest.fixture(scope="module")
def linux_gaps_ms(tmp_path_factory):
    """The longest time without data at each server."""
    folder = tmp_path_factory.mktemp("linux")
    (folder / "idle.py").write_text(IDLE)
    steps = [
        {
            "at": f"{CUT_AT_MS}ms",
            "for": f"{cut_ms}ms",
            "partition": {"between": [f"n{index}", f"n{index + len(CUTS)}"], "direction": "out" if one_way else "both"},
        }
        for index, (_, cut_ms, one_way) in enumerate(CUTS, start=1)
    ]
    file = {
        "name": "streams",
        "cluster": {"regions": {HOME: 5, FAR: 3}, "latency": "aws-2025"},
        "system": {"server": {"run": [f"{sys.executable} {tcp_stream.__file__}"], "client": "idle.py:Idle"}},
        "workload": {"register": {"clients": 2, "rate": "20/s", "mix": {"read": "100%"}}},
        "duration": f"{END_MS}ms",
        "chaos": steps,
    }
    (folder / "streams.yaml").write_text(json.dumps(file))
    said = splitbrain("run", folder / "streams.yaml", store=folder / "runs")
    assert said.code == 0, said.out + said.err
    gaps_ms = {}
    for log in folder.glob("runs/*/logs/n*.log"):
        arrivals_ns = [int(line.split()[1]) for line in log.read_text().splitlines() if line.startswith("arrived")]
        gaps_ms[log.stem] = longest_gap_ms(arrivals_ns[-100:])
    return gaps_ms


@pytest.mark.parametrize("index", range(len(CUTS)))
def test_a_cut_stalls_both_directions_as_long_as_on_linux(linux_gaps_ms, index):
    region, cut_ms, one_way = CUTS[index]
    talkers = [ActorSpec(Talker, TalkerSettings(100 * MS))] * 2
    setup = small_setup(talkers, regions=(HOME, region), duration_ns=END_MS * MS + SECOND)
    rules = (LinkRule(sources=(0,) if one_way else (0, 1), targets=(0, 1), drop=True),)
    cut = (CUT_AT_MS * MS, lambda control: control.apply_rules(rules))
    heal = ((CUT_AT_MS + cut_ms) * MS, lambda control: control.apply_rules(()))
    run = simulate(replace(setup, transport="tcp", inside_region_rtt_ns=None), Script([cut, heal]))
    for target in (0, 1):
        modelled_ms = longest_gap_ms(time_ns for time_ns, _ in got(run, 1 - target, target))
        # The kernel may have another HZ, and a busy machine lengthens the round trips.
        assert modelled_ms == pytest.approx(linux_gaps_ms[f"n{index + 1 + target * len(CUTS)}"], rel=0.2)
