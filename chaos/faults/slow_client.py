"""Slow client: clients pause between an answer and the next operation."""

from splitbrain.actors.load import Load
from splitbrain.actors.settings import DurationNs
from splitbrain.chaos.load_fault import LoadFault
from splitbrain.chaos.words import time_words


class SlowClient(LoadFault, kw_only=True, frozen=True):
    """Make each client process wait for `time` after each operation."""

    time_ns: DurationNs

    def load(self) -> Load:
        return Load(pause_ns=self.time_ns)

    def detail(self) -> str:
        return f"{time_words(self.time_ns)} between operations"
