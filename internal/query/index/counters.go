package index

import (
	"bytes"
	"context"
	"maps"
	"slices"
	"strconv"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/documents/docstore"
)

// mapDocumentCounters compares the counters of a document with the indexed ones, maps the counters
// that differ, and removes the entries of counters that no longer exist. A batch reads one
// snapshot, so it does this at most once per document.
//
// The document ID must be lowercase. The item keys of the document's counters all start with that
// ID and a zero byte; see extensionItemsTree.
func (b *batch) mapDocumentCounters(ctx context.Context, document string) error {
	if b.extensions.fullyMapped[document] {
		return nil
	}
	addToSet(&b.extensions.fullyMapped, document)
	indexed := map[string][]byte{}
	if err := b.forEachIndexedItem(document+"\x00", document+"\x00", func(itemKey string, total []byte) bool {
		indexed[itemKey] = total
		return true
	}); err != nil {
		return err
	}
	mapCtx := &b.x.mapCtx
	d, ok, err := mapCtx.getUntracked(document)
	if err != nil {
		return err
	}
	if ok && b.x.program.readsExtension(d.Collection, "") {
		for c, err := range mapCtx.store.Counters(mapCtx.tx, document) {
			if err != nil {
				return err
			}
			if len(b.x.program.extensionMaps(d.Collection, c.Name)) == 0 {
				continue
			}
			itemKey := makeItemKey(document, c.Name)
			total, known := indexed[itemKey]
			delete(indexed, itemKey)
			if known && bytes.Equal(total, encodeTotal(c.Total)) {
				continue
			}
			if err := b.mapCounter(ctx, d.Document, itemKey, &c); err != nil {
				return err
			}
		}
	}
	for _, itemKey := range slices.Sorted(maps.Keys(indexed)) {
		if err := b.removeExtensionItem(itemKey); err != nil {
			return err
		}
	}
	return nil
}

// mapCounter rebuilds the entries of one counter.
func (b *batch) mapCounter(ctx context.Context, d docstore.Document, itemKey string, c *counter.Counter) error {
	text := strconv.AppendInt([]byte(`{"Value":`), c.Total, 10)
	text = jsondoc.AppendString(append(text, `,"Name":`...), c.Name)
	text = jsondoc.AppendString(append(text, `,"DocumentId":`...), d.ID)
	value, err := jsondoc.Parse(append(text, '}'))
	if err != nil {
		return err
	}
	b.extensions.changes = append(b.extensions.changes, itemChange{itemKey, encodeTotal(c.Total)})
	return b.mapItem(ctx, d, itemReferences{id: extensionItemID(itemKey), itemKey: itemKey}, value.Root(),
		b.x.program.extensionMaps(d.Collection, c.Name))
}
