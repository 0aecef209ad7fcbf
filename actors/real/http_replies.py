"""What an HTTP reply means for an operation of a `client` that is a mapping."""

import json
import re
from collections.abc import Mapping, Sequence
from http import HTTPStatus
from typing import Any, Literal, NamedTuple, TypeAlias
from urllib.parse import urlsplit

from splitbrain.actors.errors import Failed, Refused
from splitbrain.actors.real.agent_messages import HttpResult
from splitbrain.actors.real.http_requests import GROUP, LEADER, OK, REQUEST, RESULT, TERM

DEFAULT_PORT = 80
QUOTED_CHARACTERS = 200
REDIRECTS = (HTTPStatus.TEMPORARY_REDIRECT, HTTPStatus.PERMANENT_REDIRECT)  # those that keep the method and the body
READ_REDIRECTS = (HTTPStatus.MOVED_PERMANENTLY, HTTPStatus.FOUND, HTTPStatus.SEE_OTHER)  # a write may have run
CONFLICTS = (HTTPStatus.CONFLICT, HTTPStatus.PRECONDITION_FAILED)
PATH_STEP = re.compile(r"[^.\[\]*]+")  # so `items.id`, jq's `.items[].id` and JSONPath's `items[*].id` are the same

RoleName: TypeAlias = Literal["leader", "follower"]
ReportedRole: TypeAlias = tuple[RoleName, int] | tuple[RoleName, int, int]


class HttpReply(NamedTuple):
    """A final reply."""

    status: int
    body: bytes
    has_length: bool = True  # else only the connection's end has ended the body, as the server's death would too
    location: str = ""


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


def host_in(location: str, port: int) -> str | None:
    """The host of a URL, in lower case, if the URL means plain HTTP on this port."""
    try:
        url = urlsplit(location, scheme="http")
        return url.hostname if (url.scheme, url.port or DEFAULT_PORT) == ("http", port) else None
    except ValueError:
        return None


def role_in(reply: HttpReply, template: Mapping[str, Any]) -> ReportedRole:
    """The role, the term and any group in a reply to the request `role`. Raises ValueError if it lacks them."""
    quoted, document = f"HTTP {reply.status} {beginning_of(reply.body)}".strip(), _decoded(reply.body)
    if not is_good(reply.status, template, is_read=True):
        raise ValueError(f"`role` got {quoted}")

    def text_at(key: str) -> str:
        path = template.get(key, "")
        try:
            return str(_value_at(document, path, ""))
        except KeyError, NoValue:
            raise ValueError(f"`{key}: {path}` of `role` selects no value in {quoted}") from None

    def number_at(key: str) -> int:
        if not (text := text_at(key)).isdecimal():
            raise ValueError(f"`{key}: {template[key]}` of `role` selects no whole number in {quoted}")
        return int(text)

    role: RoleName = "leader" if text_at(RESULT).lower() == str(template[LEADER]).lower() else "follower"
    term = number_at(TERM) if TERM in template else 0
    return (role, term, number_at(GROUP)) if GROUP in template else (role, term)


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
