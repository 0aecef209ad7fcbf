"""Raft, with one file for each part of the papers. Read `raft.py` first, which combines them into one server.

The table gives each file, its features with their sources, and their tests in `tests/actors/raft`. "§" refers to Ongaro
and Ousterhout's extended paper, and "thesis" to Ongaro's dissertation (both 2014).

elections     one leader a term, pre-vote, CheckQuorum (§5.2, §5.4.1; thesis §6.2, §9.6)  test_elections
replication   log matching and the commit rule (§5.3, §5.4.2)                             test_replication
              batching, pipelining and parallel writes (thesis §10.2)                     test_flow
              witnesses                                                                   test_witnesses
membership    single-server changes, joint consensus and learners (§6; thesis §4)         test_membership
              forced quorums                                                              test_forced_quorums
removal       notices to servers that were removed
snapshots     log compaction, and snapshots in chunks (§7)                                test_snapshots
clients       commands, their forwarding and their replies (§8)                           test_flow
reads         ReadIndex, leases, follower reads and stale reads (thesis §6.4)             test_reads
freshness     heartbeats that renew the bound of stale reads (thesis §6.4)                test_freshness
transfer      leadership transfer (thesis §3.10)                                          test_transfer
first_leader  a first leader that the settings name                                       test_first_leader
failback      the return of the lead to a higher priority (MongoDB, CockroachDB)          test_failback
drain         the handover before a planned stop, and readiness after it
commands      operators' commands                                                         test_commands
like_etcd/    a server that waits where etcd 3.4.23 does                                  test_like_etcd
base          the state that all parts share: the term, the vote and the log
              torn writes, failed syncs and bit rot (Alagappan 2018; Rebello 2020)        test_disks
              quorums other than majorities (Howard 2016)                                 test_own_quorums
invariants    assertions of the steps in the paper's safety argument

Four tests cover Raft as a whole. `test_walks` takes random steps, and checks the paper's invariants after each.
`test_exploration` tries every interleaving of three servers up to a fixed length. `test_transcripts` replays the
scenarios of the papers, and `test_storms` runs random fault schedules. `tests/laws/test_raft_laws.py` states when
clients get responses, and `tests/chaos/test_planned_stops.py` covers planned stops.

A write takes these steps:

1. On the leader, `Clients.on_request` calls `propose`, and `Replication.add` appends the entry to the log.
2. `on_replicate` sends all new entries to the followers in one batch.
3. Each follower saves the entries in `on_append_entries`, and replies with `Appended`.
4. The leader counts these replies in `on_appended`. When a majority has the entry, `commit_up_to` applies it to the
   key-value store and replies to the client.

The leader syncs an entry before it sends it, so a write waits for two syncs in a row. With `parallel_write` the two
overlap. That is safe because the leader counts its own copy towards a majority only once the copy is durable.
"""
