"""The fleet's state for one host, across all of its processes."""

import threading
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import ray

from splitbrain.actors.message import NodeId
from splitbrain.cluster.fabric import FabricError
from splitbrain.cluster.ray_fabric.coordination.placement import HostPlacement
from splitbrain.cluster.ray_fabric.hosts.host import HostInfo
from splitbrain.cluster.ray_fabric.offset import Offset
from splitbrain.cluster.ray_fabric.startup.ray_init import last_line


class HostSlot:
    """A host as the coordinator sees it: its nodes, and its current process if it has one."""

    def __init__(self, name: str, place: HostPlacement) -> None:
        self.name = name
        self.place = place
        self.up: set[NodeId] = set()
        self.life = -1  # the incarnation: 0 for its first process
        self.actor: Any = None  # None while it is down
        self.settled: HostInfo | None = None  # location of the current process, or of the last one while it is down
        self.offset = Offset(0, 0)  # of the clock of the process's machine
        self.copied_ns = 0  # by the monotonic clock, when the last chunk of its files came from another machine
        self.lost = False  # it exited unexpectedly and stays down
        self.watch: Any = None  # a Ray call that returns when the process's loop ends
        self.lane = ThreadPoolExecutor(1, thread_name_prefix=name)
        self._calls = 0  # calls made to the current process
        self._lock = threading.Lock()

    @property
    def title(self) -> str:
        """Its name for users, with its machine if that is not the coordinator's."""
        return f"{self.name} on {self.settled.ip}" if self.settled is not None and self.settled.clock else self.name

    def move_in(self, actor: Any, settled: HostInfo) -> None:
        """Make a new process the current one."""
        with self._lock:
            self._calls = 0
            self.actor, self.settled, self.watch = actor, settled, actor.watch.remote()

    def watch_on(self, watch: Any) -> None:
        """Watch the same process again, after a watch failed because Ray had lost the connection."""
        with self._lock:
            if watch is self.watch:
                self.watch = self.actor.watch.remote()

    def move_out(self) -> Any:
        """Detach the current process and return it; None if the host was down."""
        with self._lock:
            process, self.actor, self.watch = self.actor, None, None
        self.up.clear()
        return process

    def call(self, method: str, *arguments: Any) -> Any:
        """Call a method of its process, after all earlier calls. Returns Ray's reference; None if it is down."""
        with self._lock:
            if self.actor is None:
                return None
            self._calls += 1
            return self.actor.act.remote(self._calls - 1, method, arguments)


def exit_reason(watch: Any) -> str | None:
    """Why a watched process has ended; None if Ray has only lost the connection, which the host monitor handles.

    Raises: the FabricError with which its loop ended.
    """
    try:
        ray.get(watch)
    except ray.exceptions.ActorUnavailableError:
        return None
    except ray.exceptions.ActorDiedError as error:  # keep the first sentence; the rest is Ray's guesses
        why = last_line(error).partition(". ")[0].removeprefix("The actor is dead because ")
        return f"{why}; the system's log there may say more"
    except Exception as error:
        if isinstance(cause := getattr(error, "cause", None), FabricError):
            raise cause from None
        return last_line(error)
    return "its loop ended"
