"""What must hold in the two tables if a harm's cause or an outage is true."""

from splitbrain.actors.protocols.dynamo.settings import DynamoSettings
from splitbrain.actors.settings import settings_from
from splitbrain.actors.state.ring import partition_of
from splitbrain.experiments.results.harms.causes.states import states_of
from splitbrain.experiments.results.store.recorded import recording_of

UNANSWERED = """
    SELECT coalesce(error, ''), count(*) FROM requests
    WHERE NOT answered AND list_contains($users, users)
      AND EXISTS (FROM (SELECT unnest($spans_ms) AS span)
                  WHERE span[1] - 1e-7 <= if($is_total, ended_ms, due_ms) AND due_ms < span[2] - 1e-7)
    GROUP BY ALL ORDER BY 2 DESC"""
EVENTS = "SELECT name, fields FROM events WHERE kind = $kind AND time_ns / 1e6 BETWEEN $begin_ms AND $end_ms"
BUSY = """SELECT name FROM events WHERE time_ns / 1e6 >= $begin_ms AND (
              kind IN ('Saturated', 'ServerLoad') OR (kind = 'Worked' AND (fields->>'waited_ns')::BIGINT > 0))"""
HELD_UP = """FROM history JOIN (FROM events WHERE kind = 'FaultInjected')
               ON list_contains((fields->'nodes')::INT[], server)
             WHERE intended_ns / 1e6 BETWEEN $begin_ms AND $end_ms AND time_ns < return_ns"""
WRITTEN = """SELECT count(*) FROM history WHERE function IN ('write', 'append') AND outcome = 'ok'
             AND invoke_ns / 1e6 > $begin_ms AND return_ns / 1e6 < $end_ms"""
SERVED = """SELECT DISTINCT key, function FROM history
            WHERE outcome = 'ok' AND invoke_ns / 1e6 > $begin_ms AND return_ns / 1e6 < $end_ms"""


def assert_cause_holds(history, harm):
    cause, users = harm.cause, [" ".join(one) for one in harm.users]
    begin_ms = harm.spans_ms[0][0]
    ((end_ms,),) = history.rows("SELECT max(ended_ms) FROM requests WHERE due_ms <= $at", at=harm.spans_ms[-1][1])
    has_fault = any(since_ms <= end_ms and begin_ms <= until_ms for since_ms, until_ms in history.faults_ms)
    if cause.kind == "error":
        errors = history.rows(UNANSWERED, users=users, spans_ms=list(map(list, harm.spans_ms)), is_total=harm.is_total)
        unsent = dict(errors).get("", 0)
        assert dict(errors).get(cause.error, unsent) == errors[0][1], f"{cause.error} is not the commonest of {errors}"
    elif cause.kind == "saturated":
        busy = {name for (name,) in history.rows(BUSY, begin_ms=begin_ms)}
        assert set(cause.servers) <= busy, f"only {busy} are busy"
    elif cause.kind == "starting":
        restarted = {name for name, _ in history.rows(EVENTS, kind="NodeStarted", begin_ms=1, end_ms=end_ms)}
        assert set(cause.servers) <= restarted, f"only {restarted} have restarted"
    elif cause.kind == "no_leader":
        assert has_fault or history.rows(EVENTS, kind="RoleChanged", begin_ms=begin_ms, end_ms=end_ms), "no election"
    else:
        assert has_fault, f"{cause.kind} without a fault"
    if cause.kind == "silent_server":
        in_vain = history.rows(EVENTS, kind="Unanswered", begin_ms=begin_ms, end_ms=end_ms)
        assert in_vain or history.rows(HELD_UP, begin_ms=begin_ms, end_ms=end_ms), "nobody waited for such a server"


def assert_outage_holds(history, outage):
    """Of a single group of servers: no write begins and succeeds in it."""
    for begin_ms, end_ms in outage.spans_ms:
        assert history.rows(WRITTEN, begin_ms=begin_ms, end_ms=end_ms) == [(0,)], f"a write succeeds in {outage}"


def assert_short_keys_are_not_served(run, outage):
    """Of Dynamo: no request begins and succeeds while its key is said to lack the replicas for its level."""
    settings = settings_from(run.plan.parts[0].system.settings, DynamoSettings)
    recording = recording_of(run.stored)
    layout = settings.layout()
    (states,) = states_of(run.plan, recording).values()
    for since_ms, until_ms in outage.spans_ms:
        for state in states:
            begin_ms, end_ms = max(since_ms, state.span.begin_ns / 1e6), min(until_ms, state.span.end_ns / 1e6)
            for key, function in run.history.rows(SERVED, begin_ms=begin_ms, end_ms=end_ms):
                needed = partition_of(key, layout), settings.r if function == "read" else settings.w
                is_short = needed in state.short_keys if state.short_keys else function == "write"
                assert not is_short, f"a {function} of {key} succeeds in {outage}"
