"""Flows: what runs when, held against asyncio, which keeps the same order; failures, and the end at a crash."""

import asyncio
import gc
from collections.abc import Sequence
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from splitbrain.actors.flow import Busy, Failed, Flows, Promise, Refused, failure, first_of

PROMISES, FLOWS = 4, 4

steps = st.one_of(
    st.tuples(st.just("await"), st.integers(0, PROMISES - 1)),
    st.tuples(st.just("end"), st.integers(0, PROMISES - 1)),
    st.tuples(st.just("spawn"), st.integers(1, FLOWS - 1)),
    st.tuples(st.just("join"), st.integers(1, FLOWS - 1)),
)
programs = st.lists(st.lists(steps, max_size=5), min_size=FLOWS, max_size=FLOWS)


async def script(world: Any, number: int, log: list[tuple[int, int]]) -> None:
    """A flow of a program: it awaits and ends promises, spawns later flows and awaits these."""
    for place, (what, which) in enumerate(world.program[number]):
        if what == "await":
            await world.promises[which]
        elif what == "end":
            world.end(which)
        elif which > number and what == "spawn" and which not in world.spawned:
            world.spawned[which] = world.spawn(script(world, which, log))
        elif which > number and what == "join" and which in world.spawned:
            await world.spawned[which]
        log.append((number, place))


class Ours:
    """The program on our flows."""

    def __init__(self, program: Any) -> None:
        self.program, self.spawned = program, {}
        self.flows = Flows(lambda _: None)
        self.promises = [Promise(self.flows) for _ in range(PROMISES)]

    def end(self, which: int) -> None:
        self.promises[which].end()

    def spawn(self, one: Any) -> Promise:
        return self.flows.begin(one, None)


class Theirs:
    """The same on asyncio."""

    def __init__(self, program: Any) -> None:
        self.program, self.spawned = program, {}
        self.promises = [asyncio.get_running_loop().create_future() for _ in range(PROMISES)]

    def end(self, which: int) -> None:
        if not self.promises[which].done():
            self.promises[which].set_result(None)

    def spawn(self, one: Any) -> asyncio.Task[None]:
        return asyncio.get_running_loop().create_task(one)


@given(programs)
def test_flows_go_on_in_the_order_of_asyncio(program):
    ours: list[tuple[int, int]] = []
    world = Ours(program)
    world.spawn(script(world, 0, ours))
    world.flows.close()

    async def run() -> list[tuple[int, int]]:
        theirs: list[tuple[int, int]] = []
        there = Theirs(program)
        tasks = [there.spawn(script(there, 0, theirs))]
        for _ in range(200):
            await asyncio.sleep(0)
        for task in (*tasks, *there.spawned.values()):
            task.cancel()
        return theirs

    assert ours == asyncio.run(run())


def run_alone(one: Any) -> Any:
    """What a flow comes to that needs nothing from outside."""
    return Flows(lambda _: None).begin(one, None)


@given(st.lists(st.booleans(), min_size=1, max_size=5), st.data())
def test_the_first_that_ends_well_wins_else_the_last_failure(well, data):
    """Whatever was over before it was asked for."""
    flows = Flows(lambda _: None)
    promises = [Promise(flows) for _ in well]
    order = data.draw(st.permutations(range(len(well))))
    before = data.draw(st.integers(0, len(well)))
    first = None
    for count, place in enumerate(order):
        if count == before:
            first = first_of(flows, promises)
        promises[place].end(place, None if well[place] else Failed(str(place)))
    first = first_of(flows, promises) if first is None else first
    good = [place for place in order if well[place]]
    early = [place for place in good if place in order[:before]]
    assert first.done
    if good:
        assert (first.why, first.value) == (None, min(early) if early else good[0])
    else:
        assert first.why.error == str(order[-1] if before < len(well) else len(well) - 1)
    assert not any(promise.waiting for promise in promises), "nobody is left behind"


