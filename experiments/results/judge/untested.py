"""Finds what a run gave its checks no chance to find, such as a bug in a server that no client used.

A *gap* is a clause about one server or function. A run has it, rules it out, or says nothing about it: a run without a
crash says nothing about restarts. Several runs have a gap if one has it and none rules it out.

The rule: each function that was called has succeeded, and a read has seen each kind of effect, at each server and after
each restart. `checkers/effects.py` has the effects of each model. A gap that another one implies is left out.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import chain
from typing import NamedTuple, TypeAlias

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.errors import meaning_of
from splitbrain.actors.history import Operation
from splitbrain.actors.message import NodeId
from splitbrain.actors.node import Actor
from splitbrain.actors.real.events import Answering, RedirectedBy, ServerNotReady
from splitbrain.actors.settings import SECOND
from splitbrain.cluster.journal import NodeStarted, RestartAwaited
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.abilities import kind_of
from splitbrain.experiments.define.plan.actors import system_in_plan
from splitbrain.experiments.measure.checkers.coverage import NO_SUCCESS, UNSEEN, Coverage, Gap, coverages
from splitbrain.experiments.measure.recording import Recording, of_kinds
from splitbrain.experiments.measure.recording.long_history import LongHistory
from splitbrain.experiments.results.judge.untested_leaders import leader_gaps
from splitbrain.experiments.text.node_ranges import with_ranges

Gaps: TypeAlias = dict[str, dict[str, bool]]
"""A clause -> the name of a server or function for its `{}`, or "" -> whether the clause is true."""

IDLE = "{} responded to no request"
ONLY_ERRORS = "{} replied only with errors"
EARLY = "{} responded to nothing after the first write"
SILENT = "{} responded to nothing after restarting"
ALL_SILENT = "no request was answered after {} restarted"
RESTARTING = "{} did not finish restarting"
BLIND = "no read at {} saw a change"
BLIND_AFTER = "no read at {} saw a change after its restart"
ALL_BLIND = "no read saw a change after {} restarted"
LATE_NS = 2 * SECOND  # a server that restarts again this shortly before the end may get no request by chance
NEVER = -1  # in place of the time of an answer; before all real times
LONGEST_NAMES = 40  # characters; a longer list of servers is replaced by their number


class _Answers(NamedTuple):
    """The operations of one function that one server answered alike, or that ended alike without an answer."""

    workload: str
    function: str
    error: str | None
    server: NodeId | None  # None: not recorded
    last_ns: int  # when the last of them ended; NEVER if their outcome is unknown


def gaps_of(plan: Plan, run: Recording) -> Gaps:
    """The gaps that a run has or rules out. A `Coverage` is *vacuous* if no check of its operations could fail."""
    groups = list(_grouped(run.history))
    answers = _answers_among(groups)
    essential = [(coverage, list(coverage.essential_gaps())) for coverage in coverages(run.history, run.models)]
    vacuous = [coverage for coverage, its_gaps in essential if any(gap.is_true for gap in its_gaps)]
    seen = [coverage for coverage, _ in essential if coverage not in vacuous and any(coverage.witnesses())]
    succeeded = {group.function for group in answers if group.error is None}
    called = {group.function for group in groups if not any(coverage.covers(group.workload) for coverage in vacuous)}
    gaps: Gaps = {}
    for clause, name, is_true in chain(
        *(its_gaps for _, its_gaps in essential),
        (Gap(NO_SUCCESS, function, function not in succeeded) for function in sorted(called - {"cas"})),
        *(coverage.other_gaps(succeeded) for coverage in seen),
        _of_servers(plan, run, groups, seen) if run.history else (),
        _of_compares(answers, is_called="cas" in called),
    ):
        by_name = gaps.setdefault(clause, {})
        by_name[name] = is_true or by_name.get(name, False)
    if restarting := _still_restarting(run):
        gaps[RESTARTING] = restarting
    if kind_of(plan).has_containers:
        from splitbrain.experiments.results.judge.untested_servers import disk_gaps, log_gaps  # lazy: for servers

        gaps |= disk_gaps(run) | log_gaps(plan, run)
    return gaps


def gaps_without_checks(plan: Plan, run: Recording) -> Gaps:
    """The gaps that matter without checks: an expectation, such as no lost updates, may hold only because of them."""
    gaps: Gaps = {}
    if plan.expect:
        for part in coverages(run.history, run.models):
            note_gaps(gaps, part.essential_gaps())
    return gaps


def note_gaps(total: Gaps, gaps: Iterable[Gap]) -> None:
    """Add what one history says about functions and effects."""
    for clause, name, is_true in gaps:
        add_gaps(total, {clause: {name: is_true}})


def add_gaps(total: Gaps, gaps: Gaps) -> None:
    """Add the gaps of one more run to those of several."""
    for clause, by_name in gaps.items():
        known = total.setdefault(clause, {})
        for name, is_true in by_name.items():
            known[name] = is_true and known.get(name, True)


def clauses_of(gaps: Mapping[str, Mapping[str, bool]]) -> Iterator[str]:
    """The clauses that are true, each with all its servers."""
    for clause, by_name in gaps.items():
        if names := [name for name, is_true in by_name.items() if is_true]:
            yield clause.format(" or ".join(names) if clause in (NO_SUCCESS, UNSEEN) else _listed(names))


def steps_left_out(plans: Sequence[Plan]) -> tuple[str, ...]:
    """The clause on the faults that the mixes of these plans don't inject, if there are any."""
    faults = dict.fromkeys(fault for plan in plans for fault in plan.left_out)
    return (f"the mix left out {', '.join(faults)}",) if faults else ()


