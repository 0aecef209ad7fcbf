"""Services that experiments combine: caches, databases, web servers, queues, rate limits.

Read `actors/service.py` first, their base class; `database.py` is a short example. Some files are building blocks:

replicated      runs a service on several servers, by Raft
rows            keeps rows on disk and carries out each request once, on one server or on several
overload/       protections against overload, which a file turns on
until_answered  repeats a call until it is answered
"""
