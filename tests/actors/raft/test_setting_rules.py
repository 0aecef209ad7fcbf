"""The limits of Raft's settings, and what follows from them."""

import pytest

from splitbrain.actors.protocols.raft.settings import RaftSettings
from splitbrain.actors.settings import MS, SECOND

ETCD = {"forward": True, "parallel_write": True, "check_quorum": "shortest"}


@pytest.mark.parametrize(
    ("field", "valid", "invalid"),
    [
        ("election_timeout_ns", (1, 1), (0, 1)),
        ("election_timeout_ns", (2, 2), (2, 1)),
        ("heartbeat_ns", 1, 0),
        ("heartbeat_ns", 150 * MS - 1, 150 * MS),
        ("leader_priority", ("n1", "n2"), ("n1", "n1")),
        ("clock_drift", 0, 0.5),
        ("witnesses", 2, 3),
        ("like_etcd", "auto", True),
        *(
            (field, 1, 0)
            for field in ("batch", "in_flight", "in_flight_kb", "chunk", "snapshot_every", "session_entries")
        ),
        *((field, 0, -1) for field in ("trailing", "learners", "witnesses", "promote_lag")),
    ],
)
def test_a_value_beyond_its_limit_is_refused(field, valid, invalid):
    refused = [list(dict(RaftSettings(voters=3, **{field: value}).problems())) for value in (valid, invalid)]
    assert refused == [[], [field]]


@pytest.mark.parametrize(
    ("settings", "fields"),
    [
        ({"voters": 2, "learners": 1, "witnesses": 1, "election_timeout_ns": (100, 105)}, []),
        ({"voters": 4}, ["voters"]),
        ({"learners": 1}, ["learners"]),
        ({"witnesses": 3}, ["witnesses"]),
        ({"election_timeout_ns": (100, 104)}, ["election_timeout_ns"]),
    ],
)
def test_settings_must_fit_three_servers(settings, fields):
    assert [field for field, _ in RaftSettings(**settings).misfits(3)] == fields


@pytest.mark.parametrize(
    "change", [{}, {"forward": False}, {"parallel_write": False}, {"check_quorum": True}, {"like_etcd": False}]
)
def test_the_model_of_etcd_needs_all_of_its_settings(change):
    settings = RaftSettings(**ETCD | change)
    assert settings.is_like_etcd == (not change)


@pytest.mark.parametrize("change", [{}, {"reads": "follower"}, {"staleness_ns": None}])
def test_only_bounded_stale_reads_are_renewed(change):
    assert RaftSettings(**{"reads": "stale", "staleness_ns": SECOND} | change).renews_staleness == (not change)
