// Package seriesstore stores the time series of documents: a table row for each segment, which is a
// compressed block of consecutive entries, and a summary record for each series.
//
// Start at Store.Append (write.go) and Store.View (read.go). Package timeseries defines entries,
// segments, policies and their rules. This package stores them in the database's environment
// (format.go, docs/internals/format/timeseries.md), and gives each written segment an etag and a
// change vector, through which consumers of the change feed find it. Everything about a series is
// stored under its series key, which consists of the document ID and the series' name (package
// seriesrow).
//
// A policy can roll up a series: aggregate its entries by time frame, such as by hour, into another
// series, which is called its rollup. A Record holds a series' entry count, its time range, and the
// range that has changed since it was last rolled up (record.go, policy.go), so that none of these
// requires reading segments.
//
// A deleted entry stays in its segment as a dead entry; all other entries are live. A deletion is
// also stored in its own row, a deleted range, because other replicas must learn of it. Each
// deletion starts a new round of the series, which is a generation number: a deleted range deletes
// only entries of its own round or an earlier one. A series without live entries has no segments.
// Its record remains only until the deletion has been propagated to its rollups. Its round is
// therefore stored separately, in a note (note.go). Retention tells other replicas what it has
// removed through a second kind of deleted range, an expired range (retention.go).
//
// The package identifies documents only by their lowercase IDs, and does not check that they exist;
// package bundle does. It takes no locks and starts no goroutines. Any number of goroutines may
// call the reading methods, but only one at a time may call the writing methods.
package seriesstore
