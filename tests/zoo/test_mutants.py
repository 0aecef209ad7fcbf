"""The bug zoo: every mutant is caught, by judges that never accuse the right code under the same storms."""

import re

import pytest
from support.fabrics.fake_node import tell
from support.raft.alone import disk, raft
from support.raft.storms import Climate, complaints, weather

from splitbrain.actors.protocols.raft.messages import RequestVote, Vote
from splitbrain.actors.protocols.raft.raft import Raft
from splitbrain.actors.settings import MS
from splitbrain.actors.state.log import LogId
from splitbrain.actors.systems import SYSTEMS
from splitbrain.chaos.zoo import MUTANTS
from splitbrain.chaos.zoo.needs import NEEDS
from splitbrain.chaos.zoo.raft_elections import VoteNotPersisted
from splitbrain.experiments.define.spec.models import file_model
from splitbrain.experiments.define.spec.warning_checks import idle_mutant
from splitbrain.experiments.run.trial import try_document

pytestmark = pytest.mark.costly

LONG_CUTS = Climate(("isolate", "halves"), faults=8, longest_ns=1500 * MS, rtt_ns=2 * MS)
CUTS_AND_CRASHES = Climate(("isolate", "crash"), faults=8, longest_ns=1500 * MS, rtt_ns=2 * MS)
# Two candidates in one term, and a voter that is back between their requests: short crashes and long trips.
SHORT_CRASHES = Climate(("crash",), faults=80, longest_ns=60 * MS, rtt_ns=80 * MS)

STORMS = {
    "commit-without-majority": (LONG_CUTS, "acknowledged at .* missing at"),
    "no-log-freshness": (CUTS_AND_CRASHES, "leader completeness"),
    "vote-not-persisted": (SHORT_CRASHES, "election safety"),
}
"""Storms that some mutants of Raft should not survive, and what they must be accused of; all have a story as well."""

PATIENCE = 300  # storms, a few seconds
BESIDE = 30  # of them that the right code goes through too


SOON = ["commit-without-majority", "no-log-freshness"]
LATE = [pytest.param("vote-not-persisted", marks=pytest.mark.slow)]  # after hundreds of storms; it has a story too


@pytest.mark.parametrize("mutant", SOON + LATE)
def test_a_storm_catches_it(mutant):
    made_of, accusation = STORMS[mutant]
    storms = (complaints(weather(seed, MUTANTS["raft"][mutant], made_of)) for seed in range(PATIENCE))
    assert any(re.search(accusation, "\n".join(found)) for found in storms), f"{PATIENCE} storms without a complaint"


@pytest.mark.parametrize(
    "made_of",
    list(dict.fromkeys(made_of for made_of, _ in STORMS.values())),
    ids=lambda made_of: "+".join(made_of.kinds),
)
@pytest.mark.sampled(every=3)
def test_the_right_code_is_never_accused_in_these_storms(made_of):
    for seed in range(BESIDE):
        assert complaints(weather(seed, Raft, made_of)) == [], f"seed {seed}"


def test_every_mutant_is_of_a_system_that_there_is_and_a_kind_of_it():
    """So that `system.raft.mutant: x` takes the same settings and runs anywhere the right code runs."""
    for system, mutants in MUTANTS.items():
        assert all(issubclass(kind, SYSTEMS[system]) and kind is not SYSTEMS[system] for kind in mutants.values())


STORMY = {
    "name": "stormy",
    "cluster": {"nodes": 5, "latency": "lan"},
    "duration": "4s",
    "seed": 3,
    "chaos": [
        {"at": "1s", "partition": {"isolate": "n1"}, "for": "700ms"},
        {"every": "900ms", "count": 3, "crash": {"nodes": "random"}, "for": "300ms"},
        {"at": "0s", "reorder": {"nodes": "all", "share": "20%", "time": "40ms"}, "for": "4s"},
    ],
}
"""A run with default settings, under which many a mutant has nothing to break."""

WORKLOADS = {"carts": "carts", "dynamo": "siblings", "transactions": "predicate", "typed-replica": "changes"}


def runs_alone(system: str) -> bool:
    return not SYSTEMS[system].needs_services(SYSTEMS[system].settings_type())


@pytest.mark.parametrize("system", [system for system, needs in NEEDS.items() if needs and runs_alone(system)])
@pytest.mark.sampled(every=4)
def test_a_mutant_that_lacks_what_it_needs_does_what_the_right_code_does(system: str) -> None:
    """Bit for bit: so the warning that it does nothing is true, and names what is missing."""
    workload = WORKLOADS.get(system, "register")
    document = STORMY | {"workload": {workload: {"clients": 4, "rate": "60/s"}}}
    right = try_document(document | {"system": {system: {}}}).digest
    idle = []
    for mutant in NEEDS[system]:
        wrong = document | {"system": {system: {"mutant": mutant}}}
        if idle_mutant(file_model().model_validate(wrong)) is not None:
            idle.append(mutant)
            assert try_document(wrong).digest == right, mutant
    assert idle


def test_a_vote_that_is_lost_by_a_restart():
    """By hand what the storm finds by chance: one voter, two candidates of term 5, a crash between them."""
    voter, node = raft(kind=VoteNotPersisted)
    tell(voter, 1, RequestVote(5, LogId(0, 0)))
    again, after = raft(disk(**node.saved()), kind=VoteNotPersisted)
    tell(again, 2, RequestVote(5, LogId(0, 0)))
    assert (node.sent(), after.sent()) == ([(1, Vote(5, True))], [(2, Vote(5, True))])
