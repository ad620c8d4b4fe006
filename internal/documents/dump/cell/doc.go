// Package cell tells what a cell of a table looks like, and converts it to JSON.
//
// Classify (kind.go) sorts a cell by its text alone. It decides nothing: 50667 is a number in one column and a postal code in another, so package dump
// collects the kinds of a column and chooses its type. The Append functions then convert one cell to that type, or report that they cannot.
//
// Everything here is pure. A Classifier serves one goroutine at a time.
package cell
