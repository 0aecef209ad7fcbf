"""Checks that each term has at most one leader, in any system that elects leaders."""

from collections import defaultdict
from collections.abc import Iterable

from splitbrain.actors.election import RoleChanged
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.checkers.checker import Checker
from splitbrain.experiments.measure.checkers.verdict import Verdict, first_in_reason
from splitbrain.experiments.measure.checkers.violation import Violation
from splitbrain.experiments.measure.recording import Observed, of_kinds


def election_safety(events: Iterable[Observed], topology: Topology) -> Verdict:
    """At most one node is elected in any term (Raft, figure 3: "Election Safety").

    Sound and complete for what was recorded: it fails exactly if two nodes reported that they lead in one term (or
    round, for systems that count rounds).

    Returns: invalid, with evidence {term: nodes}, if a term has two leaders; unknown if nobody was ever elected,
        since a run that tests nothing has not passed.
    """
    changes = list(of_kinds(events, RoleChanged))
    leaders = leaders_by_term(changes)
    split = {term: topology.names(nodes).split(",") for term, nodes in sorted(leaders.items()) if len(nodes) > 1}
    if not leaders:
        return Verdict(valid="unknown", checked=0, reason="nobody was ever elected, so nothing was tested")
    roles = ((change.time_ns, change.event) for change in changes if isinstance(change.event, RoleChanged))
    elected_ns = {event.term: time_ns for time_ns, event in roles if event.role == "leader"}
    violations = first_in_reason(split_brain(term, nodes, elected_ns[term]) for term, nodes in split.items())
    return Verdict(
        valid=not split,
        checked=len(leaders),
        method="count of leaders by term",
        reason=violations[0].text if violations else "",
        evidence={"terms": len(leaders), "split": {str(term): nodes for term, nodes in split.items()}},
        violations=violations,
    )


def leaders_by_term(events: Iterable[Observed]) -> dict[int, set[int]]:
    """The nodes that became leader, by term."""
    leaders: dict[int, set[int]] = defaultdict(set)
    for observed in of_kinds(events, RoleChanged):
        event = observed.event
        if isinstance(event, RoleChanged) and event.role == "leader":
            leaders[event.term].add(observed.node)
    return leaders


def split_brain(term: int, nodes: list[str], elected_ns: int | None) -> Violation:
    """Several leaders of one term, the last of which was elected at `elected_ns`."""
    text = two_leaders(term, nodes)
    return Violation(property="election safety", text=text, nodes=tuple(nodes), terms=(term,), time_ns=elected_ns)


def two_leaders(term: int, nodes: list[str]) -> str:
    """The violation in words."""
    return (
        f"{' and '.join(nodes)} were all elected in term {term}"
        if nodes[2:]
        else (f"{nodes[0]} and {nodes[1]} were both elected in term {term}")
    )


ELECTION_SAFETY = Checker(
    "election-safety",
    election_safety,
    lambda run: election_safety(run.events, run.topology),
    events=(RoleChanged,),
    finds=("split-brain",),
    properties=("one leader a round",),
    bytes_an_operation=0,
    any_order=True,
)
