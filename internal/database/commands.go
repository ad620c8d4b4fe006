package database

import (
	"time"

	"github.com/rookerydb/rookery/internal/base/bufpool"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/version"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/storage"
)

// PutResult describes the document that a put has stored.
type PutResult struct {
	ID           string // as stored, including any part that the server generated
	Collection   string
	ChangeVector string
	Etag         int64
	LastModified time.Time
	Flags        docstore.Flags
}

func newPutResult(d docstore.Document) PutResult {
	return PutResult{
		ID: d.ID, Collection: d.Collection, ChangeVector: d.ChangeVector,
		Etag: d.Etag, LastModified: d.LastModified, Flags: d.Flags,
	}
}

// Put stores one document.
type Put struct {
	In       docstore.Put
	Identity bool // In.ID ends with an identity value that the cluster has just issued
	Out      PutResult
}

// Run implements Command.
func (c *Put) Run(tx *storage.WriteTx, store *bundle.Store) error {
	doc, err := store.Put(tx, c.In)
	if err != nil {
		return err
	}
	c.Out = newPutResult(doc)
	return nil
}

// SizeBytes implements Command.
func (c *Put) SizeBytes() int { return len(c.In.Data) }

// Traits implements Command.
func (c *Put) Traits() Traits {
	if c.In.Source == version.IndexOutput {
		return Local
	}
	return Ordinary
}

// precompress compresses a large document in the caller's goroutine, so that other writes do not
// wait for that.
func (c *Put) precompress(store *bundle.Store) { c.In.Compressed = store.Precompress(c.In.Data) }

// releaseCompressed undoes precompress.
func (c *Put) releaseCompressed() {
	bufpool.Put(c.In.Compressed)
	c.In.Compressed = nil
}

// Delete removes one document. It succeeds for a missing document, unless Expected requires one.
type Delete struct {
	ID       string
	Expected docstore.Expected
	Source   version.Source // selects the rules; the zero value is a user's delete
	Out      DeleteResult

	// output is set if a map-reduce index deletes a document that it has written from a reduce
	// result; see docstore.Store.DeleteIndexOutput.
	output *index.OutputDocument
}

// DeleteResult is the result of a delete.
type DeleteResult struct {
	Existed      bool
	ChangeVector string // the change vector of the tombstone; empty if there was nothing to delete
}

// Run implements Command.
func (c *Delete) Run(tx *storage.WriteTx, store *bundle.Store) error {
	tombstone, existed, err := c.delete(tx, store)
	if err != nil {
		return err
	}
	c.Out = DeleteResult{Existed: existed, ChangeVector: tombstone.ChangeVector}
	return nil
}

func (c *Delete) delete(tx *storage.WriteTx, store *bundle.Store) (docstore.Tombstone, bool, error) {
	switch {
	case c.output != nil:
		return store.DeleteIndexOutput(tx, c.ID, c.output.Collection)
	case c.Source == version.Import:
		return store.RestoreDelete(tx, c.ID, c.Expected)
	default:
		return store.DeleteAs(tx, c.Source, c.ID, c.Expected)
	}
}

// SizeBytes implements Command.
func (c *Delete) SizeBytes() int { return len(c.ID) }

// Traits implements Command.
func (c *Delete) Traits() Traits {
	if c.output != nil {
		return Local | FreesSpace
	}
	return FreesSpace
}

// SaveRevision saves the current version of a document as a revision, regardless of the revisions
// configuration.
type SaveRevision struct {
	ID    string
	Out   PutResult
	Saved bool // false if that revision already existed
}

// Run implements Command.
func (c *SaveRevision) Run(tx *storage.WriteTx, store *bundle.Store) error {
	doc, saved, err := store.SaveRevision(tx, c.ID)
	if err != nil {
		return err
	}
	c.Out, c.Saved = newPutResult(doc), saved
	return nil
}

// SizeBytes implements Command.
func (c *SaveRevision) SizeBytes() int { return len(c.ID) }

// Traits implements Command.
func (c *SaveRevision) Traits() Traits { return Ordinary }

// DeletePrefix removes all documents with the given ID prefix.
type DeletePrefix struct {
	Prefix string
	Count  int // the result: the number of documents deleted
}

// Run implements Command.
func (c *DeletePrefix) Run(tx *storage.WriteTx, store *bundle.Store) error {
	n, err := store.DeletePrefix(tx, c.Prefix)
	c.Count = n
	return err
}

