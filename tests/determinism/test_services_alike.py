"""A run with services has one digest: on each loop, and in each process, whatever texts hash to there."""

import os
import subprocess
import sys
from pathlib import Path

import pytest
from msgspec.structs import replace
from support.fabrics.scenario import Script, simulate
from support.fabrics.shop import shop

from splitbrain.actors.settings import MS, SECOND
from splitbrain.cluster.models.cpu import CpuModel
from splitbrain.cluster.sim.fast_loop import FastLoop
from splitbrain.cluster.sim.loop import SimLoop
from splitbrain.experiments.measure.workloads.register import Register


def digest(kind: type[SimLoop], *, cores: int = 1) -> str:
    """Of a shop whose web servers, cache and database crash in turn."""
    load = Register(clients=8, rate=300, keys=4, mix={"read": 0.7, "write": 0.3}, timeout_ns=SECOND)
    setup = shop(load, duration_ns=2500 * MS)
    cures: list = []
    crashes = [(at * MS, lambda c, node=node: cures.append(c.crash((node,)))) for at, node in ((900, 0), (1300, 2))]
    starts = [((at + 150) * MS, lambda _: cures.pop(0)()) for at in (900, 1300)]
    cpus = {"cache": CpuModel(message_ns=10_000, request_ns=400_000, cores=cores)}
    return simulate(replace(setup, cpus=cpus), Script([*crashes, *starts]), loop_kind=kind, with_digest=True).digest


@pytest.mark.costly
@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("cores", [1, 2])
def test_all_loops_give_one_digest(cores):
    assert len({digest(kind, cores=cores) for kind in (SimLoop, FastLoop)}) == 1


@pytest.mark.costly
def test_a_digest_does_not_depend_on_what_texts_hash_to():
    here = Path(__file__).parents[1]
    line = "import test_services_alike as t; print(t.digest(t.FastLoop))"
    told = set()
    for seed in ("1", "2"):
        path = os.pathsep.join((str(here), str(Path(__file__).parent)))
        found = subprocess.run(
            [sys.executable, "-c", line],
            env={**os.environ, "PYTHONHASHSEED": seed, "PYTHONPATH": path},
            capture_output=True,
            text=True,
            check=True,
        )
        told.add(found.stdout.strip())
    assert told == {digest(FastLoop)}
