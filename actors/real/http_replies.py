"""What an HTTP reply means for an operation of a `client` that is a mapping."""

import json
import re
from collections.abc import Mapping, Sequence
from http import HTTPStatus
from typing import Any, NamedTuple

from splitbrain.actors.errors import Failed, Refused
from splitbrain.actors.real.agent_messages import HttpResult
from splitbrain.actors.real.http_requests import OK, REQUEST, RESULT

QUOTED_CHARACTERS = 200
CONFLICTS = (HTTPStatus.CONFLICT, HTTPStatus.PRECONDITION_FAILED)
PATH_STEP = re.compile(r"[^.\[\]*]+")  # so `items.id`, jq's `.items[].id` and JSONPath's `items[*].id` are the same


class HttpReply(NamedTuple):
    """A final reply."""

    status: int
    body: bytes
    has_length: bool = True  # else only the connection's end has ended the body, as the server's death would too


class NoValue(Exception):
    """A read has returned a JSON object, which a history can't hold. The text is the remedy."""


def is_good(status: int, template: Mapping[str, Any], *, is_read: bool) -> bool:
    """Whether a status means success. 303 says that a write was processed (RFC 9110, 9.3.3), but has no result."""
    if OK in template:
        return not {str(status), f"{status // 100}xx"}.isdisjoint(map(str, statuses_in(template)))
    is_write = not is_read and template[REQUEST].split()[0] not in ("GET", "HEAD")
    return HTTPStatus.OK <= status < HTTPStatus.MULTIPLE_CHOICES or (is_write and status == HTTPStatus.SEE_OTHER)


def statuses_in(template: Mapping[str, Any]) -> Sequence[Any]:
    """The items of a request's `ok`."""
    statuses = template[OK]
    return statuses if isinstance(statuses, list | tuple) else (statuses,)


def result_of(reply: HttpReply, template: Mapping[str, Any], function: str, *, key: str, is_read: bool) -> HttpResult:
    """The outcome of an operation. Only a read has a value. Raises NoValue."""
    status, name = reply.status, f"HTTP {reply.status}"
    result = HttpResult(status, reply.has_length, body=beginning_of(reply.body))
    is_success = is_good(status, template, is_read=is_read)
    if is_read and status == HTTPStatus.NOT_FOUND and (is_success or OK not in template):
        return result
    if not is_success:
        return result._replace(error=(Refused if function == "cas" and status in CONFLICTS else Failed)(name).answer)
    path = template.get(RESULT, "")
    try:
        return result._replace(body="", value=_value_at(_decoded(reply.body), path, key) if is_read else None)
    except KeyError:
        return result._replace(error=Failed(f"{name} without {path}").answer)


def beginning_of(body: bytes) -> str:
    """The first characters of a body, on one line."""
    return " ".join(body[: 20 * QUOTED_CHARACTERS].decode(errors="replace").split())[:QUOTED_CHARACTERS]


def _decoded(body: bytes) -> Any:
    """A body's JSON, or else its text; None if it is empty."""
    text = body.decode("utf-8-sig", errors="replace").strip()
    try:
        return json.loads(text, parse_constant=str)
    except ValueError:
        return text or None


def _value_at(document: Any, path: str, key: str) -> Any:
    """Follow a path. A name applies to each item of a list. Raises KeyError and NoValue."""

    def follow(data: Any, steps: list[str]) -> Any:
        if isinstance(data, list):
            if not (steps and steps[0].isdecimal()):
                return tuple(follow(item, steps) for item in data)
            return follow(data[int(steps[0])], steps[1:]) if int(steps[0]) < len(data) else None
        if isinstance(data, dict) and steps:
            name = steps[0].replace("{key}", key)  # a key may have no value yet, but a fixed name must be there
            return follow(data[name] if name == steps[0] else data.get(name), steps[1:])
        if isinstance(data, dict):
            paths = (f"`{RESULT}: {path}{'.' if path else ''}{name}`" for name in list(data)[:5] or ["NAME"])
            raise NoValue(f"name the value inside the object, with {' or '.join(paths)} beside its `{REQUEST}`")
        if steps and data is not None:
            raise KeyError(steps[0])
        return data

    return follow(document, PATH_STEP.findall(path.removeprefix("$")))
