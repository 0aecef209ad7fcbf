title: The speed of light sets a limit
text:
  - With a leader and majority replication, as in Raft, a payment is committed once more than half of the servers have it. With
    three servers on three continents, that takes at least one round trip from the leader to the nearest other server. A customer
    on another continent also pays the round trip to the leader.
  - Customers near the servers can wait much less than 100 ms, but no placement of three servers achieves that for the US, Europe
    and Singapore at once. Most payments stay within one continent. With a separate Raft group on each continent, these take a
    few milliseconds, and only the rare payment between continents is slow.
  - The round trips are inputs. The text assumes 90 ms from the eastern US to the EU, which fits Frankfurt, and 160 ms to
    Singapore. The experiment global-payments-textbook uses those. The runs below use measured ones, 70 ms to Ireland and 219 ms
    to Singapore. The text's 100 to 200 ms for a transaction across regions are those of Spanner, which is not run here.
picture: latency_p50_ms
look_at: one-group
questions:
  - ask: Where should the three servers be, so that the worst latency for customers on three continents is as low as possible?
    run: place --clients us-east-1,eu-west-1,ap-southeast-1
  - ask: And where should five servers be?
    run: place --clients us-east-1,eu-west-1,ap-southeast-1 --voters 5
  - ask: How stale is the data that a merchant on another continent reads?
    run: run global-payments --variant merchant
    look: event_lag_p50_ms
