"""What a hunt that finds nothing says of its orders is true."""

import re

import pytest
import yaml
from support.command import splitbrain

import splitbrain as library
from splitbrain.experiments.tools.search.hunt.order_tally import OrderTally, SeedOrders

pytestmark = pytest.mark.costly

PROTOCOL = """\
from dataclasses import dataclass
from functools import wraps

from splitbrain.nodes import MS, Actor, Message, Request, Settings


@dataclass
class Tally:
    pings: int = 0


class Ping(Message, frozen=True):
    pass


class Pong(Message, frozen=True):
    pass


class Lost(Message, frozen=True):
    pass


class PingSettings(Settings, frozen=True):
    loud: bool = False


def passed_on(handler):
    @wraps(handler)
    def wrapper(self, *arguments):
        return handler(self, *arguments)

    return wrapper


class Pinger(Actor):
    settings_type = PingSettings

    def __init__(self, node, settings):
        super().__init__(node, settings)
        self.loud, self.pings = settings.loud, 0

    def start(self):
        self.node.set_timer("tick", 20 * MS)

    def on_tick(self):
        self.node.send(self.node.peers[0], Ping())
        self.node.set_timer("tick", 20 * MS)

    @passed_on
    def on_ping(self, sender, ping):
        self.pings += 1
        if self.loud:
            self.node.send(sender, Pong())  # loud

    @passed_on
    def on_pong(self, sender, pong):
        self.pings -= 1  # pong

    def on_lost(self, sender, lost):
        self.pings = 0  # lost

    def on_never(self):
        self.pings = 1  # never

    def on_request(self, client, request):
        pass

    handlers = {Request: on_request, Ping: on_ping, Pong: on_pong, Lost: on_lost}
    timers = {"tick": on_tick, "never": on_never}
"""
SERVICE = """\
from splitbrain.nodes import MS, Service


class Shop(Service):
    async def on_next(self, key, number):
        await self.sleep(MS)
        if number < 0:
            return "refund"  # refund
        return number

    def on_close(self):
        return None  # close
"""
WORKLOAD = """\
from splitbrain.nodes import Call, Service, Workload


class Lists(Workload, frozen=True):
    functions = ("put",)

    def call(self, rng, unique, seen):
        return Call("put", "k", {VALUE})


class Store(Service):
    def on_put(self, key, value):
        self.puts = getattr(self, "puts", 0) + 1

    def check(self):
        assert getattr(self, "puts", 0) < 2, "two"
"""
SETS = {"set": {"rate": "10/s"}}
PAUSE = [{"at": "10ms", "pause": {"nodes": "random"}, "for": "10ms"}]
FILE = {"name": "mine", "cluster": {"nodes": 2}, "system": {"use": "mine.py:Pinger"}, "duration": "100ms"}
FILE |= {"workload": {"register": {"rate": "100/s"}}, "chaos": PAUSE}


@pytest.fixture(autouse=True)
def _in_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


@pytest.fixture
def write(tmp_path):
    def written(code=PROTOCOL, **keys):
        (tmp_path / "mine.py").write_text(code)
        document = {key: value for key, value in (FILE | keys).items() if value is not None}
        (tmp_path / "mine.yaml").write_text(yaml.safe_dump(document))
        return "mine.yaml"

    return written


def report_of(path, runs=1, orders=2):
    outcome = library.hunt(path, runs=runs, orders=orders, jobs=1)
    assert not outcome.found
    return outcome.orders


def marks_of(unreached, code):
    """The comments at the ends of the unreached lines."""
    lines = (code.splitlines()[int(re.match(r"mine.py:(\d+)", part)[1]) - 1] for part in unreached)
    return [line.rpartition("# ")[2] for line in lines]


def test_it_names_lines_messages_and_timers_that_no_run_reached(write):
    said = splitbrain("hunt", write(), "--runs", 1, "--orders", 3, "--jobs", 1, "--json")
    unreached = said.document["orders"]["unreached"]
    assert marks_of(unreached, PROTOCOL) == ["loud", "pong", "lost", "never"]
    assert [part.partition(": ")[2] for part in unreached] == [
        "in Pinger.on_ping",
        "Pinger.on_pong was never called",
        "no Lost was received",
        "the timer never never fired",
    ]
    shown = splitbrain("hunt", "mine.yaml", "--runs", 1, "--orders", 3, "--jobs", 1).out
    assert all(
        line in shown
        for line in (*unreached, "3 interleavings: 0 found", "an invariant of Pinger", "safe_with_any_timing")
    )


