# What `splitbrain hunt` searches for wrong gossip. There is one rumour, whatever the key, and each write begins a later one.
# Writes are mostly few: once the last one is over, everybody must soon read the same.
name: hunt-gossip
description: >-
  Can faults keep gossiping servers from agreeing on a value (check: convergence)? `splitbrain hunt` tries many fault
  schedules. `run` tries one, which shows little: with seed 1, its only write comes after all faults.
cluster: {nodes: 3, latency: lan}
system: {gossip: {interval: 50ms}}
workload: {register: {clients: 12, rate: 40/s, keys: 1, mix: {read: 99%, write: 1%}, read_at: near, timeout: 300ms}}
duration: 6s
seed: 1
chaos: # once each, and early; a hunt draws when and how often
  - {at: 500ms, crash: {nodes: random}, for: 500ms, max_affected: all}
  - {at: 700ms, restart: {nodes: random, down: 10ms}, max_affected: all}
  - {at: 900ms, partition: {isolate: random}, for: 1s}
  - {at: 1s, crash: {nodes: all}, for: 200ms, max_affected: all}
  - {at: 1s, delay: {nodes: random, time: 50ms}, for: 1s}
  - {at: 1s, loss: {nodes: random, share: 30%}, for: 1s}
  - {at: 1s, duplicate: {nodes: random, share: 30%}, for: 1s}
  - {at: 1s, reorder: {nodes: random, share: 30%, time: 50ms}, for: 1s}
  - {at: 1s, slow_fsync: {nodes: random, time: 20ms}, for: 1s, allow_empty: true}
  - {at: 1s, pause: {nodes: random}, for: 200ms}
  - {at: 1s, surge: {factor: 3}, for: 500ms}
  - {at: 1s, bounded_inbox: {nodes: random, messages: 2, time: 20ms}, for: 1s}
check: [{convergence: {within: 1500ms}}, invariants, {liveness: {within: 1500ms}}]
variants:
  near: {}
  far: # each step of a rumour takes a round trip between continents
    workload.register.timeout: 1s
    duration: 9s
    check: [{convergence: {within: 3s}}, invariants, {liveness: {within: 3s}}]
    hunt: {calm: 5s, vary: {cluster.inside_region: [60ms, 130ms, 200ms]}}
hunt:
  calm: 3s
  vary:
    cluster.nodes: [2, 3, 5]
    system.gossip.interval: [50ms, 100ms] # 15 rounds or more before all must know: with 5 a server may be left out by chance
    system.gossip.style: [push, pull, push-pull]
    workload.register.mix: [{read: 99%, write: 1%}, {read: 97%, write: 3%}, {read: 70%, write: 30%}]
