# Claim C10, the other side of jitter. Jitter can't help one key, but it helps many keys that were cached at the same time.
# After a deploy or a restart all pages are loaded within a moment, and they expire together after every lifetime. The cache
# starts empty here, which has the same effect. A shared lock allows one query per key, so no single key has a stampede. Only
# the wave of expiries remains.
name: cache-jitter
description: >-
  Do random lifetimes help when hundreds of cached pages expire together? Yes: with a jitter of 20% or 50%, far fewer
  queries are in flight at the database at once.
services:
  web: {nodes: 10, web: {cure: shared-lock}}
  cache: {cache: {lifetime: 4s}}
  db: {database: {query: 50ms, cores: 16}}
workload: {register: {rate: 1000/s, keys: 200, mix: {read: 100%}, timeout: 1s}}
duration: 15s
warm_up: 3s # the first wave comes from the empty cache, and jitter can't spread it
seed: 1
variants:
  none: {}
  jitter-20: {services.cache.cache.jitter: 20%}
  jitter-50: {services.cache.cache.jitter: 50%}
claim:
  - {id: C10, kind: beyond, says: "jitter spreads out the expiry of keys that were cached together", shown_by: "jitter-50: availability >= 99%", measures: "the percentage of reads that are answered, with lifetimes that vary by 50%"}
expect:
  - "jitter-50: availability >= 99%"
  - "jitter-50.in_flight_max[service=db] <= 0.5 * none.in_flight_max[service=db]"
