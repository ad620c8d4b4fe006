package lint

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fieldpath"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/scalar"
	"github.com/rookerydb/rookery/internal/base/ticks"
	"github.com/rookerydb/rookery/internal/query/rql"
	"github.com/rookerydb/rookery/internal/query/schema"
)

// NeedsSample reports whether CheckSample has anything to check.
func (l *Linter) NeedsSample() bool { return len(l.tests)+len(l.uses) > 0 }

// CheckSample returns the hints that follow from a sample of the collection.
func (l *Linter) CheckSample(sample *schema.Description) (hints []schema.Hint) {
	add := func(hint schema.Hint, ok bool) {
		if ok {
			hints = schema.AppendHints(hints, hint)
		}
	}
	for i := range l.tests {
		t := &l.tests[i]
		values := sample.Values(t.field.Path)
		if t.operand != nil {
			add(l.checkTypes(t, &values))
			add(l.checkMissing(t, &values, sample.Sampled))
		}
		add(checkItemCount(t, sample))
		for k := range i {
			add(checkSameItem(&l.tests[k], t, sample))
		}
	}
	for i := range l.uses {
		add(l.checkUse(&l.uses[i], new(sample.Values(l.uses[i].field.Path))))
	}
	return hints
}

// checkUse finds an aggregate, an ordering or a load that ignores the values of its field.
func (l *Linter) checkUse(u *use, values *schema.Values) (_ schema.Hint, ok bool) {
	name, isObject := u.field.Label, values.AreAll(jsondoc.Object)
	isNotNumber := isObject || values.AreAll(jsondoc.Bool) || values.AreAll(jsondoc.String) && !areSpans(values)
	isLoad := u.kind == LoadFirst || u.kind == LoadAll
	isOrder := u.kind == Order || u.kind == NumericOrder
	var problem string
	switch {
	case u.kind == Sum && isNotNumber:
		problem = "sum() and avg() ignore everything but numbers"
	case u.kind == Extreme && (isObject || values.AreAll(jsondoc.Bool)):
		problem = "min() and max() ignore everything but numbers and strings"
	case u.kind == NumericOrder && isNotNumber:
		problem = "as long and as double ignore everything but numbers"
	case isOrder && isObject:
		problem = "those are sorted by their JSON text"
	case isLoad && values.AreAll(jsondoc.Number):
		problem = "load needs whole IDs, such as 'companies/1-A'"
	case isOrder && values.IsInArray:
		return mismatch(name, "%s has several values, and is sorted by the first of them.", name), true
	case u.kind == LoadFirst && values.IsInArray:
		hint := mismatch(name, "%s has several IDs, but %s gets only the first document. Write %[2]s[] for all.", name, u.alias)
		hint.Query = l.Propose(func(q *rql.Query) {
			q.Load = slices.Clone(q.Load)
			for i := range q.Load {
				q.Load[i].Array = q.Load[i].Array || q.Load[i].Alias == u.alias
			}
		})
		return hint, true
	default:
		return schema.Hint{}, false
	}
	return mismatch(name, "%s holds %s, but %s.", name, describe(values), problem), true
}

func mismatch(name, format string, args ...any) schema.Hint {
	return schema.NewHint(schema.TypeMismatch, name, "", fmt.Sprintf(format, args...))
}

// describe names the type of values that all have the same one.
func describe(values *schema.Values) string {
	switch {
	case values.AreAll(jsondoc.Bool):
		return "true or false"
	case values.AreAll(jsondoc.Number):
		return "numbers"
	case values.AreAll(jsondoc.Object):
		return "objects"
	case len(values.Examples) > 0:
		return "strings such as " + string(values.Examples[0])
	}
	return "strings"
}

// allStrings reports whether there are examples, and fn returns true for all that are strings.
func allStrings(values *schema.Values, fn func(text []byte) bool) bool {
	for _, example := range values.Examples {
		if example[0] == '"' && !fn(example[1:len(example)-1]) {
			return false
		}
	}
	return len(values.Examples) > 0
}

func isSpan(text []byte) bool {
	_, ok := ticks.Parse(text)
	return ok
}

func isInstant(text []byte) bool {
	var buf [64]byte
	_, ok := scalar.AppendInstant(buf[:0], text)
	return ok
}

func isNumber(text []byte) bool { return numberLiteral(string(text)) != nil }

