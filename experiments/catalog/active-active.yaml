# Claim C14. Users in three regions fill the same carts. Each uses the nearest region, which replicates to the others later. Two
# changes to a cart within one network trip are concurrent, and the store's conflict handling decides which items survive. Meanwhile
# the store in Europe is down for 12 s. The directory checks its health every second and drops it after 3 failures. The directory's
# answers are cached for 6 s. These times are a tenth of what AWS advises for Route 53: checks every 10 s, a lifetime of 60 s.
name: active-active
description: >-
  Do carts survive concurrent changes in three regions? Only with add-wins-set, which the rows below it also use.
  Keeping the last write loses items, and even with siblings or merge, removed items return. A crash causes the
  downtime.
cluster: {latency: aws-2025, density: 14}
services:
  browser: {regions: &users {us-east-1: 4, eu-west-1: 4, ap-southeast-1: 4}, browser: {}}
  resolver: {regions: *users, resolver: {}}
  directory: {regions: {us-east-1: 1}, directory: {lifetime: 6s}}
  store: {regions: {us-east-1: 1, eu-west-1: 1, ap-southeast-1: 1}, carts: {conflicts: last-writer, clock: wall}}
workload: {carts: {rate: 60/s, removes: 20%, settle: 4s}}
duration: 22s
seed: 1
record: messages # to count the bytes sent between regions
chaos:
  - {at: 0s, clock_jump: {nodes: store1, by: 300ms}}
  - {at: 4s, crash: {nodes: store2}, for: 12s}
check: [{replicas-agree: {of: store, within: 3s}}, caught-up of store]
variants:
  last-writer: {}
  last-writer-hybrid: {services.store.carts.clock: hybrid} # a hybrid clock is never behind a stamp that it has seen
  last-of-concurrent: {services.store.carts.conflicts: last-of-concurrent} # version vectors detect concurrent writes
  siblings: {services.store.carts.conflicts: siblings}
  merge: {services.store.carts.conflicts: merge} # a custom merge function: the union of all siblings
  add-wins-set: {services.store.carts.conflicts: add-wins-set} # a replicated data type
  batched: {services.store.carts: {conflicts: add-wins-set, push_every: 500ms}}
  waits-for-one: {services.store.carts: {conflicts: add-wins-set, waits_for: 1}} # one more server must have a change before it is acknowledged
  stubborn-resolvers: {services.store.carts.conflicts: add-wins-set, services.resolver.resolver.keeps: 30s}
claim:
  - id: C14
    headline: true
    says: last-writer-wins drops one of two concurrent writes
    shown_by: "last-writer: items_lost >= 1"
    measures: acknowledged items missing from their carts
    input: one clock is 300 ms ahead, which adds to the losses
  - id: C14
    headline: true
    says: dotted version vectors keep both concurrent writes as siblings
    metric: siblings.items_lost
    at_most: 0
    measures: acknowledged items missing from their carts
  - id: C14
    headline: true
    says: a merge keeps both concurrent writes
    metric: merge.items_lost
    at_most: 0
    measures: acknowledged items missing from their carts
  - id: C14
    kind: beyond
    says: after a region fails, its users are back within the detection time plus the lifetime of a DNS answer
    shown_by: add-wins-set.rto_ms <= add-wins-set.detection_ms + 6300ms
    measures: longest outage of a user against the detection time
    input: 3 failed health checks, 1 s apart; resolvers keep an answer for 6 s, and it travels for up to 300 ms
expect:
  - "last-writer: items_lost >= 1"
  - last-of-concurrent.items_lost < last-writer.items_lost # the other items were lost to a clock that is 300 ms ahead
  - last-writer-hybrid.items_lost < last-writer.items_lost
  - "siblings: cart_versions_max >= 2"
  - "merge: items_returned >= 1" # an item removed from one sibling comes back from another
  - "add-wins-set: carts-kept is valid"
  - "add-wins-set: stale_carts_share >= 0.1%"
  - waits-for-one.stale_carts_share < add-wins-set.stale_carts_share
  - "add-wins-set: latency_p50_ms[op=add] <= 10ms"
  - "waits-for-one: latency_p50_ms[op=add] >= 60ms"
  - "waits-for-one: rpo_ms[service=store] <= 0ms"
  - "batched: rpo_ms[service=store] <= 510ms"
  # The longest outage of a user: until the failure is detected and the last cached answer naming the region has expired.
  - add-wins-set.rto_ms <= add-wins-set.detection_ms + 6300ms # 300 ms for that answer's trip
  - add-wins-set.rto_ms >= 0.8 * add-wins-set.detection_ms
  - stubborn-resolvers.rto_ms >= 11s # their users get no other region before the old one is back
size: # three such regions, with 10,000 changes a second in all; `--set changes=500/s` uses your own figure
  prices: aws-2026
  given: {changes: 10000/s, change: 127 B, regions: 3, carts: 500 GB} # each region has a server, and all carts
  sums:
    sent: # by all regions: each change goes to both others
      sum: changes * change * (regions - 1)
      measured: add-wins-set.bytes_sent[type=News] / 22s
    sent_a_day: sent * 1 day
    transfer: sent * transfer_price / regions
    disk: carts * disk_price
    a_region: transfer + server_price + disk
  run: {changes: 26/s}
