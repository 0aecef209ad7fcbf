"""Runs of `witness_server.py` in virtual time, with what it has logged."""

from pathlib import Path
from typing import NamedTuple

from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.run.in_memory import InMemoryRun
from splitbrain.experiments.run.trial import plan_of

SERVE = 'exec "$PYTHON" -S "$CLIENT_DIR/witness_server.py"'
CLIENT = f"{Path(__file__).with_name('witness_client.py')}:Client"


def server(**settings):
    return {"server": {"run": SERVE, "client": CLIENT, "clock": "virtual"} | settings}


def experiment(*, nodes=2, **keys):
    workload = {"register": {"clients": 2, "rate": "10/s", "timeout": "300ms"}}
    parts = {} if "services" in keys else {"cluster": {"nodes": nodes}, "system": server()}
    return {"name": "witness", **parts, "workload": workload, "duration": "1s", "check": []} | keys


class Line(NamedTuple):
    time_s: float
    node: str
    words: list[str]


class Witnessed(NamedTuple):
    lines: list[Line]  # a connection's change is a line such as `connection reset n1`
    recording: Recording
    digest: str

    def logged(self, node, word, from_s=-1e9, to_s=1e9):
        """A node's lines that begin with this word."""
        lines = (line for line in self.lines if line.node == node and from_s <= line.time_s < to_s)
        return [line for line in lines if line.words[:1] == [word]]

    def events(self, kind):
        return [observed for observed in self.recording.events if isinstance(observed.event, kind)]


def witness(**keys):
    run, lines = InMemoryRun(plan_of(experiment(**keys)), with_digest=True), []
    name = run.loop.setup.topology.name

    def add(time_ns, node, text):
        lines.append(Line(time_ns / 1e9, name(node), text.split()))

    run.loop.programs.on_log = add
    run.loop.programs.on_connection = lambda at, node, what, peer, _: add(at, node, f"connection {what} {name(peer)}")
    run.run()
    if run.failure is not None:
        raise run.failure
    return Witnessed(lines, run.recording(), run.loop.hexdigest())
