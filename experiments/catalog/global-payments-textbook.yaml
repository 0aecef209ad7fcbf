# Claim C19 with assumed round trips, 90 ms to the EU and 160 ms to Singapore; global-payments has the measured ones.
name: global-payments-textbook
description: >-
  How long does a transfer take with one Raft group on three continents? About 90 ms from us-east, where the leader is:
  the assumed round trip to its nearest follower. Other users add their own round trip, 160 ms from ap-southeast.
cluster: {latency: textbook}
services:
  world:
    regions: {us-east: 1, eu-west: 1, ap-southeast: 1}
    accounts: {raft: {election_timeout: 1s..2s, preferred: us-east}}
workload: {transfers: {rate: 60/s, customers: 1000, settle: 2s}}
duration: 16s
warm_up: 5s # the first election, over the ocean
seed: 1
check: [transfers-whole, transfers-kept]
claim:
  - id: C19
    says: with a round trip of 90 ms to the EU, a leader in the eastern US commits in 90 ms
    metric: latency_p50_ms[region=us-east,op=transfer]
    figure: 90ms
    measures: latency p50 of a payment from the eastern US
  - id: C19
    says: with a round trip of 160 ms to that leader, a client in Singapore waits 160 ms longer
    metric: latency_p50_ms[region=ap-southeast,op=transfer]
    figure: 250ms
    measures: latency p50 of a payment from Singapore
    input: the commit takes a round trip of 90 ms
