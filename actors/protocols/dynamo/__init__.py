"""A Dynamo-style store, with one file for each mechanism. Read `dynamo.py` first, which combines them into a server.

write, read     a coordinator sends a request to the owners of a key, and replies after w or r of them
                (`forwarding` finds the coordinator, `targets` the replicas, and `deadlines` has the timeouts)
hints           hinted handoff of writes for an owner that is down; `hint_files` delays it
anti_entropy    replicas compare their data
tombstones      garbage collection of deleted keys
ring            a server's view of the owners of each key; `lost_partitions` cleans up after an absence
ring_changes    servers join, leave and replace others, on operators' `ring_commands`, spread by `command_gossip`
refusals        withdraws wrong refusals of commands; `last_member` keeps the ring from becoming empty
swim            failure detection, spread by `membership_gossip`; `phi_detector` is the alternative, with
                heartbeats to all or by `heartbeat_gossip`
replica         the data of one server, which it syncs at once or through a `commit_log`
expiry          replicas drop requests that arrive too late
startup         the waits of a server that restarts
client          clients that carry the causal contexts of their reads

In identifiers, a node's `place` is its membership state, its `seat` identifies the token ranges that it holds, an
`heir` is a replacement or next owner, and a `stand_in` is a fallback node of a sloppy quorum.
"""
