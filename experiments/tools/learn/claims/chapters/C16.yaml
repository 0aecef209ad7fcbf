title: All or nothing, across services
question: What does it cost to move money between two services?
answer: Two-phase commit blocks while its coordinator is down. A saga lets readers see half of a transfer.
picture: blocked_max_ms
charts:
  - title: Longest wait for the coordinator's decision
    bars:
      Two-phase commit: two-phase-commit
      With three coordinators: two-phase-commit-group
  - title: Reads that see half of a transfer
    metric: partial_reads
    bars:
      One service: one-place
      Two-phase commit: two-phase-commit
      A saga: saga
text:
  - A transfer takes money from an account in one service and adds it to an account in another. In two-phase commit, a coordinator
    first asks each service to prepare, which is a promise to commit, and then sends the decision. A prepared service cannot
    withdraw its promise. If the coordinator crashes, the accounts stay locked until it is back.
  - A saga runs the steps one after another, and undoes the earlier ones if a later one fails. It holds no locks between steps,
    but readers can see the moment when the money has left one account and not reached the other. Before you choose either, ask
    whether the accounts could live in one service (the variant one-place).
look_at: two-phase-commit
questions:
  - ask: Do readers still see half of a transfer if the saga's coordinator is replicated on three servers?
    run: run distributed-transactions --variant saga-group --full
    look: partial_reads
  - ask: A shop sends an event to the warehouse for each order. An outbox stores the order and its event in one write and sends
      the event later. How many events are lost if the shop instead calls the warehouse after the write (the variant
      call-after)?
    run: run outbox
    look: events_lost
  - ask: This command gives you a system with one small bug. Can you find it?
    run: mystery --level hard
