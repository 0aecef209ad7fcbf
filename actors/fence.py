"""The resource's side of a lock with fencing tokens."""

from splitbrain.actors.flow import Refused
from splitbrain.actors.node import Node

FACT = "fence/"  # key -> the highest token


class Fence:
    """Refuses the requests of a lock's earlier holders. A service makes one in `start`: `Fence(self.node)`.

    It keeps each key's highest token on this server's disk, so all requests for a key must go to one server.
    Fencing does not stop the next holder from repeating finished work; that needs an idempotency key.
    """

    def __init__(self, node: Node) -> None:
        self._node = node
        facts = node.load().facts
        self.highest: dict[str, int] = {name[len(FACT) :]: facts[name] for name in facts if name.startswith(FACT)}

    def admit(self, key: str, token: int) -> None:
        """Raise `Refused("stale-token")` if a higher token was admitted for this key. The same token may come again.

        Call it just before the effect, with no `await` between them. Raises TypeError if the token is no integer.
        """
        if type(token) is not int:
            raise TypeError(f"the token for {key!r} is {token!r}; pass the integer that `acquire` has returned")
        if token < self.highest.get(key, token):
            raise Refused("stale-token")
        if token != self.highest.get(key):
            self.highest[key] = token
            self._node.save(**{FACT + key: token})
