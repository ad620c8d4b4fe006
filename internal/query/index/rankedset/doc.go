// Package rankedset stores a sorted set of keys in a B+tree, and counts the keys of any range in
// logarithmic time. Start at Apply and Set.Count.
//
// The set is a skip list with counts, like the RankedSet of the FoundationDB Record Layer. Level 0
// has every key. Each higher level has about one in 64 keys of the level below, chosen by their
// hash, and the empty key. These keys are called fences. The value of a fence is the number of keys
// of the set from that fence up to the next one on its level. In the tree, each key is preceded by
// one byte for its level, so the content of the tree depends only on the content of the set.
//
// The package takes no locks and starts no goroutines.
package rankedset
