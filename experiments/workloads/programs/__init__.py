"""Maelstrom's workloads, for `system: program`. Source: github.com/jepsen-io/maelstrom, doc/workloads.md."""
