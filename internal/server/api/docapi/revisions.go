package docapi

import (
	"fmt"
	"math"
	"net/http"
	"strconv"

	"github.com/rookerydb/rookery/internal/base/timestamp"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/server/api/render"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/storage"
)

// getRevisions serves the three forms of GET revisions: load by change vector, load as of a date,
// and list all revisions of a document, newest first.
func (h *handler) getRevisions(r *web.Request) error {
	metadataOnly, err := r.BoolParam("metadataOnly")
	if err != nil {
		return err
	}
	if len(r.Params.All("include")) > 0 {
		return &web.UnsupportedError{What: "include with revisions", Hint: "load the referenced documents by their IDs"}
	}
	if vectors := r.Params.All("changeVector"); len(vectors) > 0 {
		return loadRevisionsByChangeVector(r, vectors, metadataOnly)
	}
	id, err := requiredID(r)
	if err != nil {
		return err
	}
	if before := r.Params.Get("before"); before != "" {
		return loadRevisionBefore(r, id, before, metadataOnly)
	}
	return listRevisions(r, id, metadataOnly)
}

// loadRevisionsByChangeVector responds with one entry for each change vector, in the order
// requested, with null if there is no such revision.
func loadRevisionsByChangeVector(r *web.Request, vectors []string, metadataOnly bool) error {
	return r.View(func(tx *storage.ReadTx) error {
		loaded, err := render.NewRevisionLoader(r, tx).LoadAll(vectors)
		if err != nil {
			return err
		}
		if len(vectors) == 1 && !loaded[0].Found {
			r.Status = http.StatusNotFound
			if inMultiGet := r.Writer == nil; inMultiGet && r.Client().WantsEmptyNotFound() {
				return nil
			}
		} else if r.NotModified(combinedEtag(loaded, nil)) {
			return nil
		}
		return writeRevisions(r, loaded, metadataOnly)
	})
}

// loadRevisionBefore responds with the newest revision that was written at or before a date.
func loadRevisionBefore(r *web.Request, id, before string, metadataOnly bool) error {
	at, err := timestamp.ParseDate(before)
	if err != nil {
		return &web.InvalidError{What: "parameter before", Value: before, Want: "a date such as 2024-01-02T03:04:05.0000000Z"}
	}
	return r.View(func(tx *storage.ReadTx) error {
		doc, ok, err := r.DB.Store().Revisions().Before(tx, id, at)
		if err != nil {
			return err
		}
		loaded := []render.LoadedDocument{{Doc: doc, Found: ok}}
		if r.NotModified(combinedEtag(loaded, nil)) {
			return nil
		}
		if !ok {
			loaded = nil
		}
		return writeRevisions(r, loaded, metadataOnly)
	})
}

// listRevisions responds with a page of a document's revisions and their total number.
func listRevisions(r *web.Request, id string, metadataOnly bool) error {
	start, size, err := r.Page()
	if err != nil {
		return err
	}
	return r.View(func(tx *storage.ReadTx) error {
		store := r.DB.Store()
		total, err := store.Revisions().Count(tx, id)
		if err != nil {
			return err
		}
		r.Str(`{"Results":[`)
		count := 0
		for revision, err := range render.SkipTake(store.Revisions().List(tx, id), start, size) {
			if err != nil {
				return err
			}
			r.Comma(count)
			count++
			if err := render.Version(r.Response, &revision, metadataOnly); err != nil {
				return err
			}
		}
		r.IntField(`],"TotalResults":`, total)
		r.Str(`}`)
		return nil
	})
}

// getRevisionsBin lists the "revisions bin": the delete revisions of documents that have not been
// recreated. The newest come first, starting at the parameter etag if it is given.
func (h *handler) getRevisionsBin(r *web.Request) error {
	start, size, err := r.Page()
	if err != nil {
		return err
	}
	etag := int64(0)
	if text := r.Params.Get("etag"); text != "" {
		if etag, err = strconv.ParseInt(text, 10, 64); err != nil {
			return &web.InvalidError{What: "parameter etag", Value: text, Want: "an integer"}
		}
	}
	if etag <= 0 { // No revision has such an etag; clients send 0 for the first page.
		etag = math.MaxInt64
	}
	return r.View(func(tx *storage.ReadTx) error {
		loaded, err := collectDocuments(r, render.SkipTake(r.DB.Store().Revisions().Bin(tx, etag), start, size))
		if err != nil || r.NotModified(combinedEtag(loaded, nil)) {
			return err
		}
		return writeRevisions(r, loaded, false)
	})
}

