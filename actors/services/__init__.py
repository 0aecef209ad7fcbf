"""Services that experiments combine: caches, databases, web servers, queues, rate limits.

Read `actors/service.py` first, their base class; `database.py` is a short example. Some files are building blocks:

replicated      runs a service on several servers, by Raft
rows            keeps rows on disk and carries out each request once, on one server or on several
overload/       protections against overload, which a file turns on
until_answered  repeats a call until it is answered

Each other folder holds services that work together, and has a front page of its own:

distributed/   two-phase commit, sagas, an outbox     regions/       stores in several regions
events/        an event store and its read models     replicas/      a primary with standbys
hot_keys/      counts on shards                       storage/       engines with a limited write rate
log/           a partitioned log and its consumers    transactions/  a store with isolation levels
"""
