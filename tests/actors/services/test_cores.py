"""Cores that tasks share, held against the definition of processor sharing in exact fractions."""

from fractions import Fraction

from hypothesis import given
from hypothesis import strategies as st
from support.fabrics.fake_node import FakeNode

from splitbrain.actors.service import Service, ServiceSettings
from splitbrain.actors.services.cores import Cores

tasks = st.lists(st.tuples(st.integers(0, 50_000), st.integers(1, 50_000)), min_size=1, max_size=12)
"""(when it begins, CPU time that it needs), in ns."""


def shared(begun, cores):
    """When each task ends if every moment is shared evenly."""
    left = {place: Fraction(need) for place, (_, need) in enumerate(begun)}
    now, ends = Fraction(0), {}
    while left:
        here = [place for place in left if begun[place][0] <= now]
        later = [begun[place][0] - now for place in left if begun[place][0] > now]
        speed = min(Fraction(1), Fraction(cores, len(here))) if here else Fraction(0)
        step = min([*later, *(left[place] / speed for place in here)])
        now += step
        for place in here:
            left[place] -= step * speed
            if left[place] == 0:
                ends[place] = now
                del left[place]
    return [ends[place] for place in range(len(begun))]


def measured(begun, cores):
    """When each ends on our cores."""
    node, ends = FakeNode(), {}
    service = Service(node, ServiceSettings())
    machine = Cores(service, cores)

    async def task(place, need):
        await machine.work(need)
        ends[place] = node.clock_ns

    for place, (begin_ns, need) in sorted(enumerate(begun), key=lambda one: one[1][0]):
        while node.timers.get("sleep", begin_ns) < begin_ns:
            node.fire(service, "sleep")
        node.clock_ns = begin_ns
        service.spawn(task(place, need))
    while "sleep" in node.timers:
        node.fire(service, "sleep")
    return [ends[place] for place in range(len(begun))]


@given(tasks, st.integers(1, 4))
def test_every_task_gets_its_even_share_of_the_cores(begun, cores):
    found, right = measured(begun, cores), shared(begun, cores)
    rounding_ns = 2 * len(begun) ** 2  # each look is late by less than 2 ns, and makes those that share with it late
    assert all(0 <= one - other <= rounding_ns for one, other in zip(found, right, strict=True))
