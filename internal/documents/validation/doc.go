// Package validation checks documents against JSON Schemas.
//
// ParseConfiguration compiles the schemas of a database into a Set, which package docstore consults
// on each write. A Schema and a Set are immutable, and safe for concurrent use.
package validation
