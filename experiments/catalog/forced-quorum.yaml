# Three of five servers are lost for good. An operator forces a quorum of the other two. The cluster responds again, but
# entries that only the lost servers held are gone. The file shows that cost; it does not show that forcing is safe.
name: forced-quorum
description: >-
  Three of five Raft servers are lost for good: should the other two go on alone? If forced, they respond again, but the
  acknowledged writes that they missed while cut off are lost; later writes hide most of these from the count. Otherwise
  (waiting) the cluster stays down.
cluster: {nodes: 5, latency: lan}
system:
  raft: {election_timeout: 300ms..600ms}
workload: # many keys: if n4 or n5 led, it has taken writes that nobody confirmed, and these would hide the loss of a few
  register: {rate: 50/s, keys: 100, mix: {read: 50%, write: 50%}, timeout: 1s}
duration: 20s
warm_up: 2s
seed: 1
final: {} # only final reads show which writes are lost
chaos:
  - {at: 4s, partition: {isolate: [n4, n5]}, for: 4s} # they miss what the others commit ...
  - {at: 7900ms, crash: {nodes: [n1, n2, n3]}} # ... and the others never come back
  - {at: 11s, force_quorum: {nodes: [n4, n5]}}
variants:
  forced: {}
  waiting: {chaos: [{at: 4s, partition: {isolate: [n4, n5]}, for: 4s}, {at: 7900ms, crash: {nodes: [n1, n2, n3]}}]}
expect:
  - "forced: availability >= 50%"
  - "waiting: availability <= 45%"
  - "forced: linearizable is invalid" # writes were acknowledged that only the lost servers held
