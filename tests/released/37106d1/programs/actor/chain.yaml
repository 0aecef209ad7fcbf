# Run it:          splitbrain run chain.yaml
# Look for bugs:   splitbrain hunt chain.yaml
# Interleavings:   splitbrain explore chain.yaml
name: chain
description: Three servers keep every acknowledged write through a partition and a crash.

cluster: {nodes: 3}

system: {use: "chain.py:Replica"} # any subclass of Actor

workload:
  register: # single keys that are read and written
    rate: 100/s
    keys: 8
    timeout: 500ms

duration: 4s

chaos: # the faults, and when they happen
  - {at: 1s, partition: {isolate: n1}, for: 500ms}
  - {at: 2s, crash: {nodes: all}, for: 200ms}

check: [linearizable] # each read returns the latest write

expect:
  - availability >= 50%
