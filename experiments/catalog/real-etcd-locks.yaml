# Needs etcd on the PATH. Process 0 is in the north and process 1 in the south. They take turns with one lock, so when one
# returns, the other begins its second of work between the read and the write.
name: real-etcd-locks
description: >-
  Is a lock in real etcd safe if its holder is paused beyond its lease? No: it resumes and writes while another client
  has the lock, and a write is lost (lock). With fencing, etcd refuses the late write. The pause causes the downtime.
cluster: {regions: {north: 2, south: 1}, latency: {north: {south: 2ms}}}
system: {etcd: {client: etcd_locks.py:Locking}}
workload:
  set: {clients: 2, keys: 1, timeout: 10s, mix: {add: 100%}}
duration: 11s
chaos:
  - when: Return.process == 0
    sequence:
      - {wait: 500ms}
      - {pause: {nodes: clients in south}, for: 7s} # SIGSTOP; a lease lasts 3 s
final: {wait: 1s}
check: [set]
variants:
  no-pause: {chaos: []}
  lock: {}
  fencing: {system.etcd.client: etcd_locks.py:Fenced}
expect:
  - "ok >= 4"
  - "no-pause: set is valid"
  - "lock: set is invalid"
  - "fencing: set is valid"
