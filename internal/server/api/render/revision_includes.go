package render

import "github.com/rookerydb/rookery/internal/server/api/web"

// IncludedRevision is a revision that is included with a document.
type IncludedRevision struct {
	Before   string // the date by which it was requested; empty if it was requested by change vector
	Revision LoadedDocument
}

// RevisionIncludes appends the field RevisionIncludes.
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
