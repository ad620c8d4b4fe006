package index

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"strings"

	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/query/index/entry"
	"github.com/rookerydb/rookery/internal/storage"
)

// The maps of an index on counters or time series run on extension items: one counter, or one
// segment of a series. Each item has its own entries, so a change to one item does not remap the
// others. extensionItemsTree records which items are indexed:
//
//	item key → for a counter, the value that was mapped; for a segment, nothing
//
// An item key consists of the lowercase document ID, a zero byte, the lowercase name of the counter
// or series, a zero byte, and, for a segment, the segment's key. Item keys can be long, so entries
// identify an item by the document ID, a zero byte and a hash of the rest (extensionItemID).
const extensionItemsTree = "parts"

// extensionState holds the changes that a batch makes to extension items.
type extensionState struct {
	changes []itemChange    // in the order in which they were made
	emptied map[string]bool // documents whose previously indexed items were all removed in this batch
	// fullyMapped prevents mapping all items twice in one batch. For series, it holds the key
	// prefixes of the series that are mapped from their start. For counters, it holds the documents
	// whose counters were compared with the index.
	fullyMapped map[string]bool
}

// itemChange is a pending write to extensionItemsTree, or a delete if value is nil.
type itemChange struct {
	key   string
	value []byte
}

// putItemChanges applies the changes of a batch to extensionItemsTree.
func putItemChanges(tx *storage.WriteTx, changes []itemChange) error {
	if len(changes) == 0 {
		return nil
	}
	tree, err := tx.WriteTree(extensionItemsTree)
	for _, c := range changes {
		switch {
		case err != nil:
			return err
		case c.value == nil:
			_, err = tree.Delete([]byte(c.key))
		default:
			err = tree.Put([]byte(c.key), c.value)
		}
	}
	return err
}

// makeItemKey returns the item key of a counter, or the key prefix of a series. document must be a
// lowercase ID.
func makeItemKey(document, name string) string {
	return document + "\x00" + string(docstore.FoldCase(name)) + "\x00"
}

// splitItemKey splits an item key into its components.
func splitItemKey(itemKey string) (document, name, segment string) {
	document, rest, _ := strings.Cut(itemKey, "\x00")
	name, segment, _ = strings.Cut(rest, "\x00")
	return document, name, segment
}

// isExtensionItem reports whether id is the ID or the key of an extension item, rather than a
// document ID.
func isExtensionItem(id string) bool { return strings.IndexByte(id, 0) >= 0 }

// extensionItemID returns the ID under which the entries of an item are indexed.
func extensionItemID(itemKey string) string {
	document, rest, _ := strings.Cut(itemKey, "\x00")
	hash := sha256.Sum256([]byte(rest))
	return document + "\x00" + hex.EncodeToString(hash[:16])
}

// forEachIndexedItem yields the key and value of each previously indexed item with the given key
// prefix, from startKey on. It yields nothing if this batch has already removed all items of the
// document.
func (b *batch) forEachIndexedItem(prefix, startKey string, yield func(itemKey string, value []byte) (more bool)) error {
	tree, ok := b.indexTx.Tree(extensionItemsTree)
	if document, _, _ := strings.Cut(prefix, "\x00"); !ok || b.extensions.emptied[document] {
		return nil
	}
	c := tree.Cursor()
	for ok := c.Seek([]byte(startKey)); ok && bytes.HasPrefix(c.Key(), []byte(prefix)); ok = c.Next() {
		if !yield(string(c.Key()), c.Value()) {
			return nil
		}
	}
	return c.Err()
}

// removeExtensionItems removes the entries of all extension items of a document. id is
// case-insensitive.
func (b *batch) removeExtensionItems(id string) error {
	document := string(docstore.FoldCase(id))
	if err := b.removeItemsByPrefix(document + "\x00"); err != nil {
		return err
	}
	for target := range b.remap { // cancel partly mapped series; they start over if the document is recreated
		if strings.HasPrefix(target, document+"\x00") {
			b.remap[target] = remapDone
		}
	}
	addToSet(&b.extensions.emptied, document)
	return nil
}

// removeItemsByPrefix removes the entries of the items whose keys start with prefix.
func (b *batch) removeItemsByPrefix(prefix string) (err error) {
	scanErr := b.forEachIndexedItem(prefix, prefix, func(itemKey string, _ []byte) bool {
		err = b.removeExtensionItem(itemKey)
		return err == nil
	})
	if err == nil {
		err = scanErr
	}
	return err
}

// removeExtensionItem removes the entries of one item, and also its key from extensionItemsTree.
func (b *batch) removeExtensionItem(itemKey string) error {
	b.extensions.changes = append(b.extensions.changes, itemChange{key: itemKey})
	return b.removeItem(extensionItemID(itemKey))
}

func addToSet(set *map[string]bool, key string) {
	if *set == nil {
		*set = map[string]bool{}
	}
	(*set)[key] = true
}

// extensionMaps returns the maps that run on the named counter or series in the collection.
func (p *program) extensionMaps(collection, name string) (maps []entry.Map) {
	for _, s := range p.sources {
		if (s.Collection == "" || s.Collection == foldName(collection)) && (s.Name == "" || s.Name == foldName(name)) {
			maps = append(maps, s.maps...)
		}
	}
	return maps
}

