# Needs redis-server on the PATH. The cut separates the servers only: clients still reach the old primary.
name: real-redis-failover
description: >-
  Does real Redis lose writes when its primary is cut off and replaced? Yes: the old primary goes on acknowledging them
  (asynchronous). If writes wait for both replicas (wait), none is lost, but none is answered during the cut.
cluster: {nodes: 3}
system: {redis: {down_after: 1s, failover_timeout: 1s}}
workload:
  set: {clients: 6, rate: 30/s, timeout: 1s}
duration: 13s
chaos:
  - {at: 2s, partition: {isolate: leader}, for: 10s}
final: {wait: 4s}
check: [set, election-safety]
variants:
  asynchronous: {}
  wait: {system: {redis: {down_after: 1s, failover_timeout: 1s, wait: 2}}}
expect:
  - "elections >= 2"
  - "asynchronous: set is invalid"
  - "wait: set is valid"
