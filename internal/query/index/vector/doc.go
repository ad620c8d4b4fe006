// Package vector is an index for nearest neighbor search by cosine similarity, on B+trees.
//
// It is an inverted file: each vector belongs to a partition with a nearby centroid. Partitions
// split and merge as they are written (Xu et al., "SPFresh", 2023), so the index needs no training
// or rebuilds. A partition holds a code of one bit per dimension for each member, from which a search
// estimates similarities (code.go). It reads only the vectors that may be among the best, and
// computes their exact scores. The root is a partition whose members are all the centroids.
//
// Start at Writer.Set and Reader.Search. The package knows only field numbers and row numbers, and
// keeps nothing in memory between transactions. It has no locks or goroutines.
package vector
