name: gossip-set
cluster: {nodes: 3}
system: {use: gossip_set.py:GossipSet, with: {durable: true}}
workload: {use: gossip_set.py:Adds, clients: 4, rate: 40/s, timeout: 300ms}
duration: 3s
chaos: # both faults last to the end
  - {at: 1s, partition: {isolate: n1}}
  - {at: 2500ms, crash: {nodes: n1}}
final: {wait: 2s}
variants:
  durable: {}
  forgetful: {system.with.durable: false}
expect:
  - "durable: set is valid"
  - "forgetful: set is invalid"
