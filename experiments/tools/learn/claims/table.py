"""The claims of texts on distributed systems, each with the experiments that measure it."""

from typing import NamedTuple


class Claim(NamedTuple):
    """A row of the table. The values that it claims are in the experiment files, under `claim:`."""

    id: str
    says: str
    experiment: str  # the main experiment
    more: tuple[str, ...] = ()  # further experiments, run with `--full`
    statements: str = ""  # `module:function` in this package that judges what no metric can; see `traced.py`
    ray_seeds: int = 1  # without `--full`; more only where the claim is about noise between runs
    also: tuple[str, ...] = ()  # further experiments that always run, at least in the variants that statements name

    @property
    def experiments(self) -> tuple[str, ...]:
        """All of them, in the order in which they run."""
        return (self.experiment, *self.also, *self.more)


CLAIMS = (
    Claim(
        "C01", "linearizable, serializable and strict serializable are three different guarantees", "consistency-models"
    ),
    Claim("C02", "each weak isolation level allows some anomalies", "isolation-levels"),
    Claim("C03", "Raft never has two leaders in a term", "split-brain", ("leader-election", "election-storms")),
    Claim(
        "C04",
        "a Raft group slows down as it grows; larger clusters need many groups",
        "raft-scaling",
        also=("multi-raft",),
    ),
    Claim("C05", "clocks drift, and last-writer-wins then loses writes", "clock-skew", ("clock-leases",)),
    Claim(
        "C06", "version vectors detect concurrent writes, but grow in size", "conflict-detection", ("clock-metadata",)
    ),
    Claim("C07", "partitioning decides which shards overflow and which keys move", "partition-keys"),
    Claim("C08", "one celebrity's key saturates its shard while the others have little to do", "hot-partition"),
    Claim("C09", "a log delivers at most once, at least once, or effectively once", "delivery-guarantees"),
    Claim(
        "C10",
        "the expiry of a popular page causes a thundering herd",
        "cache-stampede",
        ("cache-jitter", "cache-early-refill"),
    ),
    Claim("C11", "per-server rate limits do not enforce a global limit", "rate-limiting"),
    Claim("C12", "read models pay off above a certain ratio of reads to writes", "cqrs-ratio"),
    Claim("C13", "an event store restores any past state; snapshots bound the replay", "event-sourcing"),
    Claim("C14", "active-active regions must merge conflicting writes or lose them", "active-active"),
    Claim("C15", "write overload has several remedies; write-behind can lose writes", "write-overload"),
    Claim("C16", "two-phase commit blocks; a saga exposes partial results", "distributed-transactions", ("outbox",)),
    Claim("C17", "a spike in tail latency can be traced to its cause", "latency-spike", (), "traced:statements"),
    Claim("C18", "a million requests a second need several balancers, and a cache", "million-rps"),
    Claim(
        "C19",
        "no placement of 3 Raft voters gives the US, Europe and Singapore writes under 100 ms",
        "global-payments",
        also=("global-payments-textbook",),
    ),
    Claim("C20", "a slow consumer is evicted from its group, and its work is done twice", "consumer-rebalance"),
    Claim("C21", "two buyers get the last item, unless the store prevents it", "flash-sale", ("isolation-strategy",)),
    Claim("C22", "a distant replica either lags or delays every write", "cross-region-replication"),
    Claim(
        "C23",
        "a comparison distinguishes a change from noise",
        "debug-and-compare",
        (),
        "compared:statements",
        ray_seeds=5,
    ),
)
