"""A Dynamo-style store, with one file for each mechanism. Read `dynamo.py` first, which combines them into a server.

write, read   a coordinator asks the owners of a key, and answers after w or r of them
hints         writes for an owner that is down
anti_entropy  replicas compare their data
tombstones    when a deleted key may be forgotten
ring          a server's view of the owners of each key; `lost_partitions` has what it drops after an absence
ring_changes  servers join, leave and take over, by the operators' `ring_commands`, which `command_gossip` spreads
refusals      which refusals of commands stand; `last_member` keeps the ring from ending up empty
swim          failure detection, spread by `membership_gossip`; `phi_detector` is the alternative
replica       the data of one server
client        clients that carry the causal contexts of their reads
"""
