"""The systems that a file can name under `system:`. To add one, write its file and add a line to SYSTEMS.

The class declares the rest: see `Actor` for its settings, events, clients and names for its leader. `splitbrain
explain` prints the docstring of its file. Read `actors/protocols/gossip.py` first for a protocol, and
`actors/services/database.py` for a service.
"""

from splitbrain.actors.lazy_table import LazyTable
from splitbrain.actors.node import Actor

SYSTEMS: LazyTable[type[Actor]] = LazyTable(
    "splitbrain.actors",
    {
        "accounts": "services.distributed.accounts:Accounts",
        "api": "services.api:Api",
        "balancer": "services.balancer:Balancer",
        "balances": "services.events.balances:Balances",
        "broker": "services.log.broker:Broker",
        "browser": "services.regions.browser:Browser",
        "bully": "protocols.bully:Bully",
        "cache": "services.cache:Cache",
        "carts": "services.regions.carts:Carts",
        "counter": "services.transactions.counter:Counter",
        "database": "services.database:Database",
        "directory": "services.regions.directory:Directory",
        "dynamo": "protocols.dynamo.dynamo:Dynamo",
        "edge": "services.edge:Edge",
        "etcd": "real.etcd:Etcd",
        "event-store": "services.events.event_store:EventStore",
        "forwarder": "services.forwarder:Forwarder",
        "gossip": "protocols.gossip:Gossip",
        "handler": "services.handler:Handler",
        "inbox": "services.distributed.inbox:Inbox",
        "intake": "services.storage.intake:Intake",
        "keeper": "services.log.keeper:Keeper",
        "likes": "services.hot_keys.likes:Likes",
        "ledger": "services.events.ledger:Ledger",
        "limiter": "services.limiter:Limiter",
        "lock": "services.lock:Lock",
        "log-client": "services.log.log_client:LogClient",
        "log-shipping": "services.replicas.log_shipping:LogShipping",
        "monitor": "services.replicas.monitor:Monitor",
        "multi-raft": "protocols.multi_raft.multi_raft:MultiRaft",
        "outbox": "services.distributed.outbox:Outbox",
        "postgres": "real.postgres:Postgres",
        "program": "programs.program:Program",
        "queue": "services.queue:Queue",
        "raft": "protocols.raft.raft:Raft",
        "redis": "real.redis:Redis",
        "registers": "services.registers:Registers",
        "relational": "services.relational:Relational",
        "resolver": "services.regions.resolver:Resolver",
        "row-store": "services.storage.row_store:RowStore",
        "saga": "services.distributed.saga:Saga",
        "sender": "services.log.sender:Sender",
        "server": "real.server:Server",
        "shard": "services.hot_keys.shard:Shard",
        "shop-front": "services.shop_front:ShopFront",
        "site": "services.site:Site",
        "time-server": "services.time_server:TimeServer",
        "transactions": "services.transactions.transactions:Transactions",
        "two-phase-commit": "services.distributed.two_phase_commit:TwoPhaseCommit",
        "typed-replica": "services.regions.typed_replica:TypedReplica",
        "web": "services.web:Web",
        "worker": "services.log.worker:Worker",
    },
)
