"""A client of etcd's JSON gateway."""

import json
from base64 import b64decode, b64encode
from http.client import HTTPConnection
from typing import Any

from splitbrain.actors.election import Role
from splitbrain.actors.real.connection import CompareFailed, Connection
from splitbrain.actors.real.etcd import EtcdSettings

ROLES: dict[str, Role] = {"StateLeader": "leader", "StateCandidate": "candidate"}


class EtcdConnection(Connection):
    """Stores each register under its key, as JSON."""

    functions = ("read", "write", "cas")

    def __init__(self, address: str, settings: EtcdSettings, timeout_s: float) -> None:
        self._is_serializable = settings.reads == "serializable"
        self._http = HTTPConnection(address, 2379, timeout=timeout_s)
        self._http.connect()

    def invoke(self, function: str, key: str, value: Any) -> Any:
        key = _encoded(key)
        if function == "read":
            return _value_in(self._post("kv/range", key=key, serializable=self._is_serializable))
        if function == "write":
            self._post("kv/put", key=key, value=_encoded(value))
            return None
        old, new = value
        test = {"target": "VERSION", "version": 0} if old is None else {"target": "VALUE", "value": _encoded(old)}
        put, get = {"request_put": {"key": key, "value": _encoded(new)}}, {"request_range": {"key": key}}
        answer = self._post("kv/txn", compare=[{"key": key, **test}], success=[put], failure=[get])
        if not answer.get("succeeded"):
            raise CompareFailed(_value_in(answer["responses"][0]["response_range"]))
        return new

    def role(self) -> tuple[Role, int]:
        status = self._raft_status()
        return ROLES.get(status["raftState"], "follower"), status["term"]

    def is_ready(self) -> bool:
        self._post("kv/range", key=_encoded("ready"))
        return True

    def close(self) -> None:
        self._http.close()

    def _raft_status(self) -> Any:
        """`maintenance/status` won't do: it can show a new leader with the old term, as if a term had two."""
        self._http.request("GET", "/debug/vars")
        return json.load(self._http.getresponse())["raft.status"]

    def _post(self, path: str, **body: Any) -> Any:
        self._http.request("POST", f"/v3/{path}", json.dumps(body).encode())
        response = self._http.getresponse()
        answer = json.load(response)
        if response.status != 200:
            raise OSError(answer)  # even "leader changed" and "request timed out" may take effect
        return answer


def _encoded(value: Any) -> str:
    return b64encode(json.dumps(value).encode()).decode()


def _value_in(answer: Any) -> Any:
    return json.loads(b64decode(answer["kvs"][0]["value"])) if "kvs" in answer else None
