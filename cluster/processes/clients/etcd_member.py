"""The connection inside an etcd server's container: it probes the member, and executes an operator's commands."""

from __future__ import annotations

import os
from contextlib import closing, suppress
from pathlib import Path
from socket import gethostname
from typing import TYPE_CHECKING, Any

from splitbrain.actors.errors import Refused
from splitbrain.actors.real.connection import Connection
from splitbrain.actors.real.etcd_layout import (
    FLAGS_FILE,
    FUNCTIONS,
    MEMBER_FOLDER,
    SCRIPT_FILE,
    cluster_flags,
    peer_url,
)
from splitbrain.cluster.processes.clients.etcd_gateway import EtcdError, Gateway

if TYPE_CHECKING:
    from splitbrain.actors.election import Role
    from splitbrain.actors.real.etcd import EtcdSettings

ROLES: dict[str, Role] = {"StateLeader": "leader", "StateCandidate": "candidate"}
JOIN_TIMEOUT_S = 1.0  # for each member that a joining server queries


class EtcdMember(Connection):
    """The counterpart of `EtcdOperator`. Its working folder is the server's."""

    functions = FUNCTIONS

    def __init__(self, address: str, settings: EtcdSettings, timeout_s: float) -> None:
        if not Path(SCRIPT_FILE).exists():  # a voter would look like a spare server
            raise FileNotFoundError("its folder is not set up yet")
        self._address = address
        self._gateway = Gateway(address, timeout_s)

    def role(self) -> tuple[Role, int] | None:
        """None if it is not a member. `maintenance/status` won't do: it can show a new leader with the old term."""
        if not Path(MEMBER_FOLDER).exists():
            return None
        status = self._gateway.request("GET", "/debug/vars")["raft.status"]
        if not status["term"]:  # a removed member that is stopping, or a new one
            return None
        return ROLES.get(status["raftState"], "follower"), status["term"]

    def is_ready(self) -> bool:
        """A server without data is ready unless the cluster still counts on it, as after a wipe."""
        if Path(MEMBER_FOLDER).exists():
            return bool(_members(self._gateway))
        for name in set(os.environ["SERVERS"].split()) - {gethostname()}:
            with suppress(OSError), closing(Gateway(name, JOIN_TIMEOUT_S)) as gateway:
                if "name" in _listed(gateway).get(peer_url(self._address), {}):
                    return False
        return True

    def invoke(self, function: str, key: str, value: Any) -> None:
        """Execute a command. Raises Refused with the reason if it is not known to be done."""
        methods: dict[str, Any] = {"join": self._join, "transfer": self._transfer, "change_members": self._change}
        try:
            with closing(self._gateway):
                methods[function](value)
        except EtcdError as error:
            raise Refused(str(error)) from error
        except OSError as error:
            raise Refused(f"etcd did not confirm it ({error})") from error

    def close(self) -> None:
        self._gateway.close()

    def _transfer(self, address: str) -> None:
        member = _members(self._gateway).get(peer_url(address))
        if member is None:
            raise Refused("that server is not a member")
        self._gateway.post("maintenance/transfer-leadership", targetID=member["ID"])

    def _change(self, change: tuple[str, str]) -> None:
        """Add and remove members, each given as addresses joined by commas.

        Removals come first, as etcd advises: a new member counts for the quorum before it has started. The leader
        removes itself last, because it then stops.
        """
        coming, leaving = ([peer_url(address) for address in joined.split(",") if address] for joined in change)
        members, own = _members(self._gateway), peer_url(self._address)
        for url in sorted(members.keys() & leaving, key=lambda url: url == own):
            self._gateway.post("cluster/member/remove", ID=members[url]["ID"])
        for url in coming:
            if url not in members:
                self._gateway.post("cluster/member/add", peerURLs=[url])

    def _join(self, others: tuple[str, ...]) -> None:
        """If the cluster lists this server, create its folder, for which its script waits."""
        own = peer_url(self._address)
        if not Path(MEMBER_FOLDER).exists() and (members := _members_with(own, others)):
            from splitbrain.cluster.processes.disk.model import Disk  # imported late: few servers join

            urls = {member.get("name", member["ID"]): url for url, member in members.items() if url != own}
            folder = Path("joining")
            folder.mkdir(exist_ok=True)
            (folder / FLAGS_FILE).write_text(cluster_flags(urls | {gethostname(): own}, "existing"))
            for path in (folder / FLAGS_FILE, folder):
                Disk(Path.cwd()).sync(path)  # not by fsync, so that fsync faults hit only etcd
            folder.rename(MEMBER_FOLDER)


def _members(gateway: Gateway) -> dict[str, Any]:
    """The members by peer URL. The list is the member's own, so a linearizable read first brings it up to date."""
    gateway.post("kv/range", key="AA==")
    return _listed(gateway)


def _listed(gateway: Gateway) -> dict[str, Any]:
    return {member["peerURLs"][0]: member for member in gateway.post("cluster/member/list")["members"]}


def _members_with(url: str, addresses: tuple[str, ...]) -> dict[str, Any]:
    """The first member list of these servers that has `url`; empty if there is none.

    For a member that has never started, the list may be stale, since the cluster may need it for a quorum. One that
    has started was either removed or wiped, and only a current list shows which.
    """
    for address in addresses:
        with suppress(OSError), closing(Gateway(address, JOIN_TIMEOUT_S)) as gateway:
            if url in (members := _listed(gateway)) and ("name" not in members[url] or url in _members(gateway)):
                return members
    return {}
