# Claim C10. A popular page expires from the cache, and every request queries the database until the page is cached again. These
# queries share the database's cores, so the more there are, the later the first one finishes and refills the cache. Here that takes
# longer than the clients' timeout, so the stampede never ends. This depends only on the load, the query and the cores. A query of
# 100 ms of CPU time models a page's joins and sums, and 16 cores model a mid-sized server.
name: cache-stampede
description: A popular page expires from the cache, and hundreds of web servers query the database at once; six cures compared.
cluster: {density: 50} # on Ray, servers that share a process
services:
  web: {nodes: 200, web: {cure: none}}
  cache: {cache: {lifetime: 4s}}
  db: {database: {query: 100ms, cores: 16}}
workload: # low load at first, so that the page gets into the cache
  register:
    clients: 1200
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
  - {id: C10, says: "without protection every request queries the database", shown_by: "none: queries_per_expiry >= 1000"}
  - {id: C10, says: "a shared lock allows about 1 query per expiry", metric: "shared-lock.queries_per_expiry", figure: 1, verdict: holds}
  - {id: C10, says: "a lease allows about 1 query per expiry", metric: "lease.queries_per_expiry", figure: 1, verdict: holds}
  - {id: C10, says: "a local lock allows 1 query per server", metric: "local-lock.queries_per_expiry_server_max", figure: 1, verdict: holds}
  - {id: C10, says: "local locks allow one query from each of the 200 servers", metric: "local-lock.queries_per_expiry", figure: 200, within: 15%, verdict: holds}
expect:
  - "none: availability <= 60%" # no request is served after the first expiry
  - "none: queries_per_expiry >= 1000"
  - "jitter: availability <= 60%" # a single key expires at one moment, with or without jitter
  # One query per server is still a stampede: 200 queries take the cores 1.25 s, and a request waits for 1 s. The first query to
  # finish refills the cache, so the stampede always ends. With one seed in ten some requests time out first (98.3%).
  - "local-lock: availability >= 95%"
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
