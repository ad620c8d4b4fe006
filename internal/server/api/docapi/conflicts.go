package docapi

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/version"
	"github.com/rookerydb/rookery/internal/server/api/render"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/resolution"
)

// getConflicts returns all conflicting versions of the document docId or, without that parameter, a
// page of the conflicting versions of all documents.
func (h *handler) getConflicts(r *web.Request) error {
	id := r.Params.Get("docId")
	start, size, err := r.Page()
	if err != nil {
		return err
	}
	return r.View(func(tx *storage.ReadTx) error {
		store := r.DB.Store()
		versions := store.Versions(tx, id)
		r.Str(`{`)
		if id == "" {
			stats, err := store.Stats(tx)
			if err != nil {
				return err
			}
			versions = render.SkipTake(store.VersionsSince(tx, 0), start, size)
			r.IntField(`"TotalResults":`, stats.Versions)
		} else {
			r.Str(`"Id":`)
			r.Quote(id)
		}
		r.Str(`,"Results":[`)
		var largestEtag, count int64
		for v, err := range versions {
			if err != nil {
				return err
			}
			if largestEtag > 0 {
				r.Str(`,`)
			}
			largestEtag = v.Etag
			count++
			// Instead of the version's own modification time, report the time that conflict
			// resolution compares: the time at which the document's body was written. The user
			// needs that time to compare the versions.
			v.LastModified = version.RankTime(&v)
			r.Buf = v.AppendJSON(r.Buf)
			if err := r.FlushIfFull(); err != nil {
				return err
			}
		}
		r.IntField(`],"LargestEtag":`, largestEtag)
		if id != "" {
			r.IntField(`,"TotalResults":`, count)
		}
		r.Str(`}`)
		return nil
	})
}

// postConflictSolver replaces the conflict resolution configuration.
func (h *handler) postConflictSolver(r *web.Request) error {
	name := r.Params.Get("name")
	if name == "" {
		return &web.InvalidError{What: "parameter name", Want: "the database's name"}
	}
	text, err := r.ReadRawObject()
	if err != nil {
		return err
	}
	solver, err := resolution.Parse(text)
	if err == nil && solver != nil {
		err = solver.Check(h.server.Scripts())
	}
	if err != nil {
		return err
	}
	if solver == nil {
		text = []byte("null")
	}
	result, err := h.server.PutRecordFields(r.HTTP.Context(), r.RaftRequestID(), state.PutRecordFields{
		Name: name, Fields: fmt.Appendf(nil, `{"ConflictSolverConfig":%s}`, text),
	})
	if err != nil {
		return err
	}
	r.Str(`{"Key":`)
	r.Quote(name)
	r.IntField(`,"RaftCommandIndex":`, int64(result.Index))
	r.Str(`,"Solver":`)
	r.Str(string(text))
	r.Str(`}`)
	return nil
}

// getConflictRevisionsConfiguration returns the revisions configuration for conflicts as it was
// stored.
func (h *handler) getConflictRevisionsConfiguration(r *web.Request) error {
	return h.writeRecordField(r, "RevisionsForConflicts")
}

// postConflictRevisionsConfiguration replaces the configuration that decides which conflicting
// versions are kept as revisions.
func (h *handler) postConflictRevisionsConfiguration(r *web.Request) error {
	text, err := r.ReadRawObject()
	if err != nil {
		return err
	}
	if err := docpolicy.CheckConflictRevisions(text); err != nil {
		return err
	}
	return h.putRecordField(r, "RevisionsForConflicts", text)
}
