"""Checks that every operator command is eventually done or refused; see `actors/operator.py`."""

from collections import defaultdict
from collections.abc import Iterator
from itertools import chain, cycle
from typing import NamedTuple

from msgspec.structs import replace

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.events.logs import MembersChanged, QuorumForced
from splitbrain.actors.events.members import RefusalWithdrawn
from splitbrain.actors.message import NodeId
from splitbrain.actors.operator import RESEND_INTERVAL_NS, RESENDS, CommandDone, CommandRefused, CommandSaved
from splitbrain.cluster.journal import CommandGiven, NodeStarted, NodeStopped
from splitbrain.experiments.measure.checkers.checker import Checker
from splitbrain.experiments.measure.checkers.internal.ring_membership import (
    LEAVING_SHARE,
    command_text,
    commands_then,
    disobeyed,
    done_despite_refusal,
    empty_rings,
    refused_as_dead,
    reversed_for_good,
    reversed_late,
)
from splitbrain.experiments.measure.checkers.verdict import Verdict, first_in_reason
from splitbrain.experiments.measure.checkers.violation import Violation
from splitbrain.experiments.measure.recording import Recording, of_kinds
from splitbrain.experiments.measure.recording.recording import reports_commands
from splitbrain.experiments.text.node_ranges import listed_nodes

WITHIN_NS = 30_000_000_000  # after the command, and after the last fault

RECEIVED_NS = 1_000_000_000  # a server that stays up this long after a command has forwarded or refused it

SENT_ONCE = ("members", "transfer")  # other steps repeat their command, and a later copy may well be carried out

REPEATED = tuple(LEAVING_SHARE)


class Undone(NamedTuple):
    """An operator's command that no server reported as done."""

    text: str
    given_ns: int
    ignored: bool  # it was neither refused nor withdrawn
    may_be: bool  # the schedule allows it
    command: int = -1  # its number in the run
    why: str = ""  # like `text`, without the fault and the time

    def violation(self, broken: str) -> Violation:
        """This command as a violation of a property."""
        return Violation(property=broken, text=self.text, time_ns=self.given_ns)


def commands(recording: Recording, *, within_ns: int = WITHIN_NS) -> Verdict:
    """Every operator command is done, refused or withdrawn. A command that all servers refused is not done later.

    Corner cases:

    A refusal that says "ask again" does not end a command that its step sends again. A command may get lost if all
    servers crash within a second of it, unless one has reported that it saved the command. A forced quorum is not done
    before the named servers have become the voters. Once the last command that names a server of a ring is reported as
    done, that server does not end in the opposite membership state. Once all servers have run without a fault for the
    bound, it does not enter that state even briefly, and a command that it has refused is no longer done.
    By then the ring has a member, and no removal that a running server has accepted stays refused on the ground that
    it is dead. A command whose refusal was withdrawn is open again.

    Returns: invalid if a command is still open although all servers have run without a fault for longer than the bound
        (except a dead one that the last command removed); unknown if they have not run that long, if there is no leader
        at the end, or if no command went to a system that reports their outcome.
    """
    given = sum(1 for _ in of_kinds(recording.events, CommandGiven)) if reports_commands(recording) else 0
    if not given:
        return Verdict(valid="unknown", checked=0, reason="no command was given whose outcome a server would report")
    reports = chain(
        _done_after_refusal(recording), _done_but_not_forced(recording), _ring_violations(recording, within_ns)
    )
    if (violation := next(reports, None)) is not None:
        return Verdict(valid=False, checked=given, reason=violation.text, violations=(violation,))
    original, recording = recording, _without_the_removed(recording)
    gone = () if recording is original else original.faults[-1].nodes
    ignored = [command for command in undone_commands(recording) if command.ignored]
    fault_free_ns = _fault_free_since_ns(recording)
    late = [command for command in ignored if recording.end_ns - max(command.given_ns, fault_free_ns) >= within_ns]
    saved = _saved(recording)
    late = [command for command in late if command.command in saved or _was_received(recording, command.given_ns, gone)]
    late += _unanswered_retries(recording, fault_free_ns, within_ns)
    if late and _nobody_leads(recording):
        reason = f"{late[0].text}; but there is no leader, which the check `liveness` covers"
        return Verdict(valid="unknown", checked=given, reason=reason)
    first = next(iter(late or ignored), None)
    return Verdict(
        valid=False if late else "unknown" if ignored else True,
        checked=given,
        reason=first.text if first is not None else "",
        evidence={"ignored": len(ignored or late)},
        violations=first_in_reason(command.violation("every command ends once") for command in late),
    )


