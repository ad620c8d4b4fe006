package query

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/sortkey"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/query/rql"
	"github.com/rookerydb/rookery/internal/query/script"
)

// sorter is a named, user-defined JavaScript function that maps a field value to a sort key, such
// as size => ['s', 'm', 'l'].indexOf(size). A query uses it with order by custom(field, 'name').
type sorter struct{ name, code string }

// SorterCodeError reports a sorter that is invalid or that failed at run time.
type SorterCodeError struct {
	Name  string
	Cause error
}

func (e *SorterCodeError) Kind() fault.Kind { return fault.Invalid }

func (e *SorterCodeError) Unwrap() error { return e.Cause }

func (e *SorterCodeError) Error() string { return fmt.Sprintf("sorter %q: %v", e.Name, e.Cause) }

// csharpClassPattern recognizes a sorter that is a C# class, as RavenDB's clients send it. In
// JavaScript, no colon follows a class name.
var csharpClassPattern = regexp.MustCompile(`\bclass\s+\w+\s*:`)

const sorterHint = "a sorter is a JavaScript function that turns a field value into a sort key, such as size => ['s', 'm', 'l'].indexOf(size)"

// CheckSorter returns an error if code is not a valid sorter: a *SorterCodeError or a
// *NoScriptEngineError.
func CheckSorter(ctx context.Context, engine *script.Engine, name, code string) error {
	if csharpClassPattern.MatchString(code) {
		return &SorterCodeError{name, errors.New("sorters in C# are not supported: " + sorterHint)}
	}
	if _, err := compileSorter(engine, name, code); err != nil {
		return err
	}
	typeCheck := compiledSorter{engine: engine, name: name}
	if err := typeCheck.compile("return typeof (\n", asExpression(code), "\n) === 'function'", script.Function); err != nil {
		return err
	}
	text, err := typeCheck.run(func(p *script.Program, in script.Input) (script.Result, error) { return engine.Run(ctx, p, in) }, script.Input{})
	if err == nil && string(text) != "true" {
		err = &SorterCodeError{name, errors.New("this is not a function: " + sorterHint)}
	}
	return err
}

// asExpression strips trailing semicolons and white space from code.
func asExpression(code string) string { return strings.TrimRight(code, "; \t\r\n") }

// compileSorter compiles code as a script.Factory, so that each run calls the sorter function.
func compileSorter(engine *script.Engine, name, code string) (*compiledSorter, error) {
	s := &compiledSorter{engine: engine, name: name}
	return s, s.compile("return (\n", asExpression(code), "\n)", script.Factory)
}

// compiledSorter is the code of a sorter wrapped in a program. Errors are reported at their
// position in the sorter's code.
type compiledSorter struct {
	engine  *script.Engine
	name    string
	text    scriptText
	program *script.Program
}

func (s *compiledSorter) compile(prefix, code, suffix string, kind script.Kind) (err error) {
	if s.engine == nil {
		return &NoScriptEngineError{}
	}
	s.text.add(prefix)
	s.text.addScript(&rql.Script{Line: 1, Col: 1, Text: code}, false)
	s.text.add(suffix)
	if s.program, err = s.engine.Compile(s.text.text.String(), kind); err != nil {
		return &SorterCodeError{s.name, s.text.relocateError(err)}
	}
	return nil
}

func (s *compiledSorter) run(runProgram func(*script.Program, script.Input) (script.Result, error), in script.Input) ([]byte, error) {
	result, err := runProgram(s.program, in)
	if err != nil {
		return nil, &SorterCodeError{s.name, s.text.relocateError(err)}
	}
	return result.Returned, nil
}

// orderBySorter translates custom(field, 'name'), which is at index i of the order by clause.
func (t *translator) orderBySorter(o *inverted.Order, c *rql.Call, i int) {
	o.By = inverted.ByKey
	if path, ok := c.Args[0].(*rql.Path); ok {
		o.Field = t.indexField(path, index.Plain)
	}
	name, _ := t.evalText(c.Args[1])
	var code string
	var ok bool
	if t.env.FindSorter != nil {
		code, ok = t.env.FindSorter(name)
	}
	if !ok {
		t.fail(&UnknownSorterError{c.Args[1].Position(), name})
		return
	}
	if t.sorters == nil {
		t.sorters = map[int]sorter{}
	}
	t.sorters[i] = sorter{name, code}
	t.externalValues = append(t.externalValues, code...)
}

// orderWithSorters returns the orderings of l with their sorters compiled into key functions.
func (r *Result) orderWithSorters(l *lookup) ([]inverted.Order, error) {
	if len(l.sorters) == 0 {
		return l.order, nil
	}
	orders := slices.Clone(l.order)
	for _, i := range slices.Sorted(maps.Keys(l.sorters)) {
		s := l.sorters[i]
		compiled, err := compileSorter(r.db.Scripts, s.name, s.code)
		if err != nil {
			return nil, err
		}
		orders[i].Key = r.sortKeyFunc(compiled)
	}
	return orders, nil
}

// sortKeyCacheBytesMax limits the values whose sort keys are cached. There are usually far
// fewer distinct values than rows.
const sortKeyCacheBytesMax = 1 << 20

// sortKeyFunc returns the key function for the index. It runs the sorter on a value and encodes the
// result as bytes that sort in the same order.
func (r *Result) sortKeyFunc(sorter *compiledSorter) inverted.SortKeyFunc {
	cache, cacheBytes := map[string][]byte{}, 0
	return func(dst, value []byte) ([]byte, error) {
		if key, ok := cache[string(value)]; ok {
			return append(dst, key...), nil
		}
		args, err := jsondoc.Parse(value)
		if err != nil {
			return dst, err
		}
		r.beginRow()
		text, err := sorter.run(r.runScript, script.Input{Args: args, Now: r.db.Now})
		if err != nil {
			return dst, err
		}
		result := jsonNull
		if text != nil {
			if result, err = jsondoc.Parse(text); err != nil {
				return dst, err
			}
		}
		from := len(dst)
		if dst, err = appendSortKey(dst, result.Root()); err != nil {
			return dst, &SorterCodeError{sorter.name, err}
		}
		if cacheBytes < sortKeyCacheBytesMax {
			cacheBytes += len(value) + len(dst) - from + mapEntryBytes
			cache[string(value)] = bytes.Clone(dst[from:])
		}
		return dst, nil
	}
}

// Type tags of sort keys. The results of a sorter are ordered by type first. Arrays are ordered by
// their items. keyEnd ends an array; it is the lowest tag, so that an array sorts before any longer
// array that starts with the same items.
const (
	keyEnd byte = iota
	keyNull
	keyFalse
	keyTrue
	keyNumber
	keyString
	keyArray
)

func appendSortKey(dst []byte, v jsondoc.Value) ([]byte, error) {
	switch v.Kind() {
	case jsondoc.Null:
		return append(dst, keyNull), nil
	case jsondoc.Bool:
		if value, _ := v.Bool(); value {
			return append(dst, keyTrue), nil
		}
		return append(dst, keyFalse), nil
	case jsondoc.Number:
		n, _ := v.Float64()
		return sortkey.AppendFloat64(append(dst, keyNumber), n), nil
	case jsondoc.String:
		return sortkey.AppendString(append(dst, keyString), v.Str()), nil
	case jsondoc.Array:
		dst = append(dst, keyArray)
		for item := range v.Items() {
			var err error
			if dst, err = appendSortKey(dst, item); err != nil {
				return dst, err
			}
		}
		return append(dst, keyEnd), nil
	default:
		return dst, errors.New("it returned an object: expected a number, a string, or an array of these")
	}
}
