package section

import "github.com/rookerydb/rookery/internal/storage/page"

// Reader provides the pages of one snapshot.
type Reader interface {
	// Page returns the read-only bytes of page no, or of the whole overflow run that starts there.
	// They stay valid and unchanged while the snapshot is open. In a write transaction, they are
	// valid until Copy or Free is called for the same page.
	Page(no page.No) ([]byte, error)
}

// Pages provides the pages of a write transaction. This package returns errors from these methods
// unchanged. Alloc and Free are for the overflow runs of large rows; AllocRun, Create and FreeRun
// are for sections.
//
// Unlike an overflow run, a section consists of ordinary pages, each of which has its own page
// header and is copied on write separately. Most of them are not needed until long after the first.
// Their page numbers are therefore reserved together, and each page is created only when it
// receives its first row. A page that was never created must not be read or freed individually.
type Pages interface {
	Reader
	// Alloc returns a new, writable overflow run of the given number of pages. It is zeroed except
	// for the transaction field of the header.
	Alloc(pages int) (page.No, []byte, error)
	// AllocRun reserves a range of consecutive page numbers of the given length. Their contents are
	// undefined.
	AllocRun(pages int) (first page.No, err error)
	// Create returns the writable bytes of a page reserved by AllocRun and not yet created. They
	// are zeroed except for the transaction field of the header.
	Create(no page.No) ([]byte, error)
	// Copy returns the writable bytes of page no, or of the whole overflow run that starts there.
	// The first call in a transaction makes a copy, and later calls return the same bytes. The page
	// number does not change.
	Copy(no page.No) ([]byte, error)
	// Free frees the overflow run that starts at no. Its bytes must not be used afterwards.
	Free(no page.No) error
	// FreeRun frees all pages that one call of AllocRun reserved, whether or not they were created.
	FreeRun(first page.No, pages int) error
}
