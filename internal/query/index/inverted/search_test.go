package inverted_test

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/storage"
)

// sampleValues returns a small set of values, so that many rows share them. They are the edge cases
// of the term encoding, such as strings that look like numbers or dates, strings around the length
// at which terms are truncated, integers around 2^53 and 2^63, and numbers whose text switches to
// scientific notation.
func sampleValues() []any {
	long := strings.Repeat("long ", 60)
	all := []any{
		nil, true, false, "", "a", "A", "ab", "Ab", "b", "ä", "Äb", "a\x00", "a\x00b", "true", "a10", "a9", "a09b", "a9b", "é", "日本", "zz",
		"7", "7.0", "12", "-3", "0.5", "1e+21", "12x", "-", "1.", ".", "12.5a", "1.5 ",
		"2024-03-08T10:00:00", "2024-03-08T10:00:00.0000000Z", "2024-03-08T12:00:00+02:00", "2024-03-08T10:00:00.5", "2024-03-08", "2024-02-30T10:00:00",
		long, long + "a", long + "B", long + "c", strings.ToUpper(long) + "A", long[:252], long[:253], long[:254], long[:255], long[:256],
		map[string]any{"A": 1},
		map[string]any{"a": 1, "b": []any{2}},
		map[string]any{},
		int64(1)<<53 - 1, int64(1) << 53, int64(1)<<53 + 1, -(int64(1)<<53 + 1), int64(math.MaxInt64), int64(math.MaxInt64 - 1), int64(math.MinInt64),
		float64(1 << 62), 9223372036854775808.0, 1e19, 1e20, 1e21, 1.5e21, 1e300, -1e21, 1e-6, 9.9e-7, 1e-7, 2.5e-7, -1e-7, 1e-300,
		0, math.Copysign(0, -1), 0.5, 0.25, -0.5, 1.5, 12.5, 12, 12.25, 99.5, 100, 123.75, 999, 1000, -3, -30, -3.5, -299,
	}
	for i := range 12 {
		all = append(all, i, float64(i)+0.5)
	}
	return all
}

func drawValue(t *rapid.T) any {
	value := rapid.SampledFrom(sampleValues())
	if rapid.IntRange(0, 7).Draw(t, "kind") > 0 {
		return value.Draw(t, "value")
	}
	items := rapid.SliceOfN(value, 0, 4).Draw(t, "items")
	if len(items) > 2 {
		return []any{items[0], items[1:]}
	}
	return items
}

var fieldNames = []string{"a", "b", "exact"}

// drawQuery draws a query in which And, Or, Not, Intersect and Boost are nested at most depth
// levels deep. A random integer selects the type of the query: 0 to 10 are the types without
// subqueries.
func drawQuery(t *rapid.T, depth int) inverted.Query {
	field := rapid.SampledFrom(append(fieldNames, "missing")).Draw(t, "field")
	value := toDoc(t, rapid.SampledFrom(sampleValues()).Draw(t, "value")).Root()
	kind := rapid.IntRange(0, 16).Draw(t, "query")
	if depth == 0 {
		kind = min(kind, 10)
	}
	terms := func() (terms []inverted.Query) {
		for range rapid.IntRange(0, 3).Draw(t, "terms") {
			terms = append(terms, drawQuery(t, depth-1))
		}
		return terms
	}
	switch kind {
	case 0, 1:
		return inverted.Equal{Field: field, Value: value}
	case 2, 3, 4:
		return drawRange(t, field, value)
	case 5, 6:
		return drawMatch(t, field)
	case 7:
		return inverted.Exists{Field: rapid.SampledFrom(append(fieldNames, "text")).Draw(t, "existing")}
	case 8:
		return rapid.SampledFrom([]inverted.Query{inverted.All{}, inverted.None{}, inverted.IDs{IDs: []string{"D/1", "d/2", "x", ""}}}).Draw(t, "simple")
	case 9, 10:
		return drawTextQuery(t)
	case 11, 12:
		return inverted.And{Terms: terms()}
	case 15:
		return inverted.Intersect{Terms: terms()}
	case 16:
		return inverted.Boost{Term: drawQuery(t, depth-1), Factor: 2}
	case 13:
		return inverted.Or{Terms: terms()}
	}
	return inverted.Not{Term: drawQuery(t, depth-1)}
}

