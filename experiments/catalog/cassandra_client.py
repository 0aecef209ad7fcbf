"""The client of real-cassandra, on Apache's cassandra-driver. As a script, it creates the table."""

import json
import os
import threading
import time
from collections import defaultdict
from functools import lru_cache
from typing import Any

from splitbrain.servers import Busy, Connection, NotHere

try:
    from cassandra import ConsistencyLevel, InvalidRequest, OperationTimedOut, Unavailable
    from cassandra.cluster import EXEC_PROFILE_DEFAULT, Cluster, ExecutionProfile, NoHostAvailable, Session
    from cassandra.policies import FallthroughRetryPolicy, WhiteListRoundRobinPolicy
    from cassandra.query import SimpleStatement
except ModuleNotFoundError as missing:
    raise ModuleNotFoundError(f"{missing}; install it with: pip install cassandra-driver") from missing

READ = "SELECT value FROM store.registers WHERE key = %s"
WRITE = "INSERT INTO store.registers (key, value) VALUES (%s, %s) USING TIMESTAMP %s"

# As in an application, all threads share the driver's session with a server.
sessions: dict[str, Session] = {}
connecting: defaultdict[str, threading.Lock] = defaultdict(threading.Lock)


def session_at(address: str, timeout_s: float) -> Session:
    """A session that sends each request once, and only to this server. Raises NoHostAvailable or TimeoutError."""
    if not connecting[address].acquire(timeout=timeout_s):
        raise TimeoutError
    try:
        if address in sessions and not any(pool["open_count"] for pool in sessions[address].get_pool_state().values()):
            sessions.pop(address).cluster.shutdown()
        if address not in sessions:
            pinned = ExecutionProfile(WhiteListRoundRobinPolicy([address]), FallthroughRetryPolicy())
            sessions[address] = Cluster(
                [address],
                execution_profiles={EXEC_PROFILE_DEFAULT: pinned},
                protocol_version=4,
                connect_timeout=timeout_s,
                control_connection_timeout=timeout_s,
                idle_heartbeat_interval=0,
                schema_metadata_enabled=False,
                token_metadata_enabled=False,
            ).connect()
        return sessions[address]
    finally:
        connecting[address].release()


def level_of(variable: str) -> int:
    """The consistency level that a variable names, such as LOCAL_QUORUM or local-quorum."""
    name = os.environ[variable].upper().replace("-", "_")
    if name not in ConsistencyLevel.name_to_value:  # this type of exception stops the run
        raise NotImplementedError(f"{variable} must be one of {', '.join(ConsistencyLevel.name_to_value)}")
    return int(ConsistencyLevel.name_to_value[name])


@lru_cache(maxsize=100_000)
def timestamp_us(key: str, value: str) -> int:
    """The time of a write's first attempt. A workload's `retry` keeps it, as a driver's retries do."""
    return time.time_ns() // 1000


class Client(Connection):
    """Reads and writes rows of one table, at the levels in the variables READ_LEVEL and WRITE_LEVEL."""

    functions = ("read", "write")

    def __init__(self, address: str, settings: Any, timeout_s: float) -> None:
        self.level_by_function = {"read": level_of("READ_LEVEL"), "write": level_of("WRITE_LEVEL")}
        self.address, self.timeout_s = address, timeout_s
        session_at(address, timeout_s)

    def invoke(self, function: str, key: str, value: Any) -> Any:
        if function == "write":
            text = json.dumps(value)
            self.execute(WRITE, self.level_by_function[function], key, text, timestamp_us(key, text))
            return value
        row = self.execute(READ, self.level_by_function[function], key).one()
        return row and json.loads(row.value)

    def execute(self, query: str, level: int, *values: Any) -> Any:
        try:
            session = session_at(self.address, self.timeout_s)
        except (NoHostAvailable, TimeoutError) as error:
            raise NotHere from error
        try:
            return session.execute(SimpleStatement(query, consistency_level=level), values, timeout=self.timeout_s)
        except Unavailable as error:
            raise Busy("unavailable") from error
        except OperationTimedOut as error:
            raise TimeoutError from error

    def is_ready(self) -> bool:
        """Whether the table exists, and the server reaches every replica of it."""
        try:
            self.execute("SELECT key FROM store.registers WHERE key = 'ready'", ConsistencyLevel.ONE)
            self.execute("SELECT key FROM store.probes", ConsistencyLevel.ALL)
        except Busy, InvalidRequest:
            return False
        return True


def create_tables() -> None:
    """Create the keyspace with REPLICAS replicas in each data centre, once this server knows all others."""
    session = session_at(os.environ["ADDRESS"], 30)
    if len(session.execute("SELECT peer FROM system.peers").all()) + 1 < len(os.environ["SERVERS"].split()):
        raise SystemExit("some servers have not joined yet")
    replication = {"class": "NetworkTopologyStrategy", "replication_factor": int(os.environ["REPLICAS"])}
    session.execute("CREATE KEYSPACE IF NOT EXISTS store WITH replication = %s", [replication])
    session.execute("CREATE TABLE IF NOT EXISTS store.registers (key text PRIMARY KEY, value text)")
    session.execute("CREATE TABLE IF NOT EXISTS store.probes (key text PRIMARY KEY)")


if __name__ == "__main__":
    create_tables()
