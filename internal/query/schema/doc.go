// Package schema tells which fields the documents of a collection have. Documents declare none, so it looks at them.
//
// Describe (describe.go) lists fields, types and example values of a sample (sample.go). A sample cannot tell that a field is in no document.
//
// It stores nothing and starts no goroutines.
package schema
