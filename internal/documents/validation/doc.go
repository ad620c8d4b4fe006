// Package validation checks documents against JSON Schemas; see ADR 0169.
//
// ParseConfiguration compiles the schemas of a database into a Set, which package docstore consults
// on each write. A library checks a schema and resolves its references, and a linker turns the result
// into nodes. Schema.Check evaluates them on the stored form of a document: checker.go decides what
// to evaluate and remember, and evaluation.go has the keywords.
//
// A Schema, a Set and a Verdict are immutable, and safe for concurrent use.
package validation
