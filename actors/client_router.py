"""The router with which a client pool starts."""

from typing import TYPE_CHECKING

from splitbrain.actors.caller import Route
from splitbrain.actors.member_news import MemberNews
from splitbrain.actors.node import Node
from splitbrain.actors.router import Router
from splitbrain.actors.routing import Choice, routing_of

if TYPE_CHECKING:
    from splitbrain.actors.client import ClientSettings


def new_router(node: Node, settings: ClientSettings, route: Route) -> Router | None:
    """A pool's router, if it has one. Sets the route's near servers to those that it prefers."""
    routing = routing_of(settings.workload)
    if routing is None:
        return None
    by_distance = [list(tier) for tier in settings.by_distance if tier] or route.tiers()
    usual: Choice = "nearest" if settings.any_server else "leader"
    router = Router.of(routing, settings.choice or usual, by_distance, settings.workload.timeout_ns)
    if settings.spares and not settings.follows_order:
        router.hear(MemberNews(settings.spares), node)
    route.near = router.tiers[0]
    return None if settings.follows_order else router
