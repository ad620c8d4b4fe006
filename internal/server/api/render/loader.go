package render

import (
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/storage"
)

const (
	// LoadedDocumentBytes is the memory of a LoadedDocument in a list, with its strings but without
	// its body.
	LoadedDocumentBytes = 384
	// missingDocumentBytes is that memory without the strings.
	missingDocumentBytes = 208
	// keptBytesMax limits the bodies that a Loader keeps. It covers the usual loads of a session.
	keptBytesMax = 2 << 20
)

// LoadedDocument is the result of a lookup. It is valid until the transaction ends.
type LoadedDocument struct {
	// Doc may lack its body; see WithBody.
	Doc   docstore.Document
	Found bool
	// Conflicted means that the document has conflicting versions. Doc then has only its ID and the
	// merged change vector of all versions.
	Conflicted bool

	loader *Loader // set if the body has been dropped
	key    string
}

// WithBody returns d.Doc with its body, which it reads again if necessary.
func (d *LoadedDocument) WithBody() (docstore.Document, error) {
	doc := d.Doc
	if d.loader == nil {
		return doc, nil
	}
	stored, _, err := d.loader.lookup(d.key)
	doc.Data = stored.Data
	return doc, err
}

// A Loader looks up the documents of a response that needs all of them before it can start, as for
// its ETag. It keeps only the first bodies in memory.
type Loader struct {
	request   *web.Request
	lookup    func(key string) (docstore.Document, bool, error)
	keptBytes int
}

// NewLoader returns a Loader that finds documents with lookup, which must read one snapshot.
func NewLoader(r *web.Request, lookup func(key string) (docstore.Document, bool, error)) *Loader {
	return &Loader{request: r, lookup: lookup}
}

// NewDocumentLoader returns a Loader whose keys are IDs. For a document in conflict, it returns a
// *docstore.InConflictError.
func NewDocumentLoader(r *web.Request, tx storage.Tx) *Loader {
	store := r.DB.Store().Documents()
	return NewLoader(r, func(id string) (docstore.Document, bool, error) { return GetDocument(tx, store, id) })
}

// NewRevisionLoader returns a Loader whose keys are the change vectors of revisions.
func NewRevisionLoader(r *web.Request, tx storage.Tx) *Loader {
	revisions := r.DB.Store().Revisions()
	return NewLoader(r, func(vector string) (docstore.Document, bool, error) { return revisions.ByVector(tx, vector) })
}

// Load looks up one document, which the caller appends to a list if it exists.
func (l *Loader) Load(key string) (LoadedDocument, error) {
	d, err := l.load(key)
	if err == nil && d.Found {
		err = l.request.Reserve(2 * LoadedDocumentBytes) // A growing list has spare capacity.
	}
	return d, err
}

// LoadAll looks up a document for each key.
func (l *Loader) LoadAll(keys []string) (_ []LoadedDocument, err error) {
	count := int64(len(keys))
	if err := l.request.ReserveEstimate(count*missingDocumentBytes, count*LoadedDocumentBytes); err != nil {
		return nil, err
	}
	loaded := make([]LoadedDocument, len(keys))
	for i, key := range keys {
		loaded[i], err = l.load(key)
		if err == nil {
			err = l.request.Reserve(int64(len(loaded[i].Doc.ChangeVector)))
		}
		if err != nil {
			return nil, err
		}
	}
	return loaded, nil
}

func (l *Loader) load(key string) (d LoadedDocument, err error) {
	if d.Doc, d.Found, err = l.lookup(key); err != nil || !d.Found {
		return d, err
	}
	if n := len(d.Doc.Data); l.keptBytes+n <= keptBytesMax && l.request.TryReserve(int64(n)) {
		l.keptBytes += n
		return d, nil
	}
	d.Doc.Data, d.loader, d.key = nil, l, key
	return d, nil
}
