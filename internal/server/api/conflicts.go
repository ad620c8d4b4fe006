package api

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/resolution"
)

// getConflicts answers with the versions of a document in conflict, or with the versions of all such documents.
func (h *handler) getConflicts(r *request) error {
	id := r.params.get("docId")
	start, size, err := r.page()
	if err != nil {
		return err
	}
	return r.view(func(tx *storage.ReadTx) error {
		store := r.db.Store()
		versions := store.Versions(tx, id)
		r.str(`{`)
		if id == "" {
			stats, err := store.Stats(tx)
			if err != nil {
				return err
			}
			versions = skipTake(store.VersionsSince(tx, 0), start, size)
			r.member(`"TotalResults":`, stats.Versions)
		} else {
			r.str(`"Id":`)
			r.quote(id)
		}
		r.str(`,"Results":[`)
		var largest, n int64
		for v, err := range versions {
			if err != nil {
				return err
			}
			if largest > 0 {
				r.str(`,`)
			}
			largest = v.Etag
			n++
			v.LastModified = docstore.RankTime(&v) // the time of the body, by which a person compares versions
			r.body = v.AppendJSON(r.body)
		}
		r.member(`],"LargestEtag":`, largest)
		if id != "" {
			r.member(`,"TotalResults":`, n)
		}
		r.str(`}`)
		return nil
	})
}

// postConflictSolver replaces how conflicts are resolved.
func (h *handler) postConflictSolver(r *request) error {
	name := r.params.get("name")
	if name == "" {
		return &invalidError{what: "parameter name", want: "the database's name"}
	}
	text, err := r.recordBody()
	if err != nil {
		return err
	}
	c, err := resolution.Parse(text)
	if err == nil && c != nil {
		err = c.Check(h.server.Scripts())
	}
	if err != nil {
		return err
	}
	if c == nil {
		text = []byte("null")
	}
	result, err := h.server.PutRecordFields(r.http.Context(), r.raftRequestID(), state.PutRecordFields{Name: name, Fields: fmt.Appendf(nil, `{"ConflictSolverConfig":%s}`, text)})
	if err != nil {
		return err
	}
	r.str(`{"Key":`)
	r.quote(name)
	r.member(`,"RaftCommandIndex":`, int64(result.Index))
	r.str(`,"Solver":`)
	r.str(string(text))
	r.str(`}`)
	return nil
}

// getConflictRevisionsConfiguration answers with the configuration as it was put.
func (h *handler) getConflictRevisionsConfiguration(r *request) error {
	return h.recordField(r, "RevisionsForConflicts")
}

// postConflictRevisionsConfiguration replaces for which versions of documents that were in conflict there are revisions.
func (h *handler) postConflictRevisionsConfiguration(r *request) error {
	text, err := r.recordBody()
	if err != nil {
		return err
	}
	if err := docstore.CheckConflictPolicy(text); err != nil {
		return err
	}
	return h.putRecordField(r, "RevisionsForConflicts", text)
}
