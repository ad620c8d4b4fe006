package query

import "github.com/rookerydb/rookery/internal/query/index/inverted"

// Request returns the index request of the plan. ok is false if the plan uses no index.
func (p *Plan) Request() (r inverted.Request, ok bool) {
	if p.lookup == nil {
		return r, false
	}
	return inverted.Request{Query: p.lookup.query, Order: p.lookup.order}, true
}
