"""Cures on every fabric: who is asked for five times what it can do serves some, and refuses the others."""

from collections import Counter

import pytest
from support.fabrics.runs import Ended, RunOn
from support.fabrics.scenario import Script
from support.fabrics.shop import services_setup

from splitbrain.actors.history import Return
from splitbrain.actors.service_engine import Worked
from splitbrain.actors.services.overload.service import ProtectedService, ProtectedSettings
from splitbrain.actors.settings import MS, SECOND
from splitbrain.experiments.measure.workloads.calls import Calls


class Slow(ProtectedService):
    """Needs 100 ms for everything."""

    async def on_pay(self, key: str) -> None:
        await self.sleep(100 * MS)

    async def on_browse(self, key: str) -> None:
        await self.sleep(100 * MS)


SETTINGS = ProtectedSettings(workers=1, queue=10, important=("pay",), deadlines=True, codel="requests", order="last-in")
SETUP = services_setup(
    [("slow", 1, Slow, SETTINGS)],
    Calls(clients=60, rate=50, mix={"pay": 0.1, "browse": 0.9}, timeout_ns=SECOND),  # five times what it can do
    duration_ns=4 * SECOND,
)


@pytest.fixture(scope="module")
def ended(run_on: RunOn) -> Ended:
    return run_on(SETUP, Script())


def test_some_are_served_and_the_others_are_refused(ended: Ended) -> None:
    ends = Counter(entry.item.error for entry in ended.of(Return))
    assert ends[None] >= 10
    assert ends["busy: overloaded"] >= 50


def test_nobody_is_served_who_has_given_up(ended: Ended) -> None:
    assert all(entry.item.waited_ns < SECOND for entry in ended.of(Worked))
