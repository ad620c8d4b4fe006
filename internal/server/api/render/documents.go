package render

import (
	"iter"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/storage"
)

// GetDocument reads one document. Clients send the empty ID in place of a null ID, so the empty ID
// is not an error and matches no document.
func GetDocument(tx storage.Tx, store *docstore.Store, id string) (docstore.Document, bool, error) {
	if id == "" {
		return docstore.Document{}, false, nil
	}
	return store.Get(tx, id)
}

// BorrowDocument is like GetDocument, but reads the document with docstore.Store.BorrowLazily.
func BorrowDocument(tx storage.Tx, store *docstore.Store, id string) (docstore.BorrowedDocument, bool, error) {
	if id == "" {
		return docstore.BorrowedDocument{}, false, nil
	}
	return store.BorrowLazily(tx, id)
}

// DocumentOrNull appends the document with the given ID in db, or null if it is missing or db is
// nil. It does not flush, so no transaction waits for the client. It appends nothing if it fails.
func DocumentOrNull(r *web.Response, db *database.DB, id string, metadataOnly bool) (found bool, err error) {
	if db != nil {
		err = db.View(func(tx *storage.ReadTx) (err error) {
			var d docstore.Document
			switch d, found, err = GetDocument(tx, db.Store().Documents(), id); {
			case err != nil || !found:
			case metadataOnly:
				r.Buf = d.AppendMetadataOnly(r.Buf)
			default:
				r.Buf = d.AppendJSON(r.Buf)
			}
			return err
		})
	}
	if err == nil && !found {
		r.Str(`null`)
	}
	return found, err
}

// Document appends d, or null if it was not found, and flushes the response if it is full. For a
// document in conflict, it appends only metadata: the ID, the change vector and "@conflict".
func Document(r *web.Response, d *LoadedDocument, metadataOnly bool) error {
	switch {
	case !d.Found:
		r.Str(`null`)
	case d.Conflicted:
		r.Str(`{"@metadata":{"@id":`)
		r.Quote(d.Doc.ID)
		r.Str(`,"@change-vector":`) // clients reject the whole response without it
		r.Quote(d.Doc.ChangeVector)
		r.Str(`,"@conflict":true}}`)
	default:
		doc, err := d.WithBody()
		if err != nil {
			return err
		}
		return Version(r, &doc, metadataOnly)
	}
	return r.FlushIfFull()
}

// Version appends a document or a revision, and flushes the response if it is
// full. It does not copy a large body.
func Version(r *web.Response, doc *docstore.Document, metadataOnly bool) error {
	switch {
	case metadataOnly:
		r.Buf = doc.AppendMetadataOnly(r.Buf)
	case r.IsLarge(*doc):
		head, metadata, tail := doc.JSONParts(nil, nil)
		for _, part := range [][]byte{head, metadata, tail} {
			if err := r.RawLarge(part); err != nil {
				return err
			}
		}
	default:
		r.Buf = doc.AppendJSON(r.Buf)
	}
	return r.FlushIfFull()
}

// Includes appends the included documents as an object that maps IDs to documents.
func Includes(r *web.Response, included []LoadedDocument) error {
	r.Str(`{`)
	for i := range included {
		if i > 0 {
			r.Str(`,`)
		}
		r.Quote(included[i].Doc.ID)
		r.Str(`:`)
		if err := Document(r, &included[i], false); err != nil {
			return err
		}
	}
	r.Str(`}`)
	return nil
}

// Documents appends documents separated by commas, and flushes the response as it fills. A large
// document is streamed instead of buffered, and may be read again through reread; see
// web.Response.AppendDocument.
func Documents(r *web.Response, docs iter.Seq2[docstore.Document, error], metadataOnly bool, reread web.RereadFunc) error {
	first := true
	for doc, err := range docs {
		if err != nil {
			return err
		}
		if !first {
			r.Str(`,`)
		}
		first = false
		if metadataOnly {
			r.Buf = doc.AppendMetadataOnly(r.Buf)
		} else if err := r.AppendDocument(doc, reread); err != nil {
			return err
		}
		if err := r.FlushIfFull(); err != nil {
			return err
		}
	}
	return nil
}

// SkipTake yields the elements of a sequence at indexes [skip, skip+take).
func SkipTake[T any](all iter.Seq2[T, error], skip, take int) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		n := 0
		if take == 0 {
			return
		}
		for element, err := range all {
			if err == nil && n < skip {
				n++
				continue
			}
			n++
			if !yield(element, err) || n-skip >= take {
				return
			}
		}
	}
}
