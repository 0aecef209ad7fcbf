"""An adaptive limit in front of modelled workers: it refuses nothing without an overload, and keeps the wait short."""

import heapq
import random
from statistics import median

import pytest

from splitbrain.actors.request import Command
from splitbrain.actors.service_caller import Asked
from splitbrain.actors.services.overload.concurrency import VegasLimit
from splitbrain.actors.settings import SECOND

QUERY = Asked(9, Command(1, 1, "read", "k", None), 0, 0)
WARM_UP_S, DURATION_S, TIMEOUT_S = 5, 20, 1


def served(rate, draw, *, workers=1000, servers=1, seed=1):
    """Servers with a limit each share one queue of workers. `draw(chance, time)` gives (function, work in s).

    Returns: the number of requests after the warm-up, and the latencies in s of those that were answered in time.
    """
    chance, limits, working = random.Random(seed), [VegasLimit() for _ in range(servers)], [0] * servers
    free_s, ends, now_s, count, latencies_s = [0.0] * workers, [], 0.0, 0, []
    while now_s < DURATION_S:
        now_s += chance.expovariate(rate)
        while ends and ends[0][0] <= now_s:
            end_s, server, well, asked = heapq.heappop(ends)
            limits[server].heard("db", well=well, took_ns=0, now_ns=int(end_s * SECOND))
            limits[server].worked(asked, working[server], int(end_s * SECOND))
            working[server] -= 1
        (function, work_s), server = draw(chance, now_s), chance.randrange(servers)
        asked = Asked(9, Command(1, 1, function, "k", None), int(now_s * SECOND), 0)
        count += now_s > WARM_UP_S
        if limits[server].admits(asked, working[server], 0, asked.came_ns):
            working[server] += 1
            end_s = max(now_s, heapq.heappop(free_s)) + work_s
            heapq.heappush(free_s, end_s)
            well = end_s < now_s + TIMEOUT_S
            heapq.heappush(ends, (min(end_s, now_s + TIMEOUT_S), server, well, asked))
            latencies_s += [end_s - now_s] * (well and now_s > WARM_UP_S)
    return count, latencies_s


MIXES = {
    "hits and misses": lambda chance, _: ("read", chance.choice((0.001, 0.1))),
    "rare misses": lambda chance, _: ("read", 0.2 if chance.random() < 0.02 else 0.002),
    "slow hits": lambda chance, _: ("read", chance.choice((0.04, 0.1))),
    "misses in waves": lambda _, now_s: ("read", 0.1 if now_s % 4 < 1 else 0.001),
    "misses from some time on": lambda chance, now_s: ("read", 0.02 if now_s < 10 else chance.choice((0.02, 0.1))),
    "two functions": lambda chance, _: chance.choice((("read", 0.1), ("write", 0.001))),
    "long requests": lambda chance, _: ("read", chance.choice((0.001, 0.6))),
}


@pytest.mark.sampled(every=7)
@pytest.mark.parametrize("seed", range(3))
@pytest.mark.parametrize("mix", MIXES)
def test_fast_and_slow_requests_are_not_taken_for_a_queue(mix, seed):
    count, latencies_s = served(400, MIXES[mix], seed=seed)
    assert len(latencies_s) >= 0.97 * count


@pytest.mark.parametrize("servers", [1, 4])
@pytest.mark.parametrize("load", [1.5, 4])
@pytest.mark.parametrize("workers", [4, 20])
@pytest.mark.sampled(every=3)
def test_in_an_overload_the_workers_are_busy_and_the_wait_is_short(workers, load, servers):
    capacity = workers / 0.04
    _, latencies_s = served(load * capacity, lambda *_: ("read", 0.04), workers=workers, servers=servers)
    assert len(latencies_s) >= 0.85 * capacity * (DURATION_S - WARM_UP_S)
    assert median(latencies_s) <= 0.1 * servers


def test_an_overload_is_found_among_fast_and_slow_requests_too():
    capacity = 10 / 0.0505
    _, latencies_s = served(2 * capacity, MIXES["hits and misses"], workers=10)
    assert len(latencies_s) >= 0.85 * capacity * (DURATION_S - WARM_UP_S)
    assert max(latencies_s) <= 0.5


@pytest.mark.parametrize(("working", "waiting", "admitted"), [(9, 0, True), (10, 0, False), (4, 6, False)])
def test_who_waits_counts_as_well(working, waiting, admitted):
    assert VegasLimit(10).admits(QUERY, working, waiting, 0) is admitted
