package validation

import (
	"errors"
	"fmt"
	"math/big"
	"slices"
	"strconv"
	"strings"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"github.com/santhosh-tekuri/jsonschema/v6/kind"
	"golang.org/x/text/language"
	"golang.org/x/text/message"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// Error reports a document that violates the schema of its collection.
type Error struct {
	ID, Collection string
	Violations     []string
}

func (e *Error) Kind() fault.Kind { return fault.Invalid }

func (e *Error) Error() string {
	return fmt.Sprintf("%s\nDocument '%s' does not match the schema of collection '%s'.", strings.Join(e.Violations, "\n"), e.ID, e.Collection)
}

// describeViolations converts the library's tree of errors to sorted lines.
func describeViolations(err error, root jsondoc.Value) []string {
	tree, ok := errors.AsType[*jsonschema.ValidationError](err)
	if !ok {
		return []string{err.Error()}
	}
	lines := appendViolations(nil, tree, root)
	slices.Sort(lines)
	lines = slices.Compact(lines)
	if len(lines) > violationsMax {
		lines = append(lines[:violationsMax], "There are more violations.")
	}
	return lines
}

func appendViolations(lines []string, e *jsonschema.ValidationError, root jsondoc.Value) []string {
	if len(lines) > 4*violationsMax { // leaves a margin for duplicates
		return lines
	}
	path, value := locate(root, e.InstanceLocation)
	switch k := e.ErrorKind.(type) {
	case *kind.Schema, *kind.Group, *kind.Reference, *kind.AllOf:
	case *kind.Required:
		for _, name := range k.Missing {
			lines = append(lines, fmt.Sprintf("'%s': required property '%s' is missing", joinPath(path, name), shorten(name)))
		}
	case *kind.AdditionalProperties:
		for _, name := range k.Properties {
			extra, _ := value.Field(name)
			lines = append(lines, formatViolation(joinPath(path, name), "additionalProperties: the property is not allowed", extra))
		}
	case *kind.AnyOf, *kind.OneOf: // the causes explain why each alternative fails
		lines = append(lines, formatViolation(path, describeRule(k), value))
	default:
		return append(lines, formatViolation(path, describeRule(k), value))
	}
	for _, cause := range e.Causes {
		lines = appendViolations(lines, cause, root)
	}
	return lines
}

func formatViolation(path, rule string, value jsondoc.Value) string {
	if path == "" {
		return "The document: " + shorten(rule)
	}
	return fmt.Sprintf("'%s': %s, but the value is %s", path, shorten(rule), shorten(string(value.Raw())))
}

// describeRule names the keyword and its limit. The library's own wording serves the rare keywords.
func describeRule(k jsonschema.ErrorKind) string {
	var limit any
	switch k := k.(type) {
	case *kind.Type:
		limit = strings.Join(k.Want, " or ")
	case *kind.Minimum:
		limit = formatNumber(k.Want)
	case *kind.Maximum:
		limit = formatNumber(k.Want)
	case *kind.ExclusiveMinimum:
		limit = formatNumber(k.Want)
	case *kind.ExclusiveMaximum:
		limit = formatNumber(k.Want)
	case *kind.MultipleOf:
		limit = formatNumber(k.Want)
	case *kind.MinLength:
		limit = k.Want
	case *kind.MaxLength:
		limit = k.Want
	case *kind.MinItems:
		limit = k.Want
	case *kind.MaxItems:
		limit = k.Want
	case *kind.Pattern:
		limit = k.Want
	case *kind.Format:
		if k.Want == "regex" {
			return "format is regex (RE2, without lookaround or backreferences)"
		}
		limit = k.Want
	case *kind.FalseSchema:
		return "the schema allows no value here"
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

// locate returns the value at a location, and its path, such as Lines[2].Price.
func locate(value jsondoc.Value, location []string) (path string, _ jsondoc.Value) {
	for _, name := range location {
		if i, err := strconv.Atoi(name); err == nil && value.Kind() == jsondoc.Array && i < value.Len() {
			path += "[" + name + "]"
			value = value.At(i)
		} else {
			path = joinPath(path, name)
			value, _ = value.Field(name)
		}
	}
	return path, value
}

func joinPath(path, name string) string {
	if path != "" {
		path += "."
	}
	return path + shorten(name)
}

// shorten returns the beginning of text, on one line.
func shorten(text string) string {
	if short := fmt.Sprintf("%.*s", textRunesMax, text); len(short) < len(text) {
		text = short + "…"
	}
	return strings.ReplaceAll(text, "\n", `\n`)
}
