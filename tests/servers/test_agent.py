"""What becomes of a connection's exceptions and results. No server is started."""

import errno
import linecache
import socket
from itertools import product
from urllib.error import HTTPError

import pytest

from splitbrain.actors.errors import outcome_of
from splitbrain.actors.final_reads import FinalReadSent
from splitbrain.actors.history import Operation
from splitbrain.actors.real.agent_messages import Answered, Invocation, Mistake, Probed, ProbeFailed, Redirected
from splitbrain.actors.real.server import RealSettings
from splitbrain.actors.request import Command
from splitbrain.actors.settings import SECOND
from splitbrain.cluster.journal import Traffic
from splitbrain.cluster.processes.agent import Agent, AgentSpec
from splitbrain.cluster.processes.channel import Channel
from splitbrain.cluster.processes.clients.etcd_gateway import EtcdError
from splitbrain.cluster.processes.mistakes import WrongResult, as_readiness, as_role
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.recording import FaultRecord, Recording
from splitbrain.experiments.measure.recording.recording import FinalRecord, Observed
from splitbrain.experiments.results.judge.real_clients import clients_verdict
from splitbrain.servers import Busy, CompareFailed, Connection, NotHere, Refused


class Scripted(Connection):
    def invoke(self, function, key, value):
        if isinstance(value, Exception):
            raise value
        return value()


def reports_of(behaviour):
    ours, theirs = socket.socketpair()
    with ours, theirs:
        agent = Agent(AgentSpec(Scripted, RealSettings(), None), Channel(theirs))
        agent.invoke(Invocation(0, 0, Command(0, 1, "read", "k", behaviour), 1.0))
        return Channel(ours).receive(wait=False)


@pytest.mark.parametrize(
    ("behaviour", "outcome"),
    [
        (lambda: [1, "a"], "ok"),
        (Refused("full"), "fail"),
        (CompareFailed(3), "fail"),
        (ConnectionResetError(), "info"),
        (KeyError("value"), "info"),
        (lambda: Channel(None), "info"),  # an AttributeError inside a library
    ],
)
def test_only_a_refusal_is_recorded_as_failed(behaviour, outcome):
    (report,) = reports_of(behaviour)
    assert isinstance(report, Answered)
    assert outcome_of(report.error) == outcome


@pytest.mark.parametrize(
    ("raised", "error"),
    [
        (OSError("HTTP\n503"), "failed: OSError: HTTP 503"),
        (OSError(), "failed: OSError"),
        (Busy("HTTP 503"), "busy: HTTP 503"),
    ],
)
def test_an_error_has_the_text_of_the_exception(raised, error):
    assert [report.error for report in reports_of(raised)] == [error]


def probe_reports(*roles, readiness=lambda: True):
    """The reports of a probe whose `role` returns or raises these, one after the other."""
    left = [*roles, SystemExit()]

    class Probe(Connection):
        def role(self):
            if isinstance(role := left.pop(0), BaseException):
                raise role
            return role

        def is_ready(self):
            return readiness()

    ours, theirs = socket.socketpair()
    with ours, theirs:
        with pytest.raises(SystemExit):
            Agent(AgentSpec(Probe, RealSettings(probe_every_ns=1), 0), Channel(theirs)).probe(0)
        return Channel(ours).receive(wait=False)


def roles_in(reports):
    return [report.role for report in reports if isinstance(report, Probed)]


def caused_by(cause):
    error = RuntimeError("of a library")
    error.__cause__ = cause
    return error


REPLIES = [
    ValueError("`role` got HTTP 503"),
    KeyError("leader"),
    HTTPError("http://n1/status", 503, "sealed", None, None),
    EtcdError("etcdserver: server stopped"),
    OSError("BUSY Redis is busy running a script"),
]
SILENCES = [
    TimeoutError(),
    ConnectionResetError(),
    OSError(errno.EHOSTUNREACH, "No route to host"),
    caused_by(caused_by(TimeoutError())),
]


@pytest.mark.parametrize("refusal", [ConnectionRefusedError(), caused_by(ConnectionRefusedError())], ids=repr)
def test_a_leader_whose_port_is_closed_no_longer_leads(refusal):
    reports = probe_reports(("leader", 4), TimeoutError(), ("leader", 4), refusal)
    assert roles_in(reports) == [("leader", 4), ("follower", 4)]


@pytest.mark.parametrize("reply", [*REPLIES, None], ids=repr)
def test_a_server_leads_only_while_its_last_reply_says_so(reply):
    roles = roles_in(probe_reports(("leader", 4, 7), reply, reply, ("leader", 4, 7)))
    assert list(filter(None, roles)) == [("leader", 4, 7), ("follower", 4, 7), ("leader", 4, 7)]


@pytest.mark.parametrize("silence", SILENCES, ids=repr)
def test_silence_changes_no_role(silence):
    assert roles_in(probe_reports(("leader", 4), silence)) == [("leader", 4)]


def test_an_error_that_a_new_connection_does_not_repeat_changes_no_role():
    ended_session = RuntimeError("terminating connection due to administrator command")
    assert roles_in(probe_reports(("leader", 4), ended_session, ("leader", 4))) == [("leader", 4)]


def test_a_reply_lets_bootstrap_run_after_silence_with_the_same_text():
    reports = probe_reports(caused_by(ConnectionRefusedError()), caused_by(REPLIES[0]))
    assert [report.is_reply for report in reports] == [False, True]


def test_a_failed_health_check_is_no_reply_to_role():
    assert roles_in(probe_reports(("leader", 4), readiness=lambda: int("HTTP 503"))) == [("leader", 4)]


