package index_test

import (
	"fmt"
	"testing"

	"github.com/rookerydb/rookery/internal/query/index/inverted"
)

// Nulls, time spans and offsets survive the rows and the partial results of a large group.
func TestMapReduce_KeepsComputedTypes(t *testing.T) {
	db := openDatabase(t)
	const (
		mapText = "from o in docs.Orders select new { At = (DateTimeOffset) o.A, N = (string) null, " +
			"T = o.B - o.A, Text = o.Note, Hours = 0, o.Note }"
		reduceText = "from r in results group r by r.At into g let t = g.Select(x => x.T).Aggregate((a, b) => a + b) " +
			"select new { At = g.Key, g.First().N, T = t, Text = t.ToString(), " +
			"Hours = new TimeSpan(g.Sum(x => x.T)).TotalHours, g.First().Note }"
	)
	definitions := fmt.Appendf(nil, `{"Spans": {"Name": "Spans", "Maps": [%q], "Reduce": %q}}`, mapText, reduceText)
	must(t, db.indexes.ApplyDefinitions(definitions, nil))
	x, err := db.indexes.Index("Spans")
	must(t, err)

	docs := map[string]string{}
	for i := range 241 {
		docs[fmt.Sprint("orders/", i)] = `{"A":"2024-01-01T02:00:00+02:00","B":"2024-01-01T01:00:00Z","Note":"\"1E-000,"}`
	}
	db.put("Orders", docs)
	db.wantLines(db.reduceResults(x, inverted.Equal{Field: "At", Value: parseValue(t, `"2024-01-01T00:00:00Z"`)}),
		`{"At":"2024-01-01T02:00:00+02:00","N":null,"T":8676000000000E-000,"Text":"10.01:00:00","Hours":241E-0000,"Note":"\"1E-000,"}`)
}
