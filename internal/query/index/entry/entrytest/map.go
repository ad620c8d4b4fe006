package entrytest

import (
	"fmt"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/query/index/entry"
)

// RunMap runs m on the items of a case, and returns one line for each entry or error. If the map
// has made tracked reads, a last line lists them after the word "loads".
func RunMap(t testing.TB, m entry.Map, c Case) string {
	t.Helper()
	mapCtx := &MapContext{}
	for _, d := range append(c.Loadable, c.Items...) {
		mapCtx.Add(t, d[0], d[1])
	}
	var b strings.Builder
	for _, item := range c.Items {
		rows, err := m.Map(t.Context(), entry.Item{ID: item[0], Value: mapCtx.Documents[unicode15.ToLower(item[0])].Root()}, mapCtx)
		if err != nil {
			fmt.Fprintf(&b, "%s: error: %v\n", item[0], err)
		}
		for _, row := range rows {
			fmt.Fprintf(&b, "%s:%s\n", item[0], Print(row))
		}
	}
	if len(mapCtx.Loads) > 0 {
		fmt.Fprintf(&b, "loads %s\n", strings.Join(mapCtx.Loads, " "))
	}
	return b.String()
}

// Print formats the fields of an entry, each preceded by a space: Name="Ada", Place@[1,2] for a
// location, Name^2="Ada" with a boost, and Name{exact stored}="Ada" with options. A boost of the
// whole entry comes first, as ^2.
func Print(e entry.Entry) string {
	var b strings.Builder
	if e.Boost != 0 {
		fmt.Fprintf(&b, " ^%v", e.Boost)
	}
	for _, f := range e.Fields {
		fmt.Fprintf(&b, " %s", f.Name)
		if f.Boost != 0 {
			fmt.Fprintf(&b, "^%v", f.Boost)
		}
		if f.Options != nil {
			fmt.Fprintf(&b, "{%s}", printOptions(*f.Options))
		}
		sign := "="
		if f.Spatial {
			sign = "@"
		}
		b.WriteString(sign)
		b.Write(f.Value.Raw())
	}
	return b.String()
}

func printOptions(o entry.Options) string {
	words := []string{[...]string{"default", "exact", "search", "no"}[o.Indexing]}
	if o.Stored {
		words = append(words, "stored")
	}
	if o.Positions {
		words = append(words, "positions")
	}
	return strings.Join(words, " ")
}
