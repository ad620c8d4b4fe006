package index

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/index/entry"
	"github.com/rookerydb/rookery/internal/query/index/pacing"
	"github.com/rookerydb/rookery/internal/storage"
)

// mapContext gives maps access to data other than their item, and records what they load.
type mapContext struct {
	store    *bundle.Store
	tx       storage.Tx
	archived docstore.ArchivedBehavior
	document docstore.Document // the document that is being mapped, or that owns the extension item being mapped

	compareExchange CompareExchangeSnapshot // nil if no map reads compare-exchange values

	// reports whether a collection derives from the index's output; nil if there is no output
	producesCollection func(collection string) bool
	producesCache      map[string]bool // results of producesCollection in the current batch

	meter        *pacing.Meter
	itemBytesMax int64                        // takes the place of meter in a mapWorker; otherwise 0
	itemBytes    int64                        // the memory of the current item
	large        map[string]docstore.Document // the documents that were decompressed for it, by ID

	isLoaded map[reference]bool // the elements of loaded, once there are many
	loaded   []reference        // the references that the maps of the current item have loaded, without duplicates
	// err is the first error that is not specific to the item, such as a failed read. It ends the
	// batch, whereas other errors of a map become indexing errors of the item.
	err error

	parser       jsondoc.Parser
	metadataJSON []byte
	metadataBuf  []byte // holds the metadata objects built for the maps of the current item
}

// reference is a document or a compare-exchange value that a map has loaded, whether or not it
// exists.
type reference struct {
	id         string // lowercase
	collection string // lowercase; empty for any collection
	missing    bool   // for a compare-exchange value: the key had no value
}

// isCompareExchange reports whether r refers to a compare-exchange value.
func (r *reference) isCompareExchange() bool { return strings.HasPrefix(r.id, exchangePrefix) }

// addReference records that a map has loaded r.
func (c *mapContext) addReference(r reference) {
	const searchedMax = 32
	if slices.Contains(c.loaded[:min(len(c.loaded), searchedMax)], r) || c.isLoaded[r] {
		return
	}
	if len(c.loaded) == searchedMax {
		c.isLoaded = map[reference]bool{}
	}
	if c.isLoaded != nil {
		c.isLoaded[r] = true
	}
	c.loaded = append(c.loaded, r)
	c.itemBytes += int64(referenceBytes + len(r.id))
}

// Reserve adds n bytes to the memory of the current item.
func (c *mapContext) Reserve(n int) error {
	if c.itemBytes += int64(n); c.itemBytesMax > 0 {
		return c.recordError(checkWorkerLimit(c.itemBytes, c.itemBytesMax))
	}
	return c.recordError(c.meter.Cover(pacing.Item, c.itemBytes))
}

// release frees all buffers.
func (c *mapContext) release() {
	c.loaded, c.metadataJSON, c.parser = nil, nil, jsondoc.Parser{}
	c.reset(docstore.Document{})
}

// reset prepares c for the maps of the next item.
func (c *mapContext) reset(d docstore.Document) {
	c.document, c.err = d, nil
	c.itemBytes, c.isLoaded, c.large = int64(len(d.Data)), nil, nil
	clear(c.loaded)
	c.loaded, c.metadataBuf = c.loaded[:0], c.metadataBuf[:0]
	if cap(c.metadataBuf) > retainedBytesMax {
		c.metadataBuf = nil
	}
}

// Load is like Peek, and also records the reference, so that the item is mapped again when the
// document changes. It rejects documents that derive from the index's own output.
func (c *mapContext) Load(id, collection string) (entry.Item, bool, error) {
	if c.isOwnOutput(foldName(collection)) {
		return entry.Item{}, false, fmt.Errorf("documents in %s are derived from this index, so it would depend "+
			"on its own output; load them without tracking, or use another index",
			collection)
	}
	if id != "" && len(id) <= docstore.IDBytesMax {
		c.addReference(reference{id: string(docstore.FoldCase(id)), collection: foldName(collection)})
	}
	return c.Peek(id, collection)
}

