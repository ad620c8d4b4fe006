package patch

import (
	"bytes"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// PlanState is the state that the patches of one command share while they are planned, one after
// another.
type PlanState struct {
	TimeLeft time.Duration // time budget for all remaining scripts
	// Urgent is true if the scripts run in the writer, where all other writes wait for them; see
	// script.Input.
	Urgent bool
	// Background is true if no client is waiting for the scripts; see script.Input.
	Background bool

	usedEtags int // number of etags that the IDs from PlanScript have used or skipped
	// pending holds the documents written by the command before the current patch, by folded ID
	// (see foldID). The value is nil for a delete.
	pending map[string]jsondoc.Doc
}

// RecordWrite records that the command puts a document, or deletes it if data is nil, before its
// later patches are applied. Those patches are planned against the recorded version.
func (s *PlanState) RecordWrite(id string, data jsondoc.Doc) {
	if s.pending == nil {
		s.pending = map[string]jsondoc.Doc{}
	}
	s.pending[string(foldID(id))] = data
}

// documentRead records the version of a document that a plan depends on.
type documentRead struct {
	id   string
	etag int64 // 0 if the document did not exist
	// pending is set if the version comes from an earlier write of the same command
	// (PlanState.pending). It has no etag yet, so data identifies it.
	pending bool
	data    jsondoc.Doc // nil for a pending delete
}

// isCurrent reports whether tx has the version that was read.
func (r *documentRead) isCurrent(tx storage.Tx, store *bundle.Store) (bool, error) {
	if r.pending {
		doc, _, err := store.Get(tx, r.id)
		return bytes.Equal(r.data, doc.Data), err
	}
	etag, err := store.DocumentEtag(tx, r.id)
	return r.etag == etag, err
}

// get returns a document as it will be just before p is applied: the version that the command
// writes earlier, if any, and otherwise the stored one. It records the read in p.
func (s *PlanState) get(tx storage.Tx, store *bundle.Store, id string, p *Plan) (doc docstore.BorrowedDocument, exists bool, err error) {
	if len(s.pending) > 0 {
		if data, ok := s.pending[string(foldID(id))]; ok {
			p.reads = append(p.reads, documentRead{id: id, pending: true, data: data})
			return docstore.BorrowedDocument{Document: docstore.Document{ID: id, Data: data}}, data != nil, nil
		}
	}
	doc, exists, err = store.Borrow(tx, id)
	p.reads = append(p.reads, documentRead{id: id, etag: doc.Etag})
	return doc, exists, err
}
