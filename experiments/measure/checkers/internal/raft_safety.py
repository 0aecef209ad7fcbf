"""Raft's safety properties, checked against the logs that its nodes recorded.

Source: Ongaro and Ousterhout, "In search of an understandable consensus algorithm" (extended version), 2014, figure 3.
"""

from collections.abc import Iterable, Sequence

from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.checkers.checker import Checker
from splitbrain.experiments.measure.checkers.internal.raft_logs import RECENT
from splitbrain.experiments.measure.checkers.internal.raft_replay import TAKEN, Replay
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.measure.recording import Observed, of_kinds


def raft_safety(events: Iterable[Observed], topology: Topology, *, recent: int = RECENT) -> Verdict:
    """The five safety rules of the Raft paper (figure 3) hold in the servers' logs, commits and elections.

    Besides, no commit index goes back, and successive configurations have overlapping quorums (§6).
    State machine safety is checked by entries, and by states where snapshots are taken.

    Sound: each violation is one of the recorded run. Complete for the record: durable logs as the nodes reported
    them, and commits as they knew them. A commit is missed if every node that knew of it crashed before reporting it.

    Args:
        events: of all nodes in order of time; only each node's own order matters.
        recent: how many committed entries are held in memory; earlier ones are read from a file when needed.

    Returns: invalid with the nodes, terms and indices by property; unknown if no node was ever elected, or the
        events leave a hole in a log.
    """
    observed = events if isinstance(events, Sequence) else list(events)
    replay = Replay(topology, recent)
    replay.follow((item.time_ns, item.node, item.event) for item in of_kinds(observed, *TAKEN))
    return replay.verdict()


RAFT_SAFETY = Checker(
    "raft-safety",
    raft_safety,
    lambda run: raft_safety(run.events, run.topology),
    follower=Replay,
    events=TAKEN,
    finds=("split-brain",),
    properties=(
        "election safety",
        "leader completeness",
        "log matching",
        "state machine safety",
        "commit safety",
        "terms only grow",
        "configurations overlap",
    ),
    bytes_an_operation=0,
    any_order=True,
    detects_at_once=True,
)
