"""Mistakes planted in the lease with fencing tokens."""

from splitbrain.actors.message import NodeId
from splitbrain.actors.node import Actor
from splitbrain.benchmarks.blind.fenced_lease import Contents, FencedLease, Granted, Release


class CountsFromArrival(FencedLease):
    """A worker counts its lease from the arrival of the grant."""

    def lease_start_ns(self, granted: Granted) -> int:
        return self.node.monotonic_ns()


class ForgetsLeaseAtRestart(FencedLease):
    """The lock service takes the lease for expired when it restarts."""

    def expiry_after_restart_ns(self) -> int:
        return self.node.monotonic_ns()


class SavesFenceOnlyWithWrites(FencedLease):
    """The store's highest token reaches the disk only with the holder's first write."""

    def raise_fence(self, token: int) -> None:
        self.token = token


class ReleasesByName(FencedLease):
    """The lock service checks who releases the lease, but not which lease."""

    def ends_lease(self, worker: NodeId, release: Release) -> bool:
        return worker == self.holder


class RenewsAfterRelease(FencedLease):
    """A worker accepts the renewal of a lease that it has released."""

    def is_outdated(self, granted: Granted) -> bool:
        return granted.token < self.token


class GrantsBeforeSync(FencedLease):
    """The lock service grants a token before it is on its disk."""

    def grant(self, worker: NodeId, granted: Granted) -> None:
        self.node.send_unsaved(worker, granted)


class ReloadsCache(FencedLease):
    """A worker loads its cache from every answer to its fence, also from a second one."""

    def awaits(self, contents: Contents) -> bool:
        return contents.token == self.token


class LoadsEarlierContents(FencedLease):
    """A worker loads its cache from an answer to the fence of an earlier lease."""

    def awaits(self, contents: Contents) -> bool:
        return self.cache is None


MISTAKES: tuple[type[Actor], ...] = (
    CountsFromArrival,
    ForgetsLeaseAtRestart,
    SavesFenceOnlyWithWrites,
    ReleasesByName,
    RenewsAfterRelease,
    GrantsBeforeSync,
    ReloadsCache,
    LoadsEarlierContents,
)
RELEASED_CPU_S: dict[str, float | None] = {
    "CountsFromArrival": None,
    "ForgetsLeaseAtRestart": 2.6,
    "SavesFenceOnlyWithWrites": 30.8,
    "ReleasesByName": None,
    "RenewsAfterRelease": 46.5,
    "GrantsBeforeSync": 9.6,
    "ReloadsCache": None,
}
