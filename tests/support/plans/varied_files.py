"""A quarter of the catalogue, for laws that only a search tries on all of it."""

from support.search import sized

from splitbrain.experiments.define.spec.catalogue import CATALOG

VARIED = """
    cache-early-refill clock-leases clock-skew distributed-transactions event-sourcing flash-sale hot-partition
    hunt-gossip hunt-raft hunt-raft-like-etcd hunt-regions hunt-standbys hunt-worker isolation-strategy latency-spike
    million-rps outbox rate-limiting real-etcd real-hashicorp-raft real-power-loss region-faults-vs-etcd
    replicated-types ring-changes split-brain write-overload
"""
"""Together they have each system and fault of the catalogue, as `tests/cli/test_catalogue.py` checks."""
ALL_FILES = sorted(CATALOG.glob("*.yaml"))
VARIED_FILES = sized([CATALOG / f"{name}.yaml" for name in VARIED.split()], search=ALL_FILES)
