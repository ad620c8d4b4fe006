// Package item encodes the dump items for a document's counters and time series, which are split
// into several items if they are large.
//
// Start at Counters and Series. A dump writer fills one until it is full, appends its text, and
// continues with the next item. Package transfer reads these items, and docs/format/dump.md
// specifies them. The package does no I/O and has no shared state.
package item