// drawRange draws a Range with a lower bound, an upper bound or both. The lower bound is low. The
// upper bound is drawn so that either both bounds are numbers or neither is. If low is null or an
// object, the Range has no bounds.
func drawRange(t *rapid.T, field string, low jsondoc.Value) inverted.Query {
	q := inverted.Range{Field: field, LowExclusive: rapid.Bool().Draw(t, "low open"), HighExclusive: rapid.Bool().Draw(t, "high open")}
	if k := low.Kind(); k == jsondoc.Null || k == jsondoc.Object {
		return q
	}
	high := rapid.SampledFrom(sampleValues()).Filter(func(v any) bool {
		k := toDoc(t, v).Root().Kind()
		return k != jsondoc.Null && k != jsondoc.Object && (k == jsondoc.Number) == (low.Kind() == jsondoc.Number)
	}).Draw(t, "high")
	bound := toDoc(t, high).Root()
	switch rapid.IntRange(0, 3).Draw(t, "sides") {
	case 0:
		q.Low = &low
	case 1:
		q.High = &bound
	default:
		q.Low, q.High = &low, &bound
	}
	return q
}

func drawMatch(t *rapid.T, field string) inverted.Query {
	if rapid.IntRange(0, 4).Draw(t, "regex") == 0 {
		return inverted.Match{
			Field: field, Pattern: inverted.Regex, Text: rapid.SampledFrom([]string{"^A", "[0-9]+", "b$", ".", "^-", "(a|1)"}).Draw(t, "pattern"),
		}
	}
	text := ""
	if value, ok := rapid.SampledFrom(sampleValues()).Draw(t, "text").(string); ok {
		from := rapid.IntRange(0, len(value)).Draw(t, "from")
		text = strings.ToValidUTF8(value[from:rapid.IntRange(from, len(value)).Draw(t, "to")], "")
	}
	return inverted.Match{
		Field: field, Pattern: rapid.SampledFrom([]inverted.Pattern{inverted.Prefix, inverted.Suffix, inverted.Infix}).Draw(t, "pattern"), Text: text,
	}
}

func drawOrders(t *rapid.T) []inverted.Order {
	return rapid.SliceOfN(rapid.Custom(func(t *rapid.T) inverted.Order {
		return inverted.Order{
			By: rapid.SampledFrom([]inverted.SortType{
				inverted.ByValue, inverted.ByText, inverted.ByLong, inverted.ByDouble, inverted.ByAlphaNumeric, inverted.ByID,
			}).Draw(t, "by"),
			Field:      rapid.SampledFrom(append(fieldNames, "missing")).Draw(t, "field"),
			Descending: rapid.Bool().Draw(t, "descending"),
			Nulls:      rapid.SampledFrom([]inverted.Nulls{inverted.NullsDefault, inverted.NullsFirst, inverted.NullsLast}).Draw(t, "nulls"),
		}
	}), 0, 3).Draw(t, "orders")
}

