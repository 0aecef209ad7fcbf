# Claim C05. The write with the latest timestamp wins, and timestamps come from clocks. One server's clock runs 1% fast and one 1%
# slow: in 20 s they drift as far as quartz (50 ppm) does in an hour. Nothing else is wrong, and no operation fails. Where a time
# server sets the clocks, its replies to store5 take 400 ms longer, and half of that becomes a clock error.
name: clock-skew
description: >-
  Do newer writes lose to older ones when clocks drift? Yes (wall), and fewer do with a time server (set) or hybrid
  clocks. With commit-wait none does, but a slow link to the time server delays writes, unlike a local one (near-time).
cluster: {density: 6, latency: {us: {eu: 70ms, ap: 210ms}, eu: {ap: 160ms}}} # on Ray, servers share processes
services:
  store: {regions: {us: 2, eu: 1, ap: 2}, registers: {stamps: wall}}
  time: {regions: {us: 1}, time-server: {}}
workload: {register: {rate: 300/s, keys: 15, mix: {read: 60%, write: 40%}, timeout: 3s}}
duration: 20s
warm_up: 1s # the servers don't know the time yet
chaos:
  - {at: 0s, clock_drift: {nodes: store1, ppm: 10000}, for: 20s}
  - {at: 0s, clock_drift: {nodes: store5, ppm: -10000}, for: 20s}
  - {at: 0s, delay: {nodes: store5, peers: time1, direction: in, time: 400ms}, for: 20s}
variants:
  wall: {}
  set: {services.store.registers: {stamps: wall, follow: time, drift_ppm: 10000}}
  hybrid: {services.store.registers.stamps: hybrid}
  commit-wait: {services.store.registers: {stamps: interval, follow: time, drift_ppm: 10000}}
  near-time: # the same with a time server in each region
    services.store.registers: {stamps: interval, follow: time, drift_ppm: 10000}
    services.time.regions: {us: 1, eu: 1, ap: 1}
claim:
  - id: C05
    headline: true
    says: with clocks that drift, last-writer-wins loses acknowledged writes
    shown_by: "wall: writes_lost_to_older >= 1"
    measures: acknowledged writes lost to an older one
    input: two clocks drift by 1%, 200 times as fast as quartz
  - id: C05
    says: hybrid clocks keep causal order
    shown_by: "hybrid: causal is valid"
    measures: the history with hybrid clocks
  - id: C05
    says: commit wait provides external consistency
    shown_by: "commit-wait: linearizable is valid"
    measures: the history with commit wait
    input: the servers know the true bound of their drift
  - id: C05
    says: commit wait adds the clock uncertainty to the latency
    shown_by: "commit-wait: latency_p99_ms[region=ap,op=write] >= 600ms"
    measures: latency p99 of writes in Asia
    input: one server's round trip to the time server takes 610 ms, which is the width of its interval
  - id: C05
    kind: beyond
    says: clients see no errors while last-writer-wins loses writes
    shown_by: "wall: availability >= 99%"
    measures: percentage of requests answered
expect:
  - "wall: writes_lost_to_older >= 1"
  - "wall: availability >= 99%"
  - "set: writes_lost_to_older >= 1" # fewer, if the delays to and from the time server are equal
  - "hybrid: causal is valid"
  # A hybrid clock may lose a write to one that its writer had not seen; in about half of the runs a reader notices.
  - "hybrid.writes_lost_to_older <= wall.writes_lost_to_older"
  - "commit-wait: linearizable is valid"
  - "near-time: linearizable is valid"
  # The price: store5's uncertainty is half its round trip to the time server (305 ms), and it waits for twice that.
  - "hybrid: latency_p99_ms[region=ap,op=write] <= 300ms"
  - "commit-wait: latency_p99_ms[region=ap,op=write] >= 600ms"
  - "near-time: latency_p99_ms[region=ap,op=write] <= 300ms" # the wait is shorter than replication to other regions
