"""The key-value stores that programs may call by name."""

from random import Random
from typing import Any

import msgspec

from splitbrain.actors.programs.lines import Body

NOT_SUPPORTED, KEY_DOES_NOT_EXIST, PRECONDITION_FAILED = 10, 20, 22
SERVICES = {"lin-kv": 1, "seq-kv": 32}  # name -> how many of its latest states a request may see


class Store:
    """A request sees a state no older than the last one that its sender saw. One that writes sees the newest."""

    def __init__(self, kept: int, rng: Random) -> None:
        self._kept, self._rng = kept, rng
        self._versions: dict[bytes, list[tuple[int, Any]]] = {}  # by key: (state, value)
        self._newest = 0
        self._seen: dict[str, int] = {}  # by sender

    def answer(self, sender: str, request: Body) -> Body:
        """Execute a request."""
        versions = self._versions.setdefault(msgspec.json.encode(request.get("key")), [])
        state = self._rng.randint(max(self._seen.get(sender, 0), self._newest - self._kept + 1), self._newest)
        answer, written = _execute(request, next(([value] for at, value in reversed(versions) if at <= state), []))
        if written:
            answer, written = _execute(request, [value for _, value in versions[-1:]])
            state = self._newest = self._newest + 1
            versions += [(state, value) for value in written]
        self._seen[sender] = state
        return {**answer, "in_reply_to": request.get("msg_id")}


def _execute(request: Body, held: list[Any]) -> tuple[Body, list[Any]]:
    """The answer, and the new value if it differs. `held` has the key's value, or is empty for a missing key."""
    kind = request.get("type")
    if kind not in ("read", "write", "cas"):
        return {"type": "error", "code": NOT_SUPPORTED, "text": f"no request {kind}"}, []
    if not held and (kind == "read" or (kind == "cas" and not request.get("create_if_not_exists"))):
        return {"type": "error", "code": KEY_DOES_NOT_EXIST, "text": "key does not exist"}, []
    if kind == "read":
        return {"type": "read_ok", "value": held[0]}, []
    if kind == "cas" and held and held[0] != request.get("from"):
        return {"type": "error", "code": PRECONDITION_FAILED, "text": f"the value is {held[0]}"}, []
    new = [request.get("value" if kind == "write" else "to")]
    return {"type": f"{kind}_ok"}, [] if new == held else new
