"""A transactional store with six isolation levels. Read `transactions.py` first.

The other files hold its steps, versions, locks, records and clients.
"""
