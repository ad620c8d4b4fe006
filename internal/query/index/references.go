package index

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"maps"
	"slices"

	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/index/pacing"
	"github.com/rookerydb/rookery/internal/storage"
)

// Maps can load other documents. When such a document changes, the items whose maps loaded it, its
// referrers, are mapped again. Three trees track this:
//
//	links      item → the IDs that its maps loaded; for an extension item, preceded by its key
//	referrers  the inverse, as keys: loaded ID, a zero byte, item
//	remap      target of unfinished work → the last referrer or segment that was mapped
//
// A target in the remap tree is a changed document or compare-exchange value whose referrers, or a
// time series whose segments, did not fit into one batch. A document with a million referrers is
// thus processed over many batches, and a crash repeats only one of them.
const (
	linksTree     = "links"
	referrersTree = "referrers"
	remapTree     = "remap"
)

// itemReferences lists what the maps of one item loaded.
type itemReferences struct {
	id      string // ID of the document, in any casing, or of the extension item
	itemKey string // set for an extension item
	loaded  []reference
}

// recordReferences records what the maps of an item loaded. It does nothing as long as no map of
// the index has ever loaded anything.
func (b *batch) recordReferences(refs itemReferences) {
	x := b.x
	if len(refs.loaded) == 0 && !x.hasReferences {
		return
	}
	x.hasReferences = true
	x.wakeOnAnyWrite.Store(true)
	refs.id, refs.loaded = string(docstore.FoldCase(refs.id)), slices.Clone(refs.loaded)
	b.references = append(b.references, refs)
	for _, r := range refs.loaded {
		b.linkBytes += len(r.id) + referenceBytes/4
		// The cursor of a newly referenced collection starts at the batch's snapshot: the map
		// loaded the document from that snapshot, so only later changes matter.
		if !r.isCompareExchange() && !b.nextProgress.follows(r.collection, true) {
			c := b.nextProgress.ensureCursor(r.collection, true)
			c.documentEtag, c.tombstoneEtag = b.snapshotEtag, b.snapshotEtag
		}
	}
}

