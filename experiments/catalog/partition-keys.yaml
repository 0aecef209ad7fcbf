# Claim C07: partitioning keys by first letter overfills one shard and leaves another half empty. Hashing spreads them evenly, but
# a range of keys is then on every shard. A sixth node joins at 10 s. Assigning hash slots by modulo moves most keys, equal blocks
# of hashes move about half, and consistent hashing about a sixth. Each key has one copy, so a shard is a server.
name: partition-keys
description: >-
  How should keys be spread over servers? Splitting them by first letter overfills one server. Hash, modulo and ring
  spread them more evenly, and ring moves the fewest keys when a server joins. No server joins in ring-still.
cluster:
  nodes: 6
  latency: lan
  cpu: {message: 100us, byte: 20ns} # a request through a managed runtime, 50 MB/s for copies and checksums, so that moves have a cost
system:
  dynamo:
    n: 1
    r: 1
    w: 1
    quorum: strict
    partitions: 512
    tokens: 64
    anti_entropy: none
    spares: 1
    join_after: 10s
    ring_delay: 1s
    batch: 16
    transfer_bytes_s: 2000000 # per node that gains keys; a small part of its link, so that other traffic hardly suffers
workload:
  words: {rate: 300/s, keys: 1200, value_bytes: 10000, timeout: 1s, mix: {get: 38%, put: 60%, scan: 2%}}
duration: 22s
warm_up: 1s
seed: 1
variants:
  first-letter: {system.dynamo.partitioner: range, system.dynamo.partitions: 26}
  hash: {system.dynamo.partitioner: hash}
  modulo: {system.dynamo.partitioner: modulo}
  ring: {system.dynamo.partitioner: ring}
  ring-still: {system.dynamo.partitioner: ring, system.dynamo.join_after: 0s} # no join: the baseline for the cost of moving
claim:
  - id: C07
    headline: true
    says: adding a node moves about 1/n of the keys with consistent hashing
    metric: ring.keys_moved_share
    figure: 17%
    within: 50%
    measures: percentage of the keys that moved
    input: a sixth node joins, so 1/n is 17%
  - id: C07
    headline: true
    says: adding a node moves most of the keys with modulo
    metric: modulo.keys_moved_share
    at_least: 50%
    measures: percentage of the keys that moved
  - id: C07
    headline: true
    says: partitioning by first letter overfills one shard
    shown_by: "first-letter: fullest_server >= 150%"
    measures: keys of the fullest shard, relative to the mean
    input: the first letters of the keys are unevenly distributed, like those of words
  - id: C07
    says: hashing spreads the keys evenly
    shown_by: "ring: fullest_server <= 150%"
    measures: keys of the fullest shard, relative to the mean
  - id: C07
    says: with hash partitioning a range query goes to every shard
    metric: ring.scan_shards_mean
    at_least: 5
    measures: mean shards that a scan queries
    input: there are 5 shards, and 6 after the join
expect:
  - "ring: availability >= 99%"
  - "first-letter: fullest_server >= 150%"
  - "first-letter: emptiest_server <= 50%"
  - "ring: fullest_server <= 150%"
  - "hash: fullest_server <= 150%"
  - "modulo: fullest_server <= 150%"
  - "first-letter: scan_shards_mean <= 1.5"
  - "ring: scan_shards_mean >= 5"
  - "modulo.keys_moved >= 3 * ring.keys_moved"
  - "modulo.bytes_moved >= 3 * ring.bytes_moved"
  - "hash.keys_moved >= 2 * ring.keys_moved"
  # With modulo each server fetches about as much as the one that joins, and they overlap: either move can be the longer one.
  - "modulo.rebalancing_ms >= 0.5 * ring.rebalancing_ms"
  - "ring.latency_p99_rebalancing_ms <= 3 * ring-still.latency_p99_ms" # while keys move, against a run without moves
