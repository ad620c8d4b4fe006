package lint

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/scalar"
	"github.com/rookerydb/rookery/internal/base/ticks"
	"github.com/rookerydb/rookery/internal/query/rql"
	"github.com/rookerydb/rookery/internal/query/schema"
)

// NeedsSample reports whether CheckSample has anything to check.
func (l *Linter) NeedsSample() bool { return len(l.tests)+len(l.uses) > 0 }

// CheckSample returns the hints that follow from a sample of the documents in a slot; see binding.Field.
// hasMatches reports that the query has found something, which can prove the sample wrong.
func (l *Linter) CheckSample(slot int, sample *schema.Description, hasMatches bool) (hints []schema.Hint) {
	add := func(hint schema.Hint, ok bool) {
		if ok {
			hints = schema.AppendHints(hints, hint)
		}
	}
	for i := range l.tests {
		t := &l.tests[i]
		if t.field.Slot != slot {
			continue
		}
		values := sample.Values(t.field.Path)
		switch {
		case t.operand != nil:
			if !hasMatches || !t.requiresEqualValue() {
				add(l.checkTypes(t, &values))
			}
			add(l.checkDates(t, &values))
			add(l.checkMissing(t, &values, sample.Sampled))
		case t.right != nil && t.right.Slot == slot:
			add(checkFieldTypes(t, &values, new(sample.Values(t.right.Path))))
			add(l.checkComparedItems(t, sample))
		}
		add(checkItemCount(&t.field, sample))
		for k := range i {
			add(l.checkSameItem(&l.tests[k], t, sample))
		}
		for k := 0; k < len(l.uses) && t.place.term > 0; k++ {
			add(l.checkAggregatedItems(&l.uses[k], &t.field, sample))
		}
	}
	for i := range l.uses {
		u := &l.uses[i]
		if u.field.Slot != slot {
			continue
		}
		add(l.checkUse(u, new(sample.Values(u.field.Path))))
		add(checkItemCount(&u.field, sample))
		for k := 0; k < len(l.uses) && u.kind == FacetKey; k++ {
			add(l.checkAggregatedItems(&l.uses[k], &u.field, sample))
		}
	}
	return hints
}

// CheckIndex returns the hints that follow from the values of the fields in the index that the query
// names. Unless isThorough is set, it looks only at strings that bound a range.
func (l *Linter) CheckIndex(isThorough bool, valuesOf func(field string) (schema.Values, error)) (hints []schema.Hint, _ error) {
	for i := range l.indexTests {
		t := &l.indexTests[i]
		if !isThorough && (t.value.Kind() != jsondoc.String || !isRange(t.condition) || isInstant(t.value.Bytes(nil))) {
			continue
		}
		values, err := valuesOf(t.field.Label)
		if err != nil {
			return nil, err
		}
		// An index has booleans as strings, and a time span that a map has computed as a number.
		if hint, ok := l.checkTypes(t, &values); ok && t.value.Kind() != jsondoc.Bool {
			hints = schema.AppendHints(hints, hint)
		}
	}
	return hints, nil
}