// mapChangedExtensions maps the counters or segments that were written since the last batch. In the
// first batch of an index, when it has no cursors yet, it only records the snapshot's etag:
// counters and segments that were written before then are mapped together with their documents.
func (b *batch) mapChangedExtensions(ctx context.Context, tx *storage.ReadTx) error {
	store, kind := b.x.set.store, b.x.program.kind
	switch {
	case kind == entry.Documents:
		return nil
	case len(b.x.progress.cursors) == 0:
		b.nextProgress.extensionEtag = b.snapshotEtag
		return nil
	case kind == entry.Counters:
		for c, err := range store.CountersSince(tx, b.nextProgress.extensionEtag) {
			if err == nil {
				b.spans.Add(c.Etag)
				err = b.mapDocumentCounters(ctx, c.Document)
			}
			if err != nil {
				return err
			}
			if b.nextProgress.extensionEtag = c.Etag; b.countItemAndCheckFull(ctx) {
				return nil
			}
		}
		return nil
	}
	for s, err := range store.SegmentsSince(tx, b.nextProgress.extensionEtag) {
		if err == nil {
			b.spans.Add(s.Etag)
			err = b.mapWrittenSegment(ctx, makeItemKey(s.Document, s.Name), s.Key)
		}
		if err != nil {
			return err
		}
		if b.nextProgress.extensionEtag = s.Etag; b.countItemAndCheckFull(ctx) {
			return nil
		}
	}
	return nil
}

// mapDocumentExtensions brings the extension items of a written document up to date. The document
// may be new or recreated.
func (b *batch) mapDocumentExtensions(ctx context.Context, d docstore.Document) error {
	document := string(docstore.FoldCase(d.ID))
	if b.x.program.kind == entry.Counters {
		return b.mapDocumentCounters(ctx, document)
	}
	return b.mapDocumentSeries(ctx, d, document)
}

// remapExtensionItem maps an item again because a document that it loaded has changed. id is an
// extensionItemID, which contains only a hash of the item key, so the key is read from the start of
// the item's value in linksTree.
func (b *batch) remapExtensionItem(ctx context.Context, id string) error {
	tree, _ := b.indexTx.Tree(linksTree)
	value, _, err := tree.Get([]byte(id))
	if err != nil {
		return err
	}
	r := decoder{src: value}
	itemKey := r.text()
	document, name, segment := splitItemKey(itemKey)
	// This batch has removed all items of the document. If the document was recreated, they are
	// mapped together with it.
	if b.extensions.emptied[document] {
		return nil
	}
	d, ok, err := b.x.mapCtx.getUntracked(document)
	if err != nil || !ok {
		return err
	}
	if b.x.program.kind == entry.Counters {
		c, ok, err := b.x.set.store.Counter(b.x.mapCtx.tx, document, name)
		if err != nil || !ok {
			return err
		}
		return b.mapCounter(ctx, d.Document, itemKey, &c)
	}
	segmentKey, err := timeseries.DecodeKey([]byte(segment))
	if err != nil {
		return &CorruptError{What: "links", Reason: err.Error()}
	}
	s, ok, err := b.openSeries(d.Document, makeItemKey(document, name))
	if err != nil || !ok {
		return err
	}
	piece, ok, err := s.view.SegmentRange(segmentKey)
	if err != nil || !ok {
		return err
	}
	return b.mapSegment(ctx, &s, &piece)
}

// etagRange is a range of etags (from, to] in which no counter or time series write is relevant to
// the index. Caching it means that writes to other collections are examined only once.
type etagRange struct{ from, to int64 }

// hasExtensionChangesAfter reports whether a counter or series that the program reads was written
// after etag. It has to read the owning documents to learn their collections.
func (x *Index) hasExtensionChangesAfter(documents storage.Tx, etag int64) (bool, error) {
	irrelevant := etagRange{etag, etag}
	if p := x.irrelevantExtensions.Load(); p != nil && p.from <= etag && etag <= p.to {
		irrelevant = *p
	}
	store := x.set.store
	found := false
	check := func(document, name string, writeEtag int64, err error) (more bool, _ error) {
		if err != nil {
			return false, err
		}
		d, ok, err := store.GetStored(documents, document)
		if err != nil && !isConflict(err) {
			return false, err
		}
		if found = ok && err == nil && x.program.readsExtension(d.Collection, name); !found {
			irrelevant.to = writeEtag
		}
		return !found, nil
	}
	if x.program.kind == entry.Counters {
		for c, err := range store.CountersSince(documents, irrelevant.to) {
			if more, err := check(c.Document, "", c.Etag, err); !more {
				return found, err
			}
		}
	} else {
		for s, err := range store.SegmentsSince(documents, irrelevant.to) {
			if more, err := check(s.Document, s.Name, s.Etag, err); !more {
				return found, err
			}
		}
	}
	x.irrelevantExtensions.Store(&irrelevant)
	return false, nil
}

// readsExtension reports whether any map runs on the named counter or series in the collection. An
// empty name matches any.
func (p *program) readsExtension(collection, name string) bool {
	for _, s := range p.sources {
		if (s.Collection == "" || s.Collection == foldName(collection)) && (s.Name == "" || name == "" || s.Name == foldName(name)) {
			return true
		}
	}
	return false
}

// encodeTotal returns the total of a counter as it is stored in extensionItemsTree.
func encodeTotal(total int64) []byte { return binary.AppendVarint([]byte{}, total) }