func isBoolean(text []byte) bool {
	return bytes.EqualFold(text, []byte("true")) || bytes.EqualFold(text, []byte("false"))
}

func areSpans(values *schema.Values) bool { return allStrings(values, isSpan) }

// isRange reports whether c orders values instead of testing their equality.
func isRange(c rql.Condition) bool {
	compare, isCompare := c.(*rql.Compare)
	_, isBetween := c.(*rql.Between)
	return isBetween || isCompare && compare.Op != rql.Equal && compare.Op != rql.NotEqual
}

// checkTypes finds a comparison with a value of another type than the field has.
func (l *Linter) checkTypes(t *test, values *schema.Values) (_ schema.Hint, ok bool) {
	var buf [64]byte
	var text []byte
	if t.value.Kind() == jsondoc.String {
		text = t.value.Bytes(buf[:0])
	}
	var problem string
	var instead rql.Value
	var operandType string
	switch kind := t.value.Kind(); {
	case kind == jsondoc.Null, kind == jsondoc.Array, kind == jsondoc.Object, isOpen(t.value, "*"), isOpen(t.value, "NULL"):
	case values.AreAll(jsondoc.Object) && (len(text) == 0 || text[0] != '{'):
		problem = "Compare one of their fields."
	case kind == jsondoc.Number && values.AreAll(jsondoc.String) && !areSpans(values):
		problem = "A number never matches a string."
		if !isRange(t.condition) && allStrings(values, isNumber) {
			instead = &rql.StringLit{Text: string(t.value.Raw())}
		}
	case kind == jsondoc.Number && values.AreAll(jsondoc.Bool), kind == jsondoc.Bool && values.AreAll(jsondoc.Number):
		problem = "True and false are not numbers."
	case kind == jsondoc.Bool && values.AreAll(jsondoc.String) && !allStrings(values, isBoolean):
		problem = "It matches only the string 'true' or 'false'."
	case kind == jsondoc.String && values.AreAll(jsondoc.Number) && !isSpan(text):
		number := numberLiteral(string(text))
		if isRange(t.condition) {
			problem = "They are compared with a string as text, so that 99 comes after 100."
		} else if number == nil || number.Text != string(text) {
			problem = "A string matches a number only if it is its shortest form."
		}
		if number != nil {
			instead = number
		}
	case kind == jsondoc.String && values.AreAll(jsondoc.String) && !isInstant(text) && allStrings(values, isInstant):
		if !startsPeriod(t) {
			problem = "It is compared as text; write it like 2024-03-08 or 2024-03-08T10:30:00Z."
			instead, operandType = instantLiteral(string(text)), "not a date"
		}
	}
	if problem == "" {
		return schema.Hint{}, false
	}
	hint := mismatch(t.field.Label, "%s holds %s, but %s is %s. %s",
		t.field.Label, describe(values), rql.FormatValue(t.operand), cmp.Or(operandType, "a "+t.value.Kind().String()), problem)
	_, isParameter := t.operand.(*rql.Param)
	if compare, ok := t.condition.(*rql.Compare); ok && instead != nil && !isParameter {
		hint.Query = l.proposeInstead(compare, &rql.Compare{Left: compare.Left, Op: compare.Op, Right: instead})
	}
	return hint, true
}

// numberLiteral returns text as a number in its shortest form, or nil if it is none.
func numberLiteral(text string) *rql.NumberLit {
	if n, err := strconv.ParseInt(text, 10, 64); err == nil {
		return &rql.NumberLit{Text: strconv.FormatInt(n, 10)}
	}
	f, err := strconv.ParseFloat(text, 64)
	if shortest, jsonErr := json.Marshal(f); err == nil && jsonErr == nil {
		return &rql.NumberLit{Text: string(shortest)}
	}
	return nil
}

// instantLiteral returns a time in the notation of SQL as an instant, or nil if text is not such a time.
func instantLiteral(text string) rql.Value {
	text = strings.Replace(text, " ", "T", 1)
	for _, candidate := range [...]string{text, text + ":00"} {
		if isInstant([]byte(candidate)) {
			return &rql.StringLit{Text: candidate}
		}
	}
	return nil
}

var instantPrefix = regexp.MustCompile(`^\d{4}(-\d\d(-\d\dT\d\d(:\d\d)?)?)?$`)

