# A surge of a few hundred ms fills the queue. From then on each request waits longer than the clients' retry delay. Every
# operation then costs three requests, and three times the load is more than the servers can handle. So even after the
# surge no request is served. Here the capacity is 400 requests/s and the load is 250. `splitbrain tip tipping-point` finds
# the shortest surge that does this, for the file as written and for each change.
name: tipping-point
description: >-
  Why does a service stay down after a short surge? Retries keep it overloaded (unrecovered is 1), even with backoff or
  a longer timeout (patience). It recovers with fewer retries (no-retries, budget), or if it drops or defers requests
  (the rows below those).
services:
  shop: {api: {request: 50ms, cores: 20, workers: 20}}
workload:
  calls: {rate: 250/s, mix: {read: 100%}, timeout: 1s, retry: {attempts: 3, after: 250ms, backoff: 1.0}}
duration: 16s
chaos:
  - {at: 2s, surge: {factor: 4}, for: 2s}
variants:
  retries: {}
  backoff: {workload.calls.retry.backoff: 2.0}
  patience: {workload.calls.timeout: 2s}
  no-retries: {workload.calls.retry.attempts: 1}
  budget: {workload.calls.retry.budget: 10%}
  short-queue: {services.shop.api.queue: 40}
  last-in: {services.shop.api.order: last-in}
  deadlines: {services.shop.api.deadlines: true}
  codel: {services.shop.api.codel: requests}
  adaptive: {services.shop.api.adaptive: true}
matrix:
  workload.calls.rate: [200/s, 250/s]
expect:
  - "retries: unrecovered >= 1"
  - "backoff: unrecovered >= 1" # each operation still costs three requests
  - "patience: unrecovered >= 1"
  - "no-retries: unrecovered <= 0"
  - "budget: unrecovered <= 0"
  - "short-queue: unrecovered <= 0" # a request behind 40 others is served in 0.1 s
  - "last-in: unrecovered <= 0"
  - "deadlines: unrecovered <= 0"
  - "codel: unrecovered <= 0"
  - "adaptive: unrecovered <= 0"
