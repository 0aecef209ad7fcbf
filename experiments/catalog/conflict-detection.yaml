# Claim C06, first half: vector clocks detect concurrent writes, and grow with every client that ever wrote. Dotted version vectors
# cap that growth. The same clients make the same concurrent edits, under five ways to handle conflicts.
name: conflict-detection
description: >-
  Which clocks detect concurrent writes? Last-writer-wins (lww) and vectors by server lose writes. Vectors by client
  grow large, or cause false conflicts if pruned. Dotted version vectors (dvv, dvvset) are exact, with fewer entries.
cluster: {nodes: 5, latency: lan}
system:
  # Clock errors are those of a LAN with NTP. Links get slow but lose nothing, and timeouts are far above the delays. An unknown
  # outcome would create a new client, and the aim is to measure how vectors grow with a fixed set of clients.
  dynamo: {quorum: strict, clock_error: 5ms, timeout: 4s}
workload:
  siblings: {clients: 40, keys: 3, mix: {get: 70%, put: 30%}, settle: 4s, timeout: 6s}
duration: 20s
seed: 1
chaos:
  - {at: 0s, slow_client: {time: 260ms}} # think time, so that all clients take part, however fast the store is
  - {at: 5s, delay: {nodes: random, time: 250ms}, for: 2s}
  - {at: 9s, delay: {nodes: random, time: 100ms}, for: 2s}
variants:
  lww: {system.dynamo.conflicts: lww}
  vv-server: {system.dynamo.conflicts: vv-server}
  vv-client: {system.dynamo.conflicts: vv-client}
  vv-pruned: {system.dynamo.conflicts: vv-pruned} # by client, cut to the 10 latest, as Dynamo did
  dvv: {system.dynamo.conflicts: dvv}
  dvvset: {system.dynamo.conflicts: dvvset}
claim:
  - id: C06
    headline: true
    says: a vector clock grows with every client that ever wrote
    metric: vv-client.vector_entries_mean
    figure: 40
    within: 20%
    measures: mean entries of a vector at the end
    input: 40 clients write
  - id: C06
    headline: true
    says: vector clocks detect concurrent writes, so none is lost
    shown_by: "vv-client: writes-kept is valid"
    measures: the history with an entry for each client
  - id: C06
    says: dotted version vectors cap that growth
    metric: dvvset.clock_entries_mean
    at_most: 3
    measures: mean entries of a key's clock at the end
    input: a key has 3 replicas, and each may add an entry
expect:
  - "lww: writes-kept is invalid" # of two concurrent writes one vanishes
  - "vv-server: writes-kept is invalid" # a counter per server can't express that a client had not seen a write
  - "vv-client: writes-kept is valid"
  - "dvv: writes-kept is valid"
  - "dvvset: writes-kept is valid"
  - "vv-client: no-false-siblings is valid"
  - "dvv: no-false-siblings is valid"
  - "dvvset: no-false-siblings is valid"
  - "vv-client.vector_entries_mean >= 3 * dvv.vector_entries_mean" # it holds every client that wrote
  - "dvv: vector_entries_mean <= 10"
  - "dvvset: clock_entries_mean <= 3" # one entry per replica that coordinated a write
  - "vv-pruned: writes-kept is valid"
  - "vv-pruned: vector_entries_mean <= 10"
  - "vv-pruned: false_conflicts >= 1" # pruned entries make ordered writes look concurrent
  - "dvv: false_conflicts <= 0"
