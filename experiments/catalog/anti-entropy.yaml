# After a partition the replicas differ, and here only anti-entropy repairs them. Merkle trees find the differing keys
# with a few hashes. Comparing every key finds the same keys, but sends many times as many bytes.
name: anti-entropy
description: >-
  How do replicas agree again after a partition? Without repair (none), replicas keep differing. Comparing every key
  (full) and comparing Merkle trees (merkle) both work, but the trees send far fewer bytes.
cluster: {nodes: 5, latency: lan}
system:
  dynamo: {quorum: strict, read_repair: none, hinted_handoff: false, anti_entropy_every: 500ms, timeout: 500ms}
workload:
  siblings: {rate: 200/s, keys: 1500, mix: {get: 20%, put: 80%}, timeout: 1s, settle: 19s}
duration: 30s
warm_up: 1s
seed: 1
chaos:
  - {at: 8s, partition: {isolate: random}, for: 4s}
variants:
  none: {system.dynamo.anti_entropy: none}
  full: {system.dynamo.anti_entropy: full}
  merkle: {system.dynamo.anti_entropy: merkle}
check: [writes-kept]
expect:
  - "none: replicas-agree is invalid"
  - "none: keys_apart >= 1"
  - "full: replicas-agree is valid"
  - "merkle: replicas-agree is valid"
  - "full.anti_entropy_bytes >= 3 * merkle.anti_entropy_bytes"
  - "merkle: converged_ms <= 10s"