// requiresEqualValue reports whether every match has the value with which t compares its field.
func (t *test) requiresEqualValue() bool {
	compare, ok := t.condition.(*rql.Compare)
	return ok && compare.Op == rql.Equal && t.place.isRequired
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
		problem = "sum() and avg() ignore everything but numbers and time spans such as 1.06:00:00"
	case u.kind == Extreme && (isObject || values.AreAll(jsondoc.Bool)):
		problem = "min() and max() ignore everything but numbers and strings"
	case u.kind == NumericOrder && isNotNumber:
		problem = "as long and as double ignore everything but numbers"
	case u.kind == Percentile && isNotNumber:
		problem = "median() and percentile() ignore everything but numbers and time spans"
	case u.kind == JoinID && values.AreAll(jsondoc.Number):
		problem = "IDs are strings. Build them, as in concat('companies/', " + name + ")"
	case u.kind >= Arithmetic && values.IsInArray && !l.hasKeyLike(&u.field):
		return mismatch(name, "%s has several values, so computing with it gives null. Use unnest or any().", name), true
	case u.kind == Arithmetic && (isNotNumber || values.AreAll(jsondoc.String)):
		problem = "arithmetic on anything but numbers gives null. For strings and times, use concat(), date_diff() or + 7d"
	case u.kind == Time && (isObject || values.AreAll(jsondoc.Number) || values.AreAll(jsondoc.Bool)):
		problem = "a time must be a string such as '2024-03-01T12:00:00Z'"
	case u.kind == Text && (isObject || values.AreAll(jsondoc.Number) || values.AreAll(jsondoc.Bool)):
		problem = "lower() and upper() give null for anything but strings"
	case isOrder && isObject:
		problem = "those are sorted by their JSON text"
	case isLoad && values.AreAll(jsondoc.Number):
		problem = "load needs whole IDs, such as 'companies/1-A'"
	case isOrder && values.IsInArray:
		return mismatch(name, "%s has several values, and is sorted by the first of them.", name), true
	case u.kind == LoadFirst && values.IsInArray && l.Query.GroupBy != nil:
		return mismatch(name, "%s has several IDs, but %s gets only the first document. Group by %[1]s alone, and select from %[2]s.",
			name, u.alias), true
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
	case kind == jsondoc.String && values.AreAll(jsondoc.Bool) && !isBoolean(text):
		problem = "Write true or false."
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
	case kind == jsondoc.String && values.AreAll(jsondoc.String) && isRange(t.condition) && !isSpan(text) && areSpans(values):
		if !clockPrefix.MatchString(string(text)) {
			problem, operandType = "It is compared as text; write it like 00:00:05 or 1.06:00:00.", "not a time span"
		}
	case kind == jsondoc.String && values.AreAll(jsondoc.String) && !isInstant(text) && allStrings(values, isInstant):
		if !startsPeriod(t) {
			problem = "It is compared as text; write it like 2024-03-08 or 2024-03-08T10:30:00Z."
			instead, operandType = instantLiteral(text), "not a date"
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

// instantLiteral returns a time in a notation such as that of SQL as an instant, or nil if text is none.
func instantLiteral(text []byte) rql.Value {
	if instant, ok := scalar.Respell(text); ok {
		return &rql.StringLit{Text: string(instant)}
	}
	return nil
}

// checkFieldTypes finds a comparison of numbers with strings in two fields.
func checkFieldTypes(t *test, left, right *schema.Values) (_ schema.Hint, ok bool) {
	isText := func(v *schema.Values) bool { return v.AreAll(jsondoc.String) && !areSpans(v) }
	if !(left.AreAll(jsondoc.Number) && isText(right) || isText(left) && right.AreAll(jsondoc.Number)) {
		return schema.Hint{}, false
	}
	return mismatch(t.field.Label, "%s holds %s, but %s holds %s.", t.field.Label, describe(left), t.right.Label, describe(right)), true
}

// checkDates finds a date that stands for its whole day, and an instant that is compared with text.
func (l *Linter) checkDates(t *test, values *schema.Values) (_ schema.Hint, ok bool) {
	if t.value.Kind() != jsondoc.String || !values.AreAll(jsondoc.String) {
		return schema.Hint{}, false
	}
	isMidnight := func(text []byte) bool { _, _, ok := scalar.Midnight(text); return ok }
	isOtherNotation := func(text []byte) bool { _, ok := scalar.Respell(text); return ok }
	var buf [64]byte
	switch text, name := t.value.Bytes(buf[:0]), t.field.Label; {
	case t.lastDay != "" && allStrings(values, isInstant) && !allStrings(values, isMidnight):
		hint := mismatch(name, "%s holds times of day, but %s means only its midnight in UTC. For whole days, compare %[1]s.Date.",
			name, t.lastDay)
		if c, ok := t.condition.(*rql.Compare); ok {
			if path, ok := c.Left.(*rql.Path); ok && !path.Segments[0].Quoted {
				day := &rql.Path{Segments: append(slices.Clip(path.Segments), rql.Segment{Name: "Date"})}
				hint.Query = l.proposeInstead(c, &rql.Compare{Left: day, Op: c.Op, Right: c.Right})
			}
		}
		return hint, true
	case (t.lastDay != "" || len(text) > len(time.DateOnly)) && isInstant(text) && allStrings(values, isOtherNotation):
		return mismatch(name, "%s holds %s, which are compared as text. Store times like 2024-03-08T10:30:00Z.", name, describe(values)), true
	}
	return schema.Hint{}, false
}

var clockPrefix = regexp.MustCompile(`^\d\d(:\d\d)?$`)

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
	if !ok || t.isKey || values.Documents == 0 || values.Documents == sampled || values.IsInArray && len(t.field.Path) > 1 || l.testsExistence(t) {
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
// has thought of documents without the field, or a range that excludes them anyway.
func (l *Linter) testsExistence(t *test) bool {
	return slices.ContainsFunc(l.tests, func(other test) bool {
		_, ok := other.condition.(*rql.Exists)
		return (ok || other.place.isRequired && isRange(other.condition)) && other.field.Equal(&t.field)
	})
}
