package condition

import (
	"math"

	"github.com/rookerydb/rookery/internal/base/fieldpath"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/binding"
	"github.com/rookerydb/rookery/internal/query/rql"
	"github.com/rookerydb/rookery/internal/query/text"
)

// Condition is a compiled condition with its parameters bound.
type Condition struct{ predicate predicate }

// Scope holds everything other than the row that a condition can refer to.
type Scope struct {
	Alias    string         // the document's alias in the from clause
	Params   jsondoc.Doc    // an object with the values of the query parameters, or nil
	Analyzer *text.Analyzer // for search() and proximity(); nil means the default
	// Bind returns the operand that a field of the condition names. If it is nil, the condition can
	// refer only to one document.
	Bind func(rql.Value) (Operand, error)
	// Substitute, if not nil, is called with each computed operand. It may
	// return a value that the row already has for it, such as the key of a group.
	Substitute func(rql.Value) Operand
	// Column, if not nil, returns the expression of the computed column that a value names, or nil.
	Column func(rql.Value) rql.Value
	// Observe, if not nil, is called with each argument of an operator or a scalar function that is a path.
	Observe func(c *rql.Call, argument *rql.Path)
	// Evaluate returns the value of a function such as now(). If it is nil, such calls are rejected.
	Evaluate func(*rql.Call) jsondoc.Value
	// AllowsCalls admits conditions that call a declared function, which is a JavaScript function that
	// the query defines with "declare function". Condition.Matches then needs a Caller.
	AllowsCalls bool
}

// New compiles c. A nil c matches every document.
//
// The error is an *InvalidError, a *ParameterError, or an error from scope.Bind.
func New(c rql.Condition, scope Scope) (*Condition, error) {
	b := builder{scope: scope}
	pred := b.condition(c)
	if b.err != nil {
		return nil, b.err
	}
	return &Condition{pred}, nil
}

// Matches reports whether a row satisfies the condition. Only declared functions and the host of the row
// can cause an error.
func (c *Condition) Matches(row *binding.Row, caller binding.Caller) (bool, error) {
	row.Caller = caller
	mark := row.Mark()
	holds := c.predicate(row)
	err := row.Finish(mark)
	return holds && err == nil, err
}

// Holds is like Matches for a row that has only a document with the given ID.
func (c *Condition) Holds(id string, doc jsondoc.Doc) (bool, error) {
	return c.Matches(&binding.Row{Source: &docstore.Document{ID: id, Data: doc}}, nil)
}

// predicate reports whether a document satisfies a part of the condition.
type predicate func(*binding.Row) bool

func always(*binding.Row) bool { return true }
func never(*binding.Row) bool  { return false }

// builder compiles a syntax tree into predicates. It keeps only the first error.
type builder struct {
	scope Scope
	exact bool // inside exact(…)
	depth int  // the number of enclosing case expressions and calls of any()
	// variables holds the paths that stand for the current item of an array; see binding.Variable.
	variables []fieldpath.Path
	folded    map[rql.Value]jsondoc.Value // the values of constant expressions
	err       error
}

func (b *builder) condition(c rql.Condition) predicate {
	switch c := b.localizeDates(c).(type) {
	case nil:
		return always
	case *rql.Constant:
		if c.Value {
			return always
		}
		return never
	case *rql.And:
		return allOf(b.conditions(c.Terms))
	case *rql.Intersect:
		// In an index, each term of intersect(…) may match a different entry of the same document.
		// Here a document has no separate entries, so intersect(…) is the same as "and".
		return allOf(b.conditions(c.Terms))
	case *rql.Or:
		return anyOf(b.conditions(c.Terms))
	case *rql.Not:
		return not(b.condition(c.Term))
	case *rql.Exact:
		return b.exactCondition(c)
	case *rql.Boost: // a boost only affects the order of results, so its factor is merely validated
		b.number(c.Factor, 0, math.MaxFloat64, "the factor")
		return b.condition(c.Term)
	case *rql.Exists:
		return b.operand(c.Field).exists
	case *rql.IsNull:
		return b.isNull(c)
	case *rql.AnyItem:
		return b.anyItem(c)
	case *rql.Compare:
		return b.compare(c)
	case *rql.Between:
		return b.between(c)
	case *rql.In:
		return b.in(c)
	case *rql.Match:
		return b.match(c)
	case *rql.Search:
		return b.search(c)
	case *rql.Proximity:
		return b.proximity(c)
	case *rql.Fuzzy:
		return b.fuzzy(c)
	case *rql.CallCondition:
		return b.call(c)
	}
	return b.reject(c.Position(), functionName(c)+" cannot be evaluated on a single document",
		"it requires an index: use it in the where clause")
}

func (b *builder) conditions(terms []rql.Condition) []predicate {
	predicates := make([]predicate, len(terms))
	for i, term := range terms {
		predicates[i] = b.condition(term)
	}
	return predicates
}

func (b *builder) exactCondition(c *rql.Exact) predicate {
	outer := b.exact
	b.exact = true
	pred := b.condition(c.Term)
	b.exact = outer
	return pred
}

// call returns the predicate for a condition that consists of a call of a declared function, as in
// "filter isLate(o)". Once a call has failed for a document, no further function is called for it.
func (b *builder) call(c *rql.CallCondition) predicate {
	if b.depth > 0 {
		return b.isTruthy(c.Call)
	}
	if !b.scope.AllowsCalls {
		return b.reject(c.Pos, "a declared function cannot be a condition here", "")
	}
	return func(r *binding.Row) bool {
		if !r.Step() {
			return false
		}
		holds, err := r.Caller.Call(c)
		r.Fail(err)
		return holds
	}
}

func allOf(predicates []predicate) predicate {
	return func(r *binding.Row) bool {
		for _, pred := range predicates {
			if !pred(r) {
				return false
			}
		}
		return true
	}
}

func anyOf(predicates []predicate) predicate {
	return func(r *binding.Row) bool {
		for _, pred := range predicates {
			if pred(r) {
				return true
			}
		}
		return false
	}
}

func not(pred predicate) predicate {
	return func(r *binding.Row) bool { return !pred(r) }
}

// fail records err, which may be nil, unless an error has been recorded already.
func (b *builder) fail(err error) {
	if b.err == nil {
		b.err = err
	}
}

// check is equivalent to fail. It is used for the result of a validation, which is usually nil.
func (b *builder) check(err error) {
	if err != nil {
		b.fail(err)
	}
}

// reject records an *InvalidError that describes the problem and what to write instead.
func (b *builder) reject(at rql.Pos, what, instead string) predicate {
	b.fail(&InvalidError{at, what, instead})
	return never
}
