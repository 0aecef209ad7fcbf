"""PySyncObj as a baseline for our Raft: three local processes, with writes to a dictionary from within the leader.

A client inside the leader's process is how PySyncObj is meant to be used, and saves it the two hops that our client
makes. It runs with its defaults or with the settings that made it fastest here, and with its journal in a file, which
it does not sync.
"""

import multiprocessing
import socket
import tempfile
import time
from multiprocessing.connection import Connection
from pathlib import Path
from statistics import median
from typing import Any

NODES = 3
WARM_UP_S = 1.0
BEST: dict[str, Any] = {
    "autoTickPeriod": 0.0005,  # 0.05 by default: a single commit waits for ticks
    "appendEntriesPeriod": 0.02,
    "appendEntriesUseBatch": False,  # "improve single request speed", its documentation says
}
BEST_PIPELINED: dict[str, Any] = {**BEST, "appendEntriesUseBatch": True, "appendEntriesBatchSizeBytes": 2**18}


def commit_p50_ms(settings: dict[str, Any], *, seconds: float) -> float:
    """The median latency of a single write at a time, from the call to its callback."""
    return _measure(settings, seconds=seconds, window=1)[1]


def commits_s(settings: dict[str, Any], *, seconds: float, window: int) -> float:
    """Commits per second with `window` writes in flight."""
    return _measure(settings, seconds=seconds, window=window)[0]


def _measure(settings: dict[str, Any], *, seconds: float, window: int) -> tuple[float, float]:
    spawn = multiprocessing.get_context("spawn")
    addresses = [f"127.0.0.1:{port}" for port in _free_ports(NODES)]
    ours, theirs = spawn.Pipe()
    with tempfile.TemporaryDirectory() as folder:
        peers = []
        for number, own_address in enumerate(addresses):
            journal = {"journalFile": str(Path(folder) / str(number))}
            others = [address for address in addresses if address != own_address]
            arguments = (own_address, others, {**settings, **journal}, theirs, (seconds, window))
            peers.append(spawn.Process(target=_node, args=arguments, daemon=True))
        for peer in peers:
            peer.start()
        result: tuple[float, float] = ours.recv() if ours.poll(60 + seconds) else (float("nan"), float("nan"))
        for peer in peers:
            peer.kill()
            peer.join()
    return result


def _free_ports(count: int) -> list[int]:
    sockets = [socket.create_server(("127.0.0.1", 0)) for _ in range(count)]
    ports = [taken.getsockname()[1] for taken in sockets]
    for taken in sockets:
        taken.close()
    return ports


def _node(own: str, others: list[str], settings: dict[str, Any], pipe: Connection, load: tuple[float, int]) -> None:
    """Run one node; the one that is elected drives the load and reports the result."""
    from pysyncobj import SyncObj, SyncObjConf
    from pysyncobj.batteries import ReplDict

    dictionary = ReplDict()
    node = SyncObj(own, others, conf=SyncObjConf(**settings), consumers=[dictionary])
    while not node._isLeader():
        time.sleep(0.05)
    pipe.send(_drive(dictionary, *load))


def _drive(dictionary: Any, seconds: float, window: int) -> tuple[float, float]:
    """Keep `window` writes in flight. Returns (commits per second, median latency in ms)."""
    times_ms: list[float] = []
    begin_s = time.perf_counter() + WARM_UP_S
    end_s = begin_s + seconds

    def write(number: int) -> None:
        sent_s = time.perf_counter()

        def done(_: Any, error: Any) -> None:
            now_s = time.perf_counter()
            if begin_s <= sent_s and now_s < end_s and not error:
                times_ms.append((now_s - sent_s) * 1000)
            if now_s < end_s:
                write(number + 1)

        dictionary.set(number % 1024, number, callback=done)

    for number in range(window):
        write(number)
    time.sleep(max(0.0, end_s - time.perf_counter()) + 0.5)
    return len(times_ms) / seconds, median(times_ms) if times_ms else float("nan")