def _done_after_refusal(recording: Recording) -> Iterator[Violation]:
    """The commands that were sent once, refused by every server, and then done."""
    given: dict[int, str] = {}
    refused: dict[int, set[NodeId]] = defaultdict(set)
    for observed in commands_then(recording, CommandDone, CommandRefused):
        match observed.event:
            case CommandGiven(command, fault, detail) if fault in SENT_ONCE:
                given[command] = f"{fault} at {observed.time_ns / 1e9:.3g} s ({detail})"
            case CommandRefused(command):
                refused[command].add(observed.node)
            case CommandDone(command) if command in given:
                text, server = given.pop(command), recording.topology.name(observed.node)
                if refused[command].issuperset(recording.topology.fellows((observed.node,))):
                    text += f" was refused by all servers, and done by {server} at {observed.time_ns / 1e9:.3g} s"
                    yield disobeyed(text, recording, observed.time_ns, observed.node)


def _done_but_not_forced(recording: Recording) -> Iterator[Violation]:
    """The forced quorums that were reported as done before their servers had ever been the voters.

    A server reports new members before it sends them to another server, and so before they are committed.
    """
    if recording.deciders is None or not any(of_kinds(recording.events, QuorumForced)):
        return  # the initial voters or their changes were not recorded
    named = {fault.detail: frozenset(fault.nodes) for fault in recording.faults if fault.fault == "force_quorum"}
    since_ns = {frozenset(recording.deciders).intersection(ids): 0 for ids in recording.topology.services.values()}
    for observed in of_kinds(recording.events, MembersChanged):
        if isinstance(observed.event, MembersChanged) and not observed.event.configuration.is_joint:
            since_ns.setdefault(frozenset(observed.event.configuration.voters), observed.time_ns)
    given: dict[int, tuple[int, frozenset[NodeId]]] = {}
    for observed in commands_then(recording, CommandDone):
        match observed.event:
            case CommandGiven(command, "force_quorum", detail) if detail in named:
                given[command] = (observed.time_ns, named[detail])
            case CommandDone(command) if command in given:
                at_ns, nodes = given.pop(command)
                if nodes not in since_ns or since_ns[nodes] > observed.time_ns + recording.clock_bound_ns:
                    server, names = recording.topology.name(observed.node), listed_nodes(nodes, recording.topology)
                    text = (
                        f"force_quorum at {at_ns / 1e9:.3g} s was reported as done by {server} "
                        f"at {observed.time_ns / 1e9:.3g} s, but {names} had not become the voters"
                    )
                    yield disobeyed(text, recording, observed.time_ns, observed.node, *sorted(nodes))


def _ring_violations(recording: Recording, within_ns: int) -> Iterator[Violation]:
    """The command outcomes that servers of a ring contradicted later than the bound allows."""
    if _servers_losing_data(recording):
        return
    if _fault_free_since_ns(recording) <= (until_ns := recording.end_ns - within_ns):
        yield from empty_rings(recording, until_ns)
        yield from reversed_for_good(recording, until_ns)
        yield from refused_as_dead(recording, until_ns)
    yield from reversed_late(recording, within_ns)
    yield from done_despite_refusal(recording, within_ns)


