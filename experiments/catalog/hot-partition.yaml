# Claim C08. Likes are counted on four shards, each of which can serve 100 requests/s. The load is 200/s, evenly spread at first.
# Then 45% of it goes to one celebrity. These 90/s, plus 28/s for the shard's other keys, overload that shard. Each front server
# detects the hot key by itself, with 20 counters (Space-Saving). A fifth shard is spare, and has no keys until one is moved to it.
name: hot-partition
description: >-
  What helps when one key overloads its shard? For writes, spread the key over shards (salt) or give it its own shard
  (split); for a hotter key, only salt works. For reads, split, cache and coalesce work, but salt does not.
cluster: {density: 5} # on Ray, servers that share a process
services:
  likes: {nodes: 4, likes: {cure: none}}
  shard: {nodes: 5, cpu: {request: 10ms}, shard: {}}
workload: {calls: {rate: 200/s, keys: 1000, mix: {like: 90%, read: 10%}, timeout: 1s}}
duration: 20s
warm_up: 13s # until that shard's queueing delay exceeds the timeout: 6 s on average, and twice that with some seeds
seed: 1
chaos: [{at: 1s, hot_key: {share: 45%}}]
variants:
  none: {}
  salt: {services.likes.likes.cure: salt}
  split: {services.likes.likes.cure: split}
  cache: {services.likes.likes.cure: cache}
  # Too hot for any one server.
  hotter-salt: {services.likes.likes.cure: salt, chaos.0.hot_key.share: 80%}
  hotter-split: {services.likes.likes.cure: split, chaos.0.hot_key.share: 80%}
  # The celebrity's count is mostly read, not written.
  reads: {workload.calls.mix: &reads {like: 10%, read: 90%}}
  reads-salt: {workload.calls.mix: *reads, services.likes.likes.cure: salt}
  reads-split: {workload.calls.mix: *reads, services.likes.likes.cure: split}
  reads-cache: {workload.calls.mix: *reads, services.likes.likes.cure: cache}
  reads-coalesce: {workload.calls.mix: *reads, services.likes.likes.cure: coalesce}
claim:
  - id: C08
    headline: true
    says: one celebrity key saturates its shard
    metric: none.utilisation_max[service=shard]
    at_least: 90%
    measures: CPU use of the busiest shard
    input: the key gets 90 requests/s, the other keys of its shard 28, and a shard can serve 100
  - id: C08
    headline: true
    says: the other shards have little to do meanwhile
    shown_by: "none: utilisation_min[service=shard] <= 40%"
    measures: CPU use of the least busy shard
  - id: C08
    says: salting spreads the load of a hot key
    metric: salt.availability
    at_least: 99%
    measures: percentage of requests answered
    input: 90% of the requests are writes; salting does not help reads
  - id: C08
    says: splitting off a hot key to its own shard ends the overload
    metric: split.availability
    at_least: 99%
    measures: percentage of requests answered
    input: one shard can serve the key alone
expect:
  - "hot_keys_found == 1" # out of 1,000
  - "none: availability <= 85%"
  - "none: utilisation_min[service=shard] <= 40%" # while others idle
  - "salt: utilisation_max[service=shard] <= 90%"
  - "cache: availability <= 85%" # likes must be written
  - "hotter-salt: availability >= 99%"
  - "hotter-split: availability <= 85%" # moved as a whole, the key saturates its new shard
  - "reads: availability <= 85%"
  - "reads-salt: availability <= 85%" # each read asks all shards, so each is as busy as the hot one was
  - "reads-split: availability >= 99%"
  - "reads-cache: availability >= 99%"
  - "reads-coalesce: availability >= 99%"
  # What that costs.
  - "salt.operations[service=shard] >= 1.05 * split.operations[service=shard]" # a read of a salted key asks all shards
  - "reads-cache: old_counts_share >= 1%" # a cached number is a little old
  - "reads-coalesce: old_counts_share <= 1%" # a coalesced read hardly ever is
  - "salt: missing_likes_max <= 0"
  - "split: missing_likes_max <= 0"
