# What `splitbrain hunt` searches for wrong bully elections. They promise one leader a round as long as no message is lost
# or later than a time-out allows: so servers come and go, all at once or one after another.
name: hunt-bully
description: >-
  Can crashes give a bully election two leaders in one round (check: election-safety)? Not in this one schedule, though
  leaders of different rounds overlap. Its faults last to the end, so liveness stays unknown. To try many, use
  `splitbrain hunt`.
cluster: {nodes: 3, latency: lan}
system: {bully: {heartbeat: 50ms, timeout: 300ms}}
workload: {register: {clients: 2, rate: 5/s, keys: 1, timeout: 300ms}}
duration: 9s
seed: 1
chaos:
  - {random: {between: 1s, heal: 400ms}, crash: {nodes: random}, max_affected: all}
  - {random: {between: 2s, heal: 400ms}, crash: {nodes: leader}, max_affected: all, allow_empty: true}
  - {random: {between: 2s}, restart: {nodes: random, down: 10ms}, max_affected: all}
  - {random: {between: 4s, heal: 200ms}, crash: {nodes: all}, max_affected: all, allow_empty: true}
  - {random: {between: 2s, heal: 1s}, delay: {nodes: random, time: 3ms}} # a hunt makes it up to 8 times as long, and some meet
  - {random: {between: 4s, heal: 1s}, reorder: {nodes: random, share: 30%, time: 3ms}}
  - {random: {between: 4s, heal: 1s}, duplicate: {nodes: random, share: 30%}}
  - {random: {between: 4s, heal: 1s}, slow_fsync: {nodes: random, time: 5ms}}
check: [election-safety, {liveness: {within: 2500ms}}]
variants:
  near: {}
  far: # the time-outs allow for a round trip between continents
    workload.register.timeout: 1500ms
    duration: 16s
    check: [election-safety, {liveness: {within: 7s}}]
    hunt:
      calm: 8s
      vary: {cluster.inside_region: [60ms, 130ms, 200ms], system.bully.timeout: [600ms, 800ms]}
  full-queues: # a lost answer may make two leaders of one round, but clients are answered again
    workload.register.timeout: 1500ms
    duration: 16s
    chaos:
      - {random: {between: 1s}, restart: {nodes: random, down: 10ms}, max_affected: all}
      - {random: {between: 2s, heal: 1s}, crash: {nodes: leader}, max_affected: all, allow_empty: true}
      - {random: {between: 2s, heal: 2s}, duplicate: {nodes: all, share: 50%}}
      - {random: {between: 1s, heal: 2s}, bounded_inbox: {nodes: random, messages: 1, time: 20ms}}
    check: [{liveness: {within: 7s}}]
    hunt:
      calm: 8s
      vary: {cluster.inside_region: [0.3ms, 20ms, 200ms], system.bully.timeout: [600ms, 800ms]}
hunt:
  calm: 3s
  vary:
    cluster.nodes: [2, 3, 3, 4, 5]
    cluster.inside_region: [0.3ms, 5ms, 20ms]
    cluster.fsync: [0.2ms, 5ms]
    system.bully.heartbeat: [20ms, 50ms, 50ms]
    system.bully.timeout: [300ms, 320ms]
  answers: [leader changes, node leads, node stands, node follows, node recovers]
  sometimes:
    - elections >= 3
