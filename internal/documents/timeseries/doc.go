// Package timeseries stores entries, each a time with up to 32 numbers and an optional text tag, in
// compressed segments of at most 2 KiB. The numbers at the same index in all entries form a column.
//
// Start at Series.Append (series.go) and View.Range (view.go). A series is an ordered list of
// segments in a Store, each under the Key of its first entry. The Store may be a table, or a map in
// a test. A Builder (builder.go) appends entries to a segment without decoding the existing ones,
// and a Cursor (cursor.go) decodes them. format.go and docs/internals/format/timeseries.md specify
// the encoding: times are stored as deltas of deltas, and values relative to the previous value of
// their column, as in Pelkonen et al., "Gorilla: A Fast, Scalable, In-Memory Time Series Database",
// VLDB 2015.
//
// There are two kinds of series, and the name of a series determines its kind (name.go). A plain
// series has one entry per time, and the time is the entry's key. In an incremental series each
// replica has its own entries, and readers see their sum (increment.go). There the key also
// includes the tag, which names the replica.
//
// Replicas of a series converge by merging entries. A deleted entry remains as a dead entry, a
// tombstone, so that the deletion wins against another replica's live copy. Each entry also has a
// round, a small version counter that lets a later write win against what it has replaced. The
// function winner (entry.go) defines the order.
//
// Two features build on this. Configuration (configuration.go, validate.go) defines how long
// entries are retained, and into which time frames (frame.go) they are rolled up (rollup.go). A
// rollup is a separate series with one summary entry per frame; the original series and its entries
// are called raw. Aggregate (aggregate.go) evaluates queries.
//
// The package reads no clock, does no I/O of its own, takes no locks and starts no goroutines.
package timeseries
