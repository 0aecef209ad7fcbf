"""The keys that the `client` of a replicated server lacks, as its run shows."""

from collections.abc import Iterator, Mapping
from itertools import islice
from typing import Any

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.errors import Failed
from splitbrain.actors.events.groups import RoleInGroup
from splitbrain.actors.real.events import HttpReplied
from splitbrain.actors.real.http_replies import READ_REDIRECTS, REDIRECTS
from splitbrain.actors.real.http_requests import FOLLOW_REDIRECTS, OK, ROLE_EXAMPLE, follows_redirects, has_role_request
from splitbrain.actors.settings import targets_in
from splitbrain.chaos.conditions import ON_LEADER
from splitbrain.chaos.schedule import Step, built_in_fault
from splitbrain.chaos.targets import LEADER_WORDS, may_select
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.measure.recording import Recording, of_kinds


def redirect_notes(plan: Plan, recording: Recording) -> Iterator[str]:
    """A note on the first redirect that has ended an operation."""
    settings = {part.name: part.system.settings for part in plan.parts}
    for seen in of_kinds(recording.events, HttpReplied):
        reply = seen.event
        assert isinstance(reply, HttpReplied)
        if reply.error == Failed(f"HTTP {reply.status}").answer and reply.status in (*READ_REDIRECTS, *REDIRECTS):
            remedy = _redirect_remedy(reply, settings.get(recording.topology.service_of(seen.node), {}), recording)
            yield f"HTTP {reply.status} was not followed; {remedy}"
            return


def _redirect_remedy(reply: HttpReplied, settings: Mapping[str, Any], recording: Recording) -> str:
    calls = (operation for operation in recording.history if operation.function == reply.function)
    if reply.status in READ_REDIRECTS and any(operation.value is not None for operation in islice(calls, 1)):
        return f"a write follows only 307 and 308, so if {reply.status} means success, list it under `{OK}`"
    if not follows_redirects(settings.get("client") or {}):
        return f"to follow it, add `{FOLLOW_REDIRECTS}: true` to `client`"
    if not settings.get("whole_redirects"):
        return "without `whole_redirects`, only a 307 or 308 to the `http` port of another server of the service is"
    return f"`{FOLLOW_REDIRECTS}` leads only to the `http` port of the service's servers, and stops at a loop"


def role_remedy(step: Step, plan: Plan, recording: Recording) -> str | None:
    """The remedy for a step that needs the leader of a user's servers, of which none has ever reported leading."""
    topology, fault = recording.topology, built_in_fault(step)
    words = [word for _, word in targets_in(fault)] if fault else []
    targets = [may_select(word, topology) for word in words if not set(word.split()).isdisjoint(LEADER_WORDS)]
    targets += [tuple(topology.servers)] * (step.when in ON_LEADER)
    with_leader = set(map(topology.service_of, _leaders(recording)))
    for servers in targets:
        parts = [part for part in plan.parts if part.name in map(topology.service_of, servers)]
        if parts and all(part.system.name == "server" and part.name not in with_leader for part in parts):
            return f"no server has reported that it leads: {_how_to_report(parts[0].system.settings.get('client'))}"
    return None


def _leaders(recording: Recording) -> Iterator[int]:
    for seen in of_kinds(recording.events, RoleChanged, RoleInGroup):
        match seen.event:
            case RoleChanged(role="leader") | RoleInGroup(_, RoleChanged(role="leader")):
                yield seen.node


def _how_to_report(client: object) -> str:
    if isinstance(client, str):
        return 'the method `role` of the client must return ("leader", term)'
    if isinstance(client, dict) and has_role_request(client):
        return "compare `result` and `leader` of the client's `role` with the leader's reply"
    return f"add a request to `client`, such as {ROLE_EXAMPLE}"
