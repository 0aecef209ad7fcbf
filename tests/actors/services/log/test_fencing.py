"""Producers of one name: the latest one fences all earlier ones for good, and each learns how its commits ended."""

from typing import Any

import pytest
from support.fabrics.scenario import simulate
from support.fabrics.shop import services_setup

from splitbrain.actors.flow import Failed
from splitbrain.actors.service import Service, ServiceSettings
from splitbrain.actors.services.log.broker import Broker
from splitbrain.actors.services.log.consumer import Consumer
from splitbrain.actors.services.log.keeper import Keeper
from splitbrain.actors.services.log.leaders import KeeperSettings
from splitbrain.actors.services.log.producer import Producer
from splitbrain.actors.services.log.settings import BrokerSettings
from splitbrain.actors.settings import MS
from splitbrain.chaos.zoo.keeper import AbortLiftsFence
from splitbrain.experiments.measure.checkers.messages.log import MESSAGES
from splitbrain.experiments.measure.recording.services import by_service
from splitbrain.experiments.measure.workloads.register import Register


class Steps(ServiceSettings, frozen=True):
    steps: str = ""  # such as "a:send b:open a:commit", run one after another by the producers a and b


class Scripted(Service):
    """Runs the steps, and reads the committed records. A record's value is the index of its step."""

    settings_type = Steps

    def start(self) -> None:
        self.errors: list[str | None] = []
        self.seen: list[Any] = []
        self.spawn(self.produce())
        self.spawn(self.consume())

    async def produce(self) -> None:
        producers = {name: Producer(self, "log", name="billing") for name in "abc"}
        for index, step in enumerate(self.settings.steps.split()):
            producer, function = producers[step[0]], step[2:]
            try:
                if function == "send":
                    await producer.send("k", index, partition="abc".index(step[0]) % 2)
                else:
                    await (self.sleep(400 * MS) if function == "wait" else getattr(producer, function)())
                self.errors.append(None)
            except Failed as why:
                self.errors.append(why.error)

    async def consume(self) -> None:
        consumer = Consumer(self, "log", "readers")
        while True:
            self.seen += [record.value for record in await consumer.poll()]

    def on_read(self, _: str) -> None: ...

    def on_write(self, _: str) -> None: ...


def run_steps(steps: str, keeper: type[Keeper] = Keeper) -> Any:
    parts = (
        ("app", 1, Scripted, Steps(steps=steps)),
        ("log", 1, Broker, BrokerSettings(partitions=2, replicas=1, min_in_sync=1)),
        ("keeper", 1, keeper, KeeperSettings(transaction_ns=300 * MS)),
    )
    return simulate(services_setup(parts, Register(clients=1, rate=0.01), duration_ns=900 * MS, drain_ns=0))


@pytest.mark.parametrize("aborts", range(5))
def test_no_number_of_aborts_lets_a_replaced_producer_commit(aborts: int) -> None:
    app = run_steps(f"a:open b:send {'a:abort ' * aborts} a:send a:commit b:abort").actor(0)
    assert app.errors[-3:] == ["fenced", "aborted", None]
    assert app.seen == []


@pytest.mark.parametrize("before", ["a:open", "a:send", "a:send a:commit", "a:send a:wait"])
def test_a_replaced_producer_that_tries_again_stays_fenced_and_harms_nobody(before: str) -> None:
    app = run_steps(f"{before} b:send {'a:send a:abort ' * 3} a:commit b:commit").actor(0)
    index = len(before.split())
    assert app.errors[index:] == [None, *["fenced", None] * 3, "fenced", None]
    assert sorted(app.seen) == [0] * ("commit" in before) + [index]


@pytest.mark.parametrize("late", ["a:send", "a:commit"])
def test_a_producer_goes_on_after_its_transaction_has_expired(late: str) -> None:
    app = run_steps(f"a:send a:wait {late} a:abort a:send a:commit").actor(0)
    assert app.errors == [None, None, "expired", None, None, None]
    assert app.seen == [4]


@pytest.mark.parametrize(("keeper", "seen", "valid"), [(Keeper, [7], True), (AbortLiftsFence, [1, 4, 7], False)])
def test_the_checker_notices_a_record_that_its_producer_has_aborted(keeper, seen: list[int], valid: bool) -> None:
    run = run_steps("a:open b:send a:abort a:abort a:send a:commit b:abort c:send c:commit", keeper)
    verdict = MESSAGES(by_service(run.recording)["log"])
    assert (sorted(run.actor(0).seen), verdict.valid) == (seen, valid)
    assert valid or "whose transaction was aborted" in verdict.reason
