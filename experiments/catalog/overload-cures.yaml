# A database can serve 100 queries/s (40 ms of CPU time each, 4 cores). The load is 150/s for 4 s, and 75/s before and
# after. Without a cure its queueing delay soon exceeds the timeout. From then on it works only for callers that have given
# up, even long after the rush, because it can't catch up. Each variant has one cure, or one thing that makes the overload
# worse.
name: overload-cures
description: >-
  What shortens a database's downtime in a 4 s overload? Dropping some work does: compare the row "none" with the next
  eight. A 0.5 s overload (short) has a lasting impact only if clients retry without a budget (short-retries).
cluster: {density: 6} # on Ray, servers that share a process
services:
  web: {nodes: 4, web: {}}
  cache: {cache: {lifetime: 1ms}} # so short that the cache has no effect
  db: {database: {query: 40ms, write: 40ms, cores: 4, workers: 4}}
workload:
  register:
    phases: [{for: 3s, rate: 75/s}, {for: 4s, rate: 150/s}, {for: 7s, rate: 75/s}]
    keys: 100
    mix: {read: 80%, write: 20%}
    timeout: 1s
duration: 14s
warm_up: 1s
seed: 1
variants:
  none: {}
  # cures in the callers
  breaker: {services.web.web.breaker: true}
  deadlines: {services.web.web.deadlines: true, services.db.database.deadlines: true}
  # cures at the database's queue
  bounded: {services.db.database.queue: 50}
  last-in: {services.db.database.order: last-in}
  codel: {services.db.database.codel: requests}
  codel-packets: {services.db.database.codel: packets}
  adaptive: {services.db.database.adaptive: true}
  important: {services.db.database: {queue: 50, important: [write]}}
  # A rush of half a second, after which all requests are served in time. The exceptions: if the latest are served first,
  # the others starve; if callers retry, the backlog never clears.
  short: {workload.register.phases: &short [{for: 3s, rate: 75/s}, {for: 500ms, rate: 225/s}, {for: 7s, rate: 75/s}]}
  short-last-in: {workload.register.phases: *short, services.db.database.order: last-in}
  short-retries: {workload.register: {phases: *short, retry: {attempts: 3, after: 300ms, backoff: 1}}}
  short-retry-budget: {workload.register: {phases: *short, retry: {attempts: 3, after: 300ms, backoff: 1, budget: 10%}}}
expect:
  - "none: availability <= 70%"
  - "none: longest_outage_ms >= 3s" # no request is served, though the load is only 1.5 times the capacity
  - "breaker.availability >= 1.1 * none.availability"
  - "deadlines.availability >= 1.1 * none.availability"
  - "bounded: availability >= 75%"
  - "last-in: availability >= 75%"
  - "codel: availability >= 75%"
  - "codel-packets: availability >= 75%"
  - "adaptive: availability >= 75%"
  # Every cure rejects what it can't serve, so these lines compare the requests that it does serve.
  - "codel.latency_p99_ms[answered=true] <= 0.6 * bounded.latency_p99_ms" # its queue is no longer than it must be
  - "codel.latency_p99_ms[answered=true] <= codel-packets.latency_p99_ms" # callers don't slow down as TCP does
  - "adaptive.latency_p99_ms[answered=true] <= 0.6 * bounded.latency_p99_ms"
  - "important: availability[op=write] >= 99%"
  - "bounded: availability[op=write] <= 95%"
  - "short: availability >= 99%"
  - "short-last-in: availability <= 99%"
  - "short-retries: availability <= 80%"
  - "short-retry-budget: availability >= 95%"
