// Package schema tells which fields the documents of a collection have. Documents declare none, so it looks at them.
//
// Describe (describe.go) lists fields, types and example values of a sample (sample.go). A sample cannot tell that a field is in no document: Presence
// (presence.go) proves that with one scan, and from then on reads only what was written since. Presence.Hints (hints.go) makes messages of such proofs, with the
// name that was probably meant (suggest.go). Why it is done this way is in docs/adr/0092-absent-fields.md.
//
// It stores nothing and starts no goroutines. Locks: that of a proof is held while documents are read for it; Presence.mu is below it, and held for a moment.
package schema
