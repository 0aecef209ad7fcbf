# Claim C11. One customer sends 3,000 requests/s, 30 times its limit of 100. Ten API servers can serve 2,000/s (10 ms of CPU time
# each, 2 cores per server), so without a limit no capacity is left for the others. In the last variants the central limiter crashes
# during the warm-up and stays down.
name: rate-limiting
description: >-
  Which limiter holds a greedy customer to 100/s, and serves all others? A central one does; ten local ones admit
  1,000/s. If the central one dies, the others are answered only if there are local ones too (both-dies).
cluster: {density: 10} # on Ray, servers that share a process
services:
  api: {nodes: 10, api: {limit: none, rate: 100/s}}
  limiter: {limiter: {rate: 100/s}}
workload:
  - {name: greedy, register: {rate: 3000/s, mix: {read: 100%}, timeout: 1s}}
  - {name: others, register: {rate: 50/s, mix: {read: 100%}, timeout: 1s}}
duration: 8s
warm_up: 3s # the bucket's burst, and the time until the servers are full
seed: 1
variants:
  none: {}
  local: {services.api.api.limit: local}
  shares: {services.api.api.limit: shares} # each server allows a tenth of the rate
  central: {services.api.api.limit: central}
  # GCRA decides each request as this token bucket does, so its run would be the same, bit for bit.
  central-sliding: {services.api.api.limit: central, services.limiter.limiter.algorithm: sliding-window}
  both: {services.api.api.limit: both}
  central-dies-open: {services.api.api.limit: central, chaos: [{at: 1s, crash: {nodes: limiter}}]}
  central-dies-closed: {services.api.api: {limit: central, without_limiter: closed}, chaos: [{at: 1s, crash: {nodes: limiter}}]}
  both-dies: {services.api.api.limit: both, chaos: [{at: 1s, crash: {nodes: limiter}}]}
  both-dies-shares: {services.api.api: {limit: both, without_limiter: shares}, chaos: [{at: 1s, crash: {nodes: limiter}}]}
claim:
  - id: C11
    headline: true
    says: 10 servers with 100/s each let one customer through at 1,000/s
    metric: local.throughput_ops_s[workload=greedy]
    figure: 1000/s
    measures: rate of the greedy customer's requests that are served
    input: the customer sends 3,000/s, spread over all servers
  - id: C11
    says: a central limiter enforces 100/s
    metric: central.throughput_ops_s[workload=greedy]
    figure: 100/s
    measures: rate of the greedy customer's requests that are served
    input: its limit is 100/s
  - id: C11
    says: a local first pass and a central limiter enforce 100/s accurately
    metric: both.throughput_ops_s[workload=greedy]
    figure: 100/s
    measures: rate of the greedy customer's requests that are served
    input: both limits are 100/s
  - id: C11
    says: with a local first pass the service survives the central limiter's failure
    shown_by: "both-dies: availability[workload=others] >= 99%"
    measures: percentage of the other customers' requests that are served
    input: the servers can serve 2,000/s, twice what their local limits admit
  - id: C11
    kind: beyond
    says: "while the central limiter is down, only the local limits remain: 1,000/s in total"
    metric: both-dies.throughput_ops_s[workload=greedy]
    figure: 1000/s
    measures: rate of the greedy customer's requests that are served
    input: each of 10 servers admits 100/s
expect:
  - "none: availability[workload=others] <= 30%" # one customer takes down the rest
  - "none, central-dies-open, central-dies-closed: availability <= 30%" # the greedy customer gains nothing either
  - "local: availability[workload=others] >= 99%"
  # A tenth of the rate per server enforces the limit without any call. But some requests of the others are refused too, though they
  # use only half their limit, because their requests are not spread evenly over the servers.
  - "shares: throughput_ops_s[workload=greedy] <= 110/s"
  - "shares: availability[workload=others] <= 90%"
  - "central: availability[workload=others] >= 99%"
  - "both: availability[workload=others] >= 99%"
  # The load is 3,050/s. The first pass admits 100/s per server plus the others' 50/s: 1,050/s for 5 s, plus a tenth for chance.
  - "both: operations[service=limiter] <= 5800"
  - "central-dies-open: availability[workload=others] <= 30%" # as without a limit
  - "central-dies-closed: availability[workload=others] <= 1%" # nobody is served at all
  - "both-dies: availability[workload=others] >= 99%"
  - "both-dies-shares: throughput_ops_s[workload=greedy] <= 110/s" # a tenth per server while the limiter is down
  - "both-dies-shares: availability[workload=others] >= 50%"
