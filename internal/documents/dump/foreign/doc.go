// Package foreign converts the exports of other databases into Rookery documents and items, one
// parsed value at a time.
//
// Start at Converter.Convert (converter.go). Each database has a file with its Dialect and the
// function that detects it. A dialect also derives the document ID from the value's key, which is
// its primary key in the other database, such as MongoDB's _id. raven*.go convert the items of
// RavenDB dumps, and shape.go detects a document that is probably a list of documents. Everything
// that is changed or skipped is counted in a Log (log.go), whose messages are shown to users. The
// conversions are tabulated in docs/reference/import-formats.md and, for RavenDB, in
// docs/internals/format/dump.md.
//
// A conversion depends only on the value and the options, so a resumed import produces the same
// documents. Splitting a file into values is the job of package dump. The package starts no
// goroutines and takes no locks.
package foreign
