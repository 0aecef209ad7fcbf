# Claim C18. A million requests a second, of 10 kB each. `splitbrain size million-rps` shows the sums. This run has a thousandth of
# that load, and pages and network cards are scaled down by a further factor of ten. A core makes 100 pages or answers 50 queries a
# second. All pages are equally popular, so the cache's hit rate depends only on its lifetime: 30 pages are reloaded every 5 s.
name: million-rps
description: Edge, balancers, stateless servers, cache, shards and a queue for deferred work; and what happens with less of each.
cluster: {latency: lan, bandwidth: 1Mbit/s, density: 20}
services:
  edge: {nodes: 6, edge: {to: balancer}}
  balancer: {nodes: 7, balancer: {to: site}}
  site: {nodes: 9, cpu: {request: 10ms}, site: {page_bytes: 1kB, cure: lease}}
  cache: {cache: {lifetime: 5s}}
  db: {nodes: 6, groups: 3, cpu: {request: 20ms}, raft: {replicas: 3, reads: lease}}
  queue: {queue: {}}
  handler: {handler: {}}
  inbox: {inbox: {}}
workload:
  - {name: pages, service: balancer, calls: {clients: 1200, rate: 600/s, keys: 30, mix: {page: 95%, view: 5%}, timeout: 1s}}
  - {name: files, service: edge, calls: {clients: 800, rate: 400/s, keys: 30, mix: {file: 100%}, timeout: 1s}}
duration: 9s
warm_up: 4s # until queueing delays exceed the timeout
seed: 1
variants:
  whole: {}
  one-balancer: {services.balancer.nodes: 1}
  few-servers: {services.site.nodes: 5}
  no-cache: {services.cache.cache.lifetime: 1ms, services.site.site.cure: none}
  no-edge: {workload.1.service: balancer}
claim:
  - {id: C18, says: "one network card cannot carry all responses", shown_by: "one-balancer: availability[workload=pages] <= 10%"}
  - {id: C18, says: "the database sees only the 1% of requests that miss the cache", shown_by: "whole.operations[service=db] <= 0.02 * whole.operations[workload=pages]"}
expect:
  - "whole: availability >= 99%"
  - "one-balancer: availability[workload=pages] <= 10%"
  - "whole.operations[service=db] <= 0.02 * whole.operations[workload=pages]"
  - "few-servers: availability[workload=pages] <= 50%"
  - "no-cache: availability[workload=pages] <= 50%"
  - "no-edge: availability[workload=pages] <= 90%"
  - "no-edge: availability[workload=files] <= 90%"
size:
  given:
    requests: 1000000/s
    page: 10 kB
    card: 10 Gbit/s
    dynamic: 60% # the others are for files, which the edge has
    pages: 50000 # distinct pages that are requested
    lifetime: 5 s
    making: 0.1 ms # CPU time per page
    slow_server: 16/s # a text's two figures for what one server answers
    fast_server: 10000/s
  sums:
    answered: {sum: requests, measured: whole.throughput_ops_s}
    answers: {sum: requests * page, says: 80 Gbit/s}
    cards: {sum: answers / card, says: 8}
    slow_servers: {sum: requests / slow_server, says: 62500}
    fast_servers: {sum: requests / fast_server, says: 100}
    cores: # the CPU time per page decides between these two figures
      sum: requests * dynamic * making
      measured: 9 * (whole.utilisation_max[service=site] + whole.utilisation_min[service=site]) / 2
    misses: {sum: pages / lifetime, says: 10000/s, measured: "whole.throughput_ops_s[service=db]"}
  run: {requests: 1000/s, page: 1 kB, card: 1 Mbit/s, pages: 30, making: 10 ms}
