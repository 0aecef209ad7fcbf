# Claim C15. A store's disk writes 1 MB/s, and a row has 100 bytes. But the store writes whole pages of 8 kB, so it can take only
# 125 rows/s. The load is 300/s for 4 s, and 40/s before and after. Rows have increasing numbers, as orders do. Each of two front
# servers has 20 connections to the store, and each crashes once at the peak of the rush.
name: write-overload
description: >-
  What helps a store that gets more writes than its disk can take one by one? With batches, a queue, shards or a
  log-structured engine, nearly all are answered. Write-behind acknowledges as many, but loses messages in a crash.
cluster: {disk_throughput: 1MB/s}
services:
  intake: {nodes: 2, intake: {connections: 20}}
  store: {row-store: {}}
  queue: {queue: {}}
  handler: {nodes: 2, handler: {to: store}}
workload:
  messages: {phases: [{for: 2s, rate: 40/s}, {for: 4s, rate: 300/s}, {for: 14s, rate: 40/s}], timeout: 1s, settle: 2s}
duration: 20s
warm_up: 1s
seed: 1
chaos:
  - {at: 5s, crash: {nodes: intake1}, for: 100ms}
  - {at: 5700ms, crash: {nodes: intake2}, for: 100ms}
check: [delivered]
variants:
  one-by-one: {}
  batches: {services.intake.intake.way: batches} # of 50 ms
  write-behind: {services.intake.intake: {way: behind, every: 500ms}} # clients don't wait for the store
  queue: {services.intake.intake.way: queue}
  shards: {services.store.nodes: 4}
  log-structured: {services.store.row-store.engine: log-structured}
  shedding: {services.intake.intake: {connections: 20, workers: 20, queue: 20}}
claim:
  - id: C15
    headline: true
    says: a write-behind cache loses acknowledged writes in a crash
    shown_by: "write-behind: lost_messages >= 1"
    measures: acknowledged writes lost
    input: it flushes every 500 ms, and both front servers crash during the burst
  - id: C15
    kind: beyond
    headline: true
    says: a store that gets more writes than it can take fails most of them
    shown_by: "one-by-one: availability <= 50%"
    measures: percentage of writes acknowledged
    input: 300 writes/s for 4 s, at a store that takes 125
  - id: C15
    headline: true
    says: a log-structured engine sustains that burst
    shown_by: "log-structured: availability >= 80%"
    measures: percentage of writes acknowledged
    input: it appends rows of 100 bytes, where the other engine writes a page of 8 kB for each
  - id: C15
    headline: true
    says: batching sustains that burst
    shown_by: "batches: availability >= 80%"
    measures: percentage of writes acknowledged
    input: the rows of 50 ms share their pages
  - id: C15
    headline: true
    says: a queue absorbs that burst
    shown_by: "queue: availability >= 80%"
    measures: percentage of writes acknowledged by the queue
expect:
  - "one-by-one: availability <= 50%"
  - "one-by-one: in_flight_max[service=store] >= 40" # all connections are in use, and further requests wait for one
  # The two crashes cost every variant 2 to 3%, and more on Ray, where a new process may take a second to start.
  - "batches: availability >= 80%"
  - "write-behind: availability >= 80%"
  - "queue: availability >= 80%"
  - "shards: availability >= 80%"
  - "log-structured: availability >= 80%"
  - "shedding.availability >= 1.2 * one-by-one.availability" # admitted requests are served
  # What that costs.
  - "write-behind: lost_messages >= 1"
  - "write-behind: delivered is invalid"
  - "batches.latency_p50_ms >= 5 * log-structured.latency_p50_ms"
  - "one-by-one: write_amplification >= 80" # a page of 8 kB for a row of 100 bytes
  - "log-structured: write_amplification <= 10"
