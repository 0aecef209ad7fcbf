"""A seed that a hunt has stopped before its end, and whether it was stuck."""

from typing import Literal

import msgspec

from splitbrain.cluster.guard.watchdog import GRACE_S

SLOW_FACTOR = 5  # a seed that takes so many times as long as the slowest run is stuck


class Stopped(msgspec.Struct, frozen=True, kw_only=True):
    """A seed without a result."""

    seed: int
    by: Literal["budget", "interrupt", "memory"]
    took_s: float = 0.0  # 0 if it had not begun
    call: str = ""  # the call of the user's code that had not returned, if any
    call_s: float = 0.0
    is_stuck: bool = False

    def judged(self, slowest_s: float) -> Stopped:
        """With `is_stuck`, given the longest time that a run of the hunt has taken. A system may be slow and right."""
        is_slower = self.took_s > SLOW_FACTOR * slowest_s > 0
        is_stuck = self.by == "memory" or self.call_s > max(GRACE_S, slowest_s) or is_slower
        return msgspec.structs.replace(self, is_stuck=is_stuck)

    def text(self) -> str:
        what = self.call or f"it had not ended after {self.took_s:.0f} s"
        return f"seed {self.seed} {'is stuck' if self.is_stuck else 'was cut off by the budget'}: {what}"
