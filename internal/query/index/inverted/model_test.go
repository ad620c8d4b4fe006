package inverted_test

import (
	"cmp"
	"encoding/json"
	"math/big"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
)

// model is a naive index that scans every row. It is a literal implementation of
// docs/reference/query-semantics.md.
type model map[string][]jsondoc.Doc // by lowercase ID; each row is an object of its fields

type modelRow struct {
	id           string
	fields       jsondoc.Value
	documentRows []jsondoc.Doc // all rows of the same document
}

func (m model) rows() []modelRow {
	var all []modelRow
	for id, rows := range m {
		for _, row := range rows {
			all = append(all, modelRow{id, row.Root(), rows})
		}
	}
	return all
}

// search returns the IDs of the documents with a matching row, and the number of matching rows.
func (m model) search(q inverted.Query) (ids []string, rows int) {
	for _, row := range m.rows() {
		if row.matches(q) {
			ids = append(ids, row.id)
		}
	}
	rows = len(ids)
	slices.Sort(ids)
	return slices.Compact(ids), rows
}

// has reports whether the row has the field. An empty array counts as present.
func (r modelRow) has(field string) bool {
	_, ok := r.fields.Field(field)
	return ok
}

func (r modelRow) values(field string) []jsondoc.Value {
	v, ok := r.fields.Field(field)
	if !ok {
		return nil
	}
	return flatten(nil, v)
}

func flatten(all []jsondoc.Value, v jsondoc.Value) []jsondoc.Value {
	if v.Kind() != jsondoc.Array {
		return append(all, v)
	}
	for item := range v.Items() {
		all = flatten(all, item)
	}
	return all
}

func (r modelRow) matches(q inverted.Query) bool {
	anyValue := func(field string, accept func(jsondoc.Value) bool) bool {
		return slices.ContainsFunc(r.values(field), accept)
	}
	switch q := q.(type) {
	case inverted.All:
		return true
	case inverted.None:
		return false
	case inverted.And:
		return !slices.ContainsFunc(q.Terms, func(q inverted.Query) bool { return !r.matches(q) })
	case inverted.Or:
		return slices.ContainsFunc(q.Terms, r.matches)
	case inverted.Not:
		return !r.matches(q.Term)
	case inverted.Boost:
		return r.matches(q.Term)
	case inverted.Intersect:
		return !slices.ContainsFunc(q.Terms, func(q inverted.Query) bool {
			return !slices.ContainsFunc(r.documentRows, func(d jsondoc.Doc) bool { return modelRow{r.id, d.Root(), r.documentRows}.matches(q) })
		})
	case inverted.IDs:
		return slices.ContainsFunc(q.IDs, func(id string) bool { return strings.ToLower(id) == r.id })
	case inverted.Exists:
		return r.has(q.Field)
	case inverted.Equal:
		return anyValue(q.Field, func(v jsondoc.Value) bool {
			c, ok := compareWithQueryValue(v, q.Value, isExact(q.Field))
			return ok && c == 0
		})
	case inverted.Range:
		if q.Low == nil && q.High == nil {
			return r.has(q.Field)
		}
		return anyValue(q.Field, func(v jsondoc.Value) bool { return inRange(v, &q) })
	case inverted.Match:
		return anyValue(q.Field, func(v jsondoc.Value) bool { return matchesPattern(v, &q) })
	}
	return r.matchesText(q)
}

// isExact reports whether a test field is case-sensitive.
func isExact(field string) bool { return field == "exact" }

func inRange(v jsondoc.Value, q *inverted.Range) bool {
	if q.Low != nil {
		if c, ok := compareWithQueryValue(v, *q.Low, isExact(q.Field)); !ok || c < 0 || c == 0 && q.LowExclusive {
			return false
		}
	}
	if q.High != nil {
		if c, ok := compareWithQueryValue(v, *q.High, isExact(q.Field)); !ok || c > 0 || c == 0 && q.HighExclusive {
			return false
		}
	}
	return true
}

func matchesPattern(v jsondoc.Value, q *inverted.Match) bool {
	text, ok := comparableText(v, isExact(q.Field))
	target := q.Text
	if !isExact(q.Field) {
		target = strings.ToLower(target)
	}
	switch {
	case !ok:
		return false
	case q.Pattern == inverted.Prefix:
		return strings.HasPrefix(text, target)
	case q.Pattern == inverted.Suffix:
		return strings.HasSuffix(text, target)
	case q.Pattern == inverted.Infix:
		return strings.Contains(text, target)
	}
	pattern := q.Text
	if !isExact(q.Field) {
		pattern = "(?i)" + pattern
	}
	return regexp.MustCompile(pattern).MatchString(text)
}

