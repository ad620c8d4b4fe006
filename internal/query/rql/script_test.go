package rql_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/query/rql"
)

// A JavaScript block ends at its matching brace. Braces in strings, templates, comments and regular
// expressions do not count.
func TestParse_FindsTheEndOfScripts(t *testing.T) {
	wantWholeBlock := func(block string) {
		t.Helper()
		q, err := rql.Parse("from A update " + block + " limit 5")
		if err != nil {
			t.Errorf("%s: %v", block, err)
			return
		}
		if q.Update.Text != block || q.Limit == nil {
			t.Errorf("got the script %q, want %q and the limit clause after it", q.Update.Text, block)
		}
	}
	wantWholeBlock("{}")
	wantWholeBlock("{ { [ ( ) ] } }")
	wantWholeBlock("{ x = '}' }")
	wantWholeBlock(`{ x = "}\"}" + '\'}' }`)
	wantWholeBlock("{ // }\n }")
	wantWholeBlock("{ /* } */ }")
	// Template literals alternate between text, in which braces do not count, and code inside ${…},
	// in which they do.
	wantWholeBlock("{ `}` }")
	wantWholeBlock("{ `${ '}' }}` }")
	wantWholeBlock("{ `${ `${ {} }` }` }")
	wantWholeBlock("{ `\\`}\\${` }")
	wantWholeBlock("{ `$}{$` }")
	// After an operator, an opening bracket or a keyword, a slash begins a regular expression.
	wantWholeBlock("{ x = /}/ }")
	wantWholeBlock("{ f(/}/) }")
	wantWholeBlock("{ [/}/] }")
	wantWholeBlock("{ return /}/ }")
	wantWholeBlock("{ x => /}/ }")
	wantWholeBlock(`{ x = /\/}/ }`)
	wantWholeBlock("{ x = /[/}]/ }")
	wantWholeBlock("{ typeof /}/ }")
	wantWholeBlock("{ if (x) /}/.test(y) }")
	wantWholeBlock("{ while ((x)) /}/.test(y) }")
	wantWholeBlock("{ if (x) { } /}/.test(y) }")
	wantWholeBlock("{ /}/ }")
	// After a value, a slash is a division. If it were taken as a regular expression, that would
	// end inside the string '/' and leave an unclosed quote.
	wantWholeBlock("{ x / y }")
	wantWholeBlock("{ (x) / 2 + '/' }")
	wantWholeBlock("{ x[0] / 2 + '/' }")
	wantWholeBlock("{ 4 / 2 + '/' }")
	wantWholeBlock("{ 'a' / 2 + '/' }")
	wantWholeBlock("{ /a/ / 2 + '/' }")
	wantWholeBlock("{ `a` / 2 + '/' }")
	wantWholeBlock("{ x++ / 2 + '/' }")
	wantWholeBlock("{ x-- / 2 + '/' }")
	wantWholeBlock("{ x.return / 2 + '/' }")
	wantWholeBlock("{ if (x) y = (z) / 2 + '/' }")
	wantWholeBlock("{ ü / 2 + '/' }")
}

// Each case gives a malformed JavaScript block, the byte offset in that block at which the error
// must be reported, and a part of the message.
func TestParse_ReportsUnbalancedScripts(t *testing.T) {
	wantErrorAt := func(block string, wantOff int, want string) {
		t.Helper()
		text := "from A update " + block
		_, err := rql.Parse(text)
		e := &rql.SyntaxError{}
		ok := errors.As(err, &e)
		if !ok {
			t.Errorf("%s: got %v, want a SyntaxError", block, err)
			return
		}
		if got := e.Off - len("from A update "); got != wantOff || !strings.Contains(e.Msg, want) {
			t.Errorf("%s: got %q at %d, want %q at %d", block, e.Msg, got, want, wantOff)
		}
		wantConsistentPosition(t, text, e.Pos)
	}
	wantErrorAt("{", 0, "expected '}'")
	wantErrorAt("{ ( }", 4, "expected ')'")
	wantErrorAt("{ ü ) }", 5, "expected '}'")
	wantErrorAt("{ '\n' }", 2, "not closed on its line")
	wantErrorAt("{ \"", 2, "not closed on its line")
	wantErrorAt("{ `${ ` }", 6, "this template is not closed")
	wantErrorAt("{ `", 2, "this template is not closed")
	wantErrorAt("{ `${ ", 4, "expected '}'")
	wantErrorAt("{ /a\n/ }", 2, "this regular expression is not closed")
	wantErrorAt("{ \n /* }", 4, "this comment is not closed")
	wantErrorAt("{ `\\", 2, "this template is not closed")
}
