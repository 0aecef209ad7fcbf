"""A run of real servers is judged alike at every level of recording."""

import pytest
from support.requirements import skip_without
from support.witnessed_run import SERVE, experiment, server

import splitbrain
from splitbrain.actors.message import Event
from splitbrain.actors.real import events
from splitbrain.cluster.journal import KEPT


def test_every_level_keeps_the_events_of_real_servers():
    kinds = {kind for kind in vars(events).values() if isinstance(kind, type) and issubclass(kind, Event)}
    assert kinds - KEPT["history"] == {Event}


@pytest.mark.slow
@skip_without("virtual-servers")
def test_the_lowest_level_has_the_same_verdicts_and_gaps(tmp_path):
    system = server(run=f"while sleep 0.2; do touch new; echo sent; done & {SERVE}")
    chaos = [{"when": 'node logs "sent"', "power_loss": {"nodes": "n1"}, "for": "50ms"}]
    document = experiment(system=system, chaos=chaos, duration="1s", matrix={"record": ["history", "events"]})
    lowest, usual = (run.stored.summary for run in splitbrain.run(document, store=tmp_path).runs)
    assert usual.ok
    assert (lowest.verdicts, lowest.untested) == (usual.verdicts, usual.untested)
