# Claim C20. After an outage the consumers find a backlog of 800 records in each partition, so every poll is full. One consumer is
# slow. Kafka's defaults are 500 records per poll and at most 300 s between polls, so a consumer that needs over 0.6 s per record is
# evicted from its group. Here all the group's times are divided by 100, so the limit is 6 ms per record, and the slow consumer
# takes twice that. The others get its partitions and start at its last commit, while it is only half way through the same records.
name: consumer-rebalance
description: >-
  What stops a slow consumer's duplicate messages? Smaller polls with more time (forwards) or batches prevent its
  eviction, and unique-key makes the eviction harmless. Larger polls with less time (backwards) make it worse.
services:
  shop: {sender: {timeout: 500ms}}
  log: {nodes: 3, broker: {partitions: 3, timeout: 500ms}}
  keeper: {keeper: {}}
  slow: {worker: {work: 12ms, group: {faster: 100}}}
  consumer: {nodes: 2, worker: {work: 1ms, group: {faster: 100}}}
  inbox: {inbox: {knows_copies: false}} # an external effect, such as a mail, which can't be de-duplicated
workload:
  messages:
    phases: [{for: 1s, rate: 1/min}, {for: 6s, rate: 400/s}, {for: 15s, rate: 5/s}]
    keys: 1000
    timeout: 3s
    settle: 3s
duration: 22s
warm_up: 1s # real processes take a moment to be killed, and have joined their group by then
chaos:
  - {at: 0s, crash: {nodes: [slow, consumer]}, for: 7s}
check: [messages of log]
variants:
  defaults: {}
  backwards: # more records per poll, and less time for them, as is sometimes advised
    services.slow.worker.group: {faster: 100, poll_records: 1000, poll_interval: 150s}
    services.consumer.worker.group: {faster: 100, poll_records: 1000, poll_interval: 150s}
  forwards: # fewer records, and more time
    services.slow.worker.group: {faster: 100, poll_records: 100, poll_interval: 600s}
    services.consumer.worker.group: {faster: 100, poll_records: 100, poll_interval: 600s}
  batches: {services.slow.worker.at_once: 100, services.consumer.worker.at_once: 100} # 100 records in the time of one
  look-first: {services.slow.worker.looks_first: true, services.consumer.worker.looks_first: true}
  unique-key: {services.inbox.inbox.knows_copies: true} # in the transaction of the effect itself
claim:
  - id: C20
    headline: true
    says: a slow consumer's messages are processed again by another
    shown_by: "defaults: doubled_messages >= 1"
    measures: messages that had their effect twice
  - id: C20
    headline: true
    says: a consumer that exceeds the poll interval is evicted
    shown_by: "defaults: evictions >= 1"
    measures: evictions from the group
    input: the slow consumer needs 6 s for 500 records, and the poll interval is 3 s
  - id: C20
    says: checking an idempotency key misses work that is still in flight
    shown_by: "look-first: doubled_messages >= 1"
    measures: messages that had their effect twice
    input: consumers check the key first, and insert it afterwards
  - id: C20
    says: more records per poll and a shorter poll interval keep a slow consumer in the group
    metric: backwards.evictions
    at_most: 0
    measures: evictions from the group
    input: twice the records in half the time
    verdict: disagrees
    because: both make an eviction more likely
  - id: C20
    says: batching keeps a slow consumer in the group
    metric: batches.evictions
    at_most: 0
    measures: evictions from the group
    input: a batch of 100 records takes as long as one record
  - id: C20
    kind: beyond
    says: fewer records per poll and a longer poll interval keep a slow consumer in the group
    metric: forwards.evictions
    at_most: 0
    measures: evictions from the group
    input: the slow consumer needs 1.2 s for 100 records, and the poll interval is 6 s
  - id: C20
    kind: beyond
    says: a unique key in the effect's own transaction prevents duplicate effects
    metric: unique-key.doubled_messages
    at_most: 0
    measures: messages that had their effect twice
expect:
  - "defaults: evictions >= 1"
  - "defaults: doubled_messages >= 1"
  - "backwards: evictions >= 1"
  - "backwards: doubled_messages >= 1"
  - "forwards: doubled_messages <= 0"
  - "batches: doubled_messages <= 0"
  - "look-first: doubled_messages >= 1" # both consumers check first, then both process it
  - "look-first.doubled_messages < defaults.doubled_messages"
  - "unique-key: evictions >= 1"
