"""Tables and constants of earlier releases, for programs that read them. Nothing in splitbrain uses them."""

from splitbrain.actors.guarantees import RETRIED_CALLS
from splitbrain.actors.settings import MS
from splitbrain.actors.systems import SYSTEMS
from splitbrain.chaos.faults import FAULTS
from splitbrain.experiments.measure.checkers import CHECKERS
from splitbrain.experiments.measure.checkers.checker import SIBLINGS, VALUES
from splitbrain.experiments.measure.workloads import WORKLOADS

RETURNS_NS = (30 * MS, 500 * MS)  # between two restarts of a server
SNAPSHOT = "snapshot"


def _of(models: tuple[str, ...]) -> tuple[str, ...]:
    return tuple(name for name, row in CHECKERS.items() if not set(models).isdisjoint(row.models))


OF_VALUES = _of(VALUES)
OF_SIBLINGS = _of(SIBLINGS)
OF_OTHERS = tuple(name for name, row in CHECKERS.items() if row.models and name not in (*OF_VALUES, *OF_SIBLINGS))
READS_EVENTS = ("raft-safety",)
AT_ONCE = frozenset(name for name, row in CHECKERS.items() if row.detects_at_once)
LEVELS = ("read-committed", "repeatable-read", "snapshot-isolation", "serializable", "strict-serializable")
JUDGES = {name: _of((kind.model,)) for name, kind in WORKLOADS.items()}
CLIENTS = {name: kind.client_type for name, kind in SYSTEMS.items() if kind.client_type is not None}
DELAY_NOTHING = tuple(name for name, kind in FAULTS.items() if not kind.delays_work)
FORGETTING = tuple(name for name, kind in FAULTS.items() if kind.loses_saved_data)
CRASHES = tuple(name for name, kind in FAULTS.items() if kind.is_plain_outage and kind.stops)
OUTAGES = (*(name for name, kind in FAULTS.items() if kind.is_plain_outage), "downtime")
UNSTEADY = tuple(kind for kind in FAULTS.values() if kind.is_intermittent)
ENDS_WORK = RETRIED_CALLS
MANY = 6  # of `VegasLimit` in release 0.9.5: with more requests waiting, it shrank
