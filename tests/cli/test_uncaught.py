"""A request that was answered with an error is not shown as one without an answer."""

from pathlib import Path

import pytest
from support.command import splitbrain, write
from support.histories.long import lengthened

from splitbrain.experiments.measure.recording.error_replies import Uncaught, errors_replied, uncaught
from splitbrain.experiments.results.opening import find_run
from splitbrain.experiments.results.store import load_recording

CODE = """
from splitbrain.actors.service import Service
from splitbrain.actors.flow import Refused

class Lock(Service):
    def on_acquire(self, key):
        raise Refused("held")

class Api(Service):
    async def on_read(self, key):
        return None

    async def on_write(self, key, value):
        await self.call("lock", "acquire", key)

class Web(Service):
    async def on_read(self, key):
        try:
            await self.call("lock", "acquire", key)
        except Refused:
            return await self.call("api", "read", key)

    async def on_write(self, key, value):
        await self.call("api", "write", key, value)
"""
FILE = """
name: uncaught
services: {web: {use: pay.py:Web}, api: {use: pay.py:Api}, lock: {use: pay.py:Lock}}
workload: {register: {clients: 3, rate: 50/s, mix: {read: 50%, write: 50%}}}
duration: 2s
warm_up: 1s
"""


@pytest.mark.costly
@pytest.mark.parametrize("record", ["events", "history"])
def test_the_function_the_failure_and_the_count_are_named(tmp_path: Path, record: str) -> None:
    (tmp_path / "pay.py").write_text(CODE)
    out = splitbrain("run", write(tmp_path, f"{FILE}record: {record}"), "--full", store=tmp_path).out
    stored = find_run(tmp_path, "@last")
    writes, every = (int(stored.summary.metrics[name]) for name in ("operations[op=write]", "operations"))
    assert f"latencies leave out {writes} of {every} operations: {writes} ended with call-failed\n" in out
    named = {
        "events": [
            "Web.on_write did not catch Failed('call-failed') from api.write",
            "Api.on_write did not catch Refused('held') from lock.acquire",
        ],
        "history": ["Web.on_write did not catch a failed call"],
    }
    lines = [line for line in out.splitlines() if "did not catch" in line]
    assert lines == [f"{text}, {writes} times, and responded with call-failed" for text in named[record]]
    with lengthened(load_recording(stored.path)) as long:
        assert errors_replied(long) == {"call-failed": writes}
        assert uncaught(long) == {Uncaught("web", "write", ()): writes}
