"""Detects message storms, which would keep a run in virtual time from ending.

A server may receive `BURST` messages from servers and services at once, `RATE` more each second, and `PER_REQUEST` more
for each request of a client. Beyond that, a storm is proven if most of them repeat earlier ones many times. Other
traffic may be that of a correct program, so it is stopped much later, and without a verdict. Retries that a fault
has held back arrive all at once, so neither they nor the answers to them prove a storm.
"""

from collections import Counter, deque
from typing import NamedTuple

import msgspec

from splitbrain.actors.programs.lines import BODY, ENVELOPE, Line
from splitbrain.actors.settings import SECOND

BURST, RATE, PER_REQUEST = 5_000, 5_000, 100
REPEATS = 25  # copies of one message among the last BURST; retries stay below that
MOST_BURSTS = 20  # of traffic that does not repeat itself
HELD_BACK_NS = SECOND // 2  # a line that took longer was held back, and its receiver catches up for as long
SHOWN_CHARACTERS = 100  # of a body


class Storm(NamedTuple):
    """What a server has received."""

    what: str  # a clause that follows the server's name
    is_proven: bool  # False: a correct program may send as much


class _Received(NamedTuple):
    time_ns: int
    sender: str | None
    text: bytes
    is_backlog: bool


class StormDetector:
    """A token bucket for the messages that one server receives."""

    def __init__(self) -> None:
        self._excess = 0.0  # messages beyond the allowed rate
        self._limit = BURST
        self._recent: deque[_Received] = deque(maxlen=BURST)
        self._caught_up_ns = 0

    def is_catching_up(self, now_ns: int) -> bool:
        """Whether it has just received a line that was held back."""
        return now_ns < self._caught_up_ns

    def count_request(self) -> None:
        """Count a request of a client."""
        self._excess = max(0, self._excess - PER_REQUEST)

    def count(self, now_ns: int, sender: str | None, line: Line) -> Storm | None:
        """Count a line from the server of this name, or from a service if that is None."""
        passed_ns = now_ns - self._recent[-1].time_ns if self._recent else 0
        self._excess = max(0, self._excess - passed_ns * RATE / SECOND) + 1
        if sender is not None and now_ns - line.sent_ns > HELD_BACK_NS:
            self._caught_up_ns = now_ns + HELD_BACK_NS
        self._recent.append(_Received(now_ns, sender, line.text, line.is_catching_up or self.is_catching_up(now_ns)))
        if self._excess < BURST:
            self._limit = BURST
        if self._excess <= self._limit:
            return None
        self._limit += BURST
        storm = self._describe(now_ns)
        return storm if storm.is_proven or self._excess > MOST_BURSTS * BURST else None

    def _describe(self, now_ns: int) -> Storm:
        requests: Counter[tuple[str, str]] = Counter()
        answers: Counter[tuple[str, str]] = Counter()
        for _, sender, line, is_backlog in self._recent:
            envelope = ENVELOPE.decode(line)
            body = BODY.decode(envelope.body)
            content = {key: value for key, value in body.items() if key not in ("msg_id", "in_reply_to")}
            is_request = sender is not None and not body.get("in_reply_to") and not is_backlog
            (requests if is_request else answers)[sender or envelope.src, msgspec.json.encode(content).decode()] += 1
        repeated = sum(copies for copies in requests.values() if copies >= REPEATS)
        is_proven = repeated > max(requests.total() // 2, BURST // 10)
        (sender, text), copies = (requests if is_proven else requests + answers).most_common(1)[0]
        received = f"received {BURST:,} messages within {(now_ns - self._recent[0].time_ns) / 1e6:,.0f} ms"
        example = f"{sender} sent it {text[:SHOWN_CHARACTERS]} {f'{copies:,} times' if copies > 1 else 'once'}"
        if is_proven:
            remedy = "Forward a value only when it is new, and don't answer an answer"
            return Storm(f"is in a message storm, and {received}: {example}. {remedy}", is_proven)
        return Storm(f"{received}, which is too many to go on: {example}. Lower the rate, or batch them", is_proven)
