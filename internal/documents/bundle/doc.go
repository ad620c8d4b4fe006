// Package bundle stores documents together with their extensions: attachments, counters and time
// series.
//
// Start at Store (store.go), which embeds the document store and adds the stores of the extensions.
// Each extension has a file here with its operations. An operation changes the rows of the
// extension, and then updates the extension list in the document's metadata. An extension whose
// document does not exist is hidden: it is stored, but reads do not return it.
//
// The extension packages know neither each other nor documents. This package connects them and
// defines the order of their operations, such as what a delete removes along with the document and
// what a revision retains (hooks.go). It also merges all tables into one change feed in etag order
// (feed.go).
//
// Replication within a database group is in replicate.go. Replication with other groups is in
// external_send.go and external_receive.go. Package docstore defines the terms "known" and
// "settled".
//
// Every method runs in the transaction that it is given. Any number of goroutines may read, but
// only one at a time may write.
package bundle
