package query

import (
	"iter"

	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
)

// ByIDDesc is the scan that Rows uses for order by id() desc, with a limit smaller than
// sortedIDsMax.
func (r *Result) ByIDDesc(limit int) iter.Seq2[docstore.Document, error] {
	return r.scanByIDDesc(limit)
}

// Request returns the index request of the plan. ok is false if the plan uses no index.
func (p *Plan) Request() (r inverted.Request, ok bool) {
	if p.lookup == nil {
		return r, false
	}
	return inverted.Request{Query: p.lookup.query, Order: p.lookup.order}, true
}