// putLinks replaces the stored references of each item, in both linksTree and referrersTree. A
// value in linksTree is a sequence of strings from appendString: the loaded IDs, preceded for an
// extension item by its item key.
func putLinks(tx *storage.WriteTx, links []itemReferences, meter *pacing.Meter) error {
	if len(links) == 0 {
		return nil
	}
	tree, err := tx.WriteTree(linksTree)
	if err != nil {
		return err
	}
	referrers, err := tx.WriteTree(referrersTree)
	if err != nil {
		return err
	}
	for _, refs := range links {
		old, _, err := tree.Get([]byte(refs.id))
		if err != nil {
			return err
		}
		r := decoder{src: bytes.Clone(old)}
		if isExtensionItem(refs.id) && old != nil {
			r.text()
		}
		for len(r.src) > 0 && !r.failed {
			if _, err := referrers.Delete(referrerKey(r.text(), refs.id)); err != nil {
				return err
			}
			if err := meter.Cover(pacing.Pages, tx.PageBytes()); err != nil {
				return err
			}
		}
		var list []byte
		if isExtensionItem(refs.id) && len(refs.loaded) > 0 {
			list = appendString(list, refs.itemKey)
		}
		for _, to := range refs.loaded {
			list = appendString(list, to.id)
			if err := referrers.Put(referrerKey(to.id, refs.id), to.referrerValue()); err != nil {
				return err
			}
			if err := meter.Cover(pacing.Pages, tx.PageBytes()); err != nil {
				return err
			}
		}
		if len(list) > 0 {
			err = tree.Put([]byte(refs.id), list)
		} else if old != nil {
			_, err = tree.Delete([]byte(refs.id))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// referrerValue returns the value for r in the referrers tree.
func (r *reference) referrerValue() []byte {
	if r.missing {
		return []byte{1}
	}
	return nil
}

// A linkTransition does the work of putLinks in steps. It writes all new references of an item
// before it removes the obsolete ones.
type linkTransition struct {
	items    []itemReferences
	at, next struct{ item, written int } // before and after the current step
}

func (t *linkTransition) Done() bool { return t.at.item == len(t.items) }
func (t *linkTransition) Advance()   { t.at = t.next }

func (t *linkTransition) write(_ context.Context, tx *storage.WriteTx, b *batch, size int) (err error) {
	for t.next = t.at; size > 0 && t.next.item < len(t.items) && err == nil; size-- {
		size, err = t.writeItem(tx, b.x.meter, size)
	}
	return err
}

// writeItem changes up to size references of the next item, and returns the rest of size.
func (t *linkTransition) writeItem(tx *storage.WriteTx, meter *pacing.Meter, size int) (int, error) {
	refs := &t.items[t.next.item]
	links, linksErr := tx.WriteTree(linksTree)
	referrers, err := tx.WriteTree(referrersTree)
	if err := cmp.Or(linksErr, err); err != nil {
		return 0, err
	}
	old, _, err := links.Get([]byte(refs.id))
	r := decoder{src: bytes.Clone(old)}
	var list []byte
	if isExtensionItem(refs.id) {
		list = appendString(nil, cmp.Or(r.text(), refs.itemKey))
	}
	emptyBytes := len(list)

	for ; size > 0 && t.next.written < len(refs.loaded) && err == nil; size-- {
		to := &refs.loaded[t.next.written]
		t.next.written++
		err = cmp.Or(referrers.Put(referrerKey(to.id, refs.id), to.referrerValue()), meter.Cover(pacing.Pages, tx.PageBytes()))
	}
	isListed := map[string]bool{}
	for _, to := range refs.loaded[:t.next.written] {
		list, isListed[to.id] = appendString(list, to.id), true
	}
	for len(r.src) > 0 && !r.failed && err == nil {
		id := r.text()
		switch {
		case isListed[id]:
		case size == 0:
			list = appendString(list, id)
		default:
			size--
			_, err = referrers.Delete(referrerKey(id, refs.id))
			err = cmp.Or(err, meter.Cover(pacing.Pages, tx.PageBytes()))
		}
		isListed[id] = true
	}
	if err != nil {
		return 0, err
	}

	if size > 0 {
		t.next.item++
		t.next.written = 0
	}
	if len(list) == emptyBytes {
		_, err = links.Delete([]byte(refs.id))
		return size, err
	}
	if len(list) > stepBytesPerTerm { // The list cannot be split, and must not take the room of the referrers.
		tx.LiftLimits()
		size = 0
	}
	return size, links.Put([]byte(refs.id), list)
}

// appendString appends text with a length prefix, as decoder.text reads it.
func appendString(dst []byte, text string) []byte {
	return append(binary.AppendUvarint(dst, uint64(len(text))), text...)
}

// referrerKey returns a key of the referrers tree. The value of such a key is empty, or one byte if
// it refers to a compare-exchange value that did not exist.
func referrerKey(referenced, referrer string) []byte {
	return append(append(append(make([]byte, 0, len(referenced)+1+len(referrer)), referenced...), 0), referrer...)
}

// findChangedReferences finds the loaded documents that have changed, and schedules their referrers
// to be mapped again.
func (b *batch) findChangedReferences(ctx context.Context, tx *storage.ReadTx) error {
	x := b.x
	if !x.hasReferences {
		return nil
	}
	store := x.set.store
	for i := range b.nextProgress.cursors {
		c := &b.nextProgress.cursors[i]
		if !c.referenced {
			continue
		}
		for removed, err := range store.RemovedDocuments(tx, c.collection, c.tombstoneEtag) {
			if err == nil {
				err = b.scheduleReferrers(removed.ID)
			}
			if err != nil {
				return err
			}
			if c.tombstoneEtag = removed.Etag; b.countItemAndCheckFull(ctx) {
				return nil
			}
		}
		for d, err := range store.StoredSince(tx, c.collection, c.documentEtag) {
			if err == nil {
				err = b.scheduleReferrers(d.ID)
			}
			if err != nil {
				return err
			}
			if c.documentEtag = d.Etag; b.countItemAndCheckFull(ctx) {
				return nil
			}
		}
	}
	return nil
}

// scheduleReferrers schedules the referrers of a document for remapping, if it has any.
func (b *batch) scheduleReferrers(id string) error {
	referenced := string(docstore.FoldCase(id))
	next, err := nextReferrer(b.indexTx, referenced, "")
	if next != "" {
		b.setRemap(referenced, "")
	}
	return err
}

// setRemap records the progress of a remap. The target is the lowercase ID of a changed document,
// the key of a changed compare-exchange value after exchangePrefix, or the key prefix of a series.
// position is the last referrer or segment that has been mapped, "" if none has, or remapDone.
func (b *batch) setRemap(target, position string) {
	if b.remap == nil {
		b.remap = map[string]string{}
	}
	b.remap[target] = position
	b.changed = true
}

// remapDone is the position of a finished remap. No ID or segment key starts with this byte.
const remapDone = "\xff"

// nextReferrer returns the first referrer of a document that sorts after the given one, or "" if
// there is none.
func nextReferrer(indexTx *storage.ReadTx, referenced, after string) (string, error) {
	tree, ok := indexTx.Tree(referrersTree)
	if !ok {
		return "", nil
	}
	prefix := referrerKey(referenced, "")
	c := tree.Cursor()
	from := append(bytes.Clone(prefix), after...)
	ok = c.Seek(from)
	if ok && after != "" && bytes.Equal(c.Key(), from) {
		ok = c.Next()
	}
	if !ok || !bytes.HasPrefix(c.Key(), prefix) {
		return "", c.Err()
	}
	return string(c.Key()[len(prefix):]), nil
}

// processRemaps works through b.remap: the targets that this batch has scheduled, and the targets
// that earlier batches left unfinished.
func (b *batch) processRemaps(ctx context.Context, _ *storage.ReadTx) error {
	if len(b.remap) == 0 {
		return nil
	}
	for _, target := range slices.Sorted(maps.Keys(b.remap)) { // Another attempt must meet the same item.
		if err := b.processRemap(ctx, target); err != nil || b.full {
			return err
		}
	}
	return nil
}

// processRemap maps the referrers of a document, or the segments of a series, until the batch is
// full.
func (b *batch) processRemap(ctx context.Context, target string) error {
	for b.remap[target] != remapDone {
		var next string
		var err error
		if isExtensionItem(target) {
			next, err = b.mapNextSegment(ctx, target, b.remap[target])
		} else if next, err = nextReferrer(b.indexTx, target, b.remap[target]); next != "" && err == nil {
			err = b.remapItem(ctx, next)
		}
		if err != nil {
			return err
		}
		if next == "" {
			next = remapDone
		}
		if b.setRemap(target, next); next != remapDone && b.countItemAndCheckFull(ctx) {
			return nil
		}
	}
	return nil
}

// hasPendingRemaps reports whether remapping work remains for later batches.
func (b *batch) hasPendingRemaps() bool {
	for _, position := range b.remap {
		if position != remapDone {
			return true
		}
	}
	return false
}

// remapItem maps an item again because a document that it loaded has changed. A deleted item is
// skipped; its tombstone removes it.
func (b *batch) remapItem(ctx context.Context, id string) error {
	if isExtensionItem(id) {
		return b.remapExtensionItem(ctx, id)
	}
	d, ok, err := b.x.mapCtx.getUntracked(id)
	if err != nil || !ok || len(b.x.program.collectionMaps(d.Collection)) == 0 {
		return err
	}
	return b.mapDocument(ctx, &d)
}

// loadRemap loads the work that earlier batches left unfinished.
func (b *batch) loadRemap() error {
	tree, ok := b.indexTx.Tree(remapTree)
	if !ok {
		return nil
	}
	c := tree.Cursor()
	for ok := c.First(); ok; ok = c.Next() {
		b.setRemap(string(c.Key()), string(c.Value()))
	}
	return c.Err()
}

// putRemap stores the unfinished remaps and deletes the finished ones.
func putRemap(tx *storage.WriteTx, remap map[string]string) error {
	if len(remap) == 0 {
		return nil
	}
	tree, err := tx.WriteTree(remapTree)
	for target, position := range remap {
		switch {
		case err != nil:
			return err
		case position == remapDone:
			_, err = tree.Delete([]byte(target))
		default:
			err = tree.Put([]byte(target), []byte(position))
		}
	}
	return err
}