// SizeBytes implements Command.
func (c *DeletePrefix) SizeBytes() int { return len(c.Prefix) }

// Traits implements Command.
func (c *DeletePrefix) Traits() Traits { return FreesSpace }

// Batch runs its commands in order, atomically. Each command sees the effects of the earlier ones.
type Batch struct {
	Reads       ReadSet // must be unchanged before the first command runs
	Commands    []Command
	Idempotency *Idempotency // if nil, the Batch is applied each time it is submitted
	// PlannedBytesMax, if positive, lowers Options.PlannedBytesMax for this Batch.
	PlannedBytesMax int64
	// Failed is set by each run to the position in Commands of the command that fails, or to -1. A
	// caller that reads it must initialize it to -1, because the Batch may not run at all.
	Failed int
	Etag   int64 // the database's last etag after the commands have run

	// These fields order the Batch commands that are submitted with Begin (pending_batch.go). The
	// committer owns them. predecessor is the Batch that must be applied before this one, or nil.
	predecessor *Batch
	lastRunTx   *storage.WriteTx // the transaction of the last run, if it succeeded
	// outOfOrder reports whether the last run failed with errOutOfOrder.
	outOfOrder bool
}

// Run checks the read set and runs the commands. It returns the first error.
func (b *Batch) Run(tx *storage.WriteTx, store *bundle.Store) (err error) {
	b.lastRunTx = nil
	b.Failed = -1
	switch {
	case b.isOutOfOrder(tx):
		err = errOutOfOrder
	case b.Idempotency != nil:
		err = b.Idempotency.run(tx, store, b)
	default:
		err = b.runCommands(tx, store)
	}
	if err == nil {
		b.lastRunTx = tx
	}
	return err
}

func (b *Batch) runCommands(tx *storage.WriteTx, store *bundle.Store) (err error) {
	if err := b.Reads.check(tx, store.Documents()); err != nil {
		return err
	}
	if err := b.checkPreconditions(tx, store.Documents()); err != nil {
		return err
	}
	for start, end := 0, 0; start < len(b.Commands); start = end {
		end = start + max(countExtensionCommands(b.Commands[start:]), 1)
		if end-start > bundle.ListUpdatesMax {
			err = b.runExtensionCommands(tx, store, start, end)
		} else {
			err = b.runRange(tx, store, start, end)
		}
		if err != nil {
			return err
		}
	}
	b.Etag, err = store.LastEtag(tx)
	return err
}

// runRange runs b.Commands[start:end], up to the first error.
func (b *Batch) runRange(tx *storage.WriteTx, store *bundle.Store, start, end int) error {
	for i := start; i < end; i++ {
		if err := b.Commands[i].Run(tx, store); err != nil {
			b.Failed = i
			return err
		}
	}
	return nil
}

// SizeBytes implements Command.
func (b *Batch) SizeBytes() int { return totalSizeBytes(b.Commands) }

func totalSizeBytes(commands []Command) int {
	n := 0
	for _, cmd := range commands {
		n += cmd.SizeBytes()
	}
	return n
}

// Traits returns the traits that all commands of the Batch share.
func (b *Batch) Traits() Traits { return sharedTraits(b.Commands) }

// NextHiLo issues a HiLo range to a client: a range of numbers from which the client generates
// document IDs without further requests.
type NextHiLo struct {
	In  docstore.HiLoRequest
	Out docstore.HiLoRange
}

// Run implements Command.
func (c *NextHiLo) Run(tx *storage.WriteTx, store *bundle.Store) (err error) {
	c.Out, err = store.HiLo().Next(tx, c.In)
	return err
}

// SizeBytes implements Command.
func (c *NextHiLo) SizeBytes() int { return len(c.In.Tag) }

// Traits implements Command.
func (c *NextHiLo) Traits() Traits { return Ordinary }

// ReturnHiLo gives the unused end of a HiLo range back to the database. Tag is the ID prefix, such
// as "users". Last is the last number that the client has used, and End is the highest number of
// the range.
type ReturnHiLo struct {
	Tag       string
	Last, End int64
}

// Run implements Command.
func (c *ReturnHiLo) Run(tx *storage.WriteTx, store *bundle.Store) error {
	return store.HiLo().Return(tx, c.Tag, c.Last, c.End)
}

// SizeBytes implements Command.
func (c *ReturnHiLo) SizeBytes() int { return len(c.Tag) }

// Traits implements Command.
func (c *ReturnHiLo) Traits() Traits { return Ordinary }
