"""Services do the same with their compiled handlers and without, whatever their functions do and whatever fails."""

from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from msgspec.structs import replace
from support.fabrics.compiled_parts import needs_compiled
from support.fabrics.scenario import Script, simulate
from support.fabrics.shop import Part, services_setup

from splitbrain.actors.flow import Busy, Failed, Refused
from splitbrain.actors.service import Service, ServiceSettings
from splitbrain.actors.settings import MS, SECOND
from splitbrain.actors.workload import Retry
from splitbrain.cluster.models.link_rule import LinkRule
from splitbrain.cluster.models.node_impairments import NodeImpairments
from splitbrain.cluster.sim.fast_loop import FastLoop
from splitbrain.experiments.measure.workloads.calls import Calls

pytestmark = needs_compiled


class PythonLoop(FastLoop):
    """The fast loop with nothing compiled."""

    quick_steps = None


class Front(Service):
    """Calls the service behind it in every way there is."""

    def start(self) -> None:
        self.gate, self.asked = self.promise(), 0

    async def on_relay(self, key: str) -> Any:
        return await self.call("back", "echo", key, [1, (2, "x")])

    async def on_ways(self, key: str) -> Any:
        self.asked += 1
        calls = [self.call("back", name, key) for name in ("slow", "count", "moody")]
        aside = self.spawn(self.aside(key))
        found = await self.first([calls[0], calls[1], self.sleep(2 * MS)])
        try:
            return found, await calls[2], await aside
        except Refused as why:
            raise Busy(why.error, self.asked) from None

    async def aside(self, key: str) -> Any:
        self.call("back", "count", key, timeout_ns=MS)  # nobody waits for this one, and it may end too late
        await self.call("back", "count", key, to=self.node.services["back"][0])
        return self.request.name

    async def on_wait(self, key: str) -> int:
        self.asked += 1
        await self.gate
        return self.asked

    def on_open(self, key: str, value: Any) -> int:
        self.gate.end(value)
        self.gate = self.promise()
        self.spawn(self.aside(key))
        return self.asked


class Back(Service):
    """Fails now and then."""

    def start(self) -> None:
        self.counts: dict[str, int] = {}

    def on_echo(self, key: str, value: Any) -> Any:
        return [key, value]

    def on_count(self, key: str) -> int:
        self.counts[key] = self.counts.get(key, 0) + 1
        self.node.save(counts=dict(self.counts))
        return self.counts[key]

    async def on_slow(self, key: str) -> None:
        await self.sleep(3 * MS)

    def on_moody(self, key: str) -> str:
        mood = self.node.random("mood").random()
        if mood < 0.2:
            raise Refused("not now", 7)
        if mood < 0.3:
            raise Failed("broken")
        return key


SETTINGS = st.builds(
    ServiceSettings,
    timeout_ns=st.sampled_from([4 * MS, 100 * MS]),
    retry=st.sampled_from([Retry(), Retry(attempts=3, after_ns=2 * MS)]),
    connections=st.sampled_from([None, None, 3]),
    workers=st.sampled_from([None, None, 4]),
)


def digest(kind: type[FastLoop], front: ServiceSettings, back: ServiceSettings, seed: int) -> str:
    """Of a run in which servers crash, messages are doubled, and a clock is fast for a while."""
    parts: list[Part] = [("front", 2, Front, front), ("back", 2, Back, back)]
    load = Calls(clients=20, rate=900, mix={"relay": 0.3, "ways": 0.4, "wait": 0.2, "open": 0.1}, timeout_ns=SECOND)
    setup = replace(services_setup(parts, load, duration_ns=300 * MS, drain_ns=SECOND), seed=seed)
    cures: list[Any] = []
    everyone = tuple(range(len(setup.actors)))
    lines = [
        (60 * MS, lambda c: cures.append(c.crash((2,)))),
        (80 * MS, lambda _: cures.pop()()),
        (120 * MS, lambda c: cures.append(c.impair((0,), NodeImpairments(clock_ppm=70_000)))),
        (200 * MS, lambda _: cures.pop()()),
        (210 * MS, lambda c: c.lay((LinkRule(sources=everyone, targets=everyone, duplicate=0.5),))),
        (240 * MS, lambda c: cures.append(c.crash((1,)))),
        (241 * MS, lambda _: cures.pop()()),
    ]
    return simulate(setup, Script(lines), loop_kind=kind, with_digest=True).digest


@settings(max_examples=30, deadline=None)
@given(SETTINGS, SETTINGS, st.integers(0, 99))
def test_a_run_has_one_digest_with_compiled_handlers_and_without(front, back, seed):
    assert digest(FastLoop, front, back, seed) == digest(PythonLoop, front, back, seed)


class Clumsy(Service):
    """Makes a mistake behind an answer."""

    async def on_relay(self, key: str) -> Any:
        await self.call("back", "echo", key)
        return {key}


def test_a_mistake_is_told_with_compiled_handlers_too():
    assert Clumsy.quick
    parts: list[Part] = [("front", 1, Clumsy, ServiceSettings()), ("back", 1, Back, ServiceSettings())]
    with pytest.raises(TypeError, match="a set can't be sent"):
        simulate(services_setup(parts, Calls(clients=1, mix={"relay": 1.0})), loop_kind=FastLoop)
