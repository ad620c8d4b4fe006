package storage

import (
	"iter"

	"github.com/rookerydb/rookery/internal/storage/btree"
	"github.com/rookerydb/rookery/internal/storage/page"
	"github.com/rookerydb/rookery/internal/storage/section"
)

// PageNo is the number of a page in the data file.
type PageNo = page.No

// Tx is the read interface shared by ReadTx and WriteTx. Byte slices obtained from it are valid
// until the transaction ends or, in a write transaction, until the next change to the structure
// that they came from.
type Tx interface {
	// ID returns the ID of the transaction whose state is read. For a write transaction, that is
	// its own ID.
	ID() TxID
	// SnapshotNo is like ID, but also distinguishes the states after deferred commits.
	SnapshotNo() SnapshotNo
	// Tree returns the named tree, or false if there is no structure of that name and kind.
	// FixedTree and Sections do the same for the other kinds. If the catalog is corrupt, they
	// return a view that fails with the *CorruptError on first use.
	Tree(name string) (btree.View, bool)
	FixedTree(name string) (btree.FixedView, bool)
	Sections(name string) (section.View, bool)
	// Names yields the names of all structures in byte order. It stops early if the catalog is
	// corrupt; Check reports the details.
	Names() iter.Seq[string]

	updateCatalog() error // makes catalogView reflect the transaction's changes
	catalogView() btree.View
	structure(name string) (*structureState, error) // returns nil if the structure does not exist
	pageReader() btree.Reader
	verifyingPages() btree.Reader // in a ReadTx, verifies each page of the file on every access
	nextPage() PageNo
	reserver() Reserver
	environment() *Env
	pageFrames() *frameCache
	asReadTx() *ReadTx // nil in a WriteTx
}
