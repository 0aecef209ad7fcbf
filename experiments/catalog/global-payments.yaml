# Claim C19. Payments around the world, with strong consistency. One Raft group over three continents commits in one round trip from
# the leader to its nearest follower, and remote clients add their own round trip to the leader. No placement gives all clients 100
# ms: `splitbrain place --clients us-east-1,eu-west-1,ap-southeast-1` tries any three of 33 regions, and `best-placement` is
# its result. With one group per region, payments inside a region are fast and only the rare ones to another continent are slow. A
# merchant abroad reads the events that an outbox publishes. The round trips are measured; global-payments-textbook has assumed ones.
name: global-payments
description: >-
  Can consistent payments be fast all over the world? No: in every variant, some region has a latency above 150 ms. A
  Raft group inside one region (inside-us, inside-eu, inside-ap) takes 3 ms, but only for the users there.
cluster: {latency: aws-2025}
services:
  world:
    regions: {us-east-1: 1, eu-west-1: 1, ap-southeast-1: 1}
    accounts: {raft: {election_timeout: 1s..2s, preferred: us-east-1}}
  best:
    regions: {eu-south-1: 1, eu-central-1: 1, eu-central-2: 1}
    accounts: {raft: {election_timeout: 1s..2s, preferred: eu-south-1}}
  us: {regions: {us-east-1: 3}, accounts: {}}
  eu: {regions: {eu-west-1: 3}, accounts: {}}
  ap: {regions: {ap-southeast-1: 3}, accounts: {}}
  saga: {regions: {us-east-1: 3}, saga: {}}
  commit: {regions: {us-east-1: 3}, two-phase-commit: {}}
  orders: {regions: {us-east-1: 3}, outbox: {to: merchant, publish: log}}
  merchant: {regions: {eu-west-1: 3}, inbox: {}}
workload:
  - {service: world, transfers: {rate: 60/s, customers: 1000, places: [us, eu], settle: 2s}}
duration: 16s
warm_up: 5s # the first election, over the ocean
seed: 1
variants:
  one-group: {check: [transfers-whole, transfers-kept]}
  best-placement: {workload.0.service: best, check: [transfers-whole, transfers-kept]}
  inside-us: {workload.0.service: us, check: [transfers-whole, transfers-kept]}
  inside-eu: {workload.0.service: eu, check: [transfers-whole, transfers-kept]}
  inside-ap: {workload.0.service: ap, check: [transfers-whole, transfers-kept]}
  abroad-by-saga: {workload.0.service: saga, check: [transfers-kept]}
  abroad-by-commit: {workload.0.service: commit, check: [transfers-whole, transfers-kept]}
  merchant:
    workload:
      - {service: orders, orders: {rate: 60/s, settle: 2s}}
      - {service: us, transfers: {rate: 60/s, customers: 1000, places: [us, eu], settle: 2s}}
    check: [events-told of orders]
claim:
  - id: C19
    headline: true
    says: with strong consistency, writes under 100 ms are impossible world-wide
    metric: best-placement.latency_p50_ms[region=ap-southeast-1,op=transfer]
    at_least: 100ms
    measures: latency p50 of a payment from Singapore
    input: a leader and a majority of 3 voters, in the best three of 33 AWS regions; with all voters in one region it takes only 7 ms less
  - id: C19
    says: a group inside one region commits in under 10 ms
    metric: inside-us.latency_p50_ms[region=us-east-1,op=transfer]
    at_most: 10ms
    measures: latency p50 of a payment from the eastern US
    input: a disk syncs in 1 ms
  - id: C19
    kind: beyond
    says: a merchant abroad sees an order within 2 s
    metric: merchant.event_lag_p50_ms
    at_most: 2s
    measures: median time from an order in the US to its event in Ireland
    input: a relay follows the log; one that polls adds its interval
  - id: C19
    kind: other-inputs
    says: with a follower in Ireland, a leader in the eastern US commits in about 70 ms
    metric: one-group.latency_p50_ms[region=us-east-1,op=transfer]
    figure: 70ms
    within: 20%
    measures: latency p50 of a payment from the eastern US
    input: the measured round trip to Ireland is 70 ms
  - id: C19
    kind: other-inputs
    says: with measured round trips, a client in Singapore waits about 290 ms
    metric: one-group.latency_p50_ms[region=ap-southeast-1,op=transfer]
    figure: 290ms
    measures: latency p50 of a payment from Singapore
    input: its round trip to the leader is about 220 ms; the commit adds 70 ms
  - id: C19
    kind: other-inputs
    says: two-phase commit from the US to Ireland takes about one round trip
    metric: abroad-by-commit.latency_p50_ms[region=us-east-1,op=transfer]
    at_least: 60ms
    at_most: 140ms
    measures: latency p50 of a payment from the eastern US
    input: no commit wait, and each participant's replicas share a region; Spanner, said to take 100 to 200 ms, is not run here
expect:
  # A commit waits for the nearest follower, and a remote client also waits for its own round trip to the leader.
  - "one-group: latency_p50_ms[region=us-east-1,op=transfer] >= 60ms"
  - "one-group: latency_p50_ms[region=ap-southeast-1,op=transfer] >= 250ms"
  - "best-placement: latency_p50_ms[region=ap-southeast-1,op=transfer] >= 150ms" # `splitbrain place` says 159 ms
  - "inside-us: latency_p50_ms[region=us-east-1,op=transfer] <= 10ms"
  - "inside-eu: latency_p50_ms[region=eu-west-1,op=transfer] <= 10ms"
  - "inside-ap: latency_p50_ms[region=ap-southeast-1,op=transfer] <= 10ms"
  - "abroad-by-saga: latency_p50_ms[region=us-east-1,op=transfer] >= 70ms"
