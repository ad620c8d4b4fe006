package rql

import (
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/rookerydb/rookery/client"
)

// A writer accumulates the text of a query, its parameters, and the first error.
type writer struct {
	text       strings.Builder
	parameters map[string]any
	// needsAlias is set when a Property is written. Build then declares the alias in the from
	// clause.
	needsAlias bool
	aliases    []string // of the joins, the unnest clauses and the enclosing calls of Any
	// inExpression is set inside a computation, where a lone quoted name would be a string.
	inExpression bool
	err          error
}

// A fragment writes a part of a query. Writing is deferred until Build, because parameters are
// numbered by their position in the text.
type fragment func(*writer)

// write writes f. A nil fragment comes from a zero Builder, Condition or Expression, and fails the
// query.
func (w *writer) write(f fragment) {
	if f == nil {
		w.fail("an empty part of a query", "begin with From, and build conditions, orders and columns with Field")
		return
	}
	f(w)
}

// fail records a *client.UsageError, unless there already is an error. what names the mistake, and
// want says how to correct it.
func (w *writer) fail(what, want string) {
	if w.err == nil {
		w.err = &client.UsageError{What: what, Want: want}
	}
}

// writeList writes prefix, such as " order by ", followed by the comma-separated items. It writes
// nothing if there are no items.
func writeList[T any](w *writer, prefix string, items []T, toFragment func(T) fragment) {
	for _, item := range items {
		w.text.WriteString(prefix)
		w.write(toFragment(item))
		prefix = ", "
	}
}

// literal returns a fragment of literal RQL. The string must come from this package, never from its
// caller.
func literal(rql string) fragment { return func(w *writer) { w.text.WriteString(rql) } }

func join(parts ...fragment) fragment {
	return func(w *writer) {
		for _, part := range parts {
			w.write(part)
		}
	}
}

var nameEscaper = strings.NewReplacer(`\`, `\\`, `'`, `\'`, "\n", `\n`, "\r", `\r`)

// quotedName returns a fragment that writes name as a quoted RQL string. An empty name or invalid
// UTF-8 fails the query.
func quotedName(name string) fragment {
	return func(w *writer) {
		if name == "" || !utf8.ValidString(name) { // JSON encoding would silently alter invalid UTF-8
			w.fail("the name "+strconv.Quote(name)+" in a query", "a name must be valid UTF-8 and not empty")
		}
		w.text.WriteString("'" + nameEscaper.Replace(name) + "'")
	}
}

// parameter returns a fragment that adds value to the parameters, and writes a reference to it.
func parameter(value any) fragment {
	return func(w *writer) {
		name := "p" + strconv.Itoa(len(w.parameters))
		w.parameters[name] = value
		w.text.WriteString("$" + name)
	}
}
