"""A CPU model in which running tasks share the cores evenly: two tasks on one core take twice as long each."""

from heapq import heappop, heappush

from splitbrain.actors.flow import Promise
from splitbrain.actors.load import SATURATED_NS, Saturated
from splitbrain.actors.service import Service


class Cores:
    """A machine's cores, shared by time slices (in queueing theory: processor sharing).

    Tasks never queue, but each gets slower the more there are. `given_ns` is the CPU time that a task would have got if
    it had run from the start; a task is done when that has grown by the time that it needs.
    """

    def __init__(self, service: Service, cores: int) -> None:
        self.service = service
        self.cores = cores
        self.running: list[tuple[float, int, Promise]] = []  # a heap, by the `given_ns` at which each is done
        self.begun = 0
        self.given_ns = 0.0
        self.since_ns = service.node.monotonic_ns()  # when `given_ns` was last updated
        self.next_look_ns = 0
        self.shared_ns = 0  # how long there have been more tasks than cores, since the last `Saturated`

    async def work(self, cpu_ns: int) -> None:
        """Return once a task that needs `cpu_ns` of CPU time has finished."""
        self.catch_up()
        done = self.service.promise("cpu")
        self.begun += 1
        heappush(self.running, (self.given_ns + cpu_ns, self.begun, done))
        self.plan()
        await done

    @property
    def speed(self) -> float:
        """The share of a core that each task gets."""
        return min(1.0, self.cores / len(self.running)) if self.running else 0.0

    def catch_up(self) -> None:
        """Add the CPU time since the last update to `given_ns`."""
        now_ns = self.service.node.monotonic_ns()
        self.given_ns += (now_ns - self.since_ns) * self.speed
        self.shared_ns = self.shared_ns + now_ns - self.since_ns if len(self.running) > self.cores else 0
        self.since_ns = now_ns
        if self.shared_ns >= SATURATED_NS:
            self.service.node.emit(Saturated(self.shared_ns))
            self.shared_ns = 0

    def plan(self) -> None:
        """Schedule a check for when the next task is done, assuming that no more begin until then."""
        if not self.running:
            return
        left_ns = max(0.0, self.running[0][0] - self.given_ns)
        due_ns = self.since_ns + int(left_ns / self.speed) + 1
        if not self.since_ns < self.next_look_ns <= due_ns:
            self.next_look_ns = due_ns
            self.service.spawn(self.look_at(due_ns))

    async def look_at(self, due_ns: int) -> None:
        """Sleep until `due_ns`, finish the tasks that are done, and schedule the next check."""
        await self.service.sleep(due_ns - self.since_ns)
        self.catch_up()
        while self.running and self.running[0][0] <= self.given_ns:
            heappop(self.running)[2].end()
        self.plan()


def problems_of(cores: int) -> list[tuple[str, str]]:
    """The errors of a setting `cores`, for `Settings.problems`."""
    return [] if cores >= 1 else [("cores", "it needs at least one core")]
