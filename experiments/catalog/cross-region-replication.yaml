# Claim C22. A database in one region ships its log to another, with a round trip of 80 ms. `splitbrain size
# cross-region-replication` shows the sums for 20,000 writes a second. This run has 200, and confirms the sums that it can
# measure. Every client is a connection, and half of them are in each region.
name: cross-region-replication
description: >-
  Should a database wait for its standby in another region? Waiting (synchronous) adds 80 ms to a write. Not waiting
  (asynchronous) loses confirmed writes if the primary's region is cut off and the standby takes over (region-lost).
cluster: {latency: {us: {eu: 80ms}}}
services:
  db: {regions: {us: 1, eu: 1}, log-shipping: {confirm: none}}
  monitor: {regions: {eu: 1}, monitor: {}}
workload: {register: {rate: 400/s, timeout: 1s}} # half of it reads
duration: 8s
warm_up: 1s
check: [linearizable, election-safety of db, {staleness: {within: 200ms}}]
variants:
  asynchronous: {}
  synchronous: {services.db.log-shipping.confirm: all}
  quorum: {services.db.regions.us: 2, services.db.log-shipping.confirm: majority} # a second server beside the primary
  near-reads: {services.db.log-shipping.reads: any}
  # These two model a small connection pool, so their clients are meant to run out.
  few-connections: {workload.register.clients: 12}
  few-connections-synchronous: {workload.register.clients: 12, services.db.log-shipping.confirm: all}
  region-lost: # a lost write shows only if its key is read before it is written again, so there are many keys
    workload.register.keys: 64
    chaos: &cut [{at: 4s, partition: {isolate: us}, for: 3s}]
  region-lost-synchronous: {services.db.log-shipping.confirm: all, workload.register.keys: 64, chaos: *cut}
  server-lost-quorum:
    services.db.regions.us: 2
    services.db.log-shipping.confirm: majority
    chaos: [{at: 4s, crash: {nodes: primary of db}, for: 3s}]
claim:
  - id: C22
    says: an asynchronous replica is 80 to 200 ms behind
    metric: asynchronous.standby_lag_p50_ms
    at_least: 80ms
    at_most: 200ms
    measures: median lag of the standby
    input: a round trip of 80 ms; each write is sent at once, and at 200 writes/s there is no backlog
    verdict: disagrees
    because: the lag starts at the one-way delay of 40 ms, not at the round trip; batching or a backlog adds to it
  - id: C22
    headline: true
    says: a synchronous write takes at least 80 ms more
    shown_by: synchronous.latency_p50_ms[region=us,op=write] >= asynchronous.latency_p50_ms[region=us,op=write] + 80ms
    measures: latency p50 of a write, synchronous against asynchronous
    input: a round trip of 80 ms
  - id: C22
    says: a warm standby takes over within minutes
    metric: server-lost-quorum.longest_outage_ms
    at_most: 1min
    measures: longest outage after the primary crashes
    input: a monitor promotes a standby after 1 s of silence, and one standby is in the primary's region; no person takes part
  - id: C22
    kind: beyond
    headline: true
    says: an asynchronous replica lags by at least the one-way delay
    shown_by: "asynchronous: standby_lag_p50_ms >= 40ms"
    measures: median lag of the standby
    input: a one-way delay of 40 ms
expect:
  - "asynchronous: standby_lag_p50_ms >= 40ms" # the lag is at least the one-way delay ...
  - "asynchronous: standby_lag_p50_ms <= 80ms" # ... and does not include the way back
  - synchronous.latency_p50_ms[region=us,op=write] >= asynchronous.latency_p50_ms[region=us,op=write] + 80ms
  - quorum.latency_p50_ms[region=us,op=write] <= asynchronous.latency_p50_ms[region=us,op=write] + 10ms
  - "near-reads: linearizable is invalid" # a standby returns slightly old values
  - "near-reads: staleness is valid" # but never older than 200 ms
  - "few-connections: availability[region=us] >= 99%"
  - "few-connections-synchronous: availability[region=us] <= 90%" # each write holds its connection for 80 ms more
  - "region-lost: linearizable is invalid" # the primary goes on alone until its lease ends, and those writes are lost
  - "region-lost: staleness is invalid"
  - "region-lost: confirmed_lost >= 1"
  - "region-lost-synchronous: confirmed_lost <= 0"
  - "server-lost-quorum: confirmed_lost <= 0"
  - "region-lost, server-lost-quorum: elections >= 2"
size:
  prices: aws-2026
  given: {writes: 20000/s, reads: 100000/s, record: 200 B, round_trip: 80 ms, database: 50 TB, link: 5 Gbit/s, standbys: 2}
  sums:
    log: {sum: writes * record, says: 4 MB/s}
    log_a_day: {sum: log * 1 day, says: 345 GB}
    seeding: {sum: database / link, says: 22 h}
    lag:
      sum: round_trip / 2
      says: 80 ms..200 ms
      because: without a backlog, a write reaches the standby after the one-way delay
      measured: asynchronous.standby_lag_p50_ms
    slower_writes:
      sum: round_trip
      says: 80 ms
      measured: synchronous.latency_p50_ms[region=us,op=write] - asynchronous.latency_p50_ms[region=us,op=write]
    more_connections: # Little's law
      sum: writes * round_trip
      says: 1600
      measured: synchronous.in_flight_mean[op=write] - asynchronous.in_flight_mean[op=write]
    reads_elsewhere: {sum: reads / 2, says: 50000/s, measured: "near-reads.throughput_ops_s[region=eu,op=read]"}
    transfer_a_day: {sum: log_a_day * transfer_price, says: 7 USD}
    transfer: {sum: log * transfer_price, says: 210 USD/month}
    seeding_once: {sum: database * transfer_price, says: 1000 USD}
    servers: {sum: standbys * server_price, says: 3000 USD/month..5000 USD/month}
    disks: {sum: standbys * database * disk_price, because: "the claimed cost omits the disks, though each standby stores the whole database"}
    in_all:
      sum: transfer + servers + disks
      says: 4000 USD/month..5500 USD/month
      because: the claimed total omits the disks
  run: {writes: 200/s, reads: 200/s}
