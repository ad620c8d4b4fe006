package unique

import (
	"bytes"
	"context"
	"iter"
	"slices"

	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/base/spool"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// A build fills an empty index in the order of its tree, so that it writes each page about once. In
// the order of the documents, nearly every key would rewrite a page.
//
// It indexes the documents up to lastEtag, from a series of snapshots. A document that changes
// meanwhile moves beyond lastEtag, so the build sees it at most once, and Index.Update corrects its
// entries afterwards. The index is obsolete until the last transaction.
type build struct {
	index    *Index
	store    *docstore.Store
	lastEtag int64

	account *memory.Account
	sorter  spool.Sorter
	// nextSorted and stopSorted are nil until the merge begins.
	nextSorted func() (spool.Record, error, bool)
	stopSorted func()

	scannedEtag int64
	isScanned   bool

	committed  int64   // the number of entries in the tree
	pending    []entry // taken from the sorter, but not yet committed
	isMerged   bool    // the sorter has no more entries
	lastKey    []byte  // of the last keyEntry
	keyCount   int     // the number of documents with lastKey
	duplicates int64
}

// step does a bounded amount of work, and reports whether the build has ended. It can be repeated
// after an error of db.Update, whether or not that transaction has committed.
func (b *build) step(db Database) (hasEnded bool, err error) {
	ctx := memory.NewContext(context.Background(), b.account) // The sort outlives the caller of a step.
	if !b.isScanned {
		return false, db.View(func(tx *storage.ReadTx) error { return b.scan(ctx, tx) })
	}
	if b.nextSorted == nil {
		b.nextSorted, b.stopSorted = iter.Pull2(b.sorter.Sorted(ctx))
	}
	if err := b.merge(); err != nil {
		return false, err
	}
	var written int
	err = db.Update(func(tx *storage.WriteTx) (err error) {
		written, hasEnded, err = b.write(tx)
		return err
	})
	if err != nil {
		return false, err
	}
	b.committed += int64(written)
	b.pending = b.pending[written:]
	return hasEnded, nil
}

func (b *build) close() {
	if b.stopSorted != nil {
		b.stopSorted()
	}
	b.sorter.Close()
	b.account.Close()
}

// scan adds the entries of the next documents to the sorter.
func (b *build) scan(ctx context.Context, tx *storage.ReadTx) error {
	pins := storage.NewScanPins(tx)
	entryCount, readBytes := 0, 0
	for d, err := range b.store.InCollection(tx, b.index.Collection, b.scannedEtag) {
		if err != nil {
			return err
		}
		if d.Etag > b.lastEtag {
			break
		}
		entries := b.index.entries(&d)
		for _, e := range entries {
			if err := b.sorter.Add(ctx, e.treeKey, e.value); err != nil {
				return err
			}
		}
		b.scannedEtag = d.Etag
		entryCount += max(1, len(entries))
		readBytes += len(d.Data)
		if entryCount >= buildEntriesMax || readBytes >= updateBytesMax || pins.Full() {
			return nil
		}
	}
	b.isScanned = true
	return nil
}

// merge refills b.pending if it is empty, and adds an entry for each key that occurs a second time.
func (b *build) merge() error {
	if len(b.pending) > 0 {
		return nil
	}
	for sizeBytes := 0; len(b.pending) < buildEntriesMax && sizeBytes < buildBytesMax; {
		record, err, ok := b.nextSorted()
		if !ok || err != nil {
			b.isMerged = err == nil
			return err
		}
		e := entry{treeKey: bytes.Clone(record.Key), value: bytes.Clone(record.Value)}
		if !bytes.HasPrefix(e.treeKey, b.index.id[:]) {
			return spool.ErrDamaged // Deleting the index would not remove this entry.
		}
		b.pending = append(b.pending, e)
		sizeBytes += len(e.treeKey) + len(e.value)
		key, ok := e.key()
		if !ok {
			continue
		}
		if !bytes.Equal(key, b.lastKey) {
			b.lastKey, b.keyCount = key, 0
		}
		if b.keyCount++; b.keyCount == 2 {
			b.duplicates++
			b.pending = append(b.pending, entry{treeKey: b.index.treeKey(duplicateEntry, key, nil)})
		}
	}
	return nil
}

// write stores the first pending entries, and after the last one makes the index usable. It does
// not change b, because the transaction may run again.
func (b *build) write(tx *storage.WriteTx) (written int, hasEnded bool, err error) {
	h, _, err := b.index.loadHeader(tx)
	if err != nil || !h.needsBuild() || h.builtEntryCount() < b.committed {
		return 0, true, err // The index is complete, or has lost entries.
	}
	tree, err := tx.WriteTree(entriesTree)
	if err != nil {
		return 0, false, err
	}
	for chunk := range slices.Chunk(b.pending, chunkEntriesMax) {
		for _, e := range chunk {
			if err := tree.Put(e.treeKey, e.value); err != nil {
				return 0, false, err
			}
		}
		if written += len(chunk); isTxFull(tx) {
			break
		}
	}
	if !b.isMerged || written < len(b.pending) {
		return written, false, b.index.putHeader(tx, buildHeader(b.lastEtag, b.committed+int64(written)))
	}
	h = header{writtenEtag: b.lastEtag, removedEtag: b.lastEtag, duplicates: b.duplicates}
	return written, true, b.index.putHeader(tx, h)
}
