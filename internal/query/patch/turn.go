package patch

import (
	"bytes"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// Turn is what the patches of one command share while they are planned, one after the other.
type Turn struct {
	Left   time.Duration // for all of their scripts
	Urgent bool          // others wait meanwhile; see script.Input
	// Background says that no request waits; see script.Input.
	Background bool

	made  int                    // ids that PlanScript has made for new documents
	early map[string]jsondoc.Doc // what earlier commands will leave, by folded id; nil: no document
}

// Writes tells that the command will have put a document, or deleted it (nil), when later patches of it have their turn.
func (t *Turn) Writes(id string, data jsondoc.Doc) {
	if t.early == nil {
		t.early = map[string]jsondoc.Doc{}
	}
	t.early[string(fold(id))] = data
}

// read is a document that a plan depends on, and which state of it.
type read struct {
	id    string
	etag  int64       // 0: there was none
	early bool        // it is not written yet: data tells the state
	data  jsondoc.Doc // nil: there will be none
}

// is reports whether doc is what was read.
func (r *read) is(doc *docstore.Document) bool {
	if r.early {
		return bytes.Equal(r.data, doc.Data)
	}
	return r.etag == doc.Etag
}

// get returns a document as it will be when the plan is applied, which then depends on it.
func (t *Turn) get(tx storage.Tx, store *bundle.Store, id string, p *Plan) (doc docstore.Document, exists bool, err error) {
	if len(t.early) > 0 {
		if data, ok := t.early[string(fold(id))]; ok {
			p.reads = append(p.reads, read{id: id, early: true, data: data})
			return docstore.Document{ID: id, Data: data}, data != nil, nil
		}
	}
	doc, exists, err = store.Get(tx, id)
	p.reads = append(p.reads, read{id: id, etag: doc.Etag})
	return doc, exists, err
}
