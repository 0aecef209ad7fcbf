"""Mutants of the lock service that forget something in a restart or a failover."""

from splitbrain.actors.node import Actor
from splitbrain.actors.services.lock import Lock
from splitbrain.chaos.zoo.fact import Fact


class ForgetsLeases(Lock):
    """Takes all leases for expired when it starts: a lock gets a second holder."""

    def start(self) -> None:
        super().start()
        self.expires_ns = dict.fromkeys(self.grants, self.node.monotonic_ns())


class ForgetsTokens(Lock):
    """Counts tokens from 1 again when it starts: a fence would refuse the holder, and admit an earlier one."""

    def start(self) -> None:
        super().start()
        self.last_token = 0


LOCK: dict[str, type[Actor]] = {"forgets-leases": ForgetsLeases, "forgets-tokens": ForgetsTokens}
LOCK_FACTS = {name: Fact("linearizability", "general knowledge", hunted=False) for name in LOCK}