// startsPeriod reports whether t has a bound such as '2024-03' on the side where its text gives the
// expected order.
func startsPeriod(t *test) bool {
	compare, ok := t.condition.(*rql.Compare)
	return ok && (compare.Op == rql.GreaterOrEqual || compare.Op == rql.Less) && instantPrefix.MatchString(t.value.Str())
}

// checkMissing finds the comparisons in which users of other databases expect a missing field to count.
func (l *Linter) checkMissing(t *test, values *schema.Values, sampled int) (_ schema.Hint, ok bool) {
	compare, ok := t.condition.(*rql.Compare)
	if !ok || values.Documents == 0 || values.Documents == sampled || values.IsInArray && len(t.field.Path) > 1 || l.testsExistence(t) {
		return schema.Hint{}, false
	}
	var instead rql.Condition
	switch {
	case compare.Op == rql.NotEqual && !t.value.IsNull():
		instead = &rql.Not{Term: &rql.Compare{Left: compare.Left, Op: rql.Equal, Right: compare.Right}}
	case compare.Op == rql.Equal && t.value.IsNull():
		instead = &rql.Or{Terms: []rql.Condition{compare, &rql.Not{Term: &rql.Exists{Field: compare.Left.(*rql.Path)}}}}
	default:
		return schema.Hint{}, false
	}
	hint := schema.NewHint(schema.MissingField, t.field.Label, "", fmt.Sprintf(
		"Some documents lack the field %s, and %s does not match them. To include them, write %s.",
		t.field.Label, rql.FormatCondition(compare), rql.FormatCondition(instead)))
	hint.Query = l.proposeInstead(compare, instead)
	return hint, true
}

// testsExistence reports whether the query has exists() for the field of t, which shows that its author
// has thought of documents without the field.
func (l *Linter) testsExistence(t *test) bool {
	return slices.ContainsFunc(l.tests, func(other test) bool {
		_, ok := other.condition.(*rql.Exists)
		return ok && other.field.Equal(&t.field)
	})
}

// checkItemCount finds a name such as Lines.Count that is a field of the items instead of their number.
func checkItemCount(t *test, sample *schema.Description) (_ schema.Hint, ok bool) {
	path := t.field.Path
	if len(path) < 2 || path[len(path)-2].EachItem || path.AsSize() == nil || !sample.IsArray(path[:len(path)-1]) {
		return schema.Hint{}, false
	}
	parent := path[:len(path)-1].String()
	return schema.NewHint(schema.AmbiguousName, t.field.Label, "", fmt.Sprintf(
		"%s is read as the field that items of %s have. Write %[2]s[].%s for that field, or '%[2]s.%[4]s' for the number of items.",
		t.field.Label, parent, path[len(path)-1].Name, fieldpath.Size)), true
}

// checkSameItem finds two terms of an "and" that look as if they test the same item of an array.
func checkSameItem(a, b *test, sample *schema.Description) (_ schema.Hint, ok bool) {
	if a.conjunction == 0 || a.conjunction != b.conjunction {
		return schema.Hint{}, false
	}
	isSameField := a.field.Equal(&b.field)
	if isSameField && !(isRange(a.condition) && isRange(b.condition)) { // Tags = 'a' and Tags = 'b' needs two items.
		return schema.Hint{}, false
	}
	for n := a.field.Path.CommonSteps(b.field.Path); n > 0; n-- {
		array := slices.Clone(a.field.Path[:n])
		if isSizeOf(a.field.Path, n) || isSizeOf(b.field.Path, n) || !sample.IsArray(array) {
			continue
		}
		array[n-1].EachItem = false
		cure := "use between"
		if !isSameField {
			cure = fmt.Sprintf("use a function: declare function hasItem(d) { return d.%s.some(item => …); } "+
				"from … as d where … filter hasItem(d)", strings.ReplaceAll(array.Label(), "[]", ""))
		}
		return schema.NewHint(schema.SeparateItems, array.Label(), "", fmt.Sprintf(
			"%s and %s can be true for different items of %s. To test one item, %s.",
			rql.FormatCondition(a.condition), rql.FormatCondition(b.condition), array.Label(), cure)), true
	}
	return schema.Hint{}, false
}

// isSizeOf reports whether path selects the size of the array that its first n steps lead to.
func isSizeOf(path fieldpath.Path, n int) bool {
	return len(path) == n+1 && path[n].Name == fieldpath.Size && !path[n-1].EachItem
}
