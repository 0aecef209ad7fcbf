"""Generates histories like those of Jepsen's list-append test, from a strictly serializable store."""

import heapq
import json
import random
from collections.abc import Iterator

CLIENTS = 20
KEYS = 10  # keys in use at a time
APPENDS = 32  # appends to a key before a new key replaces it
LONGEST = 4  # the most micro-operations in a transaction


def lines(count: int, seed: int = 1) -> Iterator[str]:
    """The history as JSON Lines, in order of the moments at which the transactions took effect."""
    rng = random.Random(seed)
    free = [(rng.randrange(1000), client) for client in range(CLIENTS)]
    heapq.heapify(free)
    waiting: list[tuple[int, int, int, int]] = []  # (time of effect, call, return, client)
    lists: dict[int, list[int]] = {key: [] for key in range(KEYS)}
    keys = list(range(KEYS))
    for number in range(count + CLIENTS):
        if number < count:
            call, client = heapq.heappop(free)
            moment = call + rng.randrange(1, 1000)
            end = moment + rng.randrange(1, 1000)
            heapq.heappush(waiting, (moment, call, end, client))
            heapq.heappush(free, (end + rng.randrange(1, 10), client))
        if len(waiting) > CLIENTS or number >= count:
            _, call, end, client = heapq.heappop(waiting)
            value = json.dumps(_transaction(rng, keys, lists))
            yield f'{{"client": {client}, "f": "txn", "value": {value}, "call": {call}, "return": {end}}}\n'


def _transaction(rng: random.Random, keys: list[int], lists: dict[int, list[int]]) -> list[list[object]]:
    """Draw a transaction, apply it to `lists`, and return its micro-operations with their results."""
    steps: list[list[object]] = []
    for _ in range(rng.randint(1, LONGEST)):
        slot = rng.randrange(KEYS)
        key = keys[slot]
        if rng.random() < 0.5:
            steps.append(["r", key, list(lists[key])])
            continue
        lists[key].append(len(lists[key]) + 1)
        steps.append(["append", key, len(lists[key])])
        if len(lists[key]) == APPENDS:
            del lists[key]
            keys[slot] = max(keys) + 1
            lists[keys[slot]] = []
    return steps
