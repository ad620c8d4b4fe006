package index

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func mustParseDefinition(t *testing.T, text string) *Definition {
	t.Helper()
	d, err := ParseDefinition([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return d
}

func TestDefinition_DetectsTypeAndSource(t *testing.T) {
	check := func(text string, wantType Type, wantSource SourceType) {
		t.Helper()
		d := &Definition{Name: "X", Maps: []string{text}}
		d.normalize()
		if d.Type != wantType || d.SourceType != wantSource {
			t.Errorf("%s: got type %s and source %s, want %s and %s", text, d.Type, d.SourceType, wantType, wantSource)
		}
	}
	check("from u in docs.Users select new { u.Name }", TypeMap, SourceDocuments)
	check("// a comment\n  docs.Users.Select(u => new { u.Name })", TypeMap, SourceDocuments)
	check("map('Users', u => ({ n: u.name }))", TypeJavaScriptMap, SourceDocuments)
	check("/* from */ map('Users', function (u) { return { n: u.name }; })", TypeJavaScriptMap, SourceDocuments)
	check("from s in timeSeries.Users.Hr from e in s.Entries select new { e.Value }", TypeMap, SourceTimeSeries)
	check("timeSeries.map('Users', 'Hr', s => s.Entries)", TypeJavaScriptMap, SourceTimeSeries)
	check("counters.map('Users', c => ({ v: c.Value }))", TypeJavaScriptMap, SourceCounters)
	check("counters.Users.Likes.Select(c => new { c.Value })", TypeMap, SourceCounters)
	// A name that merely starts with "from" is not the C# keyword.
	check("fromage(1)", TypeJavaScriptMap, SourceDocuments)
}

func TestDefinition_EqualIgnoresOrderFormattingAndDefaults(t *testing.T) {
	base := mustParseDefinition(t, `{"Name":"A/B","Maps":["map('U', u => u)","map('V', u => u)"],"Fields":{"n":{"Indexing":"Search"}}}`)
	wantEqual := func(want bool, text string) {
		t.Helper()
		if got := base.Equal(mustParseDefinition(t, text)); got != want {
			t.Errorf("Equal(%s) = %v, want %v", text, got, want)
		}
	}
	wantEqual(true, `{"Name":"a/b","Maps":["map('V', u => u)\r\n","map('U', u => u)"],"Reduce":null,"LockMode":null,"Priority":"Normal","State":"Normal","Configuration":{},
		"AdditionalSources":{},"AdditionalAssemblies":[],"IndexType":"Map","Type":"Map",
		"Fields":{"n":{"Indexing":"Search","Storage":"No","Analyzer":null,"TermVector":"No","Suggestions":false},"other":{"Storage":"No"}}}`)
	wantEqual(false, `{"Name":"A/B","Maps":["map('U', u => u)"],"Fields":{"n":{"Indexing":"Search"}}}`)
	wantEqual(false, `{"Name":"A/B","Maps":["map('U', u => u)","map('V', u => u)"]}`)
	wantEqual(false, `{"Name":"A/B","Maps":["map('U', u => u)","map('V', u => u)"],"Fields":{"n":{"Indexing":"Search"}},"LockMode":"LockedError"}`)
}

func TestDefinition_RoundTrip(t *testing.T) {
	want := mustParseDefinition(t, `{"Name":"A","Maps":["map('U', u => u)"],"Reduce":"groupBy(x => x.n).aggregate(g => g)","Fields":{"n":{"Indexing":"Exact","Storage":"Yes",
		"Analyzer":"StandardAnalyzer","TermVector":"WithPositions","Suggestions":true,"Spatial":{"Type":"Cartesian","Strategy":"QuadPrefixTree","MaxTreeLevel":4,"MinX":0}}},
		"Configuration":{"Indexing.MapBatchSize":"128"},"AdditionalSources":{"S":"function f() {}"},"AdditionalAssemblies":[{"PackageName":"p"}],
		"LockMode":"LockedError","Priority":"High","State":"Disabled","OutputReduceToCollection":"Sums","ReduceOutputIndex":3,
		"PatternForOutputReduceToCollectionReferences":"p/{D}","PatternReferencesCollectionName":"R","DeploymentMode":"Rolling"}`)
	if diff := cmp.Diff(want, mustParseDefinition(t, string(want.JSON()))); diff != "" {
		t.Error(diff)
	}
}

func TestParseDefinition_RejectsInvalidDefinitions(t *testing.T) {
	wantError := func(text, want string) {
		t.Helper()
		if _, err := ParseDefinition([]byte(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s:\ngot  %v\nwant %s", text, err, want)
		}
	}
	wantError(`[]`, "invalid definition")
	wantError(`{"Maps":["map()"]}`, "it has no name")
	wantError(`{"Name":"Auto/X","Maps":["map()"]}`, "reserved for auto-indexes")
	wantError(`{"Name":"replacementof/X","Maps":["map()"]}`, "reserved for replacement indexes")
	wantError(`{"Name":"`+strings.Repeat("x", 257)+`","Maps":["map()"]}`, "longer than 256")
	wantError(`{"Name":"X"}`, "it has no map")
	wantError(`{"Name":"X","Maps":["map()","from x in docs select new {}"]}`, "two languages")
	wantError(`{"Name":"X","Maps":["map()"],"Fields":{"n":{"Indexing":"Sometimes"}}}`, `field "n": Indexing is "Sometimes"`)
	wantError(`{"Name":"X","Maps":["map()"],"Fields":{"n":{"Spatial":{"MaxTreeLevel":51}}}}`, "MaxTreeLevel 51; it can be 0 to 50")
	wantError(`{"Name":"X","Maps":["map()"],"LockMode":"Maybe"}`, `LockMode is "Maybe"`)
}