def test_a_second_hunt_sees_the_changed_file(write):
    report_of(write())
    changed = "# A new first line.\n" + PROTOCOL.replace("if self.loud:", "if not self.loud:")
    assert marks_of(report_of(write(changed)).unreached, changed) == ["lost", "never"]


def test_a_run_without_orders_counts_as_reaching_its_lines(write):
    variants = {"quiet": {}, "loud": {"system.with.loud": True, "cluster.transport": "tcp"}}
    report = report_of(write(variants=variants), runs=12, orders=1)
    assert marks_of(report.unreached, PROTOCOL) == ["lost", "never"]
    assert "no interleavings are tried where transport: tcp keeps messages in order" in report.notes


def test_it_says_which_runs_were_not_watched(write):
    splitbrain("hunt", write(), "--runs", 2, "--orders", 0, "--jobs", 1)
    said = splitbrain("hunt", "mine.yaml", "--runs", 3, "--orders", 1, "--jobs", 1, "--resume")
    assert "known only for 1 of the 3 runs" in said.out


def test_it_names_what_a_service_never_did(write):
    services, workload = {"shop": {"use": "mine.py:Shop"}}, {"calls": {"mix": {"next": "100%"}, "rate": "50/s"}}
    report = report_of(write(SERVICE, cluster=None, system=None, services=services, workload=workload))
    assert marks_of(report.unreached, SERVICE) == ["refund", "close"]
    assert not report.states, "it has no attribute that changes"


@pytest.mark.parametrize("value", ["unique", "[unique]", "b'bytes'", "frozenset([unique])", "1 // (unique < 2)"])
@pytest.mark.sampled(every=2)
def test_the_order_of_any_workload_is_a_file(write, value):
    workload = {"use": "mine.py:Lists", "rate": "1/h"}
    code = WORKLOAD.replace("{VALUE}", value)
    path = write(code, cluster={"nodes": 1}, system={"use": "mine.py:Store"}, workload=workload, check=["invariants"])
    outcome = library.hunt(path, until_found=True, runs=20, jobs=1, shrink_runs=5)
    (found,) = outcome.found
    assert (found.steps_before > 0, found.note, outcome.orders.notes) == (True, "", [])
    assert splitbrain("replay", found.file).code == 1


def test_it_says_which_checks_orders_lack(write):
    code = PROTOCOL + "\n    def check(self):\n        assert self.pings >= 0\n"
    notes = report_of(write(code, check=["staleness"], safe_with_any_timing=False)).notes
    assert "interleavings delay messages, so they are not checked by staleness" in notes


def test_orders_do_not_lack_a_check_of_losses(write):
    code = PROTOCOL + "\n    def check(self):\n        assert self.pings >= 0\n"
    notes = report_of(write(code, workload=SETS, check=["set"], safe_with_any_timing=False)).notes
    assert notes == []  # `set` gives the file its final reads


@pytest.mark.parametrize("final", [None, {"wait": "1s"}])
def test_a_timer_in_the_far_future_never_fires(write, final):
    code = PROTOCOL.replace("def start(self):", 'def start(self):\n        self.node.set_timer("never", 10**18)')
    code = code.replace('Ping())\n        self.node.set_timer("tick", 20 * MS)', "Ping())")
    keys = {"workload": SETS, "check": ["set"], "final": final}
    report_of(write(code.replace("self.pings = 1  # never", "raise ValueError"), **keys), orders=4)


@pytest.mark.parametrize(("last_new", "grows"), [(75, False), (76, True)])
def test_states_grow_if_the_last_quarter_of_the_orders_reached_new_ones(last_new, grows):
    tally = OrderTally()
    states = [[min(number, last_new)] for number in range(1, 101)]
    tally.take(SeedOrders(count=100, states=states, shows_states=True))
    report = tally.report(1)
    assert report.states_grow is grows
    assert {(10, 10), (50, 50), (100, last_new)} <= set(report.states)
