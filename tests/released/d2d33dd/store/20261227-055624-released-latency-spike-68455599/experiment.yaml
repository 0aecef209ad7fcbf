name: released-latency-spike
services:
  web:
    nodes: 2
    shop-front: {workers: 10, mail_timeout: 1s}
    cpu: {request: 4ms}
  cache:
    cache: {lifetime: 1s}
  db:
    relational: {rows_in_memory: 100}
workload:
  register:
    clients: 4
    rate: 20/s
    keys: 50
    mix: {read: 80%, write: 20%}
duration: 2s
record: messages
seed: 1
chaos:
- at: 300ms
  duplicate: {nodes: all, share: 20%}
  for: 500ms
- at: 600ms
  restart: {nodes: random, down: 50ms}
