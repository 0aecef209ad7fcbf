# Claim C17. In the middle of the run one cause, drawn by the seed, makes operations slow. `splitbrain trace RUN --why p99`
# finds it from the data that an operator has: traces, and the servers' own reports. `splitbrain bench why` counts how often it
# is right. The name of each cause below is the correct answer; the diagnosis never reads this schedule.
name: latency-spike
description: >-
  How far does one hidden fault raise a shop's p99? Several times (spike against calm). Each seed draws one of ten
  causes; `splitbrain trace @last --why p99` looks for that of the last run.
services:
  web: {nodes: 2, shop-front: {workers: 10, mail_timeout: 1s}, cpu: {request: 4ms}} # a page takes 4 ms to put together
  cache: {cache: {lifetime: 1s}}
  db: {relational: {rows_in_memory: 100}} # twice as many rows as are requested
workload: {register: {rate: 100/s, keys: 50, mix: {read: 80%, write: 20%}}}
duration: 10s
warm_up: 2s
repeat: 10
record: messages
variants:
  calm: {}
  spike:
    chaos:
      - every: 5s
        jitter: 2s
        count: 1
        one_of:
          - {name: slow-disk, slow_fsync: {nodes: db, time: 30ms}}
          - {name: slow-queries, buggify: {nodes: db, point: no-index, share: 100%}} # the planner has lost its statistics
          - {name: saturated-workers, buggify: {nodes: web, point: mail-hangs, share: 100%}} # the mail server hangs
          - name: lock-contention # one product is hot, and some transactions are left open
            together: [{hot_key: {share: 60%}}, {buggify: {nodes: db, point: left-open, share: 20%}}]
          - {name: pause, repeat: 6, sequence: [{pause: {nodes: db}, for: 150ms}, {wait: 350ms}]} # garbage collection
          - {name: memory-pressure, less_memory: {nodes: db, share: 90%}}
          - {name: network, delay: {nodes: db, time: 20ms}}
          - {name: deployment, upgrade: {nodes: web, to: 2, stop: crash}}
          - {name: configuration-change, configure: {nodes: db, setting: rows_in_memory, to: 5, stop: crash}}
          - {name: traffic-surge, surge: {factor: 5}}
expect:
  - "calm: latency_p99_ms <= 50ms"
  # The weakest causes give a p99 of 30 to 40 ms, and chance moves that of a run without faults up to 27 ms.
  - "spike.latency_p99_ms >= 1.5 * calm.latency_p99_ms in 80% of runs"