def _listed(servers: Sequence[str]) -> str:
    listed = with_ranges(",".join(servers))
    return listed if len(listed) <= LONGEST_NAMES else f"{len(servers):,} servers"


def _of_compares(answers: Sequence[_Answers], *, is_called: bool) -> Iterator[Gap]:
    """A compare is the one function that a right system must also refuse."""
    succeeded = [group.error is None for group in answers if group.function == "cas"]
    if succeeded:
        yield Gap("no compare failed", "", all(succeeded))
    if succeeded or is_called:
        yield Gap("no compare succeeded", "", not any(succeeded))


def _of_servers(plan: Plan, run: Recording, groups: Sequence[_Answers], seen: Sequence[Coverage]) -> Iterator[Gap]:
    """Each clause that applies to a server. `seen` has the parts of the history in which reads saw effects."""
    answers = _answers_among(groups)
    last_ns = {group.server: group.last_ns for group in sorted(answers, key=lambda group: group.last_ns)}
    # A server that redirects and never answers is idle, even if it has also sent errors.
    replied = ({group.server for group in groups} - _redirecting(run)) | last_ns.keys()
    latest_ns, restarts_ns = max(last_ns.values(), default=NEVER), _restarts_ns(run)
    written_ns = _first_write_ns(run.history) if any(group.function == "write" for group in answers) else 0
    readers = {group.server for group in answers if any(part.may_see(group.workload, group.function) for part in seen)}
    blind = _blind(seen, [server for server in readers if server is not None], 0)
    brief_ns = run.duration_ns // 10  # the few answers of a shorter time may show no change by chance

    def of_answering_server(server: NodeId) -> Iterator[Gap]:
        name, restart_ns = run.topology.name(server), restarts_ns.get(server)
        yield Gap(IDLE, name, server not in replied)
        if server in replied:
            yield Gap(ONLY_ERRORS, name, server not in last_ns)
        if server not in last_ns:
            return
        yield Gap(EARLY, name, last_ns[server] < written_ns)
        if server in readers and last_ns[server] >= written_ns:
            yield Gap(BLIND, name, server in blind)
        if restart_ns is not None:
            yield Gap(SILENT, name, last_ns[server] < restart_ns)
            if server in readers and server not in blind and last_ns[server] >= restart_ns + brief_ns:
                yield Gap(BLIND_AFTER, name, bool(_blind(seen, [server], restart_ns)))

    def of_other_server(server: NodeId) -> Iterator[Gap]:
        """A server that need not answer clients itself: after its restart, the answers of any server count."""
        name, restart_ns = run.topology.name(server), restarts_ns.get(server)
        if restart_ns is not None:
            yield Gap(ALL_SILENT, name, latest_ns < restart_ns)
            if seen and latest_ns >= restart_ns + brief_ns:
                yield Gap(ALL_BLIND, name, not any(any(part.witnesses(restart_ns)) for part in seen))

    for service in plan.parts:
        servers = run.topology.services[service.name]
        is_called = any(server in last_ns for server in servers)
        each_answers = is_called and not _redirects(plan, system_in_plan(plan, service.system))
        if is_called and not each_answers:
            yield from leader_gaps(run, servers)
        for server in servers:
            yield from of_answering_server(server) if each_answers else of_other_server(server)