// Peek returns a document without recording a reference. If collection is not empty, a document in
// another collection counts as missing.
func (c *mapContext) Peek(id, collection string) (entry.Item, bool, error) {
	if id == "" || len(id) > docstore.IDBytesMax {
		return entry.Item{}, false, nil
	}
	d, ok, err := c.get(id)
	if err != nil || !ok || collection != "" && !strings.EqualFold(d.Collection, collection) {
		return entry.Item{}, false, err
	}
	return entry.Item{ID: d.ID, Value: d.Data.Root()}, true, nil
}

// getUntracked resets c and reads a document on behalf of the batch rather than a map, without
// its body. A document that the index excludes counts as missing.
func (c *mapContext) getUntracked(id string) (docstore.StoredDocument, bool, error) {
	c.reset(docstore.Document{})
	d, ok, err := c.getStored(id)
	return d, ok && c.archived.Includes(d.Flags), err
}

// get reads a document. A document in conflict is treated as missing.
func (c *mapContext) get(id string) (docstore.Document, bool, error) {
	if id == c.document.ID && c.document.Data != nil {
		return c.document, true, nil
	}
	if d, ok := c.large[id]; ok {
		return d, true, nil
	}
	d, ok, err := c.getStored(id)
	if err == nil {
		err = c.Reserve(d.ReadBytes())
	}
	if err != nil || !ok {
		return d.Document, false, err
	}
	if err := c.store.ReadBody(c.tx, &d); err != nil {
		return d.Document, false, c.recordError(err)
	}
	if d.ReadBytes() > 0 && c.itemBytes > retainedBytesMax { // A map may load it for each of its entries.
		if c.large == nil {
			c.large = map[string]docstore.Document{}
		}
		c.large[id] = d.Document
	}
	return d.Document, true, nil
}

// getStored is like get, but does not read the body.
func (c *mapContext) getStored(id string) (docstore.StoredDocument, bool, error) {
	d, ok, err := c.store.GetStored(c.tx, id)
	if isConflict(err) {
		return d, false, nil
	}
	return d, ok, c.recordError(err)
}

func isConflict(err error) bool {
	_, ok := errors.AsType[*docstore.InConflictError](err)
	return ok
}

// recordError records and returns an error that is not specific to the item.
func (c *mapContext) recordError(err error) error {
	if c.err == nil {
		c.err = err
	}
	return err
}

// Metadata returns the metadata of a document as clients see it.
func (c *mapContext) Metadata(id string) (jsondoc.Value, error) {
	d, ok, err := c.get(id)
	if err != nil || !ok {
		return jsondoc.Value{}, err
	}
	c.metadataJSON = d.AppendMetadataWithCollection(c.metadataJSON[:0])
	if err := c.Reserve(2 * len(c.metadataJSON)); err != nil {
		return jsondoc.Value{}, err
	}
	start := len(c.metadataBuf)
	if c.metadataBuf, err = c.parser.Append(c.metadataBuf, c.metadataJSON); err != nil {
		return jsondoc.Value{}, fmt.Errorf("metadata of %q: %w", id, err)
	}
	meta, _ := jsondoc.Doc(c.metadataBuf[start:]).Root().Field("@metadata")
	return meta, nil
}

// Attachment returns the content of an attachment of at most attachmentBytesMax bytes.
func (c *mapContext) Attachment(id, name string) (content []byte, found bool, err error) {
	a, ok, err := c.store.Attachment(c.tx, id, name)
	if err != nil || !ok {
		return nil, false, c.recordError(err)
	}
	if a.Length > attachmentBytesMax {
		return nil, false, fmt.Errorf("attachment %q of %q has %d bytes; a map can read at most %d", name, id,
			a.Length, attachmentBytesMax)
	}
	if err := c.Reserve(int(a.Length)); err != nil {
		return nil, false, err
	}
	r, err := c.store.Blobs().Open(c.tx, a.Hash)
	if err != nil {
		return nil, false, c.recordError(err)
	}
	content = make([]byte, a.Length)
	_, err = io.ReadFull(r, content)
	return content, err == nil, c.recordError(err)
}

// isOwnOutput reports whether a collection derives from the index's output. It calls
// c.producesCollection at most once per collection and batch.
func (c *mapContext) isOwnOutput(collection string) bool {
	if c.producesCollection == nil {
		return false
	}
	own, known := c.producesCache[collection]
	if !known {
		own = c.producesCollection(collection)
		if c.producesCache == nil {
			c.producesCache = map[string]bool{}
		}
		c.producesCache[collection] = own
	}
	return own
}
