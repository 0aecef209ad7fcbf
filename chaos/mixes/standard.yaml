# What a hunt draws from if its file has no chaos: the usual model of crashes with recovery on an asynchronous network.
description: Crashes, restarts and pauses; partitions; messages that are lost, late, reordered or doubled; slow disks.
steps:
  - {at: 0s, loss: {nodes: all, share: 2%}}
  - {at: 0s, duplicate: {nodes: all, share: 5%}}
  - {at: 0s, reorder: {nodes: all, share: 10%, time: 20ms}}
  - {random: {between: 8s, heal: 2s}, crash: {nodes: random}}
  - {random: {between: 8s, heal: 1s}, restart: {nodes: random, down: 50ms}}
  - {random: {between: 12s, heal: 2s}, pause: {nodes: random}}
  - {random: {between: 8s, heal: 3s}, partition: {isolate: random}}
  - {random: {between: 14s, heal: 3s}, partition: {halves: random}}
  - {random: {between: 14s, heal: 3s}, delay: {nodes: random, time: 100ms}}
  - {random: {between: 14s, heal: 2s}, loss: {nodes: random, share: 30%}}
  - {random: {between: 20s, heal: 3s}, slow_fsync: {nodes: random, time: 40ms}}
