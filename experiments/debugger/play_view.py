"""Describes a play for its page: the checks so far, and the moves that are possible."""

from itertools import islice
from typing import Any

from splitbrain.cluster.order_steps import OrderStep
from splitbrain.experiments.debugger.checks import Check, checks_of
from splitbrain.experiments.debugger.outline import outline_of
from splitbrain.experiments.debugger.play import Play
from splitbrain.experiments.debugger.play_plan import beyond_models, functions_of, sound_checks
from splitbrain.experiments.debugger.step_view import StepView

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
        "cuts": sorted(play.order.cuts),
        "clients": [_client(play, client) for client in play.run.topology.clients if client in loop.nodes],
    }
    return outline_of(play.run, _checks(play), list(beyond_models(loop.setup))) | {"play": offers}


def _checks(play: Play) -> list[Check]:
    plan = play.run.plan
    now, later = sound_checks(plan, has_final=False), sound_checks(plan, has_final=play.has_final)
    reasons = {
        True: "judged when you save, after the final reads",
        False: "not judged: late messages alone may fail it",
    }
    others = [Check(name, "unknown", reasons[name in later]) for name in plan.check if name not in now]
    return [*checks_of(play.run, now), *others]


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