@pytest.mark.parametrize("error", [*REPLIES, *SILENCES], ids=repr)
def test_an_error_makes_no_server_ready_and_only_a_reply_lets_bootstrap_run(error):
    (report,) = probe_reports(error, error)
    assert (type(report), report.is_reply) == (ProbeFailed, error in REPLIES)


def test_an_agent_does_not_read_the_sources_of_an_error_that_it_does_not_log():
    """Reading takes time, and moves a node's clock."""
    linecache.clearcache()
    reports_of(NotHere())
    assert __file__ not in linecache.cache


def test_not_here_is_a_redirect():
    assert reports_of(NotHere("10.77.0.3")) == [Redirected(0, 0, 1, 2)]


@pytest.mark.parametrize(
    ("behaviour", "says"),
    [
        (lambda: typo, "NameError: name 'typo' is not defined"),  # noqa: F821
        (lambda: socket.typo, "AttributeError: module 'socket' has no attribute 'typo'"),
        (lambda: "a" + 1, "TypeError"),
        (lambda: b"5", "an operation returned b'5'; return None, a number"),
        (CompareFailed({"value": 5}), "an operation returned {'value': 5}"),
    ],
)
def test_a_mistake_is_reported_with_its_file(behaviour, says):
    mistake = reports_of(behaviour)[0]
    assert isinstance(mistake, Mistake)
    assert str(mistake).startswith(f"{__file__}:")
    assert says in mistake.text


@pytest.mark.parametrize("role", ["leader", ("master", 1), ("leader", "1"), ("leader",)])
def test_a_wrong_role_is_a_mistake(role):
    with pytest.raises(WrongResult, match="role returned"):
        as_role(role)


def test_is_ready_must_return_something():
    with pytest.raises(WrongResult, match="return True or False"):
        as_readiness(None)


@pytest.mark.parametrize(
    ("outcomes", "fault_ns", "is_unknown"),
    [
        ({"read": "ok ok", "write": "info info info"}, None, True),
        ({"read": "ok ok", "write": "info info info"}, 0, False),
        ({"read": "ok ok", "write": "info info info fail"}, None, False),
        ({"read": "ok ok", "write": "info"}, None, False),
        ({"read": "info", "write": "info"}, 0, True),
    ],
)
def test_a_run_without_known_outcomes_is_not_ok(outcomes, fault_ns, is_unknown):
    times = {"intended_ns": 1, "invoke_ns": 1, "return_ns": None, "ended_ns": 2}
    history = [
        Operation(process=0, node=1, workload="w", function=function, key="k", value=None, outcome=outcome, **times)
        for function, listed in outcomes.items()
        for outcome in listed.split()
    ]
    assert (verdict_on(history, None if fault_ns is None else (fault_ns, None)) is not None) == is_unknown


@pytest.mark.parametrize(("outcome", "error"), [("info", "failed: E"), ("fail", "busy: failed: E before the commit")])
@pytest.mark.parametrize(
    ("raising", "fault_s", "is_unknown"),
    [(9, None, True), (5, None, False), (9, (0, 1), True), (9, (0, 7), False), (9, (20, 21), True)],
)
def test_a_client_that_mostly_raises_without_a_fault_is_not_ok(outcome, error, raising, fault_s, is_unknown):
    times = {"intended_ns": 10 * SECOND, "invoke_ns": 10 * SECOND, "return_ns": None, "ended_ns": 11 * SECOND}
    call = {"process": 0, "node": 1, "workload": "w", "function": "write", "key": "k", "value": None, **times}
    history = [Operation(**call, outcome=outcome, error=error)] * raising
    history += [Operation(**call, outcome="ok")] * (10 - raising)
    verdict = verdict_on(history, fault_s and [time_s * SECOND for time_s in fault_s])
    assert (verdict is not None) == is_unknown
    assert not is_unknown or "most of the 10 calls of write raised" in verdict.reason


@pytest.mark.parametrize("succeeds", [True, False])
def test_a_final_read_counts_as_its_last_attempt(succeeds):
    raised, still_open = {"outcome": "info", "error": "failed: E", "ended_ns": 11 * SECOND}, {"outcome": "info"}
    attempts = [raised] * 6 + [{"outcome": "ok", "ended_ns": 11 * SECOND} if succeeds else still_open]
    times = {"intended_ns": 10 * SECOND, "invoke_ns": 10 * SECOND, "return_ns": None}
    call = {"node": 1, "workload": "w", "key": "k", "value": None, **times}
    history, events = [Operation(process=0, function="add", outcome="ok", **call)], []
    for process, (attempt, server) in enumerate(product(attempts, range(3)), 1):
        history.append(Operation(process=process, function="read", **call, **attempt))
        events.append(Observed(10 * SECOND, 1, FinalReadSent(process, server)))
    verdict = verdict_on(history, (0, SECOND), events, FinalRecord(SECOND))
    assert verdict is None if succeeds else "most of the 3 calls of read raised" in verdict.reason


def verdict_on(history, fault_ns, events=(), final=None):
    """`fault_ns` has the times of one fault's injection and heal, or is None."""
    at_ns, healed_ns = fault_ns or (0, 0)
    times = {"planned_ns": at_ns, "injected_ns": at_ns, "healed_ns": healed_ns}
    fault = FaultRecord(number=0, fault="crash", nodes=(0,), detail="", **times)
    recording = Recording(
        topology=Topology.of({"n": ["lan"]}, [("lan", "n")]),
        duration_ns=9,
        warm_up_ns=0,
        end_ns=9,
        history=history,
        events=events,
        final=final,
        faults=[] if fault_ns is None else [fault],
        skipped=[],
        traffic=Traffic(0, 0, 0, 0),
    )
    return clients_verdict(recording)
