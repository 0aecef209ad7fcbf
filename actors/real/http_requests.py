"""The HTTP requests of a `client` that is a mapping: a template for each function, filled with a key and a value."""

import json
import re
from collections.abc import Callable, Mapping
from functools import partial
from string import punctuation
from typing import Any, NamedTuple
from urllib.parse import quote

PORT, READY, HEADERS = "http", "ready", "headers"
FOLLOW_REDIRECTS, ROLE = "follow_redirects", "role"
REQUEST, BODY, OK, RESULT = "request", "body", "ok", "result"
LEADER, TERM, GROUP = "leader", "term", "group"
ROLE_EXAMPLE = "role: {request: GET /status, result: state, leader: Leader, term: term}"
PLACEHOLDER = re.compile(r"\{(\w+)\}")
CONTENT_TYPE = "Content-Type"

_percent_encoded = partial(quote, safe="")


class HttpRequest(NamedTuple):
    """A request that is ready to be sent."""

    method: str
    target: str  # the path and the query
    body: bytes | None
    headers: dict[str, str]


def functions_in(client: Mapping[str, Any]) -> tuple[str, ...]:
    """The functions that workloads can call. One may be named like a setting whose form it doesn't have."""
    settings = [PORT, READY, HEADERS]
    settings += [FOLLOW_REDIRECTS] * isinstance(client.get(FOLLOW_REDIRECTS), bool) + [ROLE] * has_role_request(client)
    return tuple(name for name in client if name not in settings)


def follows_redirects(client: Mapping[str, Any]) -> bool:
    """Whether a redirect may send an operation to another path or server."""
    return client.get(FOLLOW_REDIRECTS) is True


def has_role_request(client: Mapping[str, Any]) -> bool:
    """Whether the servers are probed for their roles."""
    return ROLE in client and LEADER in template_of(client, ROLE)


def template_of(client: Mapping[str, Any], name: str) -> Mapping[str, Any]:
    """The entry under a name, in its long form."""
    template = client[name]
    return template if isinstance(template, dict) else {REQUEST: template}


def request_for(client: Mapping[str, Any], name: str, values: Mapping[str, Any]) -> HttpRequest:
    """The request under a name of a valid mapping. Each placeholder's value is escaped as its place requires."""
    template = template_of(client, name)
    method, target = template[REQUEST].split()
    headers = {
        header.title(): _filled(str(text), values, _percent_encoded)
        for part in (client, template)
        for header, text in part.get(HEADERS, {}).items()
    }
    body = template.get(BODY)
    if isinstance(body, str):
        content_type = headers.setdefault(CONTENT_TYPE, "text/plain; charset=utf-8")
        body = _filled(body, values, _escape_for(content_type.lower())).encode()
    elif body is not None:
        headers.setdefault(CONTENT_TYPE, "application/json")
        body = json.dumps(_filled_json(body, values)).encode()
    return HttpRequest(method, _filled(quote(target, safe=punctuation), values, _percent_encoded), body, headers)


def _filled(template: str, values: Mapping[str, Any], escape: Callable[[str], str] = str) -> str:
    def text_of(placeholder: re.Match[str]) -> str:
        value = values[placeholder[1]]
        return escape(value if isinstance(value, str) else json.dumps(value))

    return PLACEHOLDER.sub(text_of, template)


def _filled_json(template: Any, values: Mapping[str, Any]) -> Any:
    """A string that is only a placeholder becomes its value, so that a number stays a number."""
    match template:
        case dict():
            return {_filled(name, values): _filled_json(inner, values) for name, inner in template.items()}
        case list() | tuple():
            return [_filled_json(inner, values) for inner in template]
        case str():
            return values[whole[1]] if (whole := PLACEHOLDER.fullmatch(template)) else _filled(template, values)
    return template


def _escape_for(content_type: str) -> Callable[[str], str]:
    if "json" in content_type:
        return lambda text: json.dumps(text)[1:-1]
    return _percent_encoded if "x-www-form-urlencoded" in content_type else str
