// Package jsondoc stores a JSON document as its minified text followed by an index into that text.
// Printing a document is a copy, and looking up a field needs no parsing.
//
// Start at [Parser.Append] (parse.go), which encodes JSON text, and at [Value.Field] (field.go),
// which reads it. The encoding is described in format.go and docs/internals/format/jsondoc.md, and
// its rationale in docs/internals/adr/0003-jsondoc.md. A [PartialReader] (partial.go) finds values in
// a document that is not in memory as a whole.
//
// # Terms
//
// An entry is an element of an array, or a field (property) of an object. Each non-empty array and
// object has a table, with one slot for each entry that locates the entry in the text. Scalars, []
// and {} have no table. The index of a document is the sequence of its tables; it is unrelated to
// the indexes that queries use.
//
// # Canonical text
//
// The stored text is canonical. Properties keep their order and numbers keep their spelling, white
// space is removed, and each string has its single shortest spelling. Equal strings therefore have
// equal bytes, and names can be compared as bytes. Each text has exactly one encoding, so [Check]
// can validate a document by encoding its text again and comparing.
//
// An unpaired surrogate has no UTF-8 form, so it stays an escape such as \ud800 in the text. When a
// string or a name is decoded, as by [Value.Bytes], the surrogate becomes the three bytes that
// UTF-8 would use for it (WTF-8, https://simonsapin.github.io/wtf-8/). [AppendString] converts
// those bytes back to the escape, so the round trip is lossless.
//
// # Safety
//
// Accessors never panic on a [Doc] that was produced by [Parse] or has passed Check. Bytes from the
// disk or the network must go through Check first. On invalid bytes, accessors may panic or return
// wrong results, but do nothing worse.
//
// The package has no locks or goroutines. A Doc is immutable, so any number of goroutines may read
// it. A [Parser] must be used by one goroutine at a time.
package jsondoc
