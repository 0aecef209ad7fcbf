# Claim C10. A popular page expires from the cache, and every request queries the database until the page is cached again. These
# queries share the database's cores, so the more there are, the later the first one finishes and refills the cache. Here that takes
# longer than a web server waits (1 s), so the stampede does not end. The load, the query, the cores and that timeout are inputs: at
# half the query time the herd has no impact. A query of 100 ms of CPU time models a page's joins and sums, and 16
# cores model a mid-sized server.
name: cache-stampede
description: >-
  What protects the database when a popular cached page expires? With shared-lock, lease, early or stale, the queries
  per expiry fall from thousands to a few. If the cache restarts empty, a lease still helps, but an early refill can't.
cluster: {density: 50} # on Ray, servers that share a process
services:
  web: {nodes: 200, web: {cure: none}}
  cache: {cache: {lifetime: 4s}}
  db: {database: {query: 100ms, cores: 16}}
workload: # low load at first, so that the page gets into the cache
  register:
    phases: [{for: 2s, rate: 50/s}, {for: 10s, rate: 1000/s}]
    keys: 1
    mix: {read: 100%}
    timeout: 1s
duration: 12s
warm_up: 2s
seed: 1
variants:
  none: {}
  jitter: {services.cache.cache.jitter: 20%}
  local-lock: {services.web.web.cure: local-lock}
  shared-lock: {services.web.web.cure: shared-lock}
  lease: {services.web.web.cure: lease}
  early: {services.web.web.cure: early}
  stale: {services.web.web.cure: stale}
  # The cache restarts empty, so there is no value to refill early and no stale value to serve.
  early-restart: {services.web.web.cure: early, chaos: [{at: 5s, crash: {nodes: cache}, for: 100ms}]}
  lease-restart: {services.web.web.cure: lease, chaos: [{at: 5s, crash: {nodes: cache}, for: 100ms}]}
claim:
  - id: C10
    headline: true
    says: without protection, an expiry sends hundreds of queries to the database
    metric: none.queries_per_expiry
    at_least: 200
    measures: database queries per expiry; a herd that does not end is counted until the run does
    input: 200 servers, 1,000 reads/s of one key, and queries of 100 ms on 16 cores
  - {id: C10, says: "a shared lock allows about 1 query per expiry", metric: "shared-lock.queries_per_expiry", figure: 1, measures: database queries per expiry}
  - {id: C10, says: "a lease allows about 1 query per expiry", metric: "lease.queries_per_expiry", figure: 1, measures: database queries per expiry}
  - id: C10
    says: a local lock allows 1 query per server
    metric: local-lock.queries_per_expiry_server_max
    figure: 1
    measures: the most database queries of one server for one expiry
    input: the first query ends within the servers' timeout of 1 s; with queries of 200 ms it does not, and each server tries again
  - id: C10
    says: jitter does not help a single key
    metric: jitter.queries_per_expiry
    at_least: 200
    measures: database queries per expiry, with lifetimes that vary by 20%
  - id: C10
    kind: beyond
    says: with local locks, most of the servers still query the database at once
    metric: local-lock.queries_per_expiry
    at_least: 100
    measures: database queries per expiry, of all 200 servers together
expect:
  # No request is served after the first expiry, which leaves about 22%. In 1 of 600 expiries so few requests come at first that the
  # first query ends in time. Then the collapse comes one lifetime later.
  - "none: availability <= 80%"
  - "none: queries_per_expiry >= 1000"
  - "jitter: availability <= 90%" # a single key expires at one moment, with or without jitter
  # One query per server is still a stampede: 200 queries take the cores 1.25 s, and a request waits for 1 s, so with about one seed in
  # seven some time out, rarely as many as 5%. The first query refills the cache only if it ends within that second. With queries
  # of 200 ms it does not, and the stampede lasts.
  - "local-lock: availability >= 92%"
  - "shared-lock: availability >= 99%"
  - "lease: availability >= 99%"
  - "early: availability >= 99%"
  - "stale: availability >= 99%"
  - "early: queries_per_expiry_max <= 30"
  - "stale.latency_p99_ms <= 0.5 * lease.latency_p99_ms" # no request waits for a refill ...
  - "stale: stale_answers_share >= 0.1%" # ... but some get a slightly old value
  # No request is served while the cache is down: for 0.1 s, and on Ray until its new process runs. After that, early refill ends in
  # a lasting stampede, and leases prevent one.
  - "early-restart: availability <= 70%"
  - "lease-restart: availability >= 70%"
  - "lease-restart: queries_per_expiry_max <= 2"
