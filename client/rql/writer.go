package rql

import (
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/rookerydb/rookery/client"
)

// writer collects the text of a query, its parameters, and the first error.
type writer struct {
	text       strings.Builder
	parameters map[string]any
	needsAlias bool
	err        error
}

// fragment is a part of a query. It is written late, because a parameter gets its name from its place.
type fragment func(*writer)

func (w *writer) write(f fragment) {
	if f == nil {
		w.fail("an empty part of a query", "begin with From, and make conditions, orders and columns with Field")
		return
	}
	f(w)
}

func (w *writer) fail(what, want string) {
	if w.err == nil {
		w.err = &client.UsageError{What: what, Want: want}
	}
}

// list writes a clause, unless it has no items.
func list[T any](w *writer, clause string, items []T, of func(T) fragment) {
	for _, item := range items {
		w.text.WriteString(clause)
		w.write(of(item))
		clause = ", "
	}
}

// text is RQL of this package, never of its caller.
func text(rql string) fragment { return func(w *writer) { w.text.WriteString(rql) } }

func join(parts ...fragment) fragment {
	return func(w *writer) {
		for _, part := range parts {
			w.write(part)
		}
	}
}

var escapes = strings.NewReplacer(`\`, `\\`, `'`, `\'`, "\n", `\n`, "\r", `\r`)

func quoted(name string) fragment {
	return func(w *writer) {
		if name == "" || !utf8.ValidString(name) { // JSON would silently turn it into another name
			w.fail("the name "+strconv.Quote(name)+" in a query", "a name is valid UTF-8, and not empty")
		}
		w.text.WriteString("'" + escapes.Replace(name) + "'")
	}
}

func parameter(value any) fragment {
	return func(w *writer) {
		name := "p" + strconv.Itoa(len(w.parameters))
		w.parameters[name] = value
		w.text.WriteString("$" + name)
	}
}
