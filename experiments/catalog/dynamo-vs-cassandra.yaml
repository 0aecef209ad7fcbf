# Needs what real-cassandra needs. Each run of Cassandra takes minutes. To run only the model:
#   splitbrain run dynamo-vs-cassandra --variant model-quorum --variant model-one
extends: real-cassandra.yaml
name: dynamo-vs-cassandra
description: >-
  Does a failure affect the same clients of the emulated Dynamo as of real Cassandra, and for as long?
duration: 53s # a server takes clients 9 s after its restart
chaos: []
final: {wait: 40s} # what the model waits by default, since a hint can take 30 s
variants:
  model-quorum: {system: {dynamo: {like: cassandra, r: quorum, w: quorum}}}
  cassandra-quorum: {}
  model-one: {system: {dynamo: {like: cassandra, r: one, w: one}}}
  cassandra-one: {system.server.variables: {READ_LEVEL: one, WRITE_LEVEL: one}}
scenarios: # faults of 25 s outlast the failure detector, and the time for which the commit log may be unsynced
  no-fault: []
  kill: [{at: 12s, for: 25s, kill: {nodes: n1}}]
  pause: [{at: 12s, for: 10s, pause: {nodes: n1}}]
  cut: [{at: 12s, for: 25s, partition: {isolate: n1}}]
  slow-server: [{at: 12s, for: 10s, delay: {nodes: n1, time: 500ms, direction: out}}]
  stalled-disk: [{at: 12s, for: 25s, slow_fsync: {nodes: n1, time: 25s}}]
  power-off: [{at: 32s, for: 2s, power_loss: {nodes: all}}]
expect: ["under no-fault: availability >= 99%"]
