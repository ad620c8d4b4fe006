package rql

import "strings"

// Expression is something that a result has: a field, its ID, or a figure of its group. As an Order it is ascending; as a Column it has its own name.
type Expression struct{ fragment fragment }

// Field is the field at a path, such as "Name", "ShipTo.City" or "Lines[].Product". Names are those in the JSON, and case-sensitive. For a name with a dot in it, use Property.
func Field(path string) Expression { return Expression{join(notID(path), quoted(path))} }

// Property is the field that these names lead to, each taken as it is: Property("Price (incl. VAT)"), Property("Versions", "1.2").
func Property(names ...string) Expression {
	return Expression{func(w *writer) {
		if len(names) == 0 {
			w.fail("Property without a name", "name the field")
		}
		w.write(notID(strings.Join(names, ".")))
		w.needsAlias = true
		w.text.WriteString(alias)
		for _, name := range names {
			w.write(join(text("."), quoted(name)))
		}
	}}
}

// alias stands for the document: only after one does RQL take a quoted text as a name and not as a path. Paths that begin with it lose it, so it is no likely name.
const alias = "@document"

// notID refuses the name under which indexes keep the document ID. The server would answer for the ID, not for the field.
func notID(path string) fragment {
	return func(w *writer) {
		if path == "id()" {
			w.fail(`a field named "id()" in a query`, "use ID() for the document ID; a field of that name cannot be queried")
		}
	}
}

// ID is the document ID.
func ID() Expression { return Expression{text("id()")} }

// Score is how well a document matches Search. As an order, it puts the best first.
func Score() Expression { return Expression{text("score()")} }

// Key is what the documents of a group have in common.
func Key() Expression { return Expression{text("key()")} }

// Count is the number of documents in a group.
func Count() Expression { return Expression{text("count()")} }

// Sum is the sum of a field in a group.
func Sum(path string) Expression { return Expression{call("sum", quoted(path))} }

func call(function string, arguments ...fragment) fragment {
	return func(w *writer) {
		list(w, function+"(", arguments, func(f fragment) fragment { return f })
		w.text.WriteString(")")
	}
}

// Order is an Expression, or what its method Descending returns.
type Order interface{ order() fragment }

// Column is an Expression, or what its method As returns.
type Column interface{ column() fragment }

type (
	descending fragment
	named      fragment
)

func (e Expression) order() fragment  { return e.fragment }
func (e Expression) column() fragment { return e.fragment }
func (d descending) order() fragment  { return fragment(d) }
func (n named) column() fragment      { return fragment(n) }

// Descending sorts from the largest to the smallest.
func (e Expression) Descending() Order { return descending(join(e.fragment, text(" desc"))) }

// As gives a column its name in the results.
func (e Expression) As(name string) Column {
	return named(join(e.fragment, text(" as "), quoted(name)))
}
