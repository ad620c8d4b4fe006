package executor

import (
	"hash/maphash"
	"strings"
	"sync/atomic"

	"github.com/rookerydb/rookery/internal/base/invariant"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// parseCache holds the syntax trees of recent queries, because applications repeat a few texts with
// other parameters. Each text has one slot, which it takes from any other. The zero value is empty.
type parseCache struct {
	slots [parsedQueriesMax]atomic.Pointer[parsedQuery]
}

type parsedQuery struct {
	text string
	tree *rql.Query
}

var parseCacheSeed = maphash.MakeSeed()

// parse is like rql.Parse, but the caller must not modify the result.
func (c *parseCache) parse(text string) (*rql.Query, error) {
	if len(text) > parsedQueryBytesMax {
		return rql.Parse(text)
	}
	slot := &c.slots[maphash.String(parseCacheSeed, text)%parsedQueriesMax]
	if cached := slot.Load(); cached != nil && cached.text == text {
		if invariant.Enabled {
			tree, _ := rql.Parse(text)
			invariant.Assert(tree.String() == cached.tree.String(), "the syntax tree of %q was modified", text)
		}
		return cached.tree, nil
	}
	text = strings.Clone(text) // The tree refers to the text, which may be part of a large request.
	tree, err := rql.Parse(text)
	if err == nil {
		slot.Store(&parsedQuery{text, tree})
	}
	return tree, err
}
