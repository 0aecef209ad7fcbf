"""Real etcd, from the PATH."""

from collections.abc import Mapping
from typing import Literal

from splitbrain.actors.real.container import Commands
from splitbrain.actors.real.requirements import Program
from splitbrain.actors.real.server import RealServer, RealSettings
from splitbrain.actors.settings import MS, SECOND, DurationNs


class EtcdSettings(RealSettings, frozen=True, kw_only=True):
    """The timers of etcd, and how its clients read."""

    election_timeout_ns: DurationNs = SECOND  # etcd draws from this up to twice this, in whole heartbeats
    heartbeat_ns: DurationNs = 100 * MS  # how often the leader sends heartbeats
    reads: Literal["linearizable", "serializable"] = "linearizable"  # serializable: from any member's own state
    pre_vote: bool = True  # the default since etcd 3.5


class Etcd(RealServer):
    """A member of an etcd cluster."""

    settings_type = EtcdSettings
    any_server = True  # otherwise clients stay with the first member that answered, however far away it is

    @classmethod
    def commands(cls, settings: EtcdSettings, servers: Mapping[str, str]) -> Commands:
        members = ",".join(f"{name}=http://{address}:2380" for name, address in servers.items())
        start = (
            f"exec etcd --name $NAME --data-dir etcd --initial-cluster {members} "
            "--listen-peer-urls http://$ADDRESS:2380 --initial-advertise-peer-urls http://$ADDRESS:2380 "
            "--listen-client-urls http://$ADDRESS:2379 --advertise-client-urls http://$ADDRESS:2379 "
            f"--election-timeout {settings.election_timeout_ns // MS} "
            f"--heartbeat-interval {settings.heartbeat_ns // MS} --pre-vote={settings.pre_vote}"
        )
        return Commands("", (start,))

    @classmethod
    def programs(cls, settings: EtcdSettings) -> tuple[Program, ...]:
        return (Program(("etcd",), "install it, on Debian and Ubuntu with `apt install etcd-server`"),)

    @classmethod
    def connection(cls, settings: EtcdSettings) -> str:
        return "splitbrain.cluster.processes.clients.etcd:EtcdConnection"

    @classmethod
    def version_command(cls, settings: EtcdSettings) -> str:
        return "etcd --version"
