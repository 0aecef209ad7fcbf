"""Finds handlers that can't be called, or whose call would run none of their code."""

from collections.abc import Callable
from functools import lru_cache, partial
from inspect import isasyncgenfunction, iscoroutinefunction, isgeneratorfunction
from types import FunctionType
from typing import Any

from splitbrain.actors.annotations import signature_of
from splitbrain.actors.node import Handler
from splitbrain.actors.service_engine import Misuse
from splitbrain.cluster.models.corrupted import handlers_of

OF_MESSAGE = ("self", "sender", "message")


def require_callable(handler: Callable[..., Any], parameters: tuple[str, ...], role: str) -> None:
    """Raise Misuse, which has the line of the `def`, unless a call with these parameters runs the handler.

    Args:
        role: what the handler is for, such as "handles Vote".
    """
    if isinstance(handler, FunctionType) and (mistake := _mistake(handler, parameters)):
        raise Misuse(f"{handler.__name__} {role}, so {mistake}", handler)


@lru_cache(maxsize=256)  # a hunt starts thousands of actors a second
def checked_handlers(actor_type: Any) -> dict[Any, Handler]:
    """A class's handlers of messages; those that can't be called raise Misuse instead. An unused one is no error."""
    handlers = handlers_of(actor_type)
    raising = {
        kind: partial(_raise_misuse, handler, getattr(kind, "__name__", ""))
        for kind, handler in handlers.items()
        if isinstance(handler, FunctionType) and _mistake(handler, OF_MESSAGE)
    }
    return handlers | raising if raising else handlers


def _raise_misuse(handler: Handler, message_name: str, *_: Any) -> None:
    require_callable(handler, OF_MESSAGE, f"handles {message_name}")


@lru_cache(maxsize=1024)
def _mistake(handler: FunctionType, parameters: tuple[str, ...]) -> str:
    if iscoroutinefunction(handler) or isasyncgenfunction(handler) or isgeneratorfunction(handler):
        return "it can't use async or yield; write a plain def, and go on in the handler of a message or a timer"
    try:
        signature_of(handler, follow_wrapped=False).bind(*parameters)
    except TypeError:
        return f"it must take ({', '.join(parameters)})"
    return ""
