name: released-retention
services:
  shop: {sender: {}}
  log: {nodes: 3, broker: {partitions: 2, retention: 500ms, retention_size: 4kB}}
  latest: {nodes: 3, broker: {partitions: 1, compact: true}}
  keeper: {keeper: {}}
  archive: {use: archive.py:Archive}
  consumer: {nodes: 2, worker: {group: {faster: 100, reset: latest}}}
  inbox: {inbox: {}}
workload: {messages: {clients: 5, rate: 40/s, settle: 1s}}
duration: 4s
chaos: [{at: 1s, crash: {nodes: archive}, for: 2s}]
check: [messages of log]
expect: [missed_records >= 1] # they were removed before the archive was back