// compareWithQueryValue compares v with queryValue according to the kind of queryValue. ok is false
// if they are not comparable.
func compareWithQueryValue(v, queryValue jsondoc.Value, exact bool) (c int, ok bool) {
	switch queryValue.Kind() {
	case jsondoc.Null:
		return 0, v.IsNull()
	case jsondoc.Number:
		if v.Kind() != jsondoc.Number {
			return 0, false
		}
		return toRat(v).Cmp(toRat(queryValue)), true
	}
	text, ok := comparableText(v, exact)
	queryText, _ := comparableText(queryValue, exact)
	return strings.Compare(text, queryText), ok
}

func toRat(v jsondoc.Value) *big.Rat {
	if i, ok := v.Int64(); ok {
		return new(big.Rat).SetInt64(i)
	}
	f, _ := v.Float64()
	return new(big.Rat).SetFloat64(f)
}

// comparableText returns the text by which the index compares v. It returns false for null.
func comparableText(v jsondoc.Value, exact bool) (string, bool) {
	var text string
	switch v.Kind() {
	case jsondoc.Null:
		return "", false
	case jsondoc.Number:
		return numberText(v), true
	case jsondoc.String:
		text = v.Str()
		for _, layout := range []string{"2006-01-02T15:04:05", "2006-01-02T15:04:05Z07:00"} {
			if at, err := time.Parse(layout, text); err == nil {
				text = at.UTC().Format("2006-01-02T15:04:05.0000000Z")
			}
		}
	default:
		text = string(v.Raw())
	}
	if exact {
		return text, true
	}
	return strings.ToLower(text), true
}

// numberText formats a number as encoding/json does, which follows JavaScript.
func numberText(v jsondoc.Value) string {
	if value := toRat(v); value.IsInt() && value.Num().IsInt64() {
		return value.Num().String()
	}
	f, _ := v.Float64()
	text, _ := json.Marshal(f)
	return string(text)
}

// compareRows compares two rows by the given orders.
func compareRows(a, b modelRow, orders []inverted.Order) int {
	for _, o := range orders {
		c := compareByOrder(a, b, o)
		if o.Descending {
			c = -c
		}
		if c != 0 {
			return c
		}
	}
	return 0
}

// compareByOrder compares two rows in the ascending form of o, by their first value that o can
// sort. compareRows negates the result if o is descending.
func compareByOrder(a, b modelRow, o inverted.Order) int {
	if o.By == inverted.ByID {
		return strings.Compare(a.id, b.id)
	}
	firstSortValue := func(r modelRow) (text string, value *big.Rat, ok bool) {
		for _, v := range r.values(o.Field) {
			if o.By == inverted.ByLong || o.By == inverted.ByDouble || o.By == inverted.ByValue && v.Kind() == jsondoc.Number {
				if v.Kind() == jsondoc.Number {
					return "", toRat(v), true
				}
			} else if text, ok := comparableText(v, isExact(o.Field)); ok {
				return text, nil, true
			}
		}
		return "", nil, false
	}
	textA, valueA, okA := firstSortValue(a)
	textB, valueB, okB := firstSortValue(b)
	switch {
	case okA != okB && o.Nulls != inverted.NullsDefault:
		// Descending must not reverse an explicit null order, so cancel the negation in
		// compareRows.
		c := cmp.Compare(btoi(okA), btoi(okB))
		if (o.Nulls == inverted.NullsFirst) == o.Descending {
			c = -c
		}
		return c
	case !okA || !okB:
		return cmp.Compare(btoi(okA), btoi(okB))
	case o.By == inverted.ByValue && (valueA == nil) != (valueB == nil):
		return cmp.Compare(btoi(valueA == nil), btoi(valueB == nil))
	case o.By == inverted.ByText || o.By == inverted.ByValue && valueA == nil:
		return strings.Compare(textA, textB)
	case o.By == inverted.ByAlphaNumeric:
		return compareAlphaNumeric(textA, textB)
	case o.By == inverted.ByLong:
		valueA, valueB = truncateToInteger(valueA), truncateToInteger(valueB)
	}
	return valueA.Cmp(valueB)
}

func btoi(b bool) int {
	if b {
		return 1
	}
	return 0
}

func truncateToInteger(value *big.Rat) *big.Rat {
	return new(big.Rat).SetInt(new(big.Int).Quo(value.Num(), value.Denom()))
}

var tokenPattern = regexp.MustCompile(`[0-9]+|[^0-9]`)

// compareAlphaNumeric compares strings token by token, where a run of digits is one token.
func compareAlphaNumeric(a, b string) int {
	aTokens, bTokens := tokenPattern.FindAllString(a, -1), tokenPattern.FindAllString(b, -1)
	for i := range min(len(aTokens), len(bTokens)) {
		x, aIsNumber := new(big.Int).SetString(aTokens[i], 10)
		y, bIsNumber := new(big.Int).SetString(bTokens[i], 10)
		c := strings.Compare(aTokens[i], bTokens[i])
		if aIsNumber && bIsNumber {
			c = x.Cmp(y)
		}
		if c != 0 {
			return c
		}
	}
	return cmp.Compare(len(aTokens), len(bTokens))
}
