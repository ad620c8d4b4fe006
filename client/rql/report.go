package rql

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Join pairs each result with the documents of a collection that satisfy the condition. That must have
// an equality between the alias and the result:
//
//	rql.From("Orders").Join("Companies", "c", rql.IDOf("c").Equal(rql.Field("Company")))
//
// Joins and [Builder.Unnest] apply in the order of their calls, and require [Builder.Select].
func (b Builder) Join(collection, alias string, on Condition) Builder {
	return b.addJoin(literal(" join "), quotedName(collection), declareAlias(alias), literal(" on "), on.writeStandalone)
}

// LeftJoin is like [Builder.Join], but keeps a result without a match, whose joined fields are null.
func (b Builder) LeftJoin(collection, alias string, on Condition) Builder {
	return b.addJoin(literal(" left")).Join(collection, alias, on)
}

// Unnest makes a result of each item of the array at path, which the alias then refers to.
func (b Builder) Unnest(path, alias string) Builder {
	return b.addJoin(literal(" unnest "), fieldPath(path), declareAlias(alias))
}

func (b Builder) addJoin(parts ...fragment) Builder {
	b.joins = slices.Concat(b.joins, parts)
	return b
}

// Having makes the query return only the groups that satisfy all of the conditions. [Builder.Where] then
// always tests the documents.
func (b Builder) Having(conditions ...Condition) Builder {
	b.having = slices.Concat(b.having, conditions)
	return b
}

// IDOf returns an expression for the ID of a joined document.
func IDOf(alias string) Expression { return Expression{functionCall("id", aliasName(alias))} }

// Any returns a condition that holds if one item of the array at path satisfies all of the conditions,
// in which the alias refers to that item.
func Any(path, alias string, conditions ...Condition) Condition {
	return Condition{predicate: func(w *writer) {
		outer := w.aliases
		w.write(functionCall("any", join(fieldPath(path), declareAlias(alias), literal(" where "), And(conditions...).writeStandalone)))
		w.aliases = outer
	}}
}

var aliasPattern = regexp.MustCompile(`^[A-Za-z_]\w*$`)

func aliasName(name string) fragment {
	return func(w *writer) {
		if !aliasPattern.MatchString(name) {
			w.fail("the alias "+strconv.Quote(name)+" in a query", "use only ASCII letters, digits and _")
		}
		w.text.WriteString(name)
	}
}

func declareAlias(name string) fragment {
	return func(w *writer) {
		w.write(join(literal(" as "), aliasName(name)))
		w.aliases = append(w.aliases, name)
	}
}

// subscriptPattern matches the brackets at the end of a name.
var subscriptPattern = regexp.MustCompile(`\[\]$|(\[\d+\])+$`)

// fieldPath returns a fragment that writes a path with dots: as one quoted name where RQL allows that,
// and otherwise as an alias and quoted names.
func fieldPath(path string) fragment {
	return func(w *writer) {
		names := strings.Split(path, ".")
		switch {
		case slices.Contains(w.aliases, names[0]):
			w.text.WriteString(names[0])
			names = names[1:]
		case w.inExpression:
			w.needsAlias = true
			w.text.WriteString(alias)
		default:
			w.write(quotedName(path))
			return
		}
		for _, name := range names {
			subscript := subscriptPattern.FindString(name)
			w.write(join(literal("."), quotedName(strings.TrimSuffix(name, subscript)), literal(subscript)))
		}
	}
}
