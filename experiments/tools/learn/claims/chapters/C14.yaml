title: Three regions, one cart
question: If two regions change one cart at the same time, are both changes kept?
answer: Not if the latest timestamp wins. Siblings and merges keep both.
picture: items_lost
charts:
  - title: Added items that are missing
    bars:
      Latest timestamp wins: last-writer
      Siblings: siblings
      A merge function: merge
      A CRDT: add-wins-set
  - title: Removed items that are back
    metric: items_returned
    bars:
      Latest timestamp wins: last-writer
      Siblings: siblings
      A merge function: merge
      A CRDT: add-wins-set
text:
  - In an active-active store, every region accepts writes and replicates them to the others later, so users never wait for a
    distant server. Two changes to one cart within that delay conflict. If the later timestamp wins (last-writer), the other
    change is lost. Version vectors detect the conflict and keep both versions, called siblings. These must then be merged by the
    user, by a merge function, or by a data type that merges itself (a CRDT, here add-wins-set).
  - When a region fails, its users must switch to another. First, health checks must detect the failure. Then the old address must
    expire in every DNS resolver that has cached it. The recovery time, rto_ms, is at most their sum. Both are settings, here a
    tenth of the usual ones.
service: store
look_at: last-writer
questions:
  - ask: The variant merge takes the union of the siblings. Why do removed items come back, and why not with add-wins-set, which
      records removals?
    run: run active-active --variant merge
    look: items_returned
  - ask: How much slower are writes if each must reach a second region before it is acknowledged?
    run: run active-active --variant waits-for-one
    look: "latency_p50_ms[op=add]"
  - ask: Some resolvers cache an address for longer than they should. How long are their users without service?
    run: run active-active --variant stubborn-resolvers
    look: rto_ms
