package docapi

import (
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/timestamp"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/server/api/render"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/storage"
)

func wantsRevisions(p web.Params) bool { return p.Has("revisions") || p.Has("revisionsBefore") }

// includeRevisions loads the revisions to include with the loaded documents. The parameter
// "revisions" lists paths at which the documents hold change vectors; each revision referenced that
// way is returned once. The parameter "revisionsBefore" adds the revision of each loaded document
// that was current at that date. Missing revisions are omitted.
func includeRevisions(r *web.Request, tx storage.Tx, loaded []render.LoadedDocument) ([]render.IncludedRevision, error) {
	if !wantsRevisions(r.Params) {
		return nil, nil
	}
	var list []render.IncludedRevision
	seen := map[string]bool{}
	loader := render.NewRevisionLoader(r, tx)
	err := walkPaths(loaded, r.Params.All("revisions"), func(_ int, v jsondoc.Value) error {
		if v.Kind() != jsondoc.String || seen[v.Str()] {
			return nil
		}
		revision, err := loader.Load(v.Str())
		if revision.Found {
			seen[v.Str()] = true
			list = append(list, render.IncludedRevision{Revision: revision})
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	dated, err := loadRevisionsAtDate(r, tx, loaded, r.Params.Get("revisionsBefore"))
	return append(list, dated...), err
}

// loadRevisionsAtDate returns the revision of each loaded document that was current at date. It
// returns nil if date is empty.
func loadRevisionsAtDate(r *web.Request, tx storage.Tx, loaded []render.LoadedDocument, date string) ([]render.IncludedRevision, error) {
	if date == "" {
		return nil, nil
	}
	at, err := timestamp.ParseDate(date)
	if err != nil {
		return nil, &web.InvalidError{What: "parameter revisionsBefore", Value: date, Want: "a date such as 2024-01-02T03:04:05.0000000Z"}
	}
	loader := render.NewLoader(r, func(id string) (docstore.Document, bool, error) {
		return r.DB.Store().Revisions().Before(tx, id, at)
	})
	var list []render.IncludedRevision
	for i := range loaded {
		if !loaded[i].Found {
			continue
		}
		revision := render.IncludedRevision{Before: date}
		if revision.Revision, err = loader.Load(loaded[i].Doc.ID); err != nil {
			return nil, err
		}
		if revision.Revision.Found {
			list = append(list, revision)
		}
	}
	return list, nil
}

// revisionDocuments returns the included revisions as documents, for computing the ETag.
func revisionDocuments(list []render.IncludedRevision) []render.LoadedDocument {
	loaded := make([]render.LoadedDocument, len(list))
	for i := range list {
		loaded[i] = list[i].Revision
	}
	return loaded
}
