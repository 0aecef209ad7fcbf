title: Store the events, not the state
question: Does reading an account's balance need a replay of all its events?
answer: No. With snapshots, only the events since the last one are replayed.
picture: replayed_max
charts:
  - title: Most events read in one replay
    limit: 100
    bars:
      No snapshots: no-snapshots
      A snapshot every 100 events: snapshots
text:
  - Event sourcing stores an account's deposits and withdrawals as events, and computes the balance by replaying them. This gives
    the balance at any past moment, and lets you build new views from old events. The price is that events must be read before a
    request can be answered.
  - Snapshots of the state limit that cost. With a snapshot every 100 events, at most 99 are replayed, however many there are in
    total. The cost of a replay does not grow with the number of events.
  - Two concurrent writers must not both spend the same balance. Each therefore sends the number of events it has seen, the
    expected version, and the store refuses the write if there are more by now.
look_at: snapshots
questions:
  - ask: Is the account overdrawn if writers send no expected version?
    run: run event-sourcing --variant unchecked
    look: overdrawn
  - ask: How many events are replayed with a snapshot every 1,000 events?
    run: run event-sourcing --variant snapshots --set services.ledger.ledger.snapshot_every=1000
    look: replayed_max
  - ask: How much disk space would your own events need? Put in your own rate and size.
    run: "size event-sourcing --set writes=500/s --set 'event=2 kB'"
