"""Processes that work for us end without a word when they are told to, whatever their parent does on a signal."""

import signal
import subprocess
import sys
import threading
from collections.abc import Iterator

import pytest
from support.waiting import PATIENCE_S

from splitbrain.experiments.run.pool import in_pools
from splitbrain.experiments.text.bad_request import BadRequest

pytestmark = pytest.mark.usefixtures("may_fork")


@pytest.fixture
def interruptible() -> Iterator[None]:
    """As commands that run experiments are: a signal raises KeyboardInterrupt."""
    before = {number: signal.signal(number, signal.default_int_handler) for number in (signal.SIGINT, signal.SIGTERM)}
    yield
    for number, handler in before.items():
        signal.signal(number, handler)


def handler_of(number: int) -> int:
    return int(signal.getsignal(number) == signal.default_int_handler)  # type: ignore[comparison-overlap]


def test_a_worker_does_not_take_its_parents_way_with_signals(interruptible: None) -> None:
    """Else Python prints a traceback for each worker that a signal to the whole group ends."""
    assert dict(in_pools(handler_of, [signal.SIGTERM, signal.SIGINT], 1)) == {0: 0, 1: 0}


def test_where_no_thread_can_start_it_is_told_and_nobody_waits(monkeypatch: pytest.MonkeyPatch) -> None:
    def refuse(*_: object) -> None:
        raise RuntimeError("can't start new thread")

    monkeypatch.setattr(threading.Thread, "start", refuse)
    with pytest.raises(BadRequest, match="is memory short"):
        list(in_pools(handler_of, [signal.SIGTERM], 1))


DURING_A_FORK = """
from splitbrain.experiments.run.pool import in_pools
os.register_at_fork(after_in_parent=interrupt)
list(in_pools(abs, [1], 1))
"""
IN_A_FINALIZER = """
from splitbrain.experiments.cli import repeat_lost_interrupt
sys.unraisablehook = repeat_lost_interrupt
weakref.finalize(set(), interrupt)
while True:
    time.sleep(0.01)
"""


@pytest.mark.parametrize("code", [DURING_A_FORK, IN_A_FINALIZER], ids=["fork", "finalizer"])
def test_an_interrupt_is_not_lost_where_python_discards_exceptions(code: str) -> None:
    head = """import os, signal, sys, time, weakref
signal.signal(signal.SIGINT, signal.default_int_handler)
interrupt = lambda: signal.raise_signal(signal.SIGINT)
"""
    done = subprocess.run([sys.executable, "-c", head + code], capture_output=True, timeout=PATIENCE_S, check=False)
    assert done.returncode == -signal.SIGINT, done.stderr


LARGE_MESSAGES = """import itertools, os, signal, sys
from splitbrain.experiments.run.pool import in_pools
signal.signal(number := int(sys.argv[1]), signal.default_int_handler)
def work(item):
    if item[0] == 5:
        os.killpg(0, number)
    return item
list(in_pools(work, zip(itertools.count(), itertools.repeat(bytes(1 << 20))), 2))
"""


@pytest.mark.costly
@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM])
def test_one_signal_to_the_group_ends_a_pool_whose_messages_exceed_a_pipe(number: int) -> None:
    command = [sys.executable, "-c", LARGE_MESSAGES, str(int(number))]
    done = subprocess.run(command, capture_output=True, timeout=PATIENCE_S, check=False, start_new_session=True)
    assert (done.returncode, done.stderr.count(b"Traceback")) == (-signal.SIGINT, 1), done.stderr


FORKING_WORKER = """
def work(_):
    if not os.fork():
        os.close(writing)
        os.read(reading, 1)  # until the program ends
    os._exit(1)
((_, outcome),) = in_pools(work, [0], 1)
assert isinstance(outcome, ProcessDied)
"""
TWO_POOLS = """
def work(is_endless):
    if is_endless:
        os.write(writing, b".")
        time.sleep(3600)
first, second = in_pools(work, [False, True], 2), in_pools(work, [False], 1)
next(first), next(second), os.read(reading, 1)
first.close()
"""


@pytest.mark.costly
@pytest.mark.parametrize("code", [FORKING_WORKER, TWO_POOLS], ids=["death", "interrupt"])
def test_another_fork_hides_neither_a_workers_death_nor_an_interrupt(code: str) -> None:
    head = """import os, time
from splitbrain.experiments.run.pool import ProcessDied, in_pools
reading, writing = os.pipe()
"""
    subprocess.run([sys.executable, "-c", head + code], timeout=PATIENCE_S, check=True)
