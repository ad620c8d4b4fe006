// Package audit keeps a node's audit log: who administered what, and who was refused. See ADR 0070 and docs/format/audit.md.
//
// Start at Log.Begin and Log.Record (log.go), and at Verify (verify.go). Each entry has the hash of the one before it. Log.Maintain (maintain.go) stores
// the hash of the newest entry outside the node, as an anchor, and deletes old files. Refusals are counted before they are written (refusals.go).
//
// It knows nothing of HTTP, permissions or the cluster. Log.Run is its only goroutine. Locks are taken in the order of the fields of Log.
package audit