def _unanswered_retries(recording: Recording, fault_free_ns: int, within_ns: int) -> Iterator[Undone]:
    """The commands that were resent without faults after their last "ask again", and got no answer in time."""
    given: dict[int, tuple[int, CommandGiven]] = {}
    refused_ns: dict[int, int] = {}
    ended: set[int] = set()
    for observed in of_kinds(recording.events, CommandGiven, CommandDone, CommandRefused):
        match observed.event:
            case CommandGiven() as event if event.takes_back >= 0:
                ended.add(event.takes_back)
            case CommandGiven() as event if event.fault in REPEATED:
                given[event.command] = (observed.time_ns, event)
            case CommandRefused(command, is_final=False):
                refused_ns[command] = observed.time_ns
            case CommandDone(command) | CommandRefused(command):
                ended.add(command)
    for number in sorted(given.keys() & refused_ns.keys() - ended):
        at_ns, event = given[number]
        again_ns = max(refused_ns[number], fault_free_ns) + RESEND_INTERVAL_NS  # the next copy has come by then
        if again_ns <= min(
            at_ns + RESENDS * RESEND_INTERVAL_NS, recording.asked_until_ns, recording.end_ns - within_ns
        ):
            text = f"{command_text(event, at_ns)} was sent again as asked, and got no response"
            yield Undone(text, at_ns, True, event.may_fail, number)


def _servers_losing_data(recording: Recording) -> set[NodeId]:
    """The servers that lose their saved data at some time in the run."""
    return {node for fault in recording.faults if fault.traits.loses_saved_data for node in fault.nodes}


def _saved(recording: Recording) -> set[int]:
    """The commands that some server has saved on a disk that loses nothing."""
    forgetful = _servers_losing_data(recording)
    reports = (report for report in of_kinds(recording.events, CommandSaved) if report.node not in forgetful)
    return {report.event.command for report in reports if isinstance(report.event, CommandSaved)}


def _was_received(recording: Recording, given_ns: int, gone: tuple[NodeId, ...]) -> bool:
    """Whether some server was up when a command was given, and stayed up long enough to forward or refuse it.

    Servers that are `gone` for good or lose their disks don't count: the others may have been down for longer.
    """
    down: set[NodeId] = set()
    for observed in of_kinds(recording.events, NodeStopped, NodeStarted):
        if observed.time_ns > given_ns + RECEIVED_NS:
            break
        if isinstance(observed.event, NodeStopped):
            down.add(observed.node)
        elif observed.time_ns <= given_ns:
            down.discard(observed.node)
    return not down.union(gone, _servers_losing_data(recording)).issuperset(recording.topology.servers)


def _repairs_of_stopped_servers(recording: Recording, given: list[tuple[int, CommandGiven]]) -> dict[int, NodeId]:
    """Command -> its server, for the repairs whose server has stopped since. No other server knows of them.

    A step gives one command to each of its servers, in their order.
    """
    servers = {fault.detail: cycle(fault.nodes) for fault in recording.faults if fault.fault == "repair"}
    if not servers:
        return {}
    last_stop_ns = {stop.node: stop.time_ns for stop in of_kinds(recording.events, NodeStopped)}
    stopped = {}
    for given_ns, event in given:
        if event.fault == "repair" and event.detail in servers:
            server = next(servers[event.detail])
            if last_stop_ns.get(server, -1) >= given_ns:
                stopped[event.command] = server
    return stopped


def _nobody_leads(recording: Recording) -> bool:
    """Whether a system that elects leaders has none at the end: its remaining voters may not be a majority."""
    led, leading = False, set[NodeId]()
    for observed in of_kinds(recording.events, RoleChanged, NodeStopped):
        leads = isinstance(observed.event, RoleChanged) and observed.event.role == "leader"
        (leading.add if leads else leading.discard)(observed.node)
        led = led or leads
    return led and not leading


