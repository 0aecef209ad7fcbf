"""Repeats a request while its server is unavailable, for the clients of Prometheus and Grafana."""

import time
from collections.abc import Callable, Mapping
from typing import TypeVar

from splitbrain.experiments.text.bad_request import BadRequest

RETRY_WAITS_S = (0.25, 1.0, 4.0)
MAX_RETRY_AFTER_S = 60

Result = TypeVar("Result")


class Refused(BadRequest):
    """A request was not accepted."""


class Unavailable(Refused):
    """The same request may succeed later. The response's `headers` may say when."""

    def __init__(self, message: str, headers: Mapping[str, str] | None = None) -> None:
        super().__init__(message)
        after = headers.get("Retry-After", "") if headers else ""
        self.retry_after_s = min(int(after), MAX_RETRY_AFTER_S) if after.isdecimal() else 0


def retried(request: Callable[[], Result]) -> Result:
    """Make a request, and again after each of `RETRY_WAITS_S` while it raises Unavailable."""
    for wait_s in RETRY_WAITS_S:
        try:
            return request()
        except Unavailable as error:
            time.sleep(max(wait_s, error.retry_after_s))
    return request()