def _blind(parts: Sequence[Coverage], servers: Iterable[NodeId], since_ns: int) -> set[NodeId | None]:
    """Those of the servers at which no read saw an effect from this time on."""
    blind: set[NodeId | None] = set(servers)
    witnesses = (read for part in parts for read in part.witnesses(since_ns))
    while blind and (read := next(witnesses, None)):
        blind.discard(read.server)
    return blind


def _redirects(plan: Plan, system: type[Actor]) -> bool:
    """Whether a system sends clients to its leader by design. The followers of real servers often answer themselves."""
    return system.client_choice == "leader" or (kind_of(plan).can("read_messages") and RoleChanged in system.events)


def _redirecting(run: Recording) -> set[NodeId]:
    """The real servers that have sent a client to another one."""
    return {seen.event.server for seen in of_kinds(run.events, RedirectedBy) if isinstance(seen.event, RedirectedBy)}


def _restarts_ns(run: Recording) -> dict[NodeId, int]:
    """The last restart of each server, apart from late ones after its first. What follows it follows the others too."""
    restarts_ns: dict[NodeId, int] = {}
    for observed in of_kinds(run.events, NodeStarted):
        is_restart = isinstance(observed.event, NodeStarted) and observed.event.incarnation
        if is_restart and (observed.node not in restarts_ns or observed.time_ns < run.asked_until_ns - LATE_NS):
            restarts_ns[observed.node] = observed.time_ns
    return restarts_ns


def _still_restarting(run: Recording) -> dict[str, bool]:
    """For each real server that restarted, whether it has answered no probe since, or is known not to be ready."""
    probed, restarting = set[NodeId](), dict[NodeId, bool]()
    for observed in of_kinds(run.events, NodeStarted, Answering, RestartAwaited, ServerNotReady):
        node, event = observed.node, observed.event
        is_answer = isinstance(event, Answering) or (isinstance(event, RestartAwaited) and event.is_ready)
        if node in probed:
            restarting[node] = not is_answer
        elif is_answer:
            probed.add(node)
    return {run.topology.name(node): restarting[node] for node in sorted(restarting)}


def _first_write_ns(history: Sequence[Operation]) -> int:
    """When the first write was acknowledged; 0 if none was. Until then, any server may answer that it has no data."""
    if isinstance(history, LongHistory):
        ((first_ns,),) = history.ask("SELECT min(ended_ns) FROM history WHERE function = 'write' AND outcome = 'ok'")
        return first_ns or 0
    return min((call.ended_ns or 0 for call in history if call.function == "write" and call.outcome == "ok"), default=0)


def _grouped(history: Sequence[Operation]) -> Iterator[_Answers]:
    """The operations by workload, function, error and server."""
    if isinstance(history, LongHistory):
        last = f"coalesce(max(ended_ns) FILTER (outcome <> 'info'), {NEVER})"
        columns = "workload, function, COLUMNS('^(error|server)$')"  # a history may lack `server`
        rows = history.ask(f"SELECT {last}, {columns} FROM history GROUP BY ALL")
        return (_Answers(name, f, error, by[0] if by else None, at_ns) for at_ns, name, f, error, *by in rows)
    last_ns: dict[tuple[str, str, str | None, NodeId | None], int] = {}
    for call in history:
        key, at_ns = (call.workload, call.function, call.error, call.server), call.return_ns
        if at_ns is None:
            last_ns.setdefault(key, NEVER)
        elif at_ns > last_ns.get(key, NEVER):
            last_ns[key] = at_ns
    return (_Answers(*key, at_ns) for key, at_ns in last_ns.items())


def _answers_among(groups: Iterable[_Answers]) -> list[_Answers]:
    return [group for group in groups if group.last_ns > NEVER and _is_answer(group.error)]


def _is_answer(error: str | None) -> bool:
    meaning = meaning_of(error)
    return meaning is None or meaning.answered
