title: Where a key lives
question: When a server joins, do most keys have to move?
answer: Not with consistent hashing. With the hash modulo the number of servers, they do.
picture: keys_moved_share
charts:
  - title: Keys that move when a sixth server joins
    bars:
      By first letter: first-letter
      Hash modulo servers: modulo
      Consistent hashing: ring
  - title: Keys on the fullest server, relative to the mean
    metric: fullest_server
    limit: 150%
    bars:
      By first letter: first-letter
      Hash modulo servers: modulo
      Consistent hashing: ring
text:
  - If keys are assigned to servers by their first letter, a range of keys lies on one server and is cheap to scan. But more names
    begin with S than with X, so one server holds several times as many keys as another. Assigning keys by their hash spreads them
    evenly, but a range scan must then ask every server.
  - The mapping from hashes to servers decides how many keys move when a server joins. With the hash modulo the number of servers,
    most keys move. With consistent hashing, each server owns some positions (tokens) on a ring of hash values. The new server
    takes a share from each of the others, and no other key moves. In this experiment a sixth server joins after 10 s.
look_at: modulo
questions:
  - ask: How uneven is the distribution with 4 tokens per server instead of 64?
    run: run partition-keys --variant ring --set system.dynamo.tokens=4
    look: fullest_server
  - ask: Do clients notice the rebalancing if it may use ten times the bandwidth?
    run: run partition-keys --variant modulo --set system.dynamo.transfer_bytes_s=20000000
    look: latency_p99_rebalancing_ms
  - ask: What does rebalancing cost clients in latency? Compare the variant ring with this run, in which no server joins.
    run: run partition-keys --variant ring-still
    look: latency_p99_ms
