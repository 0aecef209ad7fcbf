"""What runs of servers in virtual time have reached: each run, all together, and as the user sees it."""

from collections import Counter
from collections.abc import Iterator
from typing import NamedTuple

import msgspec

from splitbrain.actors.election import RoleChanged
from splitbrain.cluster.journal import NodeStarted, NodeStopped
from splitbrain.cluster.processes.failpoints import Failpoint, Hits
from splitbrain.experiments.measure.recording import Recording, of_kinds
from splitbrain.experiments.run.trial import Trial

LOG_LINE, ROLE_CHANGE, FAILPOINT = "log", "role", "failpoint"
MOST_FEATURES = 20_000  # a server may log words that differ in each run
RECENT = 0.25  # the last part of a hunt, in which a new feature means that it still grows
LEAST_RECENT_RUNS = 20  # in a short hunt, a few runs without one are chance


class Moment(NamedTuple):
    """When a run first showed a feature."""

    time_ns: int  # negative during the boot
    node: str  # the server that showed it


class Reached(msgspec.Struct, frozen=True, kw_only=True):
    """What one run has reached."""

    features: dict[str, Moment] = {}  # each is one of the three words above, a space, and a text
    failpoints: list[tuple[Failpoint, Hits]] = []
    scenarios: tuple[str, ...] = ()  # those that have injected a fault
    elections: int = 0


def reached_in(trial: Trial) -> Reached:
    """What a trial has reached. It must have its recording."""
    assert trial.recording is not None
    name = trial.recording.topology.name
    features = {f"{LOG_LINE} {line}": Moment(time_ns, name(node)) for line, (time_ns, node) in trial.log_lines.items()}
    features |= {f"{FAILPOINT} {one}": Moment(*hits.samples[0]) for one, hits in trial.failpoints.items()}
    for change, moment in role_changes(trial.recording):
        features.setdefault(f"{ROLE_CHANGE} {change}", moment)
    roles = (observed.event for observed in of_kinds(trial.recording.events, RoleChanged))
    return Reached(
        features=features,
        failpoints=list(trial.failpoints.items()),
        scenarios=tuple(dict.fromkeys(scenario_of(fault.step) for fault in trial.recording.faults if fault.step)),
        elections=sum(isinstance(event, RoleChanged) and event.role == "leader" for event in roles),
    )


def scenario_of(step_name: str) -> str:
    """The name of a drawn step without its number."""
    return step_name.rpartition("-")[0] or step_name


def role_changes(recording: Recording) -> Iterator[tuple[str, Moment]]:
    """Each change of a server's role, as a text with its last two roles and that of another server that leads.

    Being down or starting counts as a role, and a server that is down becomes `late` at an election. A leader is
    `stale` in a term below the highest so far. There are few such texts, so a short hunt can try the rare ones often.
    """
    topology, highest_term = recording.topology, 0
    roles = dict.fromkeys(topology.servers, "new")
    for observed in of_kinds(recording.events, RoleChanged, NodeStarted, NodeStopped):
        if (node := observed.node) not in roles:
            continue
        if isinstance(event := observed.event, RoleChanged):
            highest_term = max(highest_term, event.term)
            role = "follower" if event.role != "leader" else "stale leader" if event.term < highest_term else "leader"
        else:
            role = "down" if isinstance(event, NodeStopped) else "starting"
        others = {peer: roles[peer] for peer in topology.peers(node) if peer != node}
        leader = min((other for other in others.values() if other.endswith("leader")), default="no leader")
        if role != roles[node]:
            yield f"{roles[node]} to {role}, beside {leader}", Moment(observed.time_ns, topology.name(node))
        roles[node] = role
        if role.endswith("leader"):
            roles |= {peer: "late" for peer, other in others.items() if other == "down"}


class ReachReport(msgspec.Struct, frozen=True, kw_only=True):
    """What the runs of servers in virtual time have reached."""

    scenarios: dict[str, int] = {}  # name -> the runs in which it injected a fault
    elections: int = 0
    log_lines: int = 0  # distinct ones, apart from their numbers
    role_changes: int = 0  # distinct ones, by the roles before and after, and whether another server leads
    failpoints: int = 0  # distinct ones that servers have passed
    last_new_run: int = 0  # the last run that reached a new one of those three
    grows: bool = False  # whether that was in the last quarter of the runs, or in the last 20


class ReachTally(msgspec.Struct, kw_only=True):
    """What all runs so far have reached."""

    features: dict[str, int] = {}  # each with the number of the first run that showed it
    scenarios: dict[str, int] = {}
    elections: int = 0

    def take(self, reached: Reached, run: int) -> None:
        """Add the run with this number, from 1."""
        for feature in reached.features:
            if feature in self.features or len(self.features) < MOST_FEATURES:
                self.features[feature] = min(run, self.features.get(feature, run))
        for scenario in reached.scenarios:
            self.scenarios[scenario] = self.scenarios.get(scenario, 0) + 1
        self.elections += reached.elections

    def report(self, runs: int) -> ReachReport | None:
        """The summary of a hunt with so many runs; None if none was of servers in virtual time."""
        if not self.features:
            return None
        counts = Counter(feature.partition(" ")[0] for feature in self.features)
        last_new_run = max(self.features.values())
        return ReachReport(
            scenarios=dict(sorted(self.scenarios.items())),
            elections=self.elections,
            log_lines=counts[LOG_LINE],
            role_changes=counts[ROLE_CHANGE],
            failpoints=counts[FAILPOINT],
            last_new_run=last_new_run,
            grows=runs - last_new_run < max(RECENT * runs, LEAST_RECENT_RUNS) or len(self.features) >= MOST_FEATURES,
        )
