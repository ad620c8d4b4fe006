package rql

import "strings"

// An Expression refers to a value of a result, such as a field, the document ID, or an aggregate of
// a group.
//
// An Expression is also an [Order] that sorts in ascending order, and a [Column] that keeps its own
// name.
type Expression struct{ fragment fragment }

// Field returns the field at the given path, such as "Name", "ShipTo.City" or "Lines[].Product".
// The names are spelled as in the JSON document, and are case-sensitive. For a name that contains a
// dot, use [Property]. The path may start with the alias of a join, [Builder.Unnest] or [Any].
func Field(path string) Expression { return Expression{join(rejectIDField(path), fieldPath(path))} }

// Property is like [Field] but takes the path as a list of names, each of which is used literally:
//
//	rql.Property("Price (incl. VAT)")
//	rql.Property("Versions", "1.2")
func Property(names ...string) Expression {
	return Expression{func(w *writer) {
		if len(names) == 0 {
			w.fail("Property without a name", "name the field")
		}
		w.write(rejectIDField(strings.Join(names, ".")))
		w.needsAlias = true
		w.text.WriteString(alias)
		for _, name := range names {
			w.write(join(literal("."), quotedName(name)))
		}
	}}
}

// alias is the name that a query gives its document if it uses Property. RQL normally splits a
// quoted field name at its dots; only in a path that starts with the alias is each quoted part
// taken literally. The server strips the alias from any path that starts with it, so it must be an
// unlikely field name.
const alias = "@document"

// rejectIDField fails the query if path is "id()". Indexes store the document ID under that name,
// so the server would use the ID instead of the field.
func rejectIDField(path string) fragment {
	return func(w *writer) {
		if path == "id()" {
			w.fail(`a field named "id()" in a query`, "use ID() for the document ID; a field of that name cannot be queried")
		}
	}
}

// ID returns an expression for the document ID.
func ID() Expression { return Expression{literal("id()")} }

// Score returns an expression for the relevance of a document to [Expression.Search]. As an
// [Order], it puts the best match first.
func Score() Expression { return Expression{literal("score()")} }

// Key returns an expression for the key of a group, which its documents have in common. See
// [Builder.GroupBy].
func Key() Expression { return Expression{literal("key()")} }

// Count returns an expression for the number of documents in a group.
func Count() Expression { return Expression{literal("count()")} }

// Sum returns an expression for the sum of the field at path over a group.
func Sum(path string) Expression { return Expression{functionCall("sum", fieldPath(path))} }

// Avg returns an expression for the average of the numbers at path over a group.
func Avg(path string) Expression { return Expression{functionCall("avg", fieldPath(path))} }

// Min returns an expression for the lowest value at path in a group.
func Min(path string) Expression { return Expression{functionCall("min", fieldPath(path))} }

// Max returns an expression for the highest value at path in a group.
func Max(path string) Expression { return Expression{functionCall("max", fieldPath(path))} }

// functionCall returns a fragment that writes function, followed by its arguments in parentheses.
func functionCall(function string, arguments ...fragment) fragment {
	return func(w *writer) {
		writeList(w, function+"(", arguments, func(f fragment) fragment { return f })
		w.text.WriteString(")")
	}
}

// An Order is a sort order for [Builder.OrderBy]. It is either an [Expression] or the result of
// [Expression.Descending].
type Order interface{ order() fragment }

// A Column is a projected value for [Builder.Select]. It is either an [Expression] or the result of
// [Expression.As].
type Column interface{ column() fragment }

type (
	descendingOrder fragment
	namedColumn     fragment
)

func (e Expression) order() fragment      { return e.fragment }
func (e Expression) column() fragment     { return e.fragment }
func (d descendingOrder) order() fragment { return fragment(d) }
func (n namedColumn) column() fragment    { return fragment(n) }

// Descending returns an order that sorts by e from the largest value to the smallest.
func (e Expression) Descending() Order { return descendingOrder(join(e.fragment, literal(" desc"))) }

// As returns a column that has the value of e and the given name in the results.
func (e Expression) As(name string) Column {
	return namedColumn(join(e.fragment, literal(" as "), quotedName(name)))
}
