"""The claims of texts on distributed systems, each with the experiments that measure it."""

from typing import NamedTuple


class Claim(NamedTuple):
    """A row of the table. Its figures are in the experiment files, under `claim:`."""

    id: str
    says: str
    experiment: str  # the main experiment
    more: tuple[str, ...] = ()  # further experiments, run with `--full`
    statements: str = ""  # `module:function` here that judges what no metric can; see `traced.py`
    ray_seeds: int = 1  # without `--full`; more only where the claim is about noise between runs


CLAIMS = (
    Claim("C01", "linearizable, serializable and strict serializable are three things", "consistency-models"),
    Claim("C02", "each level of isolation lets some anomalies through", "isolation-levels"),
    Claim("C03", "Raft never has two leaders in a term", "split-brain", ("leader-election", "election-storms")),
    Claim("C04", "a Raft group is for 5 to 7 servers; more of them need many groups", "raft-scaling", ("multi-raft",)),
    Claim("C05", "clocks drift, and last-writer-wins then loses writes", "clock-skew", ("clock-leases",)),
    Claim("C06", "version vectors find concurrent writes, and grow", "conflict-detection", ("clock-metadata",)),
    Claim("C07", "how keys are partitioned decides who is overloaded, and what moves", "partition-keys"),
    Claim("C08", "one celebrity's key saturates its shard while others idle", "hot-partition"),
    Claim("C09", "a log delivers at most once, at least once, or with one effect", "delivery-guarantees"),
    Claim("C10", "a popular page that expires sends a herd", "cache-stampede", ("cache-jitter", "cache-early-refill")),
    Claim("C11", "a limit at each server is no limit for all of them", "rate-limiting"),
    Claim("C12", "read models pay off from some number of reads for a write on", "cqrs-ratio"),
    Claim("C13", "an event store gives back any past state; snapshots bound the replay", "event-sourcing"),
    Claim("C14", "regions that all take writes conflict, and merge or lose them", "active-active"),
    Claim("C15", "what helps a store with more writes than it takes has its price", "write-overload"),
    Claim("C16", "two-phase commit blocks, a saga shows half of its work", "distributed-transactions", ("outbox",)),
    Claim(
        "C17", "a spike of the slowest requests can be traced to its cause", "latency-spike", (), "traced:statements"
    ),
    Claim("C18", "a million requests a second need few servers, if most hit a cache", "million-rps"),
    Claim("C19", "around the world no write takes less than 100 ms", "global-payments", ("global-payments-textbook",)),
    Claim("C20", "a slow consumer is put out of its group, and its work done twice", "consumer-rebalance"),
    Claim("C21", "two buyers get the last item, unless the store prevents it", "flash-sale", ("isolation-strategy",)),
    Claim("C22", "a replica far away is old, or makes each write wait", "cross-region-replication"),
    Claim("C23", "a comparison tells a change from noise", "debug-and-compare", (), "compared:statements", ray_seeds=5),
)
