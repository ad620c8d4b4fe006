package storage

import (
	"fmt"
	"iter"
	"slices"
)

// A Part copies a group of structures from one environment into an empty one. It works in batches
// and remembers its position between them.
//
// TreePart and FixedTreePart copy self-contained structures. Structures that refer to locations in
// each other, as the indexes of a table refer to row IDs, must be copied by a single Part that
// knows about the references.
type Part interface {
	// Names returns the names of the structures that the part copies. Each structure belongs to one
	// part.
	Names() []string
	// Entries returns how often the part will call Batch.Count, according to the entry counts that
	// the source's structures record.
	Entries(from Tx) uint64
	// Copy copies entries until the batch is full or the part is done. Each batch uses new
	// transactions on the same state of the source, so the part must own any bytes that it keeps
	// between calls.
	Copy(b *Batch) (done bool, err error)
}

// A Batch pairs a read transaction on the source with a write transaction on the copy.
type Batch struct {
	From  *ReadTx
	To    *WriteTx
	count uint64
}

// Count records that one entry was copied.
func (b *Batch) Count() { b.count++ }

// Full reports whether the batch should be committed, because it has written enough or holds too
// many pages in memory. A Part checks it after each entry, so that every batch makes progress.
func (b *Batch) Full() bool {
	opts := &b.To.w.env.opts
	return b.To.changedBytes() >= opts.MaxUnflushedBytes/copyBatchDivisor ||
		b.From.PinnedBytes() >= opts.TxPageBytesMax/copyPinnedDivisor || b.To.w.frames.pinnedBytes() >= opts.TxPageBytesMax/copyPinnedDivisor
}

// changedBytes returns the memory used by the page versions that the transaction has created.
func (tx *WriteTx) changedBytes() int64 { return tx.w.tableBytes - tx.w.base.tableBytes }

// CopyProgress describes the progress of a copy.
type CopyProgress struct {
	Structure      string // name of the first structure of the part being copied
	Entries, Total uint64 // entries copied so far and in total, over all parts
	Bytes          int64  // size of the copy's pages so far
}

// Copy copies the contents of from into the empty environment to, in transactions of bounded size,
// and yields its progress after each one. A caller that stops early is left with a partial copy.
//
// Every structure of from must belong to a part; parts whose structures do not exist are skipped.
// At the end, Copy verifies that the copy has the same names with the same entry counts. The source
// must not be written during the copy.
//
// An error ends the sequence. It is an *UnknownStructureError, a *CopyError, or an error from a
// part, a read or a commit.
func Copy(from, to *Env, parts []Part) iter.Seq2[CopyProgress, error] {
	return func(yield func(CopyProgress, error) bool) {
		c := &copier{from: from, to: to, parts: parts}
		if err := c.plan(); err != nil {
			yield(c.progress, err)
			return
		}
		for _, p := range c.parts {
			for done := false; !done; {
				var err error
				if done, err = c.copyBatch(p); err != nil {
					yield(c.progress, fmt.Errorf("copy %q: %w", c.progress.Structure, err))
					return
				}
				if !yield(c.progress, nil) {
					return
				}
			}
		}
		if err := c.compare(); err != nil {
			yield(c.progress, err)
		}
	}
}

type copier struct {
	from, to *Env
	parts    []Part // after plan: the parts that have a structure in the source
	tx       TxID   // ID of the source's last commit when the copy started
	unsynced int64  // bytes committed since the last sync of the copy
	progress CopyProgress
}

// plan selects the parts to copy and counts their entries.
func (c *copier) plan() error {
	tx, err := c.from.Read()
	if err != nil {
		return err
	}
	defer tx.Close()
	c.tx = tx.ID()
	existing := map[string]bool{}
	for name, s := range allStructures(tx, &err) {
		existing[name] = true
		if !isCopiedByAnyPart(c.parts, name) {
			return &UnknownStructureError{Name: name, StructureKind: s.kind.String()}
		}
	}
	if err != nil {
		return err
	}
	var selected []Part
	for _, p := range c.parts {
		if hasAny(p.Names(), existing) {
			selected = append(selected, p)
			c.progress.Total += p.Entries(tx)
		}
	}
	c.parts = selected
	return nil
}

func isCopiedByAnyPart(parts []Part, name string) bool {
	for _, p := range parts {
		if slices.Contains(p.Names(), name) {
			return true
		}
	}
	return false
}

func hasAny(names []string, existing map[string]bool) bool {
	for _, name := range names {
		if existing[name] {
			return true
		}
	}
	return false
}

// allStructures yields the catalog's structures in name order. If the catalog is corrupt, it stops
// early and stores the error in *err.
func allStructures(tx Tx, err *error) iter.Seq2[string, structureState] {
	return func(yield func(string, structureState) bool) {
		cursor := tx.catalogView().Cursor()
		for ok := cursor.First(); ok; ok = cursor.Next() {
			s, decodeErr := decodeStructure(cursor.Value())
			if decodeErr != nil {
				*err = &CorruptError{File: dataName, Err: decodeErr}
				return
			}
			if !yield(string(cursor.Key()), s) {
				return
			}
		}
		*err = cursor.Err()
	}
}

func (c *copier) copyBatch(p Part) (done bool, err error) {
	c.progress.Structure = p.Names()[0]
	from, err := c.from.Read()
	if err != nil {
		return false, err
	}
	defer from.Close()
	if from.ID() != c.tx {
		return false, &CopyError{Name: c.progress.Structure, Reason: "the original was modified during the copy"}
	}
	var size int64
	err = c.to.Update(func(to *WriteTx) error {
		b := &Batch{From: from, To: to}
		if done, err = p.Copy(b); err != nil {
			return err
		}
		c.progress.Entries += b.count
		size = to.changedBytes()
		return nil
	})
	if err != nil {
		return false, err
	}
	c.progress.Bytes = int64(c.to.chain.current.Load().nextPage) * pageBytes
	return done, c.flushAndSyncIfDue(size)
}

// flushAndSyncIfDue flushes and syncs the copy periodically, so that memory and journals do not
// grow with its size.
func (c *copier) flushAndSyncIfDue(committedBytes int64) error {
	c.unsynced += committedBytes
	if c.unsynced < c.to.opts.MaxUnflushedBytes/copySyncDivisor {
		return nil
	}
	c.unsynced = 0
	if err := c.to.Flush(); err != nil {
		return err
	}
	return c.to.Sync()
}

// compare checks that the copy contains all structures of the source, as far as their states show:
// same kind, entry count and value size.
func (c *copier) compare() error {
	from, err := c.from.Read()
	if err != nil {
		return err
	}
	defer from.Close()
	to, err := c.to.Read()
	if err != nil {
		return err
	}
	defer to.Close()
	for name, want := range allStructures(from, &err) {
		got, lookupErr := to.structure(name)
		switch {
		case lookupErr != nil:
			return lookupErr
		case got == nil || got.kind != want.kind:
			return &CopyError{Name: name, Reason: "it is missing"}
		case got.entries() != want.entries() || got.fixed.ValueBytes != want.fixed.ValueBytes:
			return &CopyError{Name: name, Reason: fmt.Sprintf("it has %d entries, but the original has %d", got.entries(), want.entries())}
		}
	}
	return err
}

// entries returns the number of entries in a tree, or of rows in a section set.
func (s *structureState) entries() uint64 {
	switch s.kind {
	case kindTree:
		return s.tree.Entries
	case kindFixed:
		return s.fixed.Entries
	default:
		return s.sections.Rows
	}
}
