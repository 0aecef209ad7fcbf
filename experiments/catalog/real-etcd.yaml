# Needs etcd on the PATH. The cut separates the servers only: clients still reach the isolated member.
name: real-etcd
description: >-
  Are real etcd's reads safe when its leader is cut off? Its default reads (linearizable) are never stale. Its
  serializable reads can be stale, because the cut-off server goes on answering them. Clients then stay with that
  server, and their writes time out.
cluster: {nodes: 3}
system: etcd
workload:
  register: {clients: 20, rate: 40/s, keys: 2, timeout: 500ms, mix: {read: 60%, write: 25%, cas: 15%}}
duration: 12s
chaos:
  - {at: 1s, partition: {isolate: leader}, for: 9s}
check: [linearizable, election-safety]
variants:
  linearizable: {}
  serializable: {system: {etcd: {reads: serializable}}}
expect:
  - "elections >= 2"
  - "linearizable: linearizable is valid"
  - "serializable: linearizable is invalid"
