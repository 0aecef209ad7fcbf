"""Mysteries are made of mutants that their hunts can run."""

import pytest

from splitbrain.chaos.zoo import huntable
from splitbrain.experiments.hunt.hunting import target_in
from splitbrain.experiments.hunt.swarm import swarm_of
from splitbrain.experiments.spec.catalogue import CATALOG
from splitbrain.experiments.teaching.mystery import HUNTED


@pytest.mark.parametrize("system", HUNTED)
@pytest.mark.sampled(every=4)
def test_a_hunt_takes_the_mutants_of_its_system(system):
    swarm = swarm_of(CATALOG / HUNTED[system])
    for mutant in huntable(system):
        assert target_in(swarm, mutant).mutant == mutant
