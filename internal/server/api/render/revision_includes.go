package render

import "github.com/rookerydb/rookery/internal/server/api/web"

// IncludedRevision is a revision that is included with a document.
type IncludedRevision struct {
	// Before is set if the request asked for the newest revision as of a date, and holds that date.
	// It is empty if the request named a change vector.
	Before   string
	Revision LoadedDocument
}

// RevisionIncludes appends a comma and the property RevisionIncludes to an open JSON object.
func RevisionIncludes(r *web.Response, list []IncludedRevision) error {
	r.Str(`,"RevisionIncludes":[`)
	for i := range list {
		if i > 0 {
			r.Str(`,`)
		}
		r.Str(`{"Id":`)
		r.Quote(list[i].Revision.Doc.ID)
		r.Str(`,"ChangeVector":`)
		r.Quote(list[i].Revision.Doc.ChangeVector)
		if list[i].Before != "" {
			r.Str(`,"Before":`)
			r.Quote(list[i].Before)
		}
		r.Str(`,"Revision":`)
		if err := Document(r, &list[i].Revision, false); err != nil {
			return err
		}
		r.Str(`}`)
	}
	r.Str(`]`)
	return nil
}
