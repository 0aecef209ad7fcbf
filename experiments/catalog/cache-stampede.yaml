# Claim C10. A popular page runs out of the cache, and every request until it is back asks the database for it. These
# queries share its cores: the more there are, the later the first one ends that would help the others. Here that takes
# longer than anybody waits, so the herd never ends. Nothing but the load, the query and the cores decides that; a query
# of 100 ms of CPU time stands for a page's joins and sums, 16 cores for a mid-sized server.
name: cache-stampede
description: A popular page runs out of the cache, and hundreds of web servers ask the database at once; six cures beside one another.
cluster: {density: 50} # on Ray, servers that share a process
services:
  web: {nodes: 200, web: {cure: none}}
  cache: {cache: {lifetime: 4s}}
  db: {database: {query: 100ms, cores: 16}}
workload: # calm at first, so that the first page gets into the cache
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
  # The cache starts anew and is empty: there is nothing to refill early, and nothing old to give.
  early-restart: {services.web.web.cure: early, chaos: [{at: 5s, crash: {nodes: cache}, for: 100ms}]}
  lease-restart: {services.web.web.cure: lease, chaos: [{at: 5s, crash: {nodes: cache}, for: 100ms}]}
claim:
  - {id: C10, says: "without a cure every request asks the database", shown_by: "none: queries_per_expiry >= 1000"}
  - {id: C10, says: "a shared lock lets about 1 query an expiry through", metric: "shared-lock.queries_per_expiry", figure: 1, verdict: holds}
  - {id: C10, says: "a lease lets about 1 through, too", metric: "lease.queries_per_expiry", figure: 1, verdict: holds}
  - {id: C10, says: "a local lock lets 1 a server through", metric: "local-lock.queries_per_expiry_server_max", figure: 1, verdict: holds}
  - {id: C10, says: "with local locks it is one for each of the 200 servers", metric: "local-lock.queries_per_expiry", figure: 200, within: 15%, verdict: holds}
expect:
  - "none: availability <= 60%" # from the first expiry on nobody is served
  - "none: queries_per_expiry >= 1000"
  - "jitter: availability <= 60%" # one key has one lifetime, however it was drawn
  # One query a server is still a herd: 200 of them take the cores 1.25 s, and a request waits for 1 s. The first one that
  # ends helps all, so that it ends each time, but in one of ten seeds not before some had given up (98.3%).
  - "local-lock: availability >= 95%"
  - "shared-lock: availability >= 99%"
  - "lease: availability >= 99%"
  - "early: availability >= 99%"
  - "stale: availability >= 99%"
  - "early: queries_per_expiry_max <= 30"
  - "stale.latency_p99_ms <= 0.5 * lease.latency_p99_ms" # nobody waits, but for the network and the processors ...
  - "stale: stale_answers_share >= 0.1%" # ... for what is a little old
  # While there is no cache nobody is served: for 0.1 s, and on Ray until its new process runs. Then one herd stays, and
  # the other one never forms.
  - "early-restart: availability <= 70%"
  - "lease-restart: availability >= 70%"
  - "lease-restart: queries_per_expiry_max <= 2"
