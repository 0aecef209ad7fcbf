# Claim C09. The same messages go through the same log to the same consumers, which crash by the same schedule. The variants differ in
# when the consumers commit, and in whether processing a message again repeats its effect. Processing a message takes 20 ms. The
# group's times are Kafka's divided by 100, and so are the 5 s between two commits. A poll returns 100 records at most: with Kafka's
# 500, a backlog would take longer than the 3 s between polls, and consumers would be evicted in turn, as in consumer-rebalance.
name: delivery-guarantees
description: >-
  What happens to messages when consumers crash? Committing before the work loses some (at-most-once), and committing
  after it duplicates some (at-least-once). With idempotency keys or transactions, each has exactly one effect.
services:
  shop: {sender: {timeout: 500ms}}
  log: {nodes: 3, broker: {timeout: 500ms}}
  keeper: {nodes: 3, keeper: {transaction: 500ms}}
  consumer: {nodes: 3, worker: {work: 20ms, timeout: 500ms, at_once: 20, commit_every: 50ms, group: {faster: 100, poll_records: 100}}}
  inbox: {inbox: {knows_copies: false}}
workload: {messages: {phases: [{for: 12s, rate: 100/s}, {for: 6s, rate: 5/s}], timeout: 5s, settle: 6s}}
duration: 18s # the crashes can leave a consumer some seconds of work
chaos:
  # Each crash waits for an effect, whose consumer is then between the work on a record and its next commit.
  - {when: each EventTaken, count: 6, sequence: [{crash: {nodes: consumer}, for: 300ms}, {wait: 1200ms}]}
  - {at: 5s, crash: {nodes: random of log}, for: 2s}
check: [messages of log]
variants:
  at-most-once: {services.consumer.worker.commit: before}
  at-least-once: {}
  idempotency-keys: {services.inbox.inbox.knows_copies: true}
  transactions: # records and commits are written to another log atomically, so its readers see no duplicates
    services.consumer.worker.commit: together
    services.consumer.worker.to: out
    services.out: {nodes: 3, broker: {timeout: 500ms}}
    services.reader: {worker: {log: out, named_by: place, timeout: 500ms, at_once: 20, group: {faster: 100}}}
    services.inbox.inbox.knows_copies: true # by offset in that log: a record written twice counts twice, one read twice does not
claim:
  - id: C09
    headline: true
    says: at most once loses messages in a crash
    shown_by: "at-most-once: lost_messages >= 1"
    measures: acknowledged messages without an effect
  - id: C09
    headline: true
    says: at most once repeats no message
    metric: at-most-once.doubled_messages
    at_most: 0
    measures: messages that had their effect twice
  - id: C09
    headline: true
    says: at least once repeats messages after a crash
    shown_by: "at-least-once: doubled_messages >= 1"
    measures: messages that had their effect twice
  - id: C09
    headline: true
    says: at least once loses no message
    metric: at-least-once.lost_messages
    at_most: 0
    measures: acknowledged messages without an effect
  - id: C09
    headline: true
    says: with idempotency keys no message has two effects
    metric: idempotency-keys.doubled_messages
    at_most: 0
    measures: messages that had their effect twice
    input: the key is stored in the same write as the effect
  - id: C09
    headline: true
    says: with transactions no message has two effects
    metric: transactions.doubled_messages
    at_most: 0
    measures: messages that had their effect twice
    input: the effect is a record in another log, inside the transaction
expect:
  - "at-most-once: lost_messages >= 1"
  - "at-most-once: doubled_messages <= 0"
  - "at-least-once: lost_messages <= 0"
  - "at-least-once: doubled_messages >= 1"
  - "idempotency-keys: lost_messages <= 0"
  - "idempotency-keys: doubled_messages <= 0"
  - "transactions: lost_messages <= 0"
  - "transactions: doubled_messages <= 0"
