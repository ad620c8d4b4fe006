package linq

import (
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/query/index/entry"
)

// sources returns the input of a map. An entry.Source selects the documents, counters or time
// series of one collection or of all. n is the expression that the map starts with, such as
// docs.Users. It denotes a single source, except that docs.WhereEntityIs(…) denotes one for each
// collection that it names.
func (c *compiler) sources(n node) []entry.Source {
	call, m := c.methodCall(n)
	if call == nil || m.name != "WhereEntityIs" {
		return []entry.Source{c.source(n)}
	}
	if docs, ok := sourceNames(m.target); !ok || len(docs) != 1 || !strings.EqualFold(docs[0], "docs") {
		c.fail(m.offset(), "WhereEntityIs must be called directly on docs", `write docs.WhereEntityIs("Cats", "Dogs")`)
	}
	var sources []entry.Source
	for _, name := range c.collections(call.args) {
		if !slices.ContainsFunc(sources, func(s entry.Source) bool { return strings.EqualFold(s.Collection, name) }) {
			sources = append(sources, entry.Source{Collection: name})
		}
	}
	if len(sources) == 0 {
		c.fail(m.offset(), "WhereEntityIs needs the names of collections", `write docs.WhereEntityIs("Cats", "Dogs")`)
	}
	return sources
}

// collections returns the collection names in args, which are strings or arrays of strings.
func (c *compiler) collections(args []node) []string {
	var names []string
	for _, a := range args {
		switch a := a.(type) {
		case *collectionNode:
			names = append(names, c.collections(slices.Concat(a.args, a.items))...)
			continue
		case *arrayNode:
			names = append(names, c.collections(a.items)...)
			continue
		case *literalNode:
			if a.value.kind == text && a.value.text != "" {
				names = append(names, a.value.text)
				continue
			}
		}
		c.fail(a.offset(), "expected the name of a collection", `put collection names in quotes: "Cats"`)
	}
	return names
}

// source returns the source that n denotes, such as docs, docs.Users, counters.Users.Likes or
// timeSeries.Users.HeartRate. A bare name such as Users means docs.Users.
func (c *compiler) source(n node) entry.Source {
	names, ok := sourceNames(n)
	if !ok {
		c.fail(n.offset(), "invalid source for a map",
			"begin it with docs.Collection, counters.Collection.Name or timeSeries.Collection.Name")
		return entry.Source{}
	}
	s, partsMax := entry.Source{}, 2
	switch unicode15.ToLower(names[0]) {
	case "docs":
	case "counters":
		s.Kind, partsMax = entry.Counters, 3
	case "timeseries":
		s.Kind, partsMax = entry.TimeSeries, 3
	case "results":
		c.fail(n.offset(), "only a reduce can iterate over results", "a map iterates over docs")
	default:
		names = append([]string{"docs"}, names...)
	}
	if len(names) > partsMax {
		c.fail(n.offset(), "unknown source '"+strings.Join(names, ".")+"'", "")
		return s
	}
	if len(names) > 1 {
		s.Collection = names[1]
	}
	if len(names) > 2 {
		s.Name = names[2]
	}
	return s
}

// sourceNames splits a path into its names: for a.b["c"], it returns a, b and c. It returns false
// if n is any other kind of expression.
func sourceNames(n node) ([]string, bool) {
	var last string
	var target node
	switch n := n.(type) {
	case *nameNode:
		return []string{n.name}, true
	case *memberNode:
		last, target = n.name, n.target
	case *indexNode:
		l, ok := n.index.(*literalNode)
		if !ok || l.value.kind != text {
			return nil, false
		}
		last, target = l.value.text, n.target
	default:
		return nil, false
	}
	names, ok := sourceNames(target)
	return append(names, last), ok
}
