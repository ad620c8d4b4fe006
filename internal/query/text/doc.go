// Package text implements the analyzers of full-text fields, which split text into terms.
//
// Start at Find (analyzer.go), which looks up an analyzer by the name that index definitions use,
// and at Analyzer.Terms. Analyzer.Search (search.go) parses the argument of search(…). The rules of
// Standard, the usual analyzer, are in standard.go.
//
// A custom analyzer is composed from a Recipe (recipe.go), which names a tokenizer and a list of
// filters. FindCollation (collation.go) returns analyzers that order text by the alphabet of a
// language, and case.go defines what it means to ignore case.
//
// Indexed text and search text are analyzed by the same code, so any quirk of a rule applies to
// both sides and the terms still match. If the output of an analyzer changes, the indexes that use
// it must be rebuilt.
//
// The package has no mutable state. Analysis takes time linear in the length of the text, whatever
// its content.
package text
