// Package changevector implements change vectors, which determine whether one version of a document
// descends from another or the two are concurrent.
//
// A change vector is a version vector (D. S. Parker et al., "Detection of Mutual Inconsistency in
// Distributed Systems", 1983). For each replica that has written, it holds the highest etag that
// the version includes. A version is after another if it includes all of the other's writes and
// more. If each includes writes that the other lacks, they conflict.
//
// Start at [Vector] and [Compare] in vector.go. parse.go implements the text form, epoch.go handles
// replicas that may have lost writes, and foreign.go handles replication between database groups.
//
// Vectors are immutable values: no function modifies its arguments. The package has no state or
// goroutines, and knows nothing about documents or nodes.
package changevector
