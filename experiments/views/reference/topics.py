"""The topics by which `splitbrain list` groups experiments and systems. Each name is in exactly one topic.

Within a topic, the names that a newcomer should try first come first.
"""

EXPERIMENTS = {
    "Start here": "raft-vs-dynamo split-brain leader-election",
    "Consensus": """raft-under-partition reads-compared election-storms membership-under-chaos raft-scaling multi-raft
        snapshot-catch-up rolling-upgrade disk-faults forced-quorum raft-broken-quorum raft-figure-16 cloudflare-2020
        omni-paxos-scenarios""",
    "Quorums": """quorums quorums-sloppy conflict-detection hinted-handoff anti-entropy deletes dynamo-sets
        sibling-explosion clock-metadata quorums-by-region quorums-linearizable pbs-production""",
    "Membership": "failure-detectors ring-changes partition-keys virtual-nodes ring-dense gossip-dense",
    "Regions": "active-active cross-region-replication replicated-types global-payments global-payments-textbook",
    "Clocks": "clock-skew clock-leases lease-drift",
    "Transactions": "isolation-levels flash-sale distributed-transactions outbox consistency-models isolation-strategy",
    "Messaging": "delivery-guarantees consumer-rebalance event-sourcing cqrs-ratio",
    "Overload": """cache-stampede rate-limiting tipping-point hot-partition overload-cures write-overload cache-jitter
        cache-early-refill hedged-requests million-rps""",
    "Diagnosis": "latency-spike debug-and-compare",
    "Real servers": """real-etcd real-redis-failover real-postgres-failover real-etcd-locks real-postgres-isolation
        real-power-loss real-haproxy real-pgbouncer real-redis-wipe real-cassandra real-hashicorp-raft raft-vs-etcd
        faults-vs-etcd region-faults-vs-etcd dynamo-vs-cassandra log-shipping-vs-postgres transactions-vs-postgres""",
    "Bug hunts": """hunt-raft hunt-dynamo hunt-broker hunt-bully hunt-event-store hunt-events hunt-gossip
        hunt-multi-raft hunt-raft-like-etcd hunt-regions hunt-saga hunt-standbys hunt-transactions hunt-two-phase-commit
        hunt-worker""",
}

SYSTEMS = {
    "Start here": "raft dynamo",
    "Protocols": "multi-raft bully gossip",
    "Databases": "transactions log-shipping database relational registers typed-replica",
    "Coordination": "two-phase-commit saga outbox lock",
    "Messaging": "broker queue event-store",
    "Traffic": "cache balancer edge web api limiter",
    "Real servers": "etcd redis postgres server program",
    "Parts": """accounts balances browser carts counter directory forwarder handler inbox intake keeper ledger likes
        log-client monitor resolver row-store sender shard shop-front site time-server worker""",
}
"""The parts are services that support another system, or play one role in a built-in experiment."""


def topics_of(what: str) -> dict[str, list[str]]:
    """The names in each topic of `experiments` or `systems`."""
    return {topic: names.split() for topic, names in {"experiments": EXPERIMENTS, "systems": SYSTEMS}[what].items()}
