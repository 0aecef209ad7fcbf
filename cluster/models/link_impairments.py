"""The rarer impairments of links: drawn delays, jitter, reordering, corruption, bursts of loss, bandwidth, flapping.

Delay, loss and duplication use up a message's 64 random bits. These use a hash of those bits, so no other draw shifts.
"""

from collections.abc import Iterable
from typing import NamedTuple

from splitbrain.cluster.models.distributions import added, draw_ns
from splitbrain.cluster.models.link_rule import LinkRule
from splitbrain.cluster.models.portable_math import mixed

SHARE = 1 << 20


class Passage(NamedTuple):
    """The outcome for one message."""

    dropped: bool
    late_ns: int = 0
    overtaken: bool = False  # later messages may overtake it
    touched: bool = False
    corrupted: bool = False  # one of its bits is flipped in transit
    drawn_ns: int = 0  # a further delay, for which later messages don't wait


class LinkImpairments:
    """The rules on one link, combined, with their state between messages."""

    def __init__(self, rules: Iterable[LinkRule], before: LinkImpairments | None) -> None:
        active = list(rules)
        self.drawn_delay = added(rule.drawn_delay for rule in active if rule.drawn_delay)
        self.jitter_ns = sum(rule.jitter_ns for rule in active)
        self.reorder = round(max(rule.reorder for rule in active) * SHARE)
        self.reorder_ns = max(rule.reorder_ns for rule in active)
        self.corrupt = round(max(rule.corrupt for rule in active) * SHARE)
        self.bytes_s = min((rule.bytes_s for rule in active if rule.bytes_s), default=0.0)
        self.buffer_ns = _buffer_ns(active)
        self.flap_ns = min((rule.flap_ns for rule in active if rule.flap_ns), default=0)
        self.burst_begins, self.burst_ends = _bursts(max(active, key=lambda rule: rule.burst_loss))
        self._bad: bool = before is not None and before._bad  # in a burst
        self._free_ns: int = before._free_ns if before is not None else 0  # when the link has transmitted its backlog

    def judge(self, bits: int, now_ns: int, size_bytes: int) -> Passage:
        """Decide the outcome of one message from its random bits."""
        more = mixed(bits)
        if self._in_burst(more & 0xFFFFF):
            return Passage(dropped=True, touched=True)
        if self.flap_ns and now_ns // self.flap_ns % 2:
            return Passage(dropped=True, touched=True)
        late_ns = self.jitter_ns * (more >> 40) >> 24
        if self.bytes_s:
            if self._free_ns - now_ns > self.buffer_ns:
                return Passage(dropped=True, touched=True)
            late_ns += self._transmit(now_ns, size_bytes)
        again = mixed(more)
        overtaken = again & 0xFFFFF < self.reorder
        if overtaken:
            late_ns += self.reorder_ns * (again >> 40) >> 24
        corrupted = (more >> 20) & 0xFFFFF < self.corrupt
        drawn_ns = draw_ns(self.drawn_delay, mixed(again)) if self.drawn_delay else 0
        touched = late_ns + drawn_ns > 0 or overtaken or corrupted
        return Passage(False, late_ns, overtaken, touched, corrupted, drawn_ns)

    def _in_burst(self, draw: int) -> bool:
        """Whether the link is in a burst. Gilbert's model: a good state passes all messages, a bad one loses all."""
        if self._bad:
            self._bad = draw >= self.burst_ends
        elif self.burst_begins:
            self._bad = draw < self.burst_begins
        return self._bad

    def _transmit(self, now_ns: int, size_bytes: int) -> int:
        """Queue a message on a bandwidth-limited link. Returns its queueing plus transmission time in ns."""
        self._free_ns = max(now_ns, self._free_ns) + int(size_bytes * 1e9 / self.bytes_s)
        return self._free_ns - now_ns


def impairments_of(rules: tuple[LinkRule, ...], before: LinkImpairments | None) -> LinkImpairments | None:
    """Combine a link's rules, keeping the state of `before`; None if no rule has one of these impairments."""
    return LinkImpairments(rules, before) if any(map(impairs, rules)) else None


def impairs(rule: LinkRule) -> bool:
    """Whether a rule has any of the impairments of this module."""
    rates = rule.reorder, rule.corrupt, rule.bytes_s, rule.burst_loss
    return any(rates) or rule.jitter_ns > 0 or rule.flap_ns > 0 or rule.drawn_delay is not None


def _buffer_ns(rules: Iterable[LinkRule]) -> int:
    """The longest possible wait in the buffer of any rule that limits bandwidth."""
    slow = [rule for rule in rules if rule.bytes_s]
    return int(max((rule.buffer_bytes / rule.bytes_s for rule in slow), default=0) * 1e9)


def _bursts(rule: LinkRule) -> tuple[int, int]:
    """The chances per message, out of SHARE, that a burst begins and that it ends, to give the rule's loss rate."""
    if not rule.burst_loss:
        return 0, SHARE
    ends = 1 / max(1.0, rule.burst_length)
    begins = 1.0 if rule.burst_loss >= 1 else min(1.0, ends * rule.burst_loss / (1 - rule.burst_loss))
    return max(1, round(begins * SHARE)), 0 if rule.burst_loss >= 1 else round(ends * SHARE)
