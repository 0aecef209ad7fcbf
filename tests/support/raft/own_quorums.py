"""Subclasses of Raft with their own quorums, as a researcher would write them."""

from splitbrain.nodes import Raft, RaftSettings


class FlexibleSettings(RaftSettings, frozen=True):
    commit: int = 2
    elect: int = 4
    weights: tuple[int, ...] = (1, 1, 1, 1, 1, 1, 1)  # of each server


class Flexible(Raft):
    """A quorum needs a total weight."""

    settings_type = FlexibleSettings

    @classmethod
    def is_commit_quorum(cls, settings, servers, voters):
        return sum(settings.weights[server] for server in servers) >= settings.commit

    @classmethod
    def is_election_quorum(cls, settings, servers, voters):
        return sum(settings.weights[server] for server in servers) >= settings.elect


class Pairs(Raft):
    """Any two voters commit, and all but one elect, however many there are."""

    @classmethod
    def is_commit_quorum(cls, settings, servers, voters):
        return len(servers) >= min(2, len(voters))

    @classmethod
    def is_election_quorum(cls, settings, servers, voters):
        return len(servers) >= max(len(voters) - 1, len(voters) // 2 + 1)


class Grid(Raft):
    """The voters stand in rows of two. A row commits; an election needs a row and a server of each row."""

    @classmethod
    def is_commit_quorum(cls, settings, servers, voters):
        return any(servers.issuperset(row) for row in rows(voters))

    @classmethod
    def is_election_quorum(cls, settings, servers, voters):
        has_each_row = all(servers.intersection(row) for row in rows(voters))
        return has_each_row and cls.is_commit_quorum(settings, servers, voters)


def rows(voters):
    return [voters[start : start + 2] for start in range(0, len(voters), 2)]
