# The two scenarios in the README of github.com/ricardobcl/Dotted-Version-Vectors. Two clients take turns to write one key and
# read it, 101 writes in all. In scenario 1 (`blind`), the second client sends no context. Riak ended both with 101 siblings
# under version vectors, and with 2 under dotted version vector sets, which have 2 or 3 at all times.
name: sibling-explosion
description: >-
  How many versions (siblings) of a key pile up when two clients write in turns? One version vector for all of them
  (vectors) keeps all 101. Dotted version vectors (dots) keep two, or three if one client does not say which version it
  has read (blind).
cluster: {nodes: 3, inside_region: 5ms}
system:
  dynamo: {quorum: strict, siblings_most: 1000} # the default limit would refuse the last write
workload:
  turns: {clients: 2, writes: 101, settle: 2s}
duration: 5s
seed: 1
variants:
  vectors: {system.dynamo.conflicts: vv-merged}
  dots: {system.dynamo.conflicts: dvvset}
  vectors-blind: {system.dynamo.conflicts: vv-merged, workload.turns.blind: true}
  dots-blind: {system.dynamo.conflicts: dvvset, workload.turns.blind: true}
check: [writes-kept, replicas-agree]
expect:
  - "vectors: siblings_max >= 101"
  - "vectors: siblings_false >= 99" # all but the last two values had been replaced
  - "dots: siblings_max <= 2"
  - "dots: no-false-siblings is valid"
  - "vectors-blind: siblings_max >= 101"
  - "dots-blind: siblings_max <= 3"
  - "dots-blind: no-false-siblings is valid"
