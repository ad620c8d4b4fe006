// Package cell classifies CSV cells and converts them to JSON.
//
// Classifier.Classify (kind.go) classifies a cell by its text alone, and does not choose a type:
// 50667 is a number in one column and a postal code in another. Package dump collects the kinds of
// a column's cells and chooses the column's type. The Append functions then convert one cell to
// that type, or report that they cannot.
//
// The functions have no side effects. A Classifier is not safe for concurrent use.
package cell
