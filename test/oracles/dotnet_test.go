package oracles

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"math/big"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/query/index/entry"
	"github.com/rookerydb/rookery/internal/query/index/entry/entrytest"
	"github.com/rookerydb/rookery/internal/query/linq"
)

// runCSharp compiles and runs a program. It calls the compiler directly, which needs no package feed.
func runCSharp(t *testing.T, source, input string) string {
	t.Helper()
	dir, root := t.TempDir(), filepath.Join(*sdkFlag, "lib/dotnet")
	compilers, _ := filepath.Glob(root + "/sdk/8.*/Roslyn/bincore/csc.dll")
	references, _ := filepath.Glob(root + "/packs/Microsoft.NETCore.App.Ref/8.*/ref/*/*.dll")
	if len(compilers) == 0 {
		t.Fatalf("%s has no SDK of .NET 8", root)
	}
	writeFile(t, dir+"/main.cs", source)
	writeFile(t, dir+"/main.runtimeconfig.json", `{"runtimeOptions":{"framework":{"name":"Microsoft.NETCore.App","version":"8.0.0"}}}`)
	runIsolated(t, "", root+"/dotnet", compilers[0], "-nologo", "-warn:0", "-checked", "-r:"+strings.Join(references, ","),
		"-out:"+dir+"/main.dll", dir+"/main.cs")
	return runIsolated(t, input, root+"/dotnet", dir+"/main.dll")
}

func TestCultures_AreThoseOfDotNet(t *testing.T) {
	if *sdkFlag == "" {
		t.Skip(`run with "make oracles"`)
	}
	const path = "../../internal/query/linq/dotnet/cultures.jsonl"
	want := consult(t, path, func() string { return runCSharp(t, readFile(t, "testdata/Cultures.cs"), "") })
	if !slices.Equal(splitLines(readFile(t, path)), want) {
		t.Errorf("%s is not what .NET prints", path)
	}
}

func TestExpressions_HaveTheValuesOfDotNet(t *testing.T) {
	g := parseGrammar(readFile(t, "testdata/grammar.txt"))
	expressions := g.generate(rand.New(rand.NewPCG(*seedFlag, 0)), 5000)
	document, _ := json.Marshal(g.document)
	values := consult(t, "testdata/dotnet.txt", func() string {
		var cases strings.Builder
		for i, e := range expressions {
			fmt.Fprintf(&cases, "public static object M%d(Document o) => %s;\n", i, e.text)
		}
		classes := fmt.Sprintf("class Document {\n%s}\nclass Cases {\n%s}\n", g.properties, &cases)
		return runCSharp(t, readFile(t, "testdata/Expressions.cs")+classes, string(document))
	})
	item := entry.Item{ID: "o/1", Value: entrytest.Parse(t, string(document)).Root()}
	equal, inherited, differences := 0, 0, map[string]int{}
	for i, e := range expressions {
		got, want := evaluate(t, e.text, item), values[i]
		isEqual := sameValue(got, want)
		hasOtherOperand := slices.ContainsFunc(e.operands, func(operand *expression) bool { return operand.differs })
		e.differs = !isEqual || hasOtherOperand
		switch kind := classify(e, got, want); {
		case isEqual:
			equal++
		case hasOtherOperand:
			inherited++
		case kind != "":
			differences[kind]++
		default:
			t.Errorf("%s = %s, want %s", e.text, got, want)
		}
	}
	t.Logf("%d values are equal, %d have an operand that differs, and the others differ by %v", equal, inherited, differences)
	manual := readFile(t, "../../docs/reference/index-definitions.md")
	for kind := range differences {
		if !strings.Contains(manual, "| "+kind+" |") {
			t.Errorf("the manual does not list the difference %q", kind)
		}
	}
}

// evaluate returns the JSON of an expression as the .NET client gets it from a stored field, or "error".
func evaluate(t *testing.T, text string, item entry.Item) string {
	t.Helper()
	m, err := linq.Options{IntegerDivision: true, MarksTypes: true}.Compile("from o in docs select new { V = " + text + " }")
	if err != nil {
		t.Error(err)
		return "error"
	}
	entries, err := m.Map(t.Context(), item, nil)
	switch {
	case err != nil:
		return "error"
	case len(entries[0].Fields) == 0:
		return "null"
	}
	return string(entry.DotNetValues.ReplaceMarks(entries[0].Fields[0].Value.Raw()))
}

// sameValue reports whether two JSON texts are equal apart from their notation. Numbers are compared exactly.
func sameValue(a, b string) bool {
	var itemsA, itemsB []json.RawMessage
	var textA, textB string
	switch {
	case a[0] == '[' && b[0] == '[':
		err := errors.Join(json.Unmarshal([]byte(a), &itemsA), json.Unmarshal([]byte(b), &itemsB))
		return err == nil && slices.EqualFunc(itemsA, itemsB, func(x, y json.RawMessage) bool { return sameValue(string(x), string(y)) })
	case a[0] == '"' && b[0] == '"':
		return errors.Join(json.Unmarshal([]byte(a), &textA), json.Unmarshal([]byte(b), &textB)) == nil && textA == textB
	}
	x, _ := new(big.Rat).SetString(a)
	y, _ := new(big.Rat).SetString(b)
	return a == b || x != nil && y != nil && x.Cmp(y) == 0 && (a[0] == '-') == (b[0] == '-')
}

// classify returns the known kind of difference that explains why e has the value got, or "".
func classify(e *expression, got, want string) string {
	x, errX := strconv.ParseFloat(got, 64)
	y, errY := strconv.ParseFloat(want, 64)
	switch {
	case want == "error":
		return "exceptions"
	case got == "error" && want == `"not finite"`:
		return "NaN and infinity"
	case got == "error":
		return ""
	case e.typ == "double" && errX == nil && errY == nil && math.Abs(x-y) <= 1e-12*math.Abs(y):
		return "binary fractions"
	}
	return e.difference
}
