package btree

import "github.com/rookerydb/rookery/internal/storage/page"

// Limits of keys, values and trees.
const (
	// KeyBytesMax is the maximum key length. Such a key and its child number take a quarter of a
	// page, so a branch page always has space for three children.
	KeyBytesMax = 2024
	// ValueBytesMax is the maximum value length: the capacity of one overflow run, about 508 MiB.
	ValueBytesMax = page.OverflowBytesMax
	// FixedValueBytesMax is the maximum value size of a FixedTree. At that size, 112 entries fit
	// into a page.
	FixedValueBytesMax = 64

	// inlineBytesMax is the longest value that is stored in the leaf itself: a quarter of a page.
	// Two entries with the longest key and the longest inline value fit into one page (2 x 4062 of
	// 8128 bytes), which splits rely on.
	inlineBytesMax = page.PayloadBytes / 4
	// depthMax limits the levels of a tree, and thereby the loops over a corrupt one. Even with
	// only two children in each branch page, a tree of 24 levels has 2^23 leaves.
	depthMax = 24
	// mergeBelowBytes is the fill level below which a delete tries to merge a page with a sibling.
	mergeBelowBytes = page.PayloadBytes / 3
	// mergedBytesMax limits the fill level of a merged page. An eighth stays free, so that the next
	// Put does not split it again.
	mergedBytesMax = page.PayloadBytes / 8 * 7
)
