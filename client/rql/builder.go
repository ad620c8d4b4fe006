package rql

import (
	"slices"
)

// Builder is a query. Each method returns a longer one and leaves its receiver as it is. Clauses are written in the order of RQL, whatever that of the calls;
// a second call adds to its clause, or replaces the number of Limit and Offset.
type Builder struct {
	source        fragment
	groupBy       []Expression
	where         []Condition
	orderBy       []Order
	columns       []Column
	distinct      bool
	include       []string
	limit, offset fragment
}

// From begins a query of a collection.
func From(collection string) Builder { return Builder{source: quoted(collection)} }

// FromIndex begins a query of an index that you have defined.
func FromIndex(name string) Builder { return Builder{source: join(text("index "), quoted(name))} }

// FromAll begins a query of all documents.
func FromAll() Builder { return Builder{source: text("@all_docs")} }

// GroupBy makes one result of all documents that are equal in these fields. The other clauses can then use them, Key, Count and Sum.
func (b Builder) GroupBy(paths ...string) Builder {
	b.groupBy = slices.Clip(b.groupBy)
	for _, path := range paths {
		b.groupBy = append(b.groupBy, Field(path))
	}
	return b
}

// Where keeps the results that meet all conditions.
func (b Builder) Where(conditions ...Condition) Builder {
	b.where = slices.Concat(b.where, conditions)
	return b
}

// OrderBy sorts by the first order, then by the next.
func (b Builder) OrderBy(orders ...Order) Builder {
	b.orderBy = slices.Concat(b.orderBy, orders)
	return b
}

// Select returns these columns instead of documents. Sessions do not track them.
func (b Builder) Select(columns ...Column) Builder {
	b.columns = slices.Concat(b.columns, columns)
	return b
}

// Distinct skips results whose columns have been returned before. It needs Select.
func (b Builder) Distinct() Builder {
	b.distinct = true
	return b
}

// Include adds the documents whose IDs are in these fields to the response, so that the session loads them without a request.
func (b Builder) Include(paths ...string) Builder {
	b.include = slices.Concat(b.include, paths)
	return b
}

// Limit returns at most n results.
func (b Builder) Limit(n int) Builder {
	b.limit = parameter(n)
	return b
}

// Offset skips the first n results.
func (b Builder) Offset(n int) Builder {
	b.offset = parameter(n)
	return b
}

// Build returns the text of the query and the values of its parameters, which are named p0, p1 and so on. The error is a *client.UsageError.
func (b Builder) Build() (rql string, parameters map[string]any, err error) {
	w := &writer{parameters: map[string]any{}}
	w.write(join(text("from "), b.source))
	clauses := w.text.Len()
	list(w, " group by ", b.groupBy, func(e Expression) fragment { return e.fragment })
	if len(b.where) > 0 {
		w.text.WriteString(" where ")
		And(b.where...).write(w, "")
	}
	list(w, " order by ", b.orderBy, Order.order)
	selection := " select "
	if b.distinct {
		selection += "distinct "
		if len(b.columns) == 0 {
			w.fail("Distinct without Select", "select the columns that are to differ")
		}
	}
	list(w, selection, b.columns, Column.column)
	list(w, " include ", b.include, quoted)
	if b.limit != nil {
		w.write(join(text(" limit "), b.limit))
	}
	if b.offset != nil {
		w.write(join(text(" offset "), b.offset))
	}
	if w.err != nil {
		return "", nil, w.err
	}
	if rql = w.text.String(); w.needsAlias {
		rql = rql[:clauses] + " as " + alias + rql[clauses:]
	}
	return rql, w.parameters, nil
}

// String returns the text of the query, which has no values and so can go into a log.
func (b Builder) String() string {
	rql, _, err := b.Build()
	if err != nil {
		return "invalid query: " + err.Error()
	}
	return rql
}
