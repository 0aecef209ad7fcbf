"""The servers that lead any group, as groups elect, split and merge."""

import pytest

import splitbrain
from splitbrain.actors.election import RoleChanged
from splitbrain.actors.events.groups import RangeChanged
from splitbrain.experiments.results.harms.causes.conditions import Condition
from splitbrain.experiments.results.harms.causes.leaders import Leaders, changes_of


@pytest.mark.costly
def test_following_each_change_gives_the_leaders_that_one_look_at_all_groups_gives(tmp_path):
    file = {
        "name": "merging",
        "services": {"db": {"nodes": 5, "multi-raft": {"groups": 6, "merge_keys": 100}}},
        "workload": {"register": {"rate": "5/s", "keys": 10}},
        "duration": "8s",
        "chaos": [{"at": "500ms", "for": "1s", "crash": {"nodes": "db1"}}],
        "check": [],
    }
    (run,) = splitbrain.run(file, store=tmp_path, jobs=1).runs
    recording, (part,) = run.recording(), run.stored.plan.services
    changes = list(changes_of(recording))
    assert {RoleChanged, RangeChanged} <= {type(change.event) for change in changes}
    following, counts = Leaders(recording, part, changes), []
    for count, change in enumerate(changes, 1):
        following.take(change)
        fresh = Leaders(recording, part, changes)
        for earlier in changes[:count]:
            fresh.take(earlier)
        leaders = following.under(Condition()).answering
        assert leaders == fresh.under(Condition()).answering
        counts.append(len(leaders))
    assert 0 < counts[-1] < max(counts)
