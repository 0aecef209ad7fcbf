title: A copy on the other side of the ocean
question: Can a distant standby have every acknowledged write, without making writes slower?
answer: No. Either each write waits for it, or it lags behind.
picture: "latency_p50_ms[region=us,op=write]"
charts:
  - title: Time for a write
    bars:
      Asynchronous: asynchronous
      Synchronous: synchronous
  - title: Acknowledged writes that are lost with the primary's region
    metric: confirmed_lost
    bars:
      Asynchronous: region-lost
      Synchronous: region-lost-synchronous
text:
  - A primary database sends its log to a standby in another region. With synchronous replication, each write waits for the
    standby's acknowledgement, which takes 80 ms here. The write holds its database connection all that time, so the same load
    needs many more connections, and a pool that used to be large enough runs out.
  - With asynchronous replication, writes do not wait, but the standby is behind by at least the one-way delay of 40 ms, and by
    more if the log is sent in batches or has a backlog. If the primary fails, the writes that the standby has not received are
    lost. Three figures decide between the designs. They are the data lost in a failure, the length of the outage, and the cost,
    most of which is for the standbys' disks. The outage depends mostly on who promotes the standby. Here a monitor does so after
    1 s of silence.
look_at: region-lost
questions:
  - ask: What would replication cost at your own write rate?
    run: size cross-region-replication --set writes=5000/s
  - ask: With a second server next to the primary and a third abroad, a write waits for a majority. How long does it take?
    run: run cross-region-replication --variant quorum
    look: "latency_p50_ms[region=us,op=write]"
  - ask: Twelve connections are enough with asynchronous replication. Are they enough with synchronous replication?
    run: run cross-region-replication --variant few-connections-synchronous --full
    look: "availability[region=us]"
