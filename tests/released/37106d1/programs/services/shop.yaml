# Run it:      splitbrain run shop.yaml
# On Ray:      splitbrain run shop.yaml --fabric ray
name: shop
description: Web servers that cache what they read from a database. Which service returns stale values?

services:
  web: {nodes: 2, use: "shop.py:Web"} # a class of your own
  db: {nodes: 3, raft: {}}

workload:
  register: # clients call the first service
    rate: 100/s
    mix: {read: 90%, write: 10%}

duration: 10s
warm_up: 2s # the first election; left out of the metrics

chaos: # the faults, and when they happen
  - {at: 5s, crash: {nodes: leader of db}, for: 2s}

check: [linearizable of db] # what the callers of the database saw

expect:
  - linearizable is invalid # each web server caches values that the other one has since changed
  - "latency_p50_ms[service=db] <= 50ms"
