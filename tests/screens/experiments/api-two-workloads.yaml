# Two named workloads share a short queue, which refuses requests at the peak of one.
name: api-two-workloads
services:
  shop: {api: {request: 50ms, cores: 2, workers: 2, queue: 4}}
workload:
  - {name: buyers, calls: {rate: 15/s, mix: {read: 100%}, timeout: 1s}}
  - name: batch
    calls:
      mix: {read: 100%}
      timeout: 1s
      phases: [{for: 3s, rate: 2/s}, {for: 2s, rate: 60/s}, {for: 3s, rate: 2/s}]
duration: 8s
warm_up: 1s
