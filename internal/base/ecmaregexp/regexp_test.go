package ecmaregexp_test

import (
	"bytes"
	"encoding/json"
	"math/rand/v2"
	"os/exec"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/ecmaregexp"
)

type budget struct{ steps int }

func (b *budget) Spend(steps int) bool {
	b.steps -= steps
	return b.steps >= 0
}
func (*budget) Reserve(bytes int64) bool { return bytes < 64<<20 }
func (*budget) Release(int64)            {}

func match(pattern, text string, b *budget) (bool, error) {
	re, err := ecmaregexp.Compile(pattern, &budget{1e9})
	m := ecmaregexp.NewMatcher(b)
	return err == nil && m.Match(re, []byte(text)), err
}

func TestMatch(t *testing.T) {
	f := func(pattern, matching, other string) {
		t.Helper()
		for _, text := range []string{matching, other} {
			if got, err := match(pattern, text, &budget{1e9}); err != nil || got != (text == matching) {
				t.Errorf("%s on %.20q: got %t, %v", pattern, text, got, err)
			}
		}
	}
	f(`^(?=.*\d)(?!.*\s).{3,}$`, "ab1", "a 1")
	f(`(?<=\1(a|b))c`, "bbc", "abc")
	f(`^(?<q>["']).*?\k<q>$`, `'a'`, `'a"`)
	f(`^(?:(a)|b)*\1$`, "ab", "aba")
	f(`^\cJ\u00e4\u{1F600}\ud83d\ude00\x41\0[\b]$`, "\nä😀😀A\x00\b", "")
	for _, lookahead := range []string{"", "(?=.)"} { // Classes follow Unicode 15.0 in both engines.
		f(lookahead+`^\p{Ll}\P{So}$`, "ʕ\U0001fae9", "a\U0001f600")
		f(lookahead+`^\P{Script=Garay}\P{L}$`, "\U00010d4a\U00010d4a", "aa")
	}
	f(`^\p{Script=Greek}\P{Letter}[^]$`, "α1\n", "a1\n")
	f(`^\s.$`, "\uFEFFa", " \r")
	f(`^.{1,2000}$`, strings.Repeat("ä", 2000), strings.Repeat("ä", 2001))
	f(`^(?=a)[\w-.]+\_{$`, "a-._{", "a,_{")
	f(`(?i)\A\pL.\z`, "Ab", "1b")
	f("^"+strings.Repeat("(a|bc)?", 20)+"$", "abca", "ab")
	f(`^[[:alpha:]].$`, "bc", "a]c")
	f(`^[^]]+.$`, "bc", "a]c")

	for pattern := range strings.FieldsSeq(`( ) [ \ a** a{2,1} [b-a] \1 \k<a> \p{Tea} \u12 \u{110000} (?=a)\z (?<a`) {
		if ecmaregexp.IsValid(pattern, &budget{1e9}) {
			t.Errorf("%s is valid", pattern)
		}
	}
}

func TestMatch_StopsWhenBudgetIsSpent(t *testing.T) {
	for _, pattern := range []string{`(?=(a*)*b)`, `(?:(?:){99999}){99999}`, strings.Repeat(`a{0,1000}`, 10) + "b"} {
		b := &budget{1000}
		if _, err := match(pattern, strings.Repeat("a", 1<<20), b); err != nil || b.steps >= 0 {
			t.Errorf("%s: got %v with %d steps left", pattern, err, b.steps)
		}
	}
}

func randomPattern(r *rand.Rand, depth int) string {
	pick := func(choices string) string {
		list := strings.Split(choices, " ")
		return list[r.IntN(len(list))]
	}
	const quantifiers = `    * + ? *? +? ?? {2} {1,2} {0,2}? {2,}`
	switch n := r.IntN(6); {
	case depth == 0 && n == 0:
		return pick(`^ $ \b \B `)
	case depth == 0:
		return pick(`a a b ä . \s \S \W [^a] [a-b\s] [^\Sb] \1 \2 \p{Ll}`) + pick(quantifiers)
	case n == 0:
		return pick(`(?= (?! (?<= (?<!`) + randomPattern(r, depth-1) + ")"
	case n <= 2:
		return pick(`( ( (?:`) + randomPattern(r, depth-1) + ")" + pick(quantifiers)
	}
	return randomPattern(r, depth-1) + pick(`   |`) + randomPattern(r, depth-1)
}

func TestMatch_AgreesWithNode(t *testing.T) {
	if _, err := exec.LookPath("node"); err != nil || testing.Short() {
		t.Skip("needs Node.js, and a few seconds")
	}
	r := rand.New(rand.NewPCG(1, 1))
	cases := make([][2]string, 5000)
	for i := range cases {
		cases[i][0] = randomPattern(r, 1+i%4)
		if r.IntN(2) == 0 {
			cases[i][0] = "^(?:" + cases[i][0] + ")$"
		}
		for range r.IntN(6) {
			cases[i][1] += string([]rune("aaabbä\r\u00a0")[r.IntN(8)])
		}
	}
	input, _ := json.Marshal(cases)
	node := exec.CommandContext(t.Context(), "node", "-p", `JSON.stringify(JSON.parse(fs.readFileSync(0)).map(
		([pattern, text]) => { try { return new RegExp(pattern, "u").test(text) } catch { return null } }))`)
	node.Stdin = bytes.NewReader(input)
	output, err := node.Output()
	var results []*bool // nil for an invalid pattern
	if err != nil || json.Unmarshal(output, &results) != nil {
		t.Fatalf("node: %v: %.200s", err, output)
	}
	for i, c := range cases {
		got, err := match(c[0], c[1], &budget{1e9})
		if want := results[i]; (err != nil) != (want == nil) || want != nil && got != *want {
			t.Fatalf("%s on %q: got %t, %v, unlike Node.js", c[0], c[1], got, err)
		}
	}
}

func FuzzMatch(f *testing.F) {
	f.Add(`^(?<a>[\u0061-c\d]|\p{L}){1,2}?(?<!b)\k<a>`, "aa")
	f.Fuzz(func(_ *testing.T, pattern, text string) { _, _ = match(pattern, text, &budget{1e5}) })
}
