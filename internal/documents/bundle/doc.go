// Package bundle stores documents together with their extensions: attachments, counters and time
// series. Revisions, the remaining kind of extension, are stored by package docstore.
//
// Start at Store (store.go), which embeds the document store and adds the stores of the extensions.
// Each extension has a file here with its operations. A document's metadata has one extension list
// for each kind, which names its attachments, counters or time series (docstore.Extensions). An
// operation changes the rows of the extension, and then updates that list (lists.go). An extension
// whose document does not exist is hidden: it is stored, but reads do not return it.
//
// The extension packages know neither each other nor documents. This package connects them and
// defines the order of their operations, such as what a delete removes along with the document and
// what a revision retains (hooks.go). It also merges all tables into one change feed in etag order
// (feed.go).
//
// Replication within a database group is in replicate.go. Replication with other groups, called
// external replication, is in external_send.go and external_receive.go.
//
// The comments use these terms:
//   - A key is the lower-case ID of a document (see foldID), unless a comment says otherwise.
//   - A group is a database group: the replicas of one database in one cluster. A counter group is
//     unrelated: it is one row with some or all counters of a document.
//   - A write is known if this replica has received it, and settled if every replica of the group
//     has.
//   - A deletion marker is a tombstone, a deleted range of a time series, or the record of a
//     removed revision.
//   - A tentative delete is a delete by the server, such as an expiration, that hides the
//     extensions but leaves them stored, because it may still lose to a concurrent write
//     (docstore/tentative.go).
//   - The version of a change vector is the list of its writes, in a form that is the same in every
//     group (changevector.Vector.Version). The version of a document, in contrast, is one of its
//     states. A holder entry in a change vector names a group that already has the vector's version
//     (changevector.HolderTag).
//
// A call of mutation.Is guards a deliberate bug for mutation testing, and is false in normal
// builds.
//
// Every method runs in the transaction that it is given. Any number of goroutines may read, but
// only one at a time, "the writer", may write.
package bundle
