"""Describes a play for its page: the checks so far, and the moves that are possible."""

from collections.abc import Iterator
from itertools import islice
from typing import Any

from splitbrain.cluster.order_steps import OrderStep
from splitbrain.experiments.define.spec.order import NEXT_CALL
from splitbrain.experiments.tools.debug.debugger.checks import Check, checks_of
from splitbrain.experiments.tools.debug.debugger.outline import outline_of
from splitbrain.experiments.tools.debug.debugger.play import Play
from splitbrain.experiments.tools.debug.debugger.play_plan import beyond_models, functions_of, sound_checks
from splitbrain.experiments.tools.debug.debugger.step_view import StepView

MOST_OFFERED = 300  # messages


def play_outline(play: Play, view: StepView) -> dict[str, Any]:
    """The outline of a play's run, with the play under `play`."""
    loop, pending = play.run.loop, play.pending()
    offers = {
        "origin": play.origin,
        "moves": play.moves,
        "starts": play.starts,
        "hasEnded": play.run.has_ended,
        "isTcp": loop.tcp is not None,
        "now": loop.now_ns,
        "pending": len(pending),
        "messages": [
            _message(play, view, index) | {"copies": pending[index]} for index in islice(pending, MOST_OFFERED)
        ],
        "timers": [
            {
                "node": node,
                "name": name,
                "due": due_ns,
                "after": _timer_before(play, OrderStep("timer", node, name=name)),
            }
            for due_ns, node, name in play.timers()
        ],
        "down": [server for server in play.run.topology.servers if server not in loop.nodes],
        "stalled": [node.id for node in loop.nodes.values() if not node.at_once],
        "syncing": play.syncing(),
        "cuts": sorted(play.order.cuts),
        "clients": [_client(play, client) for client in play.run.topology.clients if client in loop.nodes],
    }
    return outline_of(play.run, _checks(play), list(_notes(play))) | {"play": offers}


def _notes(play: Play) -> Iterator[str]:
    yield from beyond_models(play.run.loop.setup)
    if play.run.loop.setup.any_timer:
        yield "Any pending timer may fire, and none must, because safe_with_any_timing is declared."
    if lasting := [span.text for span in play.run.capture.faults.spans.values() if span.last is None]:
        yield f"In force during the whole play: {'; '.join(lasting)}."
    if play.run.failure and any(move[0] == "request" and move[3] != NEXT_CALL for move in play.moves):
        yield "A request that you wrote may have a value that the system does not expect."


def _checks(play: Play) -> list[Check]:
    now = sound_checks(play.run.plan, has_final=False)
    others = [Check(name, "unknown", _why_not_judged(play, name)) for name in play.run.plan.check if name not in now]
    return [*checks_of(play.run, now), *others]


def _why_not_judged(play: Play, check: str) -> str:
    if check in sound_checks(play.run.plan, has_final=play.has_final):
        return "checked when you save, after the final reads"
    if check in play.run.plan.own_checks:
        return "neither checked nor saved; if no delay can fail it, say so with any_order: true"
    return "neither checked nor saved, since late messages alone may fail it"


def _message(play: Play, view: StepView, index: int) -> dict[str, Any]:
    sent = play.order.sent[index]
    step, can_arrive = sent.delivery, play.order.is_possible(sent.delivery)
    return {
        "index": index,
        "from": step.sender,
        "to": step.node,
        "label": view.label(sent.message),
        "isHeld": index in play.held,
        "canArrive": can_arrive,
        "after": _timer_before(play, step) if can_arrive else None,
    }


def _timer_before(play: Play, step: OrderStep) -> str | None:
    timer = play.order.timer_before(step)
    return None if timer is None else timer.name


def _client(play: Play, client: int) -> dict[str, Any]:
    servers = play.run.topology.servers
    reached = [server for server in servers if play.order.is_possible(OrderStep("request", server, client))]
    return {"node": client, "servers": reached, "functions": functions_of(play.run.loop.setup, client)}
