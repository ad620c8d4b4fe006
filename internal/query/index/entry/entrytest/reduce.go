package entrytest

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// Reducer is a compiled reduce. Its inputs, called rows, are map results or its own earlier
// results. AppendKey appends the values by which a row is grouped, and Reduce appends the result
// for the rows of one group, as a jsondoc.Doc.
type Reducer interface {
	AppendKey(dst []jsondoc.Value, row jsondoc.Value) ([]jsondoc.Value, error)
	Reduce(ctx context.Context, dst []byte, rows []jsondoc.Value) ([]byte, error)
}

// group holds the map results with the same key.
type group struct {
	key  string
	rows []jsondoc.Value
}

// RunReduce passes the items of a case to reducer as map results, and returns the key and the
// reduce result of each group as a line of text.
//
// A reduce must also accept its own results as input. RunReduce adds a line for each of these
// violations:
//
//   - Reducing the result again changes it ("in 1 parts").
//   - Reducing the two halves of the group, and then their results, gives another result ("in 2
//     parts").
//   - The result has a different key than its group.
func RunReduce(t testing.TB, reducer Reducer, c Case) string {
	t.Helper()
	var groups []*group
	for _, item := range c.Items {
		row := Parse(t, item[1]).Root()
		key, err := formatGroupKey(reducer, row)
		if err != nil {
			return fmt.Sprintf("%s: error: %v", item[0], err)
		}
		groups = addToGroup(groups, key, row)
	}
	var b strings.Builder
	for _, g := range groups {
		result, err := reducer.Reduce(t.Context(), nil, g.rows)
		if err != nil {
			fmt.Fprintf(&b, "%s: error: %v\n", g.key, err)
			continue
		}
		fmt.Fprintf(&b, "%s: %s\n", g.key, jsondoc.Doc(result).Text())
		half := len(g.rows) / 2
		for _, parts := range [][][]jsondoc.Value{{g.rows}, {g.rows[:half], g.rows[half:]}} {
			if rereduced := rereduce(t, reducer, parts); rereduced != string(jsondoc.Doc(result).Text()) {
				fmt.Fprintf(&b, "%s: in %d parts %s\n", g.key, len(parts), rereduced)
			}
		}
		if key, _ := formatGroupKey(reducer, jsondoc.Doc(result).Root()); key != g.key {
			fmt.Fprintf(&b, "%s: the result has the key %s\n", g.key, key)
		}
	}
	return b.String()
}

func formatGroupKey(reducer Reducer, row jsondoc.Value) (string, error) {
	values, err := reducer.AppendKey(nil, row)
	var parts []string
	for _, v := range values {
		text := "null"
		if !v.IsNull() {
			text = string(v.Raw())
		}
		parts = append(parts, text)
	}
	return strings.Join(parts, " "), err
}

func addToGroup(groups []*group, key string, row jsondoc.Value) []*group {
	for _, g := range groups {
		if g.key == key {
			g.rows = append(g.rows, row)
			return groups
		}
	}
	return append(groups, &group{key, []jsondoc.Value{row}})
}

// rereduce reduces each part, and then reduces their results.
func rereduce(t testing.TB, reducer Reducer, parts [][]jsondoc.Value) string {
	t.Helper()
	var results []jsondoc.Value
	for _, rows := range parts {
		if len(rows) == 0 {
			continue
		}
		out, err := reducer.Reduce(t.Context(), nil, rows)
		if err != nil {
			return "error: " + err.Error()
		}
		results = append(results, jsondoc.Doc(out).Root())
	}
	out, err := reducer.Reduce(t.Context(), nil, results)
	if err != nil {
		return "error: " + err.Error()
	}
	return string(jsondoc.Doc(out).Text())
}
