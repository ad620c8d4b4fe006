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
	"github.com/rookerydb/rookery/internal/storage"
)

// mapContext gives maps access to data other than their item, and records what they load.
type mapContext struct {
	store *bundle.Store
	tx    storage.Tx
	item  docstore.Document // the document that is being mapped

	exchange CompareExchangeSnapshot // nil if no map reads compare-exchange values

	// reports whether a collection derives from the index's output; nil if there is no output
	produces      func(collection string) bool
	producesCache map[string]bool // results of produces in the current batch

	loaded []reference // what the maps of item have loaded, without duplicates
	// err is the first error that is not specific to the item.
	err error

	parser      jsondoc.Parser
	text        []byte
	metadataBuf []byte // holds the metadata objects built for the maps of item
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
func (w *mapContext) addReference(r reference) {
	if !slices.Contains(w.loaded, r) {
		w.loaded = append(w.loaded, r)
	}
}

// reset prepares w for the maps of the next item.
func (w *mapContext) reset(d docstore.Document) {
	w.item, w.err = d, nil
	clear(w.loaded)
	w.loaded, w.metadataBuf = w.loaded[:0], w.metadataBuf[:0]
	if cap(w.metadataBuf) > retainedBytesMax {
		w.metadataBuf = nil
	}
}

// Load returns a document and records the reference. It rejects documents that derive from the
// index's own output.
func (w *mapContext) Load(id, collection string) (entry.Item, bool, error) {
	if w.isOwnOutput(key(collection)) {
		return entry.Item{}, false, fmt.Errorf("documents in %s are derived from this index, so it would depend on its own output; load them without tracking, or use another index", collection)
	}
	if id != "" {
		w.addReference(reference{id: string(docstore.Folded(id)), collection: key(collection)})
	}
	return w.Peek(id, collection)
}

// Peek returns a document without recording a reference.
func (w *mapContext) Peek(id, collection string) (entry.Item, bool, error) {
	if id == "" || len(id) > docstore.IDBytesMax {
		return entry.Item{}, false, nil
	}
	d, ok, err := w.get(id)
	if err != nil || !ok || collection != "" && !strings.EqualFold(d.Collection, collection) {
		return entry.Item{}, false, err
	}
	return entry.Item{ID: d.ID, Value: d.Data.Root()}, true, nil
}

// getUntracked resets w and reads a document on behalf of the batch rather than a map.
func (w *mapContext) getUntracked(id string) (docstore.Document, bool, error) {
	w.reset(docstore.Document{})
	return w.get(id)
}

// get reads a document. A document in conflict is treated as missing.
func (w *mapContext) get(id string) (docstore.Document, bool, error) {
	if id == w.item.ID {
		return w.item, true, nil
	}
	d, ok, err := w.store.Get(w.tx, id)
	if isConflict(err) {
		return d, false, nil
	}
	return d, ok, w.recordError(err)
}

func isConflict(err error) bool {
	_, is := errors.AsType[*docstore.InConflictError](err)
	return is
}

// recordError records and returns an error that is not specific to the item.
func (w *mapContext) recordError(err error) error {
	if w.err == nil {
		w.err = err
	}
	return err
}

// Metadata returns the metadata of a document as clients see it.
func (w *mapContext) Metadata(id string) (jsondoc.Value, error) {
	d, ok, err := w.get(id)
	if err != nil || !ok {
		return jsondoc.Value{}, err
	}
	w.text = d.AppendNamedMetadata(w.text[:0])
	start := len(w.metadataBuf)
	if w.metadataBuf, err = w.parser.Append(w.metadataBuf, w.text); err != nil {
		return jsondoc.Value{}, fmt.Errorf("metadata of %q: %w", id, err)
	}
	meta, _ := jsondoc.Doc(w.metadataBuf[start:]).Root().Field("@metadata")
	return meta, nil
}

// Attachment returns the content of an attachment of at most attachmentBytesMax bytes.
func (w *mapContext) Attachment(id, name string) (content []byte, found bool, err error) {
	a, ok, err := w.store.Attachment(w.tx, id, name)
	if err != nil || !ok {
		return nil, false, w.recordError(err)
	}
	if a.Length > attachmentBytesMax {
		return nil, false, fmt.Errorf("attachment %q of %q has %d bytes; maps can look at %d at most", name, id, a.Length, attachmentBytesMax)
	}
	r, err := w.store.Blobs().Open(w.tx, a.Hash)
	if err != nil {
		return nil, false, w.recordError(err)
	}
	content = make([]byte, a.Length)
	_, err = io.ReadFull(r, content)
	return content, err == nil, w.recordError(err)
}

// isOwnOutput calls w.produces, at most once per collection and batch.
func (w *mapContext) isOwnOutput(collection string) bool {
	if w.produces == nil {
		return false
	}
	own, known := w.producesCache[collection]
	if !known {
		own = w.produces(collection)
		if w.producesCache == nil {
			w.producesCache = map[string]bool{}
		}
		w.producesCache[collection] = own
	}
	return own
}
