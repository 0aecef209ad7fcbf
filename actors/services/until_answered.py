"""Repeats a call to another service until it is answered."""

from collections.abc import Callable, Collection
from typing import Any

from splitbrain.actors.flow import Failed, Promise
from splitbrain.actors.service import Service


async def until_answered(
    service: Service,
    ask: Callable[[], Promise],
    pause_ns: int,
    *,
    longest_pause_ns: int = 0,
    again: Collection[str] = (),
) -> Any:
    """Call until there is an answer, and return it. Raises Refused if the service refuses.

    Args:
        ask: makes the call once.
        pause_ns: the pause before the first retry. Each pause is twice the one before, up to `longest_pause_ns`.
        again: refusals that are retried too, such as that of a server that no longer leads.
    """
    longest_pause_ns = max(pause_ns, longest_pause_ns)
    while True:
        try:
            return await ask()
        except Failed as why:
            if why.kind == "refused" and why.error not in again:
                raise
        await service.sleep(pause_ns)
        pause_ns = min(2 * pause_ns, longest_pause_ns)
