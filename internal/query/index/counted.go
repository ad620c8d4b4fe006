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

// mapCountersOf compares the counters of a document with the indexed ones, and maps those that
// differ. A batch reads one snapshot, so it does this at most once per document.
func (b *batch) mapCountersOf(ctx context.Context, document string) error {
	if b.parts.whole[document] {
		return nil
	}
	mark(&b.parts.whole, document)
	left := map[string][]byte{}
	if err := b.known(document+"\x00", document+"\x00", func(place string, total []byte) bool {
		left[place] = total
		return true
	}); err != nil {
		return err
	}
	w := &b.x.world
	d, ok, err := w.read(document)
	if err != nil {
		return err
	}
	if ok && b.x.program.wants(d.Collection, "") {
		for c, err := range w.store.Counters(w.tx, document) {
			if err != nil {
				return err
			}
			if len(b.x.program.partMaps(d.Collection, c.Name)) == 0 {
				continue
			}
			place := placeOf(document, c.Name)
			total, known := left[place]
			delete(left, place)
			if known && bytes.Equal(total, appendTotal(c.Total)) {
				continue
			}
			if err := b.mapCounter(ctx, d, place, &c); err != nil {
				return err
			}
		}
	}
	for _, place := range slices.Sorted(maps.Keys(left)) {
		if err := b.removePart(place); err != nil {
			return err
		}
	}
	return nil
}

// mapCounter rebuilds the entries of one counter.
func (b *batch) mapCounter(ctx context.Context, d docstore.Document, place string, c *counter.Counter) error {
	text := strconv.AppendInt([]byte(`{"Value":`), c.Total, 10)
	text = jsondoc.AppendString(append(text, `,"Name":`...), c.Name)
	text = jsondoc.AppendString(append(text, `,"DocumentId":`...), d.ID)
	value, err := jsondoc.Parse(append(text, '}'))
	if err != nil {
		return err
	}
	b.parts.changes = append(b.parts.changes, partChange{place, appendTotal(c.Total)})
	return b.mapItem(ctx, d, link{id: partID(place), place: place}, value.Root(), b.x.program.partMaps(d.Collection, c.Name))
}
