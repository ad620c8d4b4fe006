// Package ravenseries decodes the time series segments in RavenDB's dumps. Start at Decode.
//
// The entries are compressed as in "Gorilla: A Fast, Scalable, In-Memory Time Series Database"
// (Pelkonen et al., 2015). RavenDB does not document the layout, which was derived from a dump of
// version 5.2 and is described in docs/internals/format/dump.md. Decode therefore compares the
// entries of each segment with the summary that the segment carries, and rejects any mismatch.
//
// The package starts no goroutines and takes no locks.
package ravenseries
