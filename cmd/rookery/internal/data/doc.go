// Package data implements the commands that read and write data on a running server: queries, the
// shell, documents, revisions, import, export, compare-exchange values and identities.
//
// Start at [Commands]; each command group has a file of its name.
//
// An import uploads its file on one goroutine and polls its progress on another; both end with the
// request. The only mutex guards the progress display.
package data
