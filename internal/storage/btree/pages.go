package btree

import "github.com/rookerydb/rookery/internal/storage/page"

// A Reader provides the pages of one snapshot.
type Reader interface {
	// Page returns page no, or the whole overflow run that starts there. The bytes are read-only.
	// They remain valid and unchanged while the snapshot is open or, in a write transaction, until
	// the page is passed to Copy or Free.
	Page(no page.No) ([]byte, error)
}

// Pages provides the pages of a write transaction. Trees return its errors unchanged.
type Pages interface {
	Reader
	// Alloc allocates the given number of adjacent, writable pages. They are zeroed, except for two
	// header fields that the implementation may set and the tree never touches: the transaction ID
	// (page.Tx) and the ID of the structure that the page belongs to (page.Owner). The tree sets
	// the other header fields.
	Alloc(pages int) (page.No, []byte, error)
	// Copy returns a writable version of page no, or of the whole overflow run that starts there.
	// The first call in a transaction makes the copy, and later calls return the same bytes. The
	// page keeps its number.
	Copy(no page.No) ([]byte, error)
	// Free frees page no, or the whole overflow run that starts there. The caller must not use its
	// bytes afterwards.
	Free(no page.No) error
}
