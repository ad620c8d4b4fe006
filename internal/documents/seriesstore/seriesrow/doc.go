// Package seriesrow defines the row format and keys of time series segments and deleted ranges.
//
// Start at format.go. The package knows nothing about tables and has no state, so package salvage,
// which has no intact tables to read from, decodes series with the same code as the store.
package seriesrow
