# Two replicated key-value stores under the same load and the same faults. Raft needs a majority of the servers for each
# operation. This Dynamo-style store responds from one copy, and updates the others in the background.
name: raft-vs-dynamo
description: Raft and a Dynamo-style store over three regions, under one schedule of faults. Raft stays linearizable;
  Dynamo responds sooner, and even in a region that is cut off, but returns stale values.
cluster:
  regions: {us-east-1: 1, eu-west-1: 1, ap-southeast-1: 1} # one server in each, with measured round trips between them
workload:
  set: {rate: 60/s, keys: 8, mix: {add: 50%, read: 50%}} # from every region; unlike a write, no add hides a lost one
duration: 30s
warm_up: 5s # Raft elects its first leader; metrics leave this time out
chaos:
  - {at: 10s, partition: {isolate: eu-west-1, clients: true}, for: 5s} # the region's clients are cut off with it
  - {at: 20s, crash: {nodes: us-east-1}, for: 5s}
variants:
  raft:
    system: {raft: {}} # its election timeout follows from the round trips
  dynamo:
    system: {dynamo: {n: 3, r: 1, w: 1}} # three copies of each key; a read or a write waits for one
final: {} # read every key at the end, to count lost writes
check: [linearizable] # did clients see what a single copy of the data would have shown?
expect:
  - "raft: linearizable is valid"
  - "dynamo: linearizable is invalid"
  - dynamo.latency_p50_ms[op=add] < raft.latency_p50_ms[op=add]
  - dynamo.availability > raft.availability
