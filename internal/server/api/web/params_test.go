package web_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/server/api/web"
)

// Each call to check gives a query string, and then the name and the value of each expected
// parameter.
func TestParseParams_AcceptsClientQuirks(t *testing.T) {
	t.Parallel()
	check := func(raw string, want ...string) {
		t.Helper()
		var pairs [][2]string
		for i := 0; i < len(want); i += 2 {
			pairs = append(pairs, [2]string{want[i], want[i+1]})
		}
		if diff := cmp.Diff(web.ParsePairs(raw), pairs); diff != "" {
			t.Errorf("%q (-got +want):\n%s", raw, diff)
		}
	}
	check("")
	check("&")
	check("&&&id=a&&", "id", "a")
	check("&first-topology-update", "first-topology-update", "")
	check("id=", "id", "")
	check("=a", "", "a")
	check("id=b&include=x&id=a", "id", "b", "include", "x", "id", "a") // the order is preserved
	check("id=a=b==", "id", "a=b==")
	check("id=a;b&x;y=1", "id", "a;b", "x;y", "1") // a semicolon is not a separator
	check("id=users%2F2+x%2By", "id", "users/2 x+y")
	check("id=a b", "id", "a b")
	check("id=%zz+1", "id", "%zz 1") // an invalid escape is kept as is
	check("id=%4", "id", "%4")
	check("id=%", "id", "%")
	check("id=%C3%A9&id=é", "id", "é", "id", "é")
	check("a%3Db=c%26d", "a=b", "c&d")
	check("include=lines[].product&x=?", "include", "lines[].product", "x", "?")
}

// FuzzParseParams checks that parsing never panics, and that escaping and parsing the result again
// yields the same parameters in the same order.
func FuzzParseParams(f *testing.F) {
	for _, seed := range []string{"", "?&id=", "&id=a;b&x", "id=%zz&id=%2", "a=b=c&=&&", "id=users%2F1+x", "%00=%ff"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, raw string) {
		got := web.ParsePairs(raw)
		if n := strings.Count(raw, "&") + 1; len(got) > n {
			t.Fatalf("got %d parameters, want at most the %d parts of the query string", len(got), n)
		}
		var escaped strings.Builder
		for _, p := range got {
			escaped.WriteString("&" + escape(p[0]) + "=" + escape(p[1]))
		}
		if reparsed := web.ParsePairs(escaped.String()); !slices.Equal(reparsed, got) {
			t.Fatalf("escaped again: got %q, want %q", reparsed, got)
		}
	})
}

// escape percent-encodes every byte of s.
func escape(s string) string {
	const digits = "0123456789ABCDEF"
	var out strings.Builder
	for i := range len(s) {
		out.WriteString("%" + string(digits[s[i]>>4]) + string(digits[s[i]&15]))
	}
	return out.String()
}
