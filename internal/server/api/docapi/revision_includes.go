package docapi

import (
	"github.com/rookerydb/rookery/internal/base/fieldpath"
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
func includeRevisions(
	tx storage.Tx, store *docstore.Store, loaded []render.LoadedDocument, params web.Params,
) ([]render.IncludedRevision, error) {
	if !wantsRevisions(params) {
		return nil, nil
	}
	var list []render.IncludedRevision
	seen := map[string]bool{}
	var loadErr error
	for i := range loaded {
		if !loaded[i].Found {
			continue
		}
		for _, path := range params.All("revisions") {
			fieldpath.Parse(path).WalkReferences(loaded[i].Doc.Data.Root(), func(v jsondoc.Value) bool {
				if v.Kind() != jsondoc.String || seen[v.Str()] {
					return true
				}
				seen[v.Str()] = true
				var revision render.IncludedRevision
				if revision.Revision.Doc, revision.Revision.Found, loadErr = store.Revisions().ByVector(tx, v.Str()); revision.Revision.Found {
					list = append(list, revision)
				}
				return loadErr == nil
			})
			if loadErr != nil {
				return nil, loadErr
			}
		}
	}
	dated, err := loadRevisionsAtDate(tx, store, loaded, params.Get("revisionsBefore"))
	return append(list, dated...), err
}

// loadRevisionsAtDate returns the revision of each loaded document that was current at date. It
// returns nil if date is empty.
func loadRevisionsAtDate(tx storage.Tx, store *docstore.Store, loaded []render.LoadedDocument, date string) ([]render.IncludedRevision, error) {
	if date == "" {
		return nil, nil
	}
	at, err := timestamp.ParseDate(date)
	if err != nil {
		return nil, &web.InvalidError{What: "parameter revisionsBefore", Value: date, Want: "a date such as 2024-01-02T03:04:05.0000000Z"}
	}
	var list []render.IncludedRevision
	for i := range loaded {
		if !loaded[i].Found {
			continue
		}
		revision := render.IncludedRevision{Before: date}
		if revision.Revision.Doc, revision.Revision.Found, err = store.Revisions().Before(tx, loaded[i].Doc.ID, at); err != nil {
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
