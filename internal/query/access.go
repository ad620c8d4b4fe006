package query

import (
	"math"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// allRows is the page size of a query without a limit.
const allRows = math.MaxInt

// accessKind is the way in which the document store finds the documents of a query.
type accessKind uint8

const (
	accessAll    accessKind = iota // every document of the source, in etag order
	accessIDs                      // the documents with the given IDs
	accessPrefix                   // the documents whose IDs start with prefix, in ID order
	accessNone                     // no documents: the condition is false
)

// accessPath describes how a query without an index finds its documents. ids has no duplicates,
// ignoring case.
type accessPath struct {
	kind   accessKind
	ids    []string
	prefix string
}

func (a accessPath) String() string {
	switch a.kind {
	case accessIDs:
		return "ids " + strings.Join(a.ids, " ")
	case accessPrefix:
		return "ids that begin with " + a.prefix
	case accessNone:
		return "nothing"
	default:
		return "all documents"
	}
}

// planAccessPath chooses the access path for a where condition that isStoreCondition has accepted.
// c is nil if the query has no where clause.
func (pl *planner) planAccessPath(c rql.Condition) accessPath {
	switch c := c.(type) {
	case *rql.Compare:
		return pl.accessByIDs([]jsondoc.Value{pl.evalValue(c.Right)})
	case *rql.In:
		return pl.accessByIDs(pl.evalList(c.List))
	case *rql.Match:
		return accessPath{kind: accessPrefix, prefix: pl.matchText(c)}
	case *rql.Constant:
		if !c.Value {
			return accessPath{kind: accessNone}
		}
	}
	return accessPath{}
}

// isStoreCondition reports whether the document store can evaluate c without an index.
func (pl *planner) isStoreCondition(c rql.Condition) bool {
	var operand rql.Value
	switch c := c.(type) {
	case *rql.Constant:
		return true
	case *rql.Compare:
		if c.Op == rql.Equal {
			operand = c.Left
		}
	case *rql.In:
		if !c.All {
			operand = c.Operand
		}
	case *rql.Match:
		if c.Func == rql.StartsWith {
			operand = c.Field
		}
	}
	id, ok := operand.(*rql.Call)
	return ok && pl.isID(id)
}

// accessByIDs returns an access path for the strings among values. No other kind of value can equal
// an ID, and the = operator does not look inside arrays.
func (pl *planner) accessByIDs(values []jsondoc.Value) accessPath {
	ids := distinctIDs(filterStrings(values))
	if len(ids) == 0 {
		return accessPath{kind: accessNone}
	}
	return accessPath{kind: accessIDs, ids: ids}
}