def test_one_failure_is_raised_in_each_flow_that_awaits_it():
    flows = Flows(lambda _: None)
    promise = Promise(flows)

    async def wait() -> str:
        try:
            return await promise
        except Refused as why:
            return why.error

    waiting = [flows.begin(wait(), None) for _ in range(3)]
    promise.end(why=Refused("sold out"))
    assert [flow.value for flow in (*waiting, flows.begin(wait(), None))] == ["sold out"] * 4


@pytest.mark.parametrize(
    ("error", "kind", "word"),
    [
        ("refused: sold out", Refused, "sold out"),
        ("busy: overloaded", Busy, "overloaded"),
        ("failed: broken", Failed, "broken"),
        ("compare-failed", Refused, "compare-failed"),
        ("unavailable", Busy, "unavailable"),
        ("timed-out", Failed, "timed-out"),
        ("call-failed", Failed, "call-failed"),
    ],
)
def test_an_answers_error_is_raised_as_what_it_means(error, kind, word):
    raised = failure(error, 7)
    assert (type(raised), raised.error, raised.value) == (kind, word, 7)
    assert raised.answer == "call-failed", "if nobody catches it"


@given(st.text(), st.sampled_from([Failed, Refused, Busy]))
def test_a_services_own_word_arrives_as_it_was_raised(word, kind):
    """Whatever it is, rows of the table of errors and colons included."""
    arrived = failure(kind(word).answer, None)
    assert (type(arrived), arrived.error) == (kind, word)


def test_a_promise_is_no_value():
    with pytest.raises(TypeError, match="await it"):
        bool(Promise(Flows(lambda _: None)))


def test_only_what_a_service_gives_can_be_awaited():
    async def sleepy() -> None:
        await asyncio.sleep(0)

    with pytest.raises(TypeError, match="can't await a NoneType"):
        run_alone(sleepy())


def test_at_a_crash_flows_end_in_order_and_wake_nobody():
    flows = Flows(lambda _: None)
    promise, log = Promise(flows), []

    async def tidy(name: str, then: Sequence[Promise] = ()) -> None:
        try:
            await promise
            log.append(f"{name} woken")
        finally:
            log.append(name)
            promise.end()
            for one in then:
                await one

    for name in "abc":
        flows.begin(tidy(name, [Promise(flows)]), None)
    flows.close()
    assert log == ["a", "b", "c"]
    assert not flows.alive


def test_the_first_of_several_may_hear_of_one_end_twice():
    flows = Flows(lambda _: None)
    promise = Promise(flows)
    first = first_of(flows, [first_of(flows, [promise]), promise])
    promise.end(3)
    assert first.value == 3


def test_who_is_woken_waits_until_all_have_heard():
    """The first flow that goes on ends what the second one waits for as well."""
    flows, log = Flows(lambda _: None), []
    one, other = Promise(flows), Promise(flows)

    async def end_the_other() -> None:
        log.append(await first_of(flows, [one]))
        other.end(2)

    async def wait() -> None:
        log.append(await first_of(flows, [one, other]))

    flows.begin(end_the_other(), None)
    flows.begin(wait(), None)
    one.end(1)
    assert log == [1, 1]


def test_what_is_spawned_at_a_crash_never_begins():
    flows, log = Flows(lambda _: None), []

    async def begin() -> None:
        log.append("begun")

    async def tidy() -> None:
        try:
            await Promise(flows)
        finally:
            flows.begin(begin(), None)

    for _ in range(2):
        flows.begin(tidy(), None)
    flows.close()
    assert (log, flows.alive) == ([], {})


@pytest.mark.costly
@pytest.mark.parametrize("caught", [False, True])
def test_a_failed_call_leaves_nothing_to_the_garbage_collector(caught):
    flows = Flows(lambda _: None)

    async def serve(call: Promise) -> None:
        try:
            await call
        except Failed as why:
            if caught:
                raise Busy("no limiter") from why
            raise

    def fail() -> None:
        flows.begin(serve(call := Promise(flows)), None)
        call.end(None, Failed("timed-out"))

    while gc.collect():  # finalizers in the garbage of earlier tests may free more
        pass
    fail()
    assert gc.collect() == 0
