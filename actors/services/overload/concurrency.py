"""An adaptive limit on concurrency: a service finds out by itself how many requests it can work on at once.

If requests take no longer than the fastest ones, there is room for more. If they take twice as long, half of them must
be waiting inside: for a core, a lock or another service. TCP Vegas keeps this number small, and so does this limit.

Sources: Brakmo and Peterson, "TCP Vegas", 1995; Netflix's library concurrency-limits has taken it over to requests.
"""

from splitbrain.actors.service_caller import Asked
from splitbrain.actors.services.overload.cure import Cure

FEW, MANY = 3, 6  # requests that wait inside


class VegasLimit(Cure):
    """Grows by one when fewer than `FEW` requests wait inside, and shrinks by one when more than `MANY` do."""

    def __init__(self, first: int = 10) -> None:
        self.limit = float(first)
        self.fastest_ns: dict[str, int] = {}  # by function, since their costs differ

    def admits(self, asked: Asked, working: int, waiting: int, now_ns: int) -> bool:
        """See `Cure.admits`."""
        return working + waiting < int(self.limit)

    def worked(self, asked: Asked, working: int, now_ns: int) -> None:
        """See `Cure.worked`."""
        took_ns, function = max(1, now_ns - asked.came_ns), asked.command.function
        fastest_ns = self.fastest_ns[function] = min(took_ns, self.fastest_ns.get(function, took_ns))
        inside = working * (1 - fastest_ns / took_ns)
        if inside > MANY:
            self.limit -= 1 / self.limit  # a limit's worth of requests changes it by one
        elif inside < FEW and 2 * working >= self.limit:  # else the load is too low to test the limit
            self.limit += 1 / self.limit
