// Package seriesrow defines the row format and keys of time series segments and deleted ranges. A
// segment is a compressed block of consecutive entries. A deleted range records the deletion of the
// entries in a time range, up to a round, which is a generation number of the series; see package
// seriesstore.
//
// Start at format.go. The package knows nothing about tables and has no state, so package salvage,
// which has no intact tables to read from, decodes series with the same code as the store.
package seriesrow
