package validation

import (
	"cmp"
	"fmt"
	"math/big"
	"slices"
	"sort"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"github.com/santhosh-tekuri/jsonschema/v6/kind"
	"golang.org/x/text/language"
	"golang.org/x/text/message"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// A Violation is a rule that a value breaks. A text that is too long is cut, and ends with "…".
type Violation struct {
	Path    string // such as Lines[2].Price; empty for the document itself
	Pointer string // the same as a JSON Pointer, which is unambiguous: /Lines/2/Price
	Keyword string // such as "minimum", or "false" for a schema that allows nothing
	Message string // one line with the path, the rule and the value
}

// A Report lists the first violations of a document, sorted by their messages.
type Report struct {
	Violations []Violation
	HasMore    bool
}

func newReport(violations []Violation) Report {
	r := Report{Violations: violations[:min(len(violations), violationsMax)], HasMore: len(violations) > violationsMax}
	slices.SortFunc(r.Violations, func(a, b Violation) int { return cmp.Compare(a.Message, b.Message) })
	return r
}

// String returns a line for each violation.
func (r Report) String() string {
	var lines []string
	for _, v := range r.Violations {
		lines = append(lines, v.Message)
	}
	if r.HasMore {
		lines = append(lines, "There are more violations.")
	}
	return strings.Join(lines, "\n")
}

// SizeBytes returns the memory of the violations.
func (r Report) SizeBytes() (n int64) {
	for _, v := range r.Violations {
		n += int64(64 + len(v.Path) + len(v.Pointer) + len(v.Message))
	}
	return n
}

// A Verdict is the outcome of checking one document against one schema.
type Verdict struct {
	Report
	LimitErr error // why the document could not be judged; of kind fault.TooLarge
	schema   *Schema
}

// IsFor reports whether s has given the verdict, which may be nil.
func (v *Verdict) IsFor(s *Schema) bool { return v != nil && v.schema == s }

// IsValid reports whether the document satisfies the schema.
func (v *Verdict) IsValid() bool { return v.LimitErr == nil && len(v.Violations) == 0 }

// Err returns the error with which to refuse a document that is not valid.
func (v *Verdict) Err(id, collection string) error {
	if v.LimitErr != nil {
		return fmt.Errorf("check document '%s' of collection '%s': %w", id, collection, v.LimitErr)
	}
	return &Error{ID: id, Collection: collection, Report: v.Report}
}

// Error reports a document that violates the schema of its collection.
type Error struct {
	ID, Collection string
	Report         Report
}

func (e *Error) Kind() fault.Kind { return fault.Invalid }

func (e *Error) Error() string {
	return fmt.Sprintf("%s\nDocument '%s' does not match the schema of collection '%s'.", e.Report, e.ID, e.Collection)
}

func (c *checker) report(v jsondoc.Value, keyword, rule string) {
	if c.Spend(reportSteps+len(rule)) && c.wantsViolations() {
		c.violations = appendDistinct(c.violations, c.locate(v).violation(keyword, rule, v))
	}
}

func (c *checker) reportMissing(object jsondoc.Value, name string) {
	l := c.locate(object).field(name)
	text := fmt.Sprintf("'%s': required property '%s' is missing", l.path, shorten(name))
	c.violations = appendDistinct(c.violations, Violation{Path: l.path, Pointer: l.pointer, Keyword: "required", Message: text})
	c.Spend(reportSteps)
}

func appendDistinct(violations []Violation, v Violation) []Violation {
	if slices.Contains(violations, v) {
		return violations
	}
	return append(violations, v)
}

// locate finds a value by its offset, so that valid documents do not pay for paths.
func (c *checker) locate(target jsondoc.Value) (l location) {
	for v := c.root; offsetOf(v) != offsetOf(target); {
		i := sort.Search(v.Len(), func(i int) bool { return offsetOf(v.At(i)) > offsetOf(target) }) - 1
		name, value := v.Entry(i)
		if v.Kind() == jsondoc.Array {
			l = l.item(i)
		} else {
			l = l.field(excerpt(c.text(name)))
		}
		c.Spend(len(l.pointer))
		v = value
	}
	return l
}

// A location holds the Path and the Pointer of a Violation.
type location struct{ path, pointer string }

func (l location) item(i int) location {
	return l.extend("["+strconv.Itoa(i)+"]", strconv.Itoa(i))
}

func (l location) field(name string) location {
	if l.path == "" {
		return l.extend(shorten(name), name)
	}
	return l.extend("."+shorten(name), name)
}

func (l location) extend(suffix, token string) location {
	return location{truncate(l.path+suffix, pathRunesMax), truncate(appendPointer(l.pointer, token), pathRunesMax)}
}

func (l location) violation(keyword, rule string, value jsondoc.Value) Violation {
	text := "The document: " + shorten(rule)
	if l.pointer != "" {
		text = fmt.Sprintf("'%s': %s, but the value is %s", l.path, shorten(rule), shorten(excerpt(value.Raw())))
	}
	return Violation{Path: l.path, Pointer: l.pointer, Keyword: keyword, Message: text}
}

// appendViolations appends the library's reasons why a schema is invalid.
func appendViolations(violations []Violation, e *jsonschema.ValidationError, schema jsondoc.Value) []Violation {
	if len(violations) > violationsMax {
		return violations
	}
	switch e.ErrorKind.(type) {
	case *kind.Schema, *kind.Group, *kind.Reference, *kind.AllOf:
	default:
		l, value := follow(schema, e.InstanceLocation)
		violations = appendDistinct(violations, l.violation("", describeRule(e.ErrorKind), value))
	}
	if _, isName := e.ErrorKind.(*kind.PropertyNames); !isName { // Its causes have no location.
		for _, cause := range e.Causes {
			violations = appendViolations(violations, cause, schema)
		}
	}
	return violations
}

// follow returns the value to which the tokens of a JSON Pointer lead.
func follow(value jsondoc.Value, tokens []string) (l location, _ jsondoc.Value) {
	for _, name := range tokens {
		if i, err := strconv.Atoi(name); err == nil && value.Kind() == jsondoc.Array && uint(i) < uint(value.Len()) {
			l = l.item(i)
			value = value.At(i)
		} else {
			l = l.field(name)
			value, _ = value.Field(name)
		}
	}
	return l, value
}

// describeRule names the keyword and its limit. The library's own wording serves the rare keywords.
func describeRule(k jsonschema.ErrorKind) string {
	var limit any
	switch k := k.(type) {
	case *kind.Type:
		limit = strings.Join(k.Want, " or ")
	case *kind.Minimum:
		limit = formatNumber(k.Want)
	case *kind.ExclusiveMinimum:
		limit = formatNumber(k.Want)
	case *kind.MinItems:
		limit = k.Want
	case *kind.Pattern:
		limit = k.Want
	case *kind.Format:
		if k.Want == "regex" {
			return fmt.Sprintf("format is regex (%v)", k.Err)
		}
		limit = k.Want
	default:
		text := k.LocalizedString(message.NewPrinter(language.English))
		if keywords := k.KeywordPath(); len(keywords) > 0 && !strings.Contains(text, keywords[0]) {
			return keywords[0] + ": " + text
		}
		return text
	}
	return fmt.Sprintf("%s is %v", k.KeywordPath()[0], limit)
}

func formatNumber(n *big.Rat) string {
	digits, _ := n.FloatPrec()
	return n.FloatString(digits)
}

// excerpt copies no more of text than any message or path can show.
func excerpt(text []byte) string { return string(text[:min(len(text), utf8.UTFMax*(pathRunesMax+1))]) }

// shorten returns the beginning of text, on one line.
func shorten(text string) string { return strings.ReplaceAll(truncate(text, textRunesMax), "\n", `\n`) }

func truncate(text string, runesMax int) string {
	if short := fmt.Sprintf("%.*s", runesMax, text); len(short) < len(text) {
		return short + "…"
	}
	return text
}
