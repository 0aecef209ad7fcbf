"""Tables of release 0.1, for programs that read them. Each checker and system now declares these facts itself."""

from splitbrain.actors.systems import SYSTEMS
from splitbrain.experiments.checkers import CHECKERS
from splitbrain.experiments.checkers.checker import SIBLINGS, VALUES
from splitbrain.experiments.workloads import WORKLOADS


def _of(models: tuple[str, ...]) -> tuple[str, ...]:
    return tuple(name for name, row in CHECKERS.items() if not set(models).isdisjoint(row.models))


OF_VALUES = _of(VALUES)
OF_SIBLINGS = _of(SIBLINGS)
OF_OTHERS = tuple(name for name, row in CHECKERS.items() if row.models and name not in (*OF_VALUES, *OF_SIBLINGS))
READS_EVENTS = ("raft-safety",)
JUDGES = {name: _of((kind.model,)) for name, kind in WORKLOADS.items()}
CLIENTS = {name: kind.client_type for name, kind in SYSTEMS.items() if kind.client_type is not None}
