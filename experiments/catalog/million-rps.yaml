# Claim C18. A million requests a second, of 10 kB each. `splitbrain size million-rps` shows the sums. This run has a thousandth of
# that load, and pages and network cards are scaled down by a further factor of ten. A core makes 100 pages or answers 50 queries a
# second. The cache's hit rate is an input, not a finding: 30 equally popular pages are reloaded every 5 s, which was chosen to give
# 99% of 600 requests/s. With 60 pages it is 98%.
name: million-rps
description: >-
  Can a site serve a million requests a second, here scaled to a thousandth? Yes, with all its parts (whole). With one
  balancer, fewer servers, no cache or no edge servers, almost no pages are answered.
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
  - {name: pages, service: balancer, calls: {rate: 600/s, keys: 30, mix: {page: 95%, view: 5%}, timeout: 1s}}
  - {name: files, service: edge, calls: {rate: 400/s, keys: 30, mix: {file: 100%}, timeout: 1s}}
duration: 9s
warm_up: 4s # until queueing delays exceed the timeout
seed: 1
variants:
  whole: {}
  one-balancer: {services.balancer.nodes: 1}
  few-servers: {services.site.nodes: 5}
  no-cache: {services.cache.cache.lifetime: 1ms, services.site.site.cure: none}
  no-edge: {workload.1.service: balancer, duration: 13s} # 11% too much load: its queues take about 8 s to reach the timeout
claim:
  - id: C18
    headline: true
    says: one network card cannot carry all responses
    shown_by: "one-balancer: availability[workload=pages] <= 10%"
    measures: the percentage of page requests that are answered in time through a single balancer
    input: about 4.6 Mbit/s of pages for a card of 1 Mbit/s; at full scale it is 80 Gbit/s
  - id: C18
    headline: true
    says: with 99% cache hits, the database sees only the misses
    shown_by: "whole.operations[service=db] <= 0.02 * whole.operations[workload=pages]"
    measures: database queries against page requests
    input: the hit rate; 30 pages with a lifetime of 5 s make 6 misses of 600 requests a second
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
    pages: 50000 # distinct pages that are requested, all equally often; our assumption, like the lifetime
    lifetime: 5 s
    making: 0.1 ms # CPU time per page
    slow_server: 16/s # two assumptions for what one server answers
    fast_server: 10000/s
  sums:
    answered: {sum: requests, measured: whole.throughput_ops_s}
    answers: {sum: requests * page, says: 80 Gbit/s}
    cards: ceil(answers / card) # of edge servers and balancers together
    slow_servers: {sum: requests / slow_server, says: 62500}
    fast_servers: {sum: requests / fast_server, says: 100}
    cores: # the CPU time per page decides between these two figures
      sum: requests * dynamic * making
      measured: 9 * (whole.utilisation_max[service=site] + whole.utilisation_min[service=site]) / 2
    misses: # a page is cached for its lifetime, and missed by the next request after that
      sum: pages / (lifetime + pages / (requests * dynamic))
      measured: "whole.throughput_ops_s[service=db]"
      because: its 99% hits are an input; we chose pages and lifetime to give about that
  run: {requests: 1000/s, page: 1 kB, card: 1 Mbit/s, pages: 30, making: 10 ms}
