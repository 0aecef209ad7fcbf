# An owner is down for a while. Other servers keep its writes as hints and hand them over when it is back. Without hints it stays
# behind, because this file turns off all other repair.
name: hinted-handoff
description: >-
  Does a crashed replica get the writes that it missed? It does if other servers keep them as hints, with sloppy or
  strict quorums. Without hints or any other repair, the replicas still differ at the end.
cluster: {nodes: 5, latency: lan}
system:
  dynamo: {read_repair: none, anti_entropy: none, timeout: 500ms, probe_every: 300ms, probe_timeout: 100ms, suspicion_periods: 1}
workload:
  siblings: {rate: 80/s, keys: 60, mix: {get: 30%, put: 70%}, timeout: 1s, settle: 14s}
duration: 26s
warm_up: 1s
seed: 1
chaos:
  - {at: 3s, crash: {nodes: random}, for: 6s}
variants:
  sloppy: {system.dynamo.quorum: sloppy}
  strict-with-hints: {system.dynamo.quorum: strict}
  without: {system.dynamo.quorum: strict, system.dynamo.hinted_handoff: false}
check: [writes-kept]
expect:
  - "sloppy: replicas-agree is valid"
  - "strict-with-hints: replicas-agree is valid"
  - "without: replicas-agree is invalid"
  - "sloppy: handoff_keys >= 1"
  - "without: keys_apart >= 1"
