package javascript_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/query/javascript"
)

// formatTokens formats each token of text as kind:text. The kind is n for a name, d for a number, '
// for a string, ` for a template, / for a regular expression and s for a punctuator. It is followed
// by | if a line break precedes the token, and by ! if the token is invalid. Of the final End
// token, only these two flags are shown.
func formatTokens(text string) string {
	var all []string
	for s := javascript.NewScanner(text); ; {
		t := s.Next()
		flags := ""
		if t.NewLine {
			flags += "|"
		}
		if t.Invalid {
			flags += "!"
		}
		if t.Kind == javascript.End {
			return strings.Join(append(all, flags), " ")
		}
		all = append(all, fmt.Sprintf("%c%s:%s", " nd'`/s"[t.Kind], flags, t.Text))
	}
}

func TestScanner_SplitsTokens(t *testing.T) {
	wantTokens := func(text, want string) {
		t.Helper()
		if got := strings.TrimSpace(formatTokens(text)); got != want {
			t.Errorf("%q\n got %s\nwant %s", text, got, want)
		}
	}
	wantTokens("", "")
	wantTokens("a.b?.[0]", "n:a s:. n:b s:?. s:[ d:0 s:]")
	wantTokens("x ?.5 : 1..y", "n:x s:? d:.5 s:: d:1. s:. n:y")
	wantTokens("1.5e-3.toFixed 0xe-1 1_000n", "d:1.5e-3 s:. n:toFixed d:0xe s:- d:1 d:1_000n")
	wantTokens("a >>>= b ...c=>{}", "n:a s:>>>= n:b s:... n:c s:=> s:{ s:}")
	wantTokens(`'it\'s' "}"`, `':'it\'s' ':"}"`)
	wantTokens("größe\u00a0#n \\u0061", "n:größe n:#n n:\\u0061") // a no-break space is white space
	wantTokens("a // b\n/* c\n */ d /* e */ f", "n:a n|:d n:f")
	wantTokens("`a${ {} }b${`}`}` c", "`:`a${ s:{ s:} `:}b${ `:`}` `:}` n:c")

	// A slash starts a regular expression where a value is expected.
	wantTokens("x = /[/]\\/=/gi / 2", "n:x s:= /:/[/]\\/=/gi s:/ d:2")
	wantTokens("return /a/", "n:return /:/a/")
	wantTokens("a.return /b/ c", "n:a s:. n:return s:/ n:b s:/ n:c")
	wantTokens("if (a) /b/", "n:if s:( n:a s:) /:/b/")
	wantTokens("f(a) /b/ c", "n:f s:( n:a s:) s:/ n:b s:/ n:c")
	wantTokens("{ } /b/", "s:{ s:} /:/b/")
	wantTokens("i++ /b/ c", "n:i s:++ s:/ n:b s:/ n:c")
	wantTokens("i\n++/b/", "n:i s|:++ /:/b/")

	// Invalid input still produces tokens.
	wantTokens("'a\nb", "'!:'a n|:b")
	wantTokens("= /a\nb", "s:= /!:/ n:a n|:b")
	wantTokens("(]", "s:( s!:]")
	wantTokens("a /* b", "n:a !")
	wantTokens("`a", "`:`a")
}

func TestScanner_TracksOpenBrackets(t *testing.T) {
	wantOpenBracket := func(text, want string, wantOff int) {
		t.Helper()
		s := javascript.NewScanner(text)
		for s.Next().Kind != javascript.End {
		}
		got, ok := s.InnermostBracket()
		if ok != (want != "") || ok && (string(got.Close) != want || got.Off != wantOff) {
			t.Errorf("%q: the open bracket expects %q at offset %d, want %q at offset %d", text, got.Close, got.Off, want, wantOff)
		}
	}
	wantOpenBracket("{ (a) }", "", 0)
	wantOpenBracket("{ (a }", ")", 2)
	wantOpenBracket("{ `a", "`", 2)
	wantOpenBracket("{ `a${ ", "}", 5)
	wantOpenBracket("{ `a${b}", "`", 2)
}

// FuzzTokens checks that tokens appear in the text in order, with only white space and comments
// between them.
func FuzzTokens(f *testing.F) {
	f.Add("o.a[`${b.c}`].d = /x/.y // z")
	f.Add("1..x ?. .5 }{ `${ /* ")
	f.Add("'\\")
	f.Fuzz(func(t *testing.T, text string) {
		end := 0
		for _, token := range javascript.Tokens(text) {
			if token.Text == "" || token.Off < end || !strings.HasPrefix(text[token.Off:], token.Text) {
				t.Fatalf("%q: token %+v is empty, not in the text, or before offset %d", text, token, end)
			}
			between := text[end:token.Off]
			visible := func(r rune) bool { return r > ' ' && r < 0x7f }
			if !strings.Contains(between, "/") && strings.ContainsFunc(between, visible) {
				t.Fatalf("%q: the scanner skipped %q, want only white space and comments between tokens", text, between)
			}
			end = token.Off + len(token.Text)
		}
	})
}
