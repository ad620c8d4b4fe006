// Package fieldpath evaluates the paths by which queries, includes, subscriptions, auto-indexes and
// unique constraints name the values of a document.
//
// Start at Parse and Path.Visit. All other ways to read a path are built on Visit, so they find the
// same values. docs/reference/query-semantics.md specifies what a path selects.
//
// A Path is immutable, and the package has no other state.
package fieldpath
