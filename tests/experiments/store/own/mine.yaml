name: mine
services:
  front: {use: mine.py:Front}
  db: {use: mine.py:Store, nodes: 2, with: {page: 8KiB}}
  spare: {raft: {mutant: mine.py:Same}, nodes: 1}
workload: {use: mine.py:Hot, clients: 2, rate: 30/s}
duration: 1s
warm_up: 100ms
record: messages
chaos: [{at: 500ms, fault: mine.py:Down, with: {nodes: db2, time: 30ms}, for: 200ms}]
check: [{linearizable: {model: mine.py:Register}}, linearizable of db, invariants]
