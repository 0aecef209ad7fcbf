# Run it:      splitbrain run gossip.yaml
# Hunt a bug:  add --mistake to the command, then: splitbrain hunt gossip.yaml
# Look it up:  splitbrain explain program; guides/programs.md in the manual
name: gossip
description: Every server gets every broadcast value, although a region is cut off for a while.

cluster:
  regions: {us-east-1: 2, eu-west-1: 2, ap-southeast-1: 1} # the servers n0 to n4; or nodes: 5

system:
  program:
    command: ./gossip_broadcast.py # any program that speaks Maelstrom's protocol

workload:
  broadcast: {clients: 6, rate: 10/s, topology: grid}

duration: 10s

chaos: # the faults, and when they happen
  - {at: 2s, partition: {isolate: eu-west-1}, for: 4s}

final: {wait: 5s} # heal, wait, and read from every server

check: [final-reads]
