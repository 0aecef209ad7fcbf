# If a tombstone is collected while a replica still holds the deleted value, the value comes back. With a grace period
# this happens when a replica is away for longer than that. It does not happen if tombstones are collected only after all
# owners confirm them.
name: deletes
description: Deleted values return when a short grace period collects tombstones too early, but not when all owners confirm first.
cluster: {nodes: 5, latency: lan}
system:
  dynamo:
    quorum: strict
    timeout: 500ms
    anti_entropy_every: 500ms
    hint_lifetime: 250ms
    tombstone_grace: 500ms
workload: # a delete removes only the values that its client has seen, so there are few clients and they read often
  siblings: {clients: 4, rate: 300/s, keys: 150, mix: {get: 72%, put: 10%, delete: 18%}, timeout: 1s, settle: 14s}
duration: 26s
warm_up: 1s
seed: 1
chaos:
  - {at: 5s, partition: {isolate: random}, for: 7s} # longer than the grace period
variants:
  keep: {system.dynamo.tombstones: keep}
  grace: {system.dynamo.tombstones: grace}
  confirmed: {system.dynamo.tombstones: confirmed}
expect:
  - "keep: deletes-final is valid"
  - "grace: deletes-final is invalid"
  - "grace: resurrected >= 1"
  - "confirmed: deletes-final is valid"
