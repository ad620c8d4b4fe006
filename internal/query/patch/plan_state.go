package patch

import (
	"bytes"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/script"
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
	// Memory, if not nil, accounts for what the plans read and build. After each plan, the caller
	// rewinds it, and keeps Plan.RetainedBytes.
	Memory *script.Workspace

	usedEtags int // number of etags that the IDs from PlanScript have used or skipped
	// pending holds the documents written by the command before the current patch, by folded ID
	// (see foldID).
	pending map[string]pendingDocument
}

// ReserveValue makes room in s.Memory for a document that is about to be decompressed.
func (s *PlanState) ReserveValue(bytes int64) error { return s.Memory.UseBriefly(bytes) }

// ReservePages makes room in s.Memory for the pages that one plan has read.
func (s *PlanState) ReservePages(totalBytes int64) error { return s.Memory.UseBriefly(totalBytes) }

// pendingDocument is a document that a command is going to write, with the fields of a Write. It is
// zero for a delete.
type pendingDocument struct {
	data       jsondoc.Doc
	body       *docstore.CompressedBody
	plainBytes int
}

// RecordWrite records that the command puts a document, or deletes it if data is nil, before its
// later patches are applied. Those patches are planned against the recorded version.
func (s *PlanState) RecordWrite(id string, data jsondoc.Doc) {
	s.record(id, pendingDocument{data: data})
}

// RecordPlan is like RecordWrite, for all documents that p writes.
func (s *PlanState) RecordPlan(p *Plan) {
	for w := range p.Writes() {
		if w.IsDocument() {
			s.record(w.ID, pendingDocument{data: w.Data, body: w.Body, plainBytes: w.plainBytes})
		}
	}
}

func (s *PlanState) record(id string, doc pendingDocument) {
	if s.pending == nil {
		s.pending = map[string]pendingDocument{}
	}
	s.pending[string(foldID(id))] = doc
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
	if doc, exists, err = s.getLazily(tx, store, id, p); err == nil {
		err = doc.Decompress()
	}
	return doc, exists, err
}

// getLazily is like get, but reads a stored document with docstore.Store.BorrowLazily.
func (s *PlanState) getLazily(tx storage.Tx, store *bundle.Store, id string, p *Plan) (doc docstore.BorrowedDocument, exists bool, err error) {
	if len(s.pending) > 0 {
		if pending, ok := s.pending[string(foldID(id))]; ok {
			doc.ID, doc.Data = id, pending.data
			if pending.body != nil {
				p.readBytes += pending.plainBytes
				if err := s.Memory.Use(int64(pending.plainBytes)); err != nil {
					return doc, false, err
				}
				if doc.Data, err = pending.body.Decompress(); err != nil {
					return doc, false, err
				}
				s.RecordWrite(id, doc.Data) // Later reads share this copy.
			}
			p.reads = append(p.reads, documentRead{id: id, pending: true, data: doc.Data})
			return doc, doc.Data != nil, nil
		}
	}
	doc, exists, err = store.BorrowLazily(tx, id)
	p.reads = append(p.reads, documentRead{id: id, etag: doc.Etag})
	return doc, exists, err
}
