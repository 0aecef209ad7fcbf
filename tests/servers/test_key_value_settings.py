"""The settings of real etcd and Redis that `validate` refuses. No server starts."""

import pytest

from splitbrain.experiments.define.spec import InvalidFile, load_spec


@pytest.mark.parametrize(
    ("system", "key", "message"),
    [
        ("etcd", "election_timeout: 400ms", "at least 5 heartbeats in it; write 500ms or more"),
        ("etcd", "election_timeout: 60s", "50s at most"),
        ("etcd", "heartbeat: 500us", "whole milliseconds"),
        ("etcd", "voters: 0", "at least 1"),
        ("etcd", "flags: [--snapshot-count 5]", "write --name=value"),
        ("redis", "down_after: 0s", "at least 1ms"),
        ("redis", "min_replicas_max_lag: 1500ms", "whole seconds"),
        ("redis", "quorum: 0", "at least 1"),
        ("redis", "wait: -1", "below 0"),
    ],
)
def test_a_value_that_the_server_would_reject_is_refused(tmp_path, system, key, message):
    file = tmp_path / "file.yaml"
    file.write_text(f"name: a\ncluster: {{nodes: 3}}\nsystem: {{{system}: {{{key}}}}}\nworkload: set\nduration: 5s\n")
    with pytest.raises(InvalidFile) as raised:
        load_spec(file)
    (problem,) = raised.value.problems
    assert problem.path == f"system.{system}.{key.partition(':')[0]}"
    assert message in problem.message
