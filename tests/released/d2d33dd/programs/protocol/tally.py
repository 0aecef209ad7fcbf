from splitbrain.actors.service import Service
from splitbrain.actors.workload import Call, Workload


class Tally(Service):
    """Counts requests."""

    def start(self):
        self.count = 0

    def on_count(self, key):
        self.count += 1
        return self.count

    def check(self):
        assert self.count >= 0, "the count is not negative"


class Counting(Workload, frozen=True):
    """Counts under one key."""

    functions = ("count",)

    def call(self, rng, unique, seen):
        return Call("count", "visits", None)
