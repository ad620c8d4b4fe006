package query

import (
	"cmp"

	"github.com/rookerydb/rookery/internal/base/fieldpath"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/binding"
	"github.com/rookerydb/rookery/internal/query/condition"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// DocumentCondition is a condition whose result depends only on the ID and the body of one document, and
// so is the same on every replica and at any time. As in a subscription, a missing field is null. It is
// safe for concurrent use.
type DocumentCondition struct {
	Paths    []fieldpath.Path // the fields that it reads
	compiled *condition.Condition
}

// NewDocumentCondition parses and compiles a condition. Errors show their position in text.
func NewDocumentCondition(text string) (*DocumentCondition, error) {
	tree, err := rql.ParseCondition(text)
	if err != nil {
		return nil, err
	}
	c := &DocumentCondition{}
	pl := &planner{}
	rql.Inspect(tree, pl.checkRightFields)
	if ranks(tree) {
		pl.reject(tree.Position(), "search(), fuzzy() and boost() cannot be used here", "write like or regex()")
	}
	rql.WalkOperands(tree, func(v rql.Value) bool {
		if isUnstable(v) {
			pl.reject(v.Position(), rql.FormatValue(v)+" does not depend only on the content of the document",
				"parameters, the current time, time zones and the server's metadata cannot be used here")
		} else if p, ok := v.(*rql.Path); ok {
			c.Paths = append(c.Paths, binding.Steps(p))
		}
		return true
	})
	c.compiled, err = condition.New(rql.Rewrite(tree, missingAsNull), condition.Scope{})
	if err := cmp.Or(pl.err, err); err != nil {
		return nil, rql.WithExcerpt(err, text)
	}
	return c, nil
}

// isUnstable reports whether v itself can change while a document stays the same.
func isUnstable(v rql.Value) bool {
	switch v := v.(type) {
	case *rql.Path:
		return (&binding.Field{Path: binding.Steps(v)}).IsServerMetadata()
	case *rql.Call:
		hasZone := (v.Name == "date_trunc" || v.Name == "date_part") && len(v.Args) > 2 // Its rules can differ between nodes.
		return hasZone || v.Name == "now" || v.Name == "today" || v.Name == "cmpxchg"
	case *rql.Param:
		return true
	}
	return false
}

// Holds reports whether d satisfies the condition. It is true if a string that the condition computes
// exceeds its limit.
func (c *DocumentCondition) Holds(d *docstore.Document) bool {
	holds, err := c.compiled.Holds(d.ID, d.Data)
	return holds || err != nil
}
