"""Mysteries are made of mutants that their hunts can run."""

from functools import cache

import pytest

from splitbrain.chaos.zoo import huntable
from splitbrain.experiments.define.spec.catalogue import CATALOG
from splitbrain.experiments.tools.learn.teaching.mystery import HUNTED
from splitbrain.experiments.tools.search.hunt.hunting import target_in
from splitbrain.experiments.tools.search.hunt.swarm import swarm_of


@cache
def swarm(system):
    return swarm_of(CATALOG / HUNTED[system])


@pytest.mark.costly
@pytest.mark.sampled(every=250)
@pytest.mark.parametrize(("system", "mutant"), [(system, mutant) for system in HUNTED for mutant in huntable(system)])
def test_a_hunt_takes_the_mutants_of_its_system(system, mutant):
    assert target_in(swarm(system), mutant).mutant == mutant
