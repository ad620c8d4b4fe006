package shoptest

import (
	"encoding/json"
	"fmt"
	"math"
	"slices"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// Query is a generated query with its expected results.
type Query struct {
	Text   string
	Params string // a JSON object
	Start  int    // offset of the page
	Size   int    // size of the page; negative for no limit
	// KeepDuplicates requests a document once for each of its matching index entries.
	KeepDuplicates bool
	Want           Want
}

// Want holds all expected results of a query, regardless of paging.
type Want struct {
	rows []row
	// distinct is true if equal rows appear only once, at the position of the first.
	distinct bool
	// included lists the IDs of the included documents, for a query whose page contains all rows.
	// If it is nil, includes are not checked.
	included []string
	// optional holds the IDs of rows that may be present or absent: points so close to a boundary
	// that the result depends on rounding.
	optional map[string]bool
	// total is the expected Got.Total if that is not the number of rows, and 0 otherwise. A query
	// on a fan-out index counts all matching entries, even if it returns each document once.
	total int
	// approximate is true if numbers are compared by their first 11 digits only, because sums are
	// rounded.
	approximate bool
}

// row is one expected result.
type row struct {
	id         string // lower-case document ID; empty if the result has none
	projection any    // the result of select; nil for the document itself
	sortKeys   []sortKey
}

// Got is the response of the database under test. Rows holds the results on the requested page,
// Total is the number of results regardless of paging, and Included lists the lower-case IDs of the
// included documents.
type Got struct {
	Rows     []json.RawMessage
	Total    int
	Included []string
}

func compareRows(a, b row) int { return slices.CompareFunc(a.sortKeys, b.sortKeys, sortKey.compare) }

// rowText returns the string by which a row is compared.
func (w *Want) rowText(id string, projection any) string {
	text := canonicalText(projection)
	if w.approximate {
		text = canonicalText(roundNumbers(projection))
	}
	if id == "" || w.distinct {
		return text
	}
	return id + " " + text
}

// roundNumbers rounds every number in v to 11 digits.
func roundNumbers(v any) any {
	switch v := v.(type) {
	case object:
		result := object{}
		for name, member := range v {
			result[name] = roundNumbers(member)
		}
		return result
	case []any:
		result := make([]any, len(v))
		for i := range v {
			result[i] = roundNumbers(v[i])
		}
		return result
	case json.Number:
		f, _ := toRat(v).Float64()
		if math.Abs(f) < 1e-12 {
			// This is rounding error in a sum that should be 0. The smallest nonzero magnitude in
			// the shop is 0.1.
			f = 0
		}
		return json.Number(fmt.Sprintf("%.10e", f))
	}
	return v
}

// tieGroups returns the expected rows in order, in groups. The rows of a group are equal under all
// orderings, and may appear in any order.
func (w *Want) tieGroups() (groups [][]string) {
	rows := slices.Clone(w.rows)
	slices.SortStableFunc(rows, compareRows)
	seen := map[string]bool{}
	for i := 0; i < len(rows); {
		group, first := []string{}, rows[i]
		for ; i < len(rows) && compareRows(first, rows[i]) == 0; i++ {
			text := w.rowText(rows[i].id, rows[i].projection)
			if !w.distinct || !seen[text] {
				group = append(group, text)
			}
			seen[text] = true
		}
		groups = append(groups, group)
	}
	return groups
}

// Check fails the test unless the response contains exactly the expected rows, in a valid order. It
// also checks the total and the includes. Rows whose IDs are in Want.optional are ignored, and if
// there are such IDs, the total is not checked.
func (q *Query) Check(t rapid.TB, got Got) {
	t.Helper()
	w := &q.Want
	fail := func(format string, args ...any) {
		t.Helper()
		t.Fatalf("%s\nwith %s, from %d, at most %d\n%s\ngot  %s\nwant %q", q.Text, q.Params, q.Start, q.Size,
			fmt.Sprintf(format, args...), got.Rows, w.tieGroups())
	}
	var texts []string
	for _, raw := range got.Rows {
		id, projection := "", decode(string(raw))
		if members, ok := projection.(object); ok {
			meta, _ := members["@metadata"].(object)
			id, _ = meta["@id"].(string)
			delete(members, "@metadata")
			if projected, _ := meta["@projection"].(bool); !projected && id != "" {
				projection = nil
			}
		}
		if id = unicode15.ToLower(id); !w.optional[id] {
			texts = append(texts, w.rowText(id, projection))
		}
	}
	total, checked := 0, 0
	for _, group := range w.tieGroups() {
		// Find the part of the group that is on the page.
		from, to := max(q.Start-total, 0), len(group)
		if q.Size >= 0 {
			to = min(to, q.Start+q.Size-total)
		}
		total += len(group)
		if from >= to {
			continue
		}
		if checked+to-from > len(texts) {
			fail("got only %d rows, want more", len(texts))
		}
		unmatched := slices.Clone(group)
		for _, text := range texts[checked : checked+to-from] {
			i := slices.Index(unmatched, text)
			if i < 0 {
				fail("row %s is unexpected or in the wrong position", text)
			}
			unmatched = slices.Delete(unmatched, i, i+1)
		}
		checked += to - from
	}
	if checked < len(texts) {
		fail("unexpected extra row %s", texts[checked])
	}
	if w.total > 0 {
		total = w.total
	}
	if len(w.optional) == 0 && got.Total != total {
		fail("got a total of %d, want %d", got.Total, total)
	}
	if w.included == nil {
		return
	}
	included := slices.Sorted(slices.Values(got.Included))
	if !slices.Equal(included, w.included) {
		fail("got includes %q, want %q", included, w.included)
	}
}
