// Package audit implements a node's tamper-evident audit log, which records administrative actions
// and refused requests with their callers. See ADR 0070 and docs/internals/format/audit.md.
//
// Start at Log.Begin and Log.Record (log.go), and at Verify (verify.go). Entries form a hash chain:
// each contains the hash of the previous one. Log.Maintain (maintain.go) stores the hash of the
// newest entry outside the node as an anchor, so that a truncated or rewritten chain is detected,
// and deletes old files. Repeated refusals are counted and written as summaries
// (refusal_limiter.go).
//
// The package knows nothing about HTTP, permissions or the cluster. Its only background work is
// Log.Run. The lock order is maintainMu, deleteMu, writeMu. No other lock is acquired while the
// mutex of refusalLimiter is held.
package audit
