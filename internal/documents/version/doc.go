// Package version decides what a write does to a document. It reads and writes no storage, and has
// no clock: package docstore loads a Head, asks for a Change, and applies it.
//
// Start at Next (next.go), which makes a new version by the table in rules.go and may reject the
// request. Resolve (resolve.go) merges a version that was made elsewhere, and never rejects it.
//
// Three invariants hold:
//   - A version is made once. Rules run on the node that accepts the write. Other nodes only merge
//     the result.
//   - Merging is commutative, associative and idempotent, for bodies, flags and the order of the
//     history. Of concurrent versions, the one with the highest rank wins (rank.go), and no write
//     lowers the rank of a document (origin.go).
//   - The topology changes what is retained for peers, never what a client reads.
//
// The package has no state. A Change points into the arguments from which it was made.
package version
