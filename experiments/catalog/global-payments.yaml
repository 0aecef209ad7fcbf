# Claim C19. Payments around the world, with strong consistency. One Raft group over three continents commits in one round trip from
# the leader to its nearest follower, and remote clients add their own round trip to the leader. No placement gives all clients 100
# ms: `splitbrain place --clients us-east-1,eu-west-1,ap-southeast-1` tries every placement over 33 regions, and `best-placement` is
# its result. With one group per region, payments inside a region are fast and only the rare ones to another continent are slow. A
# merchant abroad reads the events that an outbox publishes. The round trips are measured; global-payments-textbook has those of the
# text.
name: global-payments
description: Payments by one Raft group around the world, by one in each region, and between regions by a saga.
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
  - {service: world, transfers: {clients: 60, rate: 60/s, customers: 1000, places: [us, eu], settle: 2s}}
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
      - {service: orders, orders: {clients: 60, rate: 60/s, settle: 2s}}
      - {service: us, transfers: {clients: 60, rate: 60/s, customers: 1000, places: [us, eu], settle: 2s}}
    check: [events-told of orders]
claim:
  - id: C19
    says: "with the best placement of 3 voters Singapore still waits over 100 ms"
    shown_by: "best-placement: latency_p50_ms[region=ap-southeast-1,op=transfer] >= 150ms"
  - id: C19
    says: "a group inside one region commits in under 10 ms"
    shown_by: "inside-us: latency_p50_ms[region=us-east-1,op=transfer] <= 10ms"
  - id: C19
    says: "a leader in the eastern US commits in 90 ms, the round trip to the EU"
    metric: "one-group.latency_p50_ms[region=us-east-1,op=transfer]"
    figure: 90ms
    verdict: disagrees
    because: "Ireland is 70 ms away; 90 ms is the round trip to Frankfurt"
  - id: C19
    says: "a client in Singapore waits 160 ms longer"
    metric: "one-group.latency_p50_ms[region=ap-southeast-1,op=transfer]"
    figure: 250ms
    verdict: disagrees
    because: "the round trip from Singapore takes 219 ms"
  - id: C19
    says: "a transaction across regions takes 100 to 200 ms"
    metric: "abroad-by-commit.latency_p50_ms[region=us-east-1,op=transfer]"
    figure: 150ms
    within: 33%
    verdict: disagrees
    because: "from the US to the EU it takes one round trip of 70 ms, with no commit wait; a client in Singapore waits 219 ms longer"
  - id: C19
    says: "a merchant abroad reads data that is 2 s old"
    metric: merchant.event_lag_p50_ms
    figure: 2s
    verdict: disagrees
    because: "a relay that follows the log is a round trip behind; data is 2 s old only if the relay polls every few seconds"
expect:
  # A commit waits for the nearest follower, and a remote client also waits for its own round trip to the leader.
  - "one-group: latency_p50_ms[region=us-east-1,op=transfer] >= 60ms"
  - "one-group: latency_p50_ms[region=ap-southeast-1,op=transfer] >= 250ms"
  - "best-placement: latency_p50_ms[region=ap-southeast-1,op=transfer] >= 150ms" # `splitbrain place` says 159 ms
  - "inside-us: latency_p50_ms[region=us-east-1,op=transfer] <= 10ms"
  - "inside-eu: latency_p50_ms[region=eu-west-1,op=transfer] <= 10ms"
  - "inside-ap: latency_p50_ms[region=ap-southeast-1,op=transfer] <= 10ms"
  - "abroad-by-saga: latency_p50_ms[region=us-east-1,op=transfer] >= 70ms"
