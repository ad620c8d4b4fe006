package query

import (
	"context"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/query/javascript"
	"github.com/rookerydb/rookery/internal/query/rql"
	"github.com/rookerydb/rookery/internal/query/script"
)

// missingAsNull rewrites a comparison so that =, != and "in" treat a missing field as null, as in
// JavaScript. Workers rely on this: "where Done != true" must match documents that have no Done field yet.
func missingAsNull(c rql.Condition) rql.Condition {
	switch c := c.(type) {
	case *rql.In:
		if field, isPath := c.Operand.(*rql.Path); isPath && acceptsNull(c) {
			return orMissing(c, field)
		}
	case *rql.Compare:
		left, isPath := c.Left.(*rql.Path)
		switch {
		case isPath && c.Op == rql.Equal:
			return equalWithMissingAsNull(left, c.Right)
		case isPath && c.Op == rql.NotEqual:
			return &rql.Not{Pos: c.Pos, Term: equalWithMissingAsNull(left, c.Right)}
		}
	}
	return c
}

// acceptsNull reports whether c holds for a field whose only value is null.
func acceptsNull(c *rql.In) bool {
	nulls := 0
	for _, v := range c.List {
		if _, isNull := v.(*rql.NullLit); isNull {
			nulls++
		}
	}
	return nulls > 0 && (!c.All || nulls == len(c.List))
}

// orMissing returns the condition "c or not exists(field)".
func orMissing(c rql.Condition, field *rql.Path) rql.Condition {
	at := field.Pos
	return &rql.Or{Pos: at, Terms: []rql.Condition{c, &rql.Not{Pos: at, Term: &rql.Exists{Pos: at, Field: field}}}}
}

func equalWithMissingAsNull(left *rql.Path, right rql.Value) rql.Condition {
	at := left.Pos
	equal := &rql.Compare{Pos: at, Left: left, Op: rql.Equal, Right: right}
	switch right := right.(type) {
	case *rql.NullLit:
		return orMissing(equal, left)
	case *rql.Path:
		null := &rql.NullLit{Pos: at}
		return &rql.Or{
			Pos: at, Terms: []rql.Condition{
				equal, &rql.And{Pos: at, Terms: []rql.Condition{equalWithMissingAsNull(left, null), equalWithMissingAsNull(right, null)}},
			},
		}
	}
	return equal
}

// planScriptCondition returns the program for a JavaScript condition. As in RQL conditions, a field
// needs no alias prefix: any name that is not a JavaScript global refers to a field.
func (pl *planner) planScriptCondition(s *rql.Script) *program {
	fields := pl.freeNames(s)
	return pl.buildProgram(func(t *scriptText, tolerant bool) {
		for _, name := range fields {
			t.add("const ", name, "=globalThis.", name, "??this.", name, ";")
		}
		t.add("\nreturn !!(")
		t.addScript(s, tolerant)
		t.add("\n)")
	})
}

// freeNames returns the identifiers in script s that the query does not define, and that may
// therefore be fields. If the script binds such a name itself, its binding shadows the generated
// one. The names of called functions are not returned. They are added to pl.undeclaredCalls, for
// checkCalledFunctions, unless the script contains a brace or an arrow and so may define functions.
func (pl *planner) freeNames(s *rql.Script) (names []string) {
	tokens := javascript.Tokens(s.Text)
	seen := map[string]bool{}
	mayBindFunctions := slices.ContainsFunc(tokens, func(t javascript.Token) bool { return t.Is("{") || t.Is("=>") })
	for i, t := range tokens {
		isMember := i > 0 && (tokens[i-1].Is(".") || tokens[i-1].Is("?."))
		if t.Kind != javascript.Name || !t.EndsValue || isMember || seen[t.Text] || !isIdentifier(t.Text) || pl.isReservedOrDeclared(t.Text) {
			continue
		}
		seen[t.Text] = true
		switch called := i+1 < len(tokens) && tokens[i+1].Is("("); {
		case !called:
			names = append(names, t.Text)
		case !mayBindFunctions && len(pl.undeclaredCalls) < checkedCallsMax:
			pl.undeclaredCalls = append(pl.undeclaredCalls, rql.Script{Pos: advancePos(s.Pos, s.Text[:t.Off]), Text: t.Text})
		}
	}
	return names
}

// reservedNames cannot be variables, or are already defined in every program. Keywords that precede
// a value, such as typeof, are not listed: freeNames recognizes them by Token.EndsValue.
var reservedNames = strings.Fields(`args arguments async break continue debugger enum eval export false finally getMetadata globalThis id implements import interface
	load null package private protected public static super this true try undefined`)

func (pl *planner) isReservedOrDeclared(name string) bool {
	return slices.Contains(reservedNames, name) || pl.isDeclaredName(name)
}

// isDeclaredName reports whether the query defines name as an alias or a function.
func (pl *planner) isDeclaredName(name string) bool {
	return name == pl.scope.Alias || slices.ContainsFunc(pl.loads, func(l loadItem) bool { return l.alias == name }) ||
		slices.ContainsFunc(pl.declarations, func(d rql.Declaration) bool { return d.Name == name })
}

// wrapBuiltinsForRevisions makes id() and getMetadata() accept Previous and Current, the two
// versions of a document in each item of a subscription on revisions. The script engine sees them
// as ordinary nested objects.
func (pl *planner) wrapBuiltinsForRevisions(t *scriptText) {
	if !pl.isDeclaredName("id") {
		t.add(`const id=d=>globalThis.id(d)??d?.["@metadata"]?.["@id"]??null;`)
	}
	if !pl.isDeclaredName("getMetadata") {
		t.add(`const getMetadata=d=>typeof d=="string"||globalThis.id(d)?globalThis.getMetadata(d):d?.["@metadata"];`)
	}
}

// checkCalledFunctions returns an error for the first name that is not a JavaScript function, since
// every document would fail on it.
func checkCalledFunctions(engine *script.Engine, called []rql.Script) error {
	for _, name := range called {
		p, err := engine.Compile("typeof globalThis."+name.Text, script.Expression)
		if err != nil {
			return err
		}
		result, err := engine.Run(context.Background(), p, script.Input{})
		if err != nil {
			return err
		}
		if string(result.Returned) != `"function"` {
			return &InvalidError{
				Pos: name.Pos, What: "unknown function '" + name.Text + "'",
				Hint: "declare it before from: declare function " + name.Text + "(doc) { … }",
			}
		}
	}
	return nil
}
