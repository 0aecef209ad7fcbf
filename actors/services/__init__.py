"""Services that experiments combine: caches, databases, web servers, queues, rate limits.

Read `actors/service.py` first, their base class; `database.py` is a short example. Most loose modules are named after
the system that an experiment file selects:

- a web stack: edge, balancer, web, site, shop_front, cache, database, relational
- rate limits: api, limiter; `limits` has the algorithms
- queues: forwarder, queue, handler
- clocks: registers, time_server; `stamped_client` is the client of the registers

These are building blocks of other services:

replicated      runs a service on several servers, by Raft
rows            keeps rows on disk and executes each request once, on one server or on several
heartbeats      the base of coordinators that choose a leader among other servers
cores           shares a machine's CPU among requests
overload/       mitigations of overload, which an experiment file turns on
until_answered  retries a call until it is answered

Each other folder holds services that work together; its `__init__.py` introduces them:

distributed/   two-phase commit, sagas, an outbox     regions/       stores in several regions
events/        an event store and its read models     replicas/      a primary with standbys
hot_keys/      counts on shards                       storage/       engines with a limited write rate
log/           a partitioned log and its consumers    transactions/  a store with isolation levels
"""
