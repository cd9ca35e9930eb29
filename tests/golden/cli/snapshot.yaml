repository: backups
name: drover-7f3c
state: PARTIAL
version: "2.17.1"
indices: 4
shards_done: 19
shards_total: 20
shards_failed: 1
bytes_done: "0"
bytes_total: "0"
failures:
  - "index logs shard 2: node os-2 left"
