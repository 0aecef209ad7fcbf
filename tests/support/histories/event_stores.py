"""Histories of a correct event store, and of correct accounts on one. Each call takes effect at one moment."""

import random
from typing import Any

from support.histories.planted_anomalies import OUTCOMES, History, around, in_order, made

STREAMS = ("a", "b")
Row = tuple[str, int, int, int, str, Any]
"""(stream, version, time, form, kind, data)"""


def page(*rows: Row) -> tuple[tuple[Any, ...], ...]:
    return tuple(zip(*rows, strict=True)) or ((),) * 6


class Store:
    """Reads that name no time may be stale."""

    def __init__(self, seed: int) -> None:
        self.rng = random.Random(seed)
        self.rows: list[Row] = []
        self.outcomes: dict[tuple[str, str], tuple[int, int, str]] = {}  # (stream, name of a request) -> its outcome
        self.history: History = []
        self.now = 1_000

    def record(self, function: str, key: str, value: Any, result: Any, outcome: str = "ok") -> None:
        span, result = around(self.rng, self.now, outcome), result if outcome == "ok" else None
        self.history.append(made(len(self.history), span, function, value, result, key=key, outcome=outcome))

    def of(self, stream: str, until_ns: int | None = None) -> list[Row]:
        return [row for row in self.rows if row[0] == stream and (until_ns is None or row[2] <= until_ns)]

    def append(self) -> None:
        """Copies of a named request may have other events and conditions; the first to be carried out counts."""
        rng, stream = self.rng, self.rng.choice(STREAMS)
        version, name = len(self.of(stream)), rng.choice(("", f"{self.now // 150}.1"))
        expected, outcome = rng.choice((None, version, version, version - 1)), rng.choice(OUTCOMES)
        data = tuple(rng.randrange(6) for _ in range(rng.choice((0, 1, 1, 2, 3))))
        refused = "" if data else rng.choice(("", "too little"))
        value = expected, name, 1, ("put",) * len(data), data, None, refused
        if outcome == "fail" or (outcome == "info" and rng.random() < 0.5):
            self.record("append", stream, value, None, outcome)
        elif (stream, name) in self.outcomes:
            self.record("append", stream, value, (*self.outcomes[stream, name], True), outcome)
        elif expected not in (None, version):
            self.record("append", stream, value, None, "fail")
        else:
            self.rows += [(stream, own, self.now, 1, "put", one) for own, one in enumerate(data, version + 1)]
            result = version + len(data), max((row[2] for row in self.of(stream)), default=0), refused
            self.outcomes |= {(stream, name): result} if name else {}
            self.record("append", stream, value, (*result, False), outcome)

    def read(self) -> None:
        rng, stream = self.rng, self.rng.choice(STREAMS)
        until_ns = rng.choice((None, self.now - rng.randrange(200)))
        rows = self.of(stream, until_ns or self.now - rng.choice((0, 0, 200)))
        since, outcome = rng.randint(0, len(rows)), rng.choice(OUTCOMES)
        events = page(*rows[since : since + rng.randint(1, 5)])
        if rng.random() < 0.5:
            self.record("read", stream, (since, until_ns), events, outcome)
        else:
            snapshot = (since, "state", rows[since - 1][2]) if since else None
            self.record("load", stream, (1, until_ns), (len(rows), snapshot, events), outcome)

    def follow(self) -> None:
        since = self.rng.randint(0, len(self.rows))
        self.record("follow", "", since, page(*self.rows[since : since + self.rng.randint(0, 4)]))


def streams_history(seed: int) -> History:
    """The last operation reads all of the stream a."""
    store = Store(seed)
    for _ in range(60):
        store.now += store.rng.randint(1, 30)
        store.rng.choice((store.append, store.append, store.read, store.follow))()
    store.now += 300
    store.record("read", "a", (0, None), page(*store.of("a")))
    return in_order(store.history)


def ledger_history(seed: int) -> History:
    """A read model lags. The last operation reads the balance of the account a."""
    rng, history = random.Random(seed), []
    states = {account: [(0, 0, 0)] for account in STREAMS}  # (version, cents, time)
    for number in range(60):
        now, account, outcome = 1_000 + 10 * number, rng.choice(STREAMS), rng.choice(OUTCOMES)
        function, known = rng.choice(("move", "move", "move", "balance", "past", "look")), states[account]
        value, result = None, known[-1]
        if function == "move":
            value = rng.choice((-7, -3, 2, 5, 9))
            result = result[0] + 1, result[1] + 100 * value, now
            outcome = "fail" if result[1] < 0 else outcome
            known += [result] if outcome == "ok" or (outcome == "info" and rng.random() < 0.5) else []
        elif function == "past":
            value = rng.randrange(2_000)
            result = *max((one for one in known if one[2] <= now - value), default=known[0]), now - value
        elif function == "look":
            result = rng.choice(known)
        result = result if outcome == "ok" else None
        history.append(made(number, around(rng, now, outcome), function, value, result, key=account, outcome=outcome))
    return in_order([*history, made(99, (2_000, 2_005), "balance", None, states["a"][-1], key="a")])
