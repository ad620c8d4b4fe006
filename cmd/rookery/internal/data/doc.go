// Package data implements the commands that read and write data on a running server: queries, the
// shell, documents, revisions, import, export, compare-exchange values and identities.
//
// Start at [Commands]. Most command groups are in a file that is named after them; compare-exchange
// values and identities are in cluster_values.go.
//
// An import uploads its file on one goroutine and polls its progress on another; both end with the
// request. The only mutex guards the progress display.
package data
