"""Many Raft groups over the same servers, each with a range of the keys. Read `multi_raft.py` first: one server.

replica    a server's part of one group: Raft, with a node of its own
router     finds the group of a key, and its leader
splits     splits large or busy ranges, and merges small ones
placement  chooses the servers of a range, in different regions
moves      moves replicas to less loaded servers
sleep      stops the heartbeats of idle groups
"""
