# A surge saturates a service, and retries keep it down afterwards.
name: api-overload
services:
  shop: {api: {request: 100ms, cores: 2, workers: 2}}
workload:
  calls: {rate: 14/s, mix: {read: 100%}, timeout: 1s, retry: {attempts: 3, after: 250ms, backoff: 1.0}}
duration: 12s
warm_up: 1s
chaos:
  - {at: 3s, for: 2s, surge: {factor: 4}}