// getRevisionCount returns the number of revisions of a document.
func (h *handler) getRevisionCount(r *web.Request) error {
	id, err := requiredID(r)
	if err != nil {
		return err
	}
	return r.View(func(tx *storage.ReadTx) error {
		n, err := r.DB.Store().Revisions().Count(tx, id)
		r.IntField(`{"RevisionsCount":`, n)
		r.Str(`}`)
		return err
	})
}

// getRevisionCounts returns the number of revisions in each collection that has any.
func (h *handler) getRevisionCounts(r *web.Request) error {
	return r.View(func(tx *storage.ReadTx) error {
		counts, err := r.DB.Store().RevisionCounts(tx)
		if err != nil {
			return err
		}
		var total int64
		for _, n := range counts {
			total += n
		}
		return r.JSON(struct {
			CountOfRevisions int64
			Collections      map[string]int64
		}{total, counts})
	})
}

// writeRevisions writes a response body that lists the loaded revisions, with null for a missing
// one.
func writeRevisions(r *web.Request, loaded []render.LoadedDocument, metadataOnly bool) error {
	r.Str(`{"Results":[`)
	for i := range loaded {
		if i > 0 {
			r.Str(`,`)
		}
		if err := render.Document(r.Response, &loaded[i], metadataOnly); err != nil {
			return err
		}
	}
	r.Str(`]}`)
	return nil
}

// collectDocuments reads docs into a slice. The documents point into the snapshot, and are valid
// until its transaction ends.
func collectDocuments(r *web.Request, docs func(yield func(docstore.Document, error) bool)) ([]render.LoadedDocument, error) {
	var loaded []render.LoadedDocument
	for d, err := range docs {
		if err == nil {
			err = r.Reserve(2*render.LoadedDocumentBytes + int64(len(d.Data)))
		}
		if err != nil {
			return nil, err
		}
		loaded = append(loaded, render.LoadedDocument{Doc: d, Found: true})
	}
	return loaded, nil
}

// getRevisionsConfiguration returns the revisions configuration as it was stored.
func (h *handler) getRevisionsConfiguration(r *web.Request) error {
	return h.writeRecordField(r, "Revisions")
}

// postRevisionsConfiguration replaces the revisions configuration. It applies to all writes that
// start after the response.
func (h *handler) postRevisionsConfiguration(r *web.Request) error {
	text, err := r.ReadRawObject()
	if err != nil {
		return err
	}
	if err := docpolicy.CheckRevisionConfig(text); err != nil {
		return err
	}
	return h.putRecordField(r, "Revisions", text)
}

// writeRecordField responds with a property of the database record, or with null if it is not set.
func (h *handler) writeRecordField(r *web.Request, name string) error {
	record, ok := h.server.Cluster().State().Database(r.DBName)
	if !ok {
		return &state.DatabaseMissingError{Name: r.DBName}
	}
	value := record.ActiveField(name)
	if value == nil {
		value = []byte("null")
	}
	r.Raw(value)
	return nil
}

// putRecordField replaces a property of the database record, and responds with the Raft index of
// the change.
func (h *handler) putRecordField(r *web.Request, name string, value []byte) error {
	return h.putRecordFieldIfMatch(r, name, value, 0)
}

// putRecordFieldIfMatch is like putRecordField, with the precondition
// state.PutRecordFields.Expected. It adds the warnings to the response.
func (h *handler) putRecordFieldIfMatch(r *web.Request, name string, value []byte, etag uint64, warnings ...string) error {
	if len(value) == 0 {
		value = []byte("null")
	}
	result, err := h.server.PutRecordFields(r.HTTP.Context(), r.RaftRequestID(), state.PutRecordFields{
		Name: r.DBName, Fields: fmt.Appendf(nil, `{%q:%s}`, name, state.Activate(name, value)), Expected: etag,
	})
	if err != nil {
		return err
	}
	r.IntField(`{"RaftCommandIndex":`, int64(result.Index))
	r.Warnings(warnings)
	r.Str(`}`)
	return nil
}
