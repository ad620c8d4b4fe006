package condition

import (
	"math"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/binding"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// Condition is a compiled condition with its parameters bound.
type Condition struct{ predicate predicate }

// Scope holds everything other than the row that a condition can refer to.
type Scope struct {
	Alias  string      // the document's alias in the from clause; used only if Bind is nil
	Params jsondoc.Doc // an object with the values of the query parameters, or nil
	// Bind returns the operand that a field of the condition names. If it is nil, the condition can
	// refer only to one document.
	Bind func(rql.Value) (Operand, error)
	// Evaluate returns the value of a function such as now(). If it is nil, such calls are rejected.
	Evaluate func(*rql.Call) jsondoc.Value
	// AllowsCalls admits conditions that call a declared function, which is a JavaScript function that
	// the query defines with "declare function". Condition.Matches then needs a Caller.
	AllowsCalls bool
}

// Caller runs declared functions.
type Caller interface {
	// Call reports whether the function returns true for the row that is being tested.
	Call(*rql.CallCondition) (bool, error)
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

// Matches reports whether a row satisfies the condition. Only declared functions can cause an error.
func (c *Condition) Matches(row *binding.Row, caller Caller) (bool, error) {
	ec := evalContext{row: row, caller: caller}
	holds := c.predicate(&ec)
	return holds && ec.err == nil, ec.err
}

// Holds is like Matches for a row that has only a document with the given ID.
func (c *Condition) Holds(id string, doc jsondoc.Doc) (bool, error) {
	return c.Matches(&binding.Row{Source: &docstore.Document{ID: id, Data: doc}}, nil)
}

// evalContext holds the row being tested.
type evalContext struct {
	row    *binding.Row
	caller Caller
	err    error // the first error of a declared function
}

// predicate reports whether a document satisfies a part of the condition.
type predicate func(*evalContext) bool

func always(*evalContext) bool { return true }
func never(*evalContext) bool  { return false }

// builder compiles a syntax tree into predicates. It keeps only the first error.
type builder struct {
	scope Scope
	exact bool // inside exact(…)
	err   error
}

func (b *builder) condition(c rql.Condition) predicate {
	switch c := c.(type) {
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
	if !b.scope.AllowsCalls {
		return b.reject(c.Pos, "a declared function cannot be a condition here", "")
	}
	return func(ec *evalContext) bool {
		if ec.err != nil {
			return false
		}
		holds, err := ec.caller.Call(c)
		ec.err = err
		return holds
	}
}

func allOf(predicates []predicate) predicate {
	return func(ec *evalContext) bool {
		for _, pred := range predicates {
			if !pred(ec) {
				return false
			}
		}
		return true
	}
}

func anyOf(predicates []predicate) predicate {
	return func(ec *evalContext) bool {
		for _, pred := range predicates {
			if pred(ec) {
				return true
			}
		}
		return false
	}
}

func not(pred predicate) predicate {
	return func(ec *evalContext) bool { return !pred(ec) }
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
