"""A Dynamo-style store, with one file for each mechanism. Read `dynamo.py` first, which combines them into a server.

The table gives each file, its features with their sources, and their tests in `tests/actors/dynamo`. "§" refers to
DeCandia and others, "Dynamo: Amazon's highly available key-value store" (2007). `tests/laws/test_dynamo_laws.py` states
when clients get responses, and `tests/chaos/test_planned_stops.py` covers planned stops.

ring              a server's view of each key's owners; virtual nodes (§4.2, §6.2)      test_ring
replica           the data of one server
write             the coordination of puts (§4.5); `deadlines` has the timeouts         test_requests
targets           the replicas of strict and sloppy quorums (§4.5, §4.6)                test_requests
forwarding        the way of a put to its coordinator (§4.5; Riak)                      test_writes
taken_puts        deduplication of puts (Birrell and Nelson 1984)                       test_late_copies
region_relay      sends a write only once to each region (Cassandra)                    test_region_relay
read              gets, read repair, digests and speculative retry (§5; Cassandra)      test_requests
                  the repair of fallback nodes (Riak)                                   test_fallback_repair
ranking           avoids slow and silent replicas (Cassandra; Riak)                     test_silent_replicas
read_latencies    the dynamic snitch, and speculation at a percentile (Cassandra)       test_reads
expiry            drops requests that arrive too late (Cassandra)                       test_like_cassandra
commit_log        periodic syncs (Cassandra)                                            test_commit_log
hints             hinted handoff (§4.6); `hint_files` delays it (Cassandra)             test_hints
anti_entropy      replicas compare their data (§4.7); `full_repair` does so on command  test_anti_entropy
tombstones        garbage collection of deleted keys (Cassandra)                        test_tombstones
swim              failure detection (Das 2002), spread by `membership_gossip`           test_swim
phi_detector      the alternative detector (Hayashibara 2004)                           test_swim
heartbeat_gossip  heartbeats that travel through other servers (Cassandra)              test_heartbeats
startup           the waits of a server that restarts (Cassandra)                       test_like_cassandra
                  asking the seeds first (Cassandra)                                    test_seeds
ring_changes      servers join, leave and replace others (§4.8; Cassandra)              test_ring_changes
lost_partitions   drops the partitions that a server lost while away (Cassandra)        test_missed_changes
ring_commands     operators' commands (Cassandra), spread by `command_gossip`           test_ring_commands
refusals          withdraws wrong refusals of commands                                  test_split_ring
last_member       keeps the ring from becoming empty                                    test_split_ring
plain_requests    requests that carry no causal context
drain             announces a planned stop (Cassandra)
client            clients that carry the causal contexts of their reads

In identifiers, a node's `place` is its membership state, its `seat` identifies the token ranges that it holds, an
`heir` is a replacement or next owner, and a `stand_in` is a fallback node of a sloppy quorum.

`Dynamo` is the top of a chain of layers, each a subclass of the one before: Gossip, Swim, PhiDetector, RingView,
Replica, TakenPuts, Writes, RegionRelay, Reads, HintedHandoff, AntiEntropy, Tombstones, RingChanges, LostPartitions,
RingCommands, CommandGossip, Refusals, LastMember, PlainRequests, Drain. A layer changes those below it by overriding
their methods, so one call can pass through several files. In the listings, an indented method is called by the one
above it, and `A > B` means that the override A calls B through `super()`.

**A put** is coordinated by a server that owns the key, or with `conflicts: lww` by any server.

    On the coordinator
      Writes.on_put                             forwards the put if this server doesn't own the key
        Writes.coordinate_put                   makes every write, forwarded or not; waits if the commit log lags
          TakenPuts.is_taken, TakenPuts.take    stop at a duplicate, and remember a new put
          LastMember.enough > Writes.enough     refuse the put if too few owners are up
          Writes.event_for                      makes the new version
            HintedHandoff.base_of               finds the stored versions, including those in hints
          Writes.send_copies
            RingChanges.keep > Tombstones.keep > Replica.keep    store the version here
              Tombstones.index > Replica.index                   update the Merkle tree
            RegionRelay.send_out > Writes.send_out               send WriteReplica to the other owners

    On each other owner
      HintedHandoff.on_write_replica > Replica.on_write_replica  replies with ReplicaWrote
        Replica.merge                           merges the versions, and calls keep as above

    On the coordinator, for each reply
      Writes.on_replica_wrote
        Writes.advance_write                    replies to the client once W owners have the version

If an owner has not replied by the timeout, `Dynamo.expire > Reads.expire > Writes.expire` runs on the coordinator. With
hinted handoff, it calls `HintedHandoff.keep_hint` to save the write for that owner.

**A get** can be coordinated by any server.

    On the coordinator
      Reads.on_get
        LastMember.enough > Writes.enough       refuse the get if too few owners are up
        Reads.ask_replica                       sends ReadReplica to an owner

    On each queried owner
      LostPartitions.on_read_replica > Reads.on_read_replica     replies with ReplicaRead
        HintedHandoff.readable                  finds the stored versions, including those in hints

    On the coordinator, for each reply
      Reads.on_replica_read
        Reads.advance_read                      waits for R replies, and merges their versions
          Reads.answer_read                     sends the client the values and their causal context
          Reads.repair                          sends the merged versions to owners that lacked some
        Reads._repair_fallbacks                 sends them to fallback nodes too, which store them as hints

With `read_repair: blocking`, `Reads.repair` comes before `Reads.answer_read` if fewer than R owners have the merged
versions. The client then gets its reply once the owners have acknowledged the repair.

**A start**, the first one or one after a crash, runs the layers' `start` methods from the lowest to the highest. Only
`Refusals` and `RingView` load data before they call `super().start()`, because lower layers need it. The order is:

1. `Refusals` loads the accepted commands, and `RingView` the saved ring.
2. After a restart, `Gossip` raises its incarnation number, so that old rumours of its death don't count.
3. `Swim` starts the failure detector, through the hook `start_detector` that `PhiDetector` overrides.
4. `RingView` computes the owners of each partition, and after a restart requests the current ring.
5. The layers from `Replica` to `Tombstones` load the keys, the accepted puts and the hints, and set their timers.
6. `RingChanges`, `LostPartitions` and `RingCommands` resume the work that a crash interrupted.
7. On the first server, `Dynamo` emits an event with N, R and W.
"""
