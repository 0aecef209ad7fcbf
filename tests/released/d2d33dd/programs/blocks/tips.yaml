name: released-tips
services: {shop: {api: {request: 50ms, cores: 4, workers: 4}}} # 80 requests/s
workload:
  calls: {clients: 400, rate: 50/s, mix: {read: 100%}, timeout: 1s, retry: {attempts: 3, after: 250ms, backoff: 1.0}}
duration: 12s
chaos: [{at: 1s, surge: {factor: 4}, for: 1s}]
matrix: {workload.calls.retry.attempts: [1]}
expect: [operations >= 1]
