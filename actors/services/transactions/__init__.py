"""A transactional store with six isolation levels. Read `transactions.py` first.

lifecycle         begin, commit and abort; `records.py` has what they write to disk
steps             what each step sees and locks, by the `levels.py` of its transaction
locks             locks on keys and ranges
versions          older values, for snapshots
antidependencies  serializable snapshot isolation
group             the replicated state, on several servers
client            clients that run transactions, and the base class of their workloads
micro_operations  steps as a history records them
counter           a service in front of the store that sells from memory
"""
