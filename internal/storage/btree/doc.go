// Package btree implements B+trees on top of a page store. Tree has variable-length keys and
// values; FixedTree has uint64 keys and values of one fixed size.
//
// Start at View.Get (view.go) and Tree.Put (tree.go). Page splits are in split.go, and deletion and
// merging in delete.go. The files fixed_*.go have the same parts for FixedTree. The page layout is
// described in format.go and docs/format/btree.md.
//
// A tree consists of a State, which the caller stores with its transaction, and of pages, which the
// tree accesses through the four operations of Pages: Page, Alloc, Copy and Free. A page keeps its
// number when it is modified, so changing a leaf does not touch its ancestors. Pages have no
// sibling or parent pointers. Modifications change as few bytes as possible, because the caller
// journals byte differences.
//
// The package does no I/O, takes no locks and starts no goroutines. It does not trust page
// contents: a malformed page causes a *CorruptError, never a panic or an infinite loop. After Put
// or Delete fails, the tree may be partially modified, and the transaction must be rolled back. The
// package knows nothing about transactions, checksums or tree names.
package btree
