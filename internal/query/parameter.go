package query

import (
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// parameters holds the values of the query parameters.
type parameters struct{ doc jsondoc.Doc }

// get returns the value of the parameter p, or a *ParameterError if it has none.
func (ps parameters) get(p *rql.Param) (jsondoc.Value, error) {
	if len(ps.doc) > 0 {
		if v, ok := ps.doc.Root().Field(p.Name); ok {
			return v, nil
		}
	}
	return jsondoc.Value{}, &ParameterError{Pos: p.Pos, Name: p.Name, Reason: "has no value"}
}

func (ps parameters) has(p *rql.Param) bool {
	_, ok := ps.doc.Root().Field(p.Name)
	return ok
}
