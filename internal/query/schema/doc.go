// Package schema infers which fields the documents of a collection have. Documents declare no
// schema, so the package reads them.
//
// Describe (describe.go) lists the fields, types and example values of a sample (sample.go). A
// sample cannot show that no document has a field. To prove that a field is absent, Presence
// (presence.go) scans the whole collection once, and afterwards reads only the documents written
// since. If a query refers to an absent field or an empty collection, Presence.Hints (hints.go)
// returns a warning for the user, with the name that was probably meant (suggest.go). See
// docs/internals/adr/0092-absent-fields.md for the reasons. Presence.Profile (profile.go) keeps a
// recent sample of each queried collection, for hints about types.
//
// The package stores nothing on disk and starts no goroutines. The semaphore of a fieldState is
// held while documents are read for that field. profileSlot.building comes before it in the lock
// order. Presence.mu comes after it, and is held only briefly.
package schema
