package javascript_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/query/javascript"
)

// formatTokens formats each token of text as kind:text. The kind is n for a name, d for a number, '
// for a string, ` for a template, / for a regular expression and s for a punctuator. It is followed
// by | if a line break precedes the token, and by ! if the token is invalid.
func show(text string) string {
	var all []string
	for s := javascript.NewScanner(text); ; {
		t := s.Next()
		mark := ""
		if t.NewLine {
			mark += "|"
		}
		if t.Invalid {
			mark += "!"
		}
		if t.Kind == javascript.End {
			return strings.Join(append(all, mark), " ")
		}
		all = append(all, fmt.Sprintf("%c%s:%s", " nd'`/s"[t.Kind], mark, t.Text))
	}
}

func TestScanner(t *testing.T) {
	f := func(text, want string) {
		t.Helper()
		if got := strings.TrimSpace(show(text)); got != want {
			t.Errorf("%q\n got %s\nwant %s", text, got, want)
		}
	}
	f("", "")
	f("a.b?.[0]", "n:a s:. n:b s:?. s:[ d:0 s:]")
	f("x ?.5 : 1..y", "n:x s:? d:.5 s:: d:1. s:. n:y")
	f("1.5e-3.toFixed 0xe-1 1_000n", "d:1.5e-3 s:. n:toFixed d:0xe s:- d:1 d:1_000n")
	f("a >>>= b ...c=>{}", "n:a s:>>>= n:b s:... n:c s:=> s:{ s:}")
	f(`'it\'s' "}"`, `':'it\'s' ':"}"`)
	f("größe\u00a0#n \\u0061", "n:größe n:#n n:\\u0061") // a no-break space is white space
	f("a // b\n/* c\n */ d /* e */ f", "n:a n|:d n:f")
	f("`a${ {} }b${`}`}` c", "`:`a${ s:{ s:} `:}b${ `:`}` `:}` n:c")

	// A slash starts a regular expression where a value is expected.
	f("x = /[/]\\/=/gi / 2", "n:x s:= /:/[/]\\/=/gi s:/ d:2")
	f("return /a/", "n:return /:/a/")
	f("a.return /b/ c", "n:a s:. n:return s:/ n:b s:/ n:c")
	f("if (a) /b/", "n:if s:( n:a s:) /:/b/")
	f("f(a) /b/ c", "n:f s:( n:a s:) s:/ n:b s:/ n:c")
	f("{ } /b/", "s:{ s:} /:/b/")
	f("i++ /b/ c", "n:i s:++ s:/ n:b s:/ n:c")
	f("i\n++/b/", "n:i s|:++ /:/b/")

	// Invalid input still produces tokens.
	f("'a\nb", "'!:'a n|:b")
	f("= /a\nb", "s:= /!:/ n:a n|:b")
	f("(]", "s:( s!:]")
	f("a /* b", "n:a !")
	f("`a", "`:`a")
}

func TestScanner_TracksOpenBrackets(t *testing.T) {
	f := func(text, want string, wantOff int) {
		t.Helper()
		s := javascript.NewScanner(text)
		for s.Next().Kind != javascript.End {
		}
		got, ok := s.Open()
		if ok != (want != "") || ok && (string(got.Close) != want || got.Off != wantOff) {
			t.Errorf("%q: the open bracket expects %q at offset %d, want %q at offset %d", text, got.Close, got.Off, want, wantOff)
		}
	}
	f("{ (a) }", "", 0)
	f("{ (a }", ")", 2)
	f("{ `a", "`", 2)
	f("{ `a${ ", "}", 5)
	f("{ `a${b}", "`", 2)
}

// FuzzTokens checks that tokens appear in the text in order, with only white space and comments
// between them.
func FuzzTokens(f *testing.F) {
	f.Add("o.a[`${b.c}`].d = /x/.y // z")
	f.Add("1..x ?. .5 }{ `${ /* ")
	f.Add("'\\")
	f.Fuzz(func(t *testing.T, text string) {
		at := 0
		for _, token := range javascript.Tokens(text) {
			if token.Text == "" || token.Off < at || !strings.HasPrefix(text[token.Off:], token.Text) {
				t.Fatalf("%q: token %+v is empty, not in the text, or before offset %d", text, token, at)
			}
			between := text[at:token.Off]
			visible := func(r rune) bool { return r > ' ' && r < 0x7f }
			if !strings.Contains(between, "/") && strings.ContainsFunc(between, visible) {
				t.Fatalf("%q: %q was skipped", text, between)
			}
			at = token.Off + len(token.Text)
		}
	})
}
