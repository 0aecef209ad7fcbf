"""Maps the property that a mutant breaks to the checkers that can detect it."""

from splitbrain.experiments.measure.checkers import CHECKERS
from splitbrain.experiments.run.trial import CRASHED


def judges_of(system: str, mutant: str) -> frozenset[str]:
    """The checkers that count as catching a mutant: those that check the property that it is known to break.

    Some cover more than one might expect: losing an acknowledged entry also violates linearizability.
    """
    from splitbrain.chaos.zoo import FACTS  # imported here: a hunt without a mutant needs no zoo

    broken = FACTS[system][mutant].breaks
    judges = {name for name, row in CHECKERS.items() if broken in row.properties}
    return frozenset(judges | {CRASHED} if broken == "liveness" else judges)
