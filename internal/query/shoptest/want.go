package shoptest

import (
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strings"

	"pgregory.net/rapid"
)

// Query is a generated query with its expected results.
type Question struct {
	Text   string
	Params string // a JSON object
	Start  int    // offset of the page
	Size   int    // size of the page; negative for no limit
	// KeepDuplicates requests a document once for each of its matching index entries.
	Repeated bool
	Want     Want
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
	unsure map[string]bool
	// total is the expected total if one row can represent several matches, and 0 otherwise.
	matches int
	// approximate is true if numbers are compared by their first 11 digits only, because sums are
	// rounded.
	nearly bool
}

// row is one expected result.
type row struct {
	id    string // lower-case document ID; empty if the result has none
	shown any    // the result of select; nil for the document itself
	ranks []rank
}

// Got is the response of the database under test.
type Got struct {
	Rows     []json.RawMessage
	Total    int
	Included []string
}

func compareRows(a, b row) int { return slices.CompareFunc(a.ranks, b.ranks, rank.compare) }

// rowText returns the string by which a row is compared.
func (w *Want) text(id string, shown any) string {
	text := canonical(shown)
	if w.nearly {
		text = canonical(rounded(shown))
	}
	if id == "" || w.distinct {
		return text
	}
	return id + " " + text
}

// rounded rounds every number in v to 11 digits.
func rounded(v any) any {
	switch v := v.(type) {
	case object:
		to := object{}
		for name, member := range v {
			to[name] = rounded(member)
		}
		return to
	case []any:
		to := make([]any, len(v))
		for i := range v {
			to[i] = rounded(v[i])
		}
		return to
	case json.Number:
		f, _ := numberOf(v).Float64()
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
func (w *Want) classes() (all [][]string) {
	rows := slices.Clone(w.rows)
	slices.SortStableFunc(rows, compareRows)
	seen := map[string]bool{}
	for i := 0; i < len(rows); {
		class, first := []string{}, rows[i]
		for ; i < len(rows) && compareRows(first, rows[i]) == 0; i++ {
			text := w.text(rows[i].id, rows[i].shown)
			if !w.distinct || !seen[text] {
				class = append(class, text)
			}
			seen[text] = true
		}
		all = append(all, class)
	}
	return all
}

// Check fails the test if got does not have exactly the expected rows, or has them in the wrong
// order. It also checks the total and the includes.
func (q *Question) Check(t rapid.TB, got Got) {
	t.Helper()
	w := &q.Want
	fail := func(format string, args ...any) {
		t.Helper()
		t.Fatalf("%s\nwith %s, from %d, at most %d\n%s\ngot  %s\nwant %q", q.Text, q.Params, q.Start, q.Size, fmt.Sprintf(format, args...), got.Rows, w.classes())
	}
	var texts []string
	for _, raw := range got.Rows {
		id, shown := "", decode(string(raw))
		if members, ok := shown.(object); ok {
			meta, _ := members["@metadata"].(object)
			id, _ = meta["@id"].(string)
			delete(members, "@metadata")
			if projected, _ := meta["@projection"].(bool); !projected && id != "" {
				shown = nil
			}
		}
		if id = strings.ToLower(id); !w.unsure[id] {
			texts = append(texts, w.text(id, shown))
		}
	}
	total, at := 0, 0
	for _, class := range w.classes() {
		// Find the part of the group that is on the page.
		from, to := max(q.Start-total, 0), len(class)
		if q.Size >= 0 {
			to = min(to, q.Start+q.Size-total)
		}
		total += len(class)
		if from >= to {
			continue
		}
		if at+to-from > len(texts) {
			fail("got only %d rows, want more", len(texts))
		}
		left := slices.Clone(class)
		for _, text := range texts[at : at+to-from] {
			i := slices.Index(left, text)
			if i < 0 {
				fail("row %s is unexpected or in the wrong position", text)
			}
			left = slices.Delete(left, i, i+1)
		}
		at += to - from
	}
	if at < len(texts) {
		fail("unexpected extra row %s", texts[at])
	}
	if w.matches > 0 {
		total = w.matches
	}
	if len(w.unsure) == 0 && got.Total != total {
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
