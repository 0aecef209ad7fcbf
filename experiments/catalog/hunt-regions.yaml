# What `splitbrain hunt` searches for a wrong store in several regions: servers, resolvers and the directory restart at any
# time, clocks jump, regions are cut off, and messages are late, lost or duplicated, and queues are full. In the end each cart
# has what was added, and requests are answered again.
name: hunt-regions
description: >-
  Can faults make shopping carts in three regions lose an item (check: carts-kept)? No check fails in this one schedule.
  Its faults last to the end, so checks that need a recovery stay unknown. To try many, use `splitbrain hunt`.
cluster: {latency: {us: {eu: 80ms, ap: 200ms}, eu: {ap: 120ms}}}
services:
  browser: {regions: &regions {us: 1, eu: 1, ap: 1}, browser: {timeout: 800ms, workers: 100}}
  resolver: {regions: *regions, resolver: {timeout: 400ms, workers: 100}}
  directory: {regions: {us: 1}, directory: {lifetime: 500ms, check_every: 200ms, check_timeout: 300ms}}
  store: {regions: *regions, carts: {conflicts: add-wins-set, timeout: 400ms, ask_every: 300ms, workers: 100}}
workload:
  carts:
    clients: 9
    rate: 40/s
    keys: 4
    removes: 25%
    reads: 15%
    timeout: 1s
    settle: 2s
    retry: {attempts: 1, after: 150ms, backoff: 1}
duration: 11s
seed: 1
chaos:
  - {at: 0s, duplicate: {nodes: all, share: 10%}, for: 5s}
  - {at: 0s, reorder: {nodes: all, share: 20%, time: 100ms}, for: 5s}
  - {random: {between: 500ms}, restart: {nodes: random of store, down: 10ms}} # back before anybody misses it
  - {random: {between: 1s}, restart: {nodes: random of browser, down: 10ms}}
  - {random: {between: 1s, heal: 700ms}, crash: {nodes: random of store}}
  - {random: {between: 2s, heal: 700ms}, crash: {nodes: random of resolver}}
  - {random: {between: 3s, heal: 700ms}, crash: {nodes: directory}}
  - {random: {between: 1s, heal: 1s}, partition: {isolate: random of store}}
  - {random: {between: 2s, heal: 1s}, region_cut: {region: eu}}
  - {random: {between: 1s, heal: 500ms}, pause: {nodes: random of store}}
  - {random: {between: 1s, heal: 1s}, loss: {nodes: all, share: 20%}}
  - {random: {between: 1s, heal: 1s}, clock_jump: {nodes: random of store, by: 2s}}
  - {random: {between: 2s, heal: 1s}, clock_strobe: {nodes: random of store, by: 300ms, time: 50ms}}
  - {random: {between: 2s, heal: 1s}, clock_freeze: {nodes: random of store}}
  - {random: {between: 3s, heal: 2s}, clock_drift: {nodes: random of store, ppm: 50000}}
check: [carts-kept, {replicas-agree: {of: store, within: 3s}}, caught-up of store, {liveness: {within: 3s}}]
hunt:
  calm: 5500ms
  vary:
    services.store.carts.sends: [changes, states]
    services.store.carts.push_every: [0ms, 100ms]
    services.store.carts.waits_for: [0, 1]
    services.store.carts.workers: [100, 2, 1]
    services.store.carts.queue: [null, 0, 2]
    services.browser.browser.workers: [100, 100, 2]
    services.browser.browser.queue: [null, 0]
    services.resolver.resolver.workers: [100, 1]
    services.resolver.resolver.queue: [null, 0]
    workload.carts.retry.attempts: [1, 3]
