title: The speed of light sets a limit
question: Can one Raft group of three servers confirm a payment within 100 ms in the US, Ireland and Singapore?
answer: No.
shown_by:
  - "one-group: latency_p50_ms[region=ap-southeast-1,op=transfer] > 100ms"
picture: latency_p50_ms
charts:
  - title: A payment with one group on three continents
    limit: 100ms
    bars:
      US: {variant: one-group, metric: "latency_p50_ms[region=us-east-1,op=transfer]"}
      Ireland: {variant: one-group, metric: "latency_p50_ms[region=eu-west-1,op=transfer]"}
      Singapore: {variant: one-group, metric: "latency_p50_ms[region=ap-southeast-1,op=transfer]"}
  - title: With one group in the best place, Europe
    limit: 100ms
    bars:
      US: {variant: best-placement, metric: "latency_p50_ms[region=us-east-1,op=transfer]"}
      Ireland: {variant: best-placement, metric: "latency_p50_ms[region=eu-west-1,op=transfer]"}
      Singapore: {variant: best-placement, metric: "latency_p50_ms[region=ap-southeast-1,op=transfer]"}
  - title: With a group in each region, for payments inside it
    limit: 100ms
    bars:
      US: {variant: inside-us, metric: "latency_p50_ms[region=us-east-1,op=transfer]"}
      Ireland: {variant: inside-eu, metric: "latency_p50_ms[region=eu-west-1,op=transfer]"}
      Singapore: {variant: inside-ap, metric: "latency_p50_ms[region=ap-southeast-1,op=transfer]"}
text:
  - With a leader and majority replication, as in Raft, a payment is committed once more than half of the servers have it. With
    three servers on three continents, that takes at least one round trip from the leader to the nearest other server. A customer
    on another continent also pays the round trip to the leader, which is in the US in the variant one-group.
  - Customers near the servers can wait much less than 100 ms, but no placement of three servers achieves that for the US, Europe
    and Singapore at once. Most payments stay within one continent. With a separate Raft group on each continent, these take a
    few milliseconds, and only the rare payment between continents is slow.
  - The round trips are inputs. These runs use round trips that were measured between AWS regions. The experiment
    global-payments-textbook assumes 90 ms from the eastern US to the EU, which fits Frankfurt, and 160 ms to Singapore.
look_at: one-group
questions:
  - ask: Where should the three servers be, so that the worst latency for customers on three continents is as low as possible?
    run: place --clients us-east-1,eu-west-1,ap-southeast-1
  - ask: And where should five servers be?
    run: place --clients us-east-1,eu-west-1,ap-southeast-1 --voters 5
  - ask: How stale is the data that a merchant on another continent reads?
    run: run global-payments --variant merchant
    look: event_lag_p50_ms
