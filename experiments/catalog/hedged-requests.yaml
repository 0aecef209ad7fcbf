# Three servers have the same data. Every 4 s one of them is slow for 200 ms: its incoming and outgoing messages are delayed by
# 200 ms. A caller that has waited longer than 95% of its earlier calls took sends the request to a second server too. That
# needs idle cores: with 4 in place of 12, the second requests queue up, and the gain is small for one seed in three. In an
# overload all servers are slow, and hedging adds to their load.
name: hedged-requests
description: >-
  Does it help to ask a second server when the first is slow? With idle cores and brief network delays, it cuts the p99
  (hedged against none). Near full load, with no faults, it overloads the servers (busy-hedged against busy).
cluster: {density: 6} # on Ray, servers that share a process
services:
  web: {nodes: 2, web: {}}
  cache: {cache: {lifetime: 1ms}} # so short that the cache has no effect
  db: {nodes: 3, database: {query: 40ms, cores: 12}}
workload: {register: {rate: 100/s, keys: 100, mix: {read: 100%}, timeout: 1s}}
duration: 18s
warm_up: 2s
seed: 1
chaos: [{every: 4s, delay: {nodes: random of db, time: 200ms}, for: 200ms}]
variants:
  none: {}
  hedged: {services.web.web.hedged: [read]}
  busy: {workload.register.rate: 280/s, services.db.database.cores: 4, chaos: []}
  busy-hedged: {workload.register.rate: 280/s, services.db.database.cores: 4, chaos: [], services.web.web.hedged: [read]}
expect:
  - "hedged.latency_p99_ms <= 0.7 * none.latency_p99_ms"
  - "hedged.operations[service=db] <= 1.1 * none.operations[service=db]" # 5% more queries, plus a margin for chance
  - "busy: availability >= 99%" # the load is 93% of the servers' capacity
  - "busy-hedged: availability <= 50%"
