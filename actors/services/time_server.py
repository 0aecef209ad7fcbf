"""Time servers, which the clocks of `actors/clocks/synced.py` synchronise with."""

from splitbrain.actors.service import Service


class TimeServer(Service):
    """Answers with its wall clock. If that is wrong, so are the clocks that follow it."""

    def on_time(self, _: str) -> tuple[int, int]:
        """Returns: (when the request arrived, when the answer leaves), in ns since 1970."""
        waited_ns = self.node.monotonic_ns() - self.request.came_ns
        return self.node.now_ns() - waited_ns, self.node.now_ns()
