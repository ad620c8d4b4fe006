// Package item encodes the dump items for a document's counters and time series, which are split
// into several items if they are large.
//
// Start at Counters and Series, which each build one item at a time. The caller adds counters or
// entries until the item is full, appends its text to the dump, and continues with the next item.
// Package transfer reads these items, and docs/internals/format/dump.md specifies them. The package
// does no I/O and has no shared state.
package item
