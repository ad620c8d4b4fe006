package rql

import (
	"slices"
)

// A Builder is an immutable query. Each clause method returns a new Builder and leaves its receiver
// unchanged.
//
// The methods may be called in any order. Calling a method again adds to its clause, except that
// [Builder.Limit] and [Builder.Offset] replace the previous value.
type Builder struct {
	source        fragment
	joins         []fragment
	having        []Condition
	groupBy       []Expression
	where         []Condition
	orderBy       []Order
	columns       []Column
	distinct      bool
	include       []string
	limit, offset fragment
}

// From returns a query over the named collection.
func From(collection string) Builder { return Builder{source: quotedName(collection)} }

// FromIndex returns a query over the named index.
func FromIndex(name string) Builder {
	return Builder{source: join(literal("index "), quotedName(name))}
}

// FromAll returns a query over all documents.
func FromAll() Builder { return Builder{source: literal("@all_docs")} }

// GroupBy groups the documents that have equal values in the given fields, producing one result for
// each group. The other clauses can then refer to those fields, and to [Key], [Count] and [Sum].
// To group by a computed value, select it under a name, and pass that name.
func (b Builder) GroupBy(paths ...string) Builder {
	b.groupBy = slices.Clip(b.groupBy)
	for _, path := range paths {
		b.groupBy = append(b.groupBy, Field(path))
	}
	return b
}

// Where makes the query return only results that satisfy all of the conditions.
func (b Builder) Where(conditions ...Condition) Builder {
	b.where = slices.Concat(b.where, conditions)
	return b
}

// OrderBy sorts the results by the first order, using the later ones to break ties.
func (b Builder) OrderBy(orders ...Order) Builder {
	b.orderBy = slices.Concat(b.orderBy, orders)
	return b
}

// Select makes the query return the given columns instead of whole documents. Sessions do not track
// such results.
func (b Builder) Select(columns ...Column) Builder {
	b.columns = slices.Concat(b.columns, columns)
	return b
}

// Distinct removes results with the same column values as an earlier result. It requires
// [Builder.Select].
func (b Builder) Distinct() Builder {
	b.distinct = true
	return b
}

// Include also fetches the documents whose IDs are in the given fields, so that the session can
// load them later without a request.
func (b Builder) Include(paths ...string) Builder {
	b.include = slices.Concat(b.include, paths)
	return b
}

// Limit makes the query return at most n results.
func (b Builder) Limit(n int) Builder {
	b.limit = parameter(n)
	return b
}

// Offset makes the query skip the first n results.
func (b Builder) Offset(n int) Builder {
	b.offset = parameter(n)
	return b
}

// Build returns the text of the query and the values of its parameters, which are named p0, p1 and
// so on. Any error is a [*client.UsageError].
func (b Builder) Build() (rql string, parameters map[string]any, err error) {
	w := &writer{parameters: map[string]any{}}
	w.write(join(literal("from "), b.source))
	aliasOffset := w.text.Len()
	w.write(join(b.joins...))
	writeList(w, " group by ", b.groupBy, func(e Expression) fragment { return e.fragment })
	if len(b.where) > 0 {
		w.text.WriteString(" where ")
		And(b.where...).write(w, "")
	}
	if len(b.having) > 0 {
		w.write(join(literal(" having "), And(b.having...).writeStandalone))
	}
	writeList(w, " order by ", b.orderBy, Order.order)
	selection := " select "
	if b.distinct {
		selection += "distinct "
		if len(b.columns) == 0 {
			w.fail("Distinct without Select", "select the columns that must be distinct")
		}
	}
	writeList(w, selection, b.columns, Column.column)
	writeList(w, " include ", b.include, quotedName)
	if b.limit != nil {
		w.write(join(literal(" limit "), b.limit))
	}
	if b.offset != nil {
		w.write(join(literal(" offset "), b.offset))
	}
	if w.err != nil {
		return "", nil, w.err
	}
	if rql = w.text.String(); w.needsAlias {
		rql = rql[:aliasOffset] + " as " + alias + rql[aliasOffset:]
	}
	return rql, w.parameters, nil
}

// String returns the text of the query. The text contains no parameter values, so it is safe to
// log.
func (b Builder) String() string {
	rql, _, err := b.Build()
	if err != nil {
		return "invalid query: " + err.Error()
	}
	return rql
}