def _fault_free_since_ns(recording: Recording) -> int:
    """The time since which all servers run without faults, ignoring operator commands; else the run's end."""
    command_kinds = {
        observed.event.fault
        for observed in of_kinds(recording.events, CommandGiven)
        if isinstance(observed.event, CommandGiven)
    }
    faults = (fault for fault in recording.faults if fault.fault not in command_kinds)
    since_ns = max(map(recording.fault_end_ns, faults), default=0)
    down: set[NodeId] = set()
    for change in of_kinds(recording.events, NodeStopped, NodeStarted):
        (down.add if isinstance(change.event, NodeStopped) else down.discard)(change.node)
    return recording.end_ns if down else since_ns


def _without_the_removed(recording: Recording) -> Recording:
    """If the last step removes a server that crashed for good, treat that step as the heal of the crash.

    The returned recording ends before the final heal, which restarts that server. Runs of systems that elect a leader
    are returned unchanged: they may lack the quorum to remove a server.
    """
    end_ns = recording.asked_until_ns
    lasting = [fault for fault in recording.faults if fault.healed_ns is None or fault.healed_ns >= end_ns]
    if not lasting or lasting[-1] != recording.faults[-1] or any(of_kinds(recording.events, RoleChanged)):
        return recording
    removal = lasting[-1]
    crashes = [fault for fault in lasting if fault.traits.keeps_down and fault.nodes == removal.nodes]
    if removal.fault != "remove_node" or len(removal.nodes) > 1 or not crashes:
        return recording
    judged = (CommandGiven, CommandSaved, CommandDone, CommandRefused, RefusalWithdrawn, NodeStopped, NodeStarted)
    events = [observed for observed in of_kinds(recording.events, *judged) if observed.time_ns < end_ns]
    events = [
        observed
        for observed in events
        if observed.node not in removal.nodes or not isinstance(observed.event, NodeStopped)
    ]
    faults = [
        replace(fault, healed_ns=removal.injected_ns) if fault in crashes else fault for fault in recording.faults
    ]
    return replace(recording, end_ns=end_ns, events=events, faults=faults)


def undone_commands(recording: Recording) -> Iterator[Undone]:
    """The operator's commands that no server reported as done: refused, withdrawn, or still open.

    A server may refuse a command that another one carries out, or that it carries out itself when it gets it again.
    """
    if not reports_commands(recording):
        return
    given: dict[int, tuple[int, CommandGiven]] = {}
    done: set[int] = set()
    refusals: dict[int, dict[str, NodeId]] = defaultdict(dict)  # command -> reason -> the first server that gave it
    for observed in of_kinds(recording.events, CommandGiven, CommandDone, CommandRefused, RefusalWithdrawn):
        match observed.event:
            case CommandGiven() as event:
                given[event.command] = (observed.time_ns, event)
            case CommandDone(command):
                done.add(command)
            case CommandRefused(command, reason):
                refusals[command].setdefault(reason, observed.node)
            case RefusalWithdrawn(command):
                refusals[command].clear()
    taken_back = {event.takes_back: at_ns for at_ns, event in given.values()}
    stopped = _repairs_of_stopped_servers(recording, list(given.values()))
    for number, (at_ns, event) in sorted(given.items()):
        if number in done:
            continue
        end, ignored = "was not done by the end of the run", False
        if number in taken_back:
            end = f"was taken back at {taken_back[number] / 1e9:.3g} s, before it was done"
        elif refusals[number]:
            reason, node = list(refusals[number].items())[-1]
            end = f"was refused by {recording.topology.name(node)}: {reason}"
        elif number in stopped:
            end = f"was not done when {recording.topology.name(stopped[number])} stopped"
        else:
            ignored = True
        why = f"{'its undoing' if event.takes_back >= 0 else 'the command'} ({event.detail}) {end}"
        yield Undone(f"{command_text(event, at_ns)} {end}", at_ns, ignored, event.may_fail, number, why)


COMMANDS = Checker(
    "commands",
    commands,
    lambda run: commands(run, within_ns=run.within_ns["commands"]),
    events=(CommandDone,),
    within_ns=WITHIN_NS,
    properties=("liveness", "operators are obeyed", "every command ends once"),
    bytes_an_operation=0,
    why_delay_fails="it gives a command a limited time to end",
)