// After any sequence of writes and batches, every search finds the same rows as a full scan, in the
// right order.
func TestSearch_MatchesModel(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		idx, m := newIndex(t), model{}
		idx.extensionItems = rapid.Bool().Draw(t, "extension items")
		defer func() { idx.close(t) }()
		lastRowTag := 0
		put := func(t *rapid.T) {
			id := fmt.Sprintf("D/%d", rapid.IntRange(0, 30).Draw(t, "id"))
			var rows []jsondoc.Doc
			for range rapid.SampledFrom([]int{0, 1, 1, 1, 1, 2, rowsMax}).Draw(t, "rows") {
				lastRowTag++
				row := map[string]any{"row": lastRowTag}
				for _, field := range fieldNames {
					if rapid.IntRange(0, 3).Draw(t, "has") > 0 {
						row[field] = drawValue(t)
					}
				}
				if rapid.Bool().Draw(t, "has text") {
					row["text"] = drawTexts(t)
				}
				rows = append(rows, toDoc(t, row))
			}
			idx.put(t, id, rows...)
			m[strings.ToLower(id)] = rows
		}
		t.Repeat(map[string]func(*rapid.T){
			"put": func(t *rapid.T) { put(t); idx.flush(t) },
			"put many": func(t *rapid.T) {
				for range rapid.IntRange(2, 20).Draw(t, "documents") {
					put(t)
				}
				idx.flush(t)
			},
			"rewrite": func(t *rapid.T) { // rewriting the same rows must change nothing
				for id, rows := range m {
					idx.put(t, id, rows...)
				}
				idx.flush(t)
			},
			"reopen": func(t *rapid.T) { idx.reopen(t) },
			"": func(t *rapid.T) {
				wantSearchMatchesModel(t, idx, m, drawQuery(t, 2), drawOrders(t))
				wantTermsMatchModel(t, idx, m)
			},
		})
	})
}

// wantSearchMatchesModel checks that a search returns the same documents and totals as the model,
// in an order that is consistent with orders. Every row must have a unique integer tag in its field
// "row", by which a hit is matched to the model's row.
func wantSearchMatchesModel(t *rapid.T, idx *testIndex, m model, q inverted.Query, orders []inverted.Order) {
	t.Helper()
	wantIDs, wantRows := m.search(q)
	byTag := map[int64]modelRow{}
	for _, row := range m.rows() {
		n, _ := row.fields.Field("row")
		i, _ := n.Int64()
		byTag[i] = row
	}
	idx.MustView(t, func(tx storage.Tx) {
		r, err := inverted.NewReader(tx)
		if err != nil {
			t.Fatal(err)
		}
		ids, total, duplicates := searchIDs(t, r, inverted.Request{Query: q, Order: orders})
		slices.Sort(ids)
		if diff := cmp.Diff(ids, wantIDs); diff != "" || total != wantRows || total != len(ids)+duplicates {
			t.Fatalf("%#v\ndocuments (-got +want):\n%s%d rows, want %d, which must also be the number of documents plus the %d duplicates", q, diff, total, wantRows, duplicates)
		}
		result, err := r.Search(t.Context(), inverted.Request{Query: q, Order: orders, KeepDuplicates: true})
		if err != nil {
			t.Fatal(err)
		}
		var previous *modelRow
		count := 0
		for hit, err := range result.Hits() {
			if err != nil {
				t.Fatal(err)
			}
			stored, _, err := r.Stored(hit.Row, "row")
			if err != nil {
				t.Fatal(err)
			}
			n, _ := stored.Int64()
			row, ok := byTag[n]
			if !ok || row.id != hit.ID || previous != nil && compareRows(*previous, row, orders) > 0 {
				t.Fatalf("%#v %+v\nthe row tagged %d of %s is unexpected or out of order: %s comes after %s", q, orders, n, hit.ID, row.fields.Raw(), previous.fields.Raw())
			}
			previous = &row
			count++
		}
		if count != wantRows {
			t.Fatalf("%d hits, want %d", count, wantRows)
		}
	})
}

// searchIDs runs a search and returns the document IDs of all hits. total is the number of matching
// rows, and duplicates is the number of rows that were skipped because an earlier hit had the same
// document.
func searchIDs(t *rapid.T, r *inverted.Reader, request inverted.Request) (ids []string, total, duplicates int) {
	t.Helper()
	result, err := r.Search(t.Context(), request)
	if err != nil {
		t.Fatal(err)
	}
	for hit, err := range result.Hits() {
		if err != nil {
			t.Fatal(err)
		}
		ids = append(ids, hit.ID)
	}
	return ids, result.Total, result.Duplicates()
}
