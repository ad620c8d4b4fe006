// Package btree implements B+trees on top of a page store. Tree has variable-length keys and
// values; FixedTree has uint64 keys and values of one fixed size.
//
// Start at View.Get (view.go) and Tree.Put (tree.go). Page splits are in split.go, and deletion and
// merging in delete.go. The files fixed_*.go contain the equivalents for FixedTree. The page layout
// is described in format.go and docs/internals/format/btree.md.
//
// A tree consists of a State, which the caller stores with its transaction, and of pages, which the
// tree accesses through the four operations of Pages: Page, Alloc, Copy and Free. A page keeps its
// number when it is modified, so changing a leaf does not touch its ancestors. Pages have no
// sibling or parent pointers. Modifications change as few bytes as possible, because the caller
// journals byte differences.
//
// The package uses these terms:
//
//   - The level of a page counts down from the root, which is at level 0. Its height counts up from
//     the leaves, which are at height 0.
//   - A slot is an element of the sorted array of entry offsets in a page of a Tree. A gap is a
//     slot that repeats the previous one, and so reserves space for an insert (gaps.go).
//   - Dead bytes are the parts of a page that removed or shortened entries have left behind. They
//     become usable again when the page is defragmented.
//   - An overflow run, or just run, is a sequence of adjacent pages that stores a single value too
//     long for a leaf.
//   - A separator is a key in a branch page. It is the lower bound of the keys below its child.
//
// The package does no I/O, takes no locks and starts no goroutines. It does not trust page
// contents: a malformed page causes a *CorruptError, never a panic or an infinite loop. After Put
// or Delete fails, the tree may be partially modified, and the transaction must be rolled back. The
// package knows nothing about transactions, checksums or tree names.
package btree
