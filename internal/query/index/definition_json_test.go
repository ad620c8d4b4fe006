package index

import (
	"encoding/json"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// Clients read properties without checking that they exist, and iterate over maps and lists.
func TestDefinition_ClientJSONHasEveryProperty(t *testing.T) {
	wantClientJSON := func(text, want string) {
		t.Helper()
		d := mustParseDefinition(t, text)
		var got, wantValue any
		if err := json.Unmarshal(d.ClientJSON(), &got); err != nil {
			t.Fatal(err)
		}
		if err := json.Unmarshal([]byte(want), &wantValue); err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(wantValue, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", text, diff)
		}
		if reparsed := mustParseDefinition(t, string(d.ClientJSON())); !reparsed.Equal(d) {
			t.Errorf("%s changes in a round trip through ClientJSON", text)
		}
	}
	wantClientJSON(`{"Name":"A","Maps":["map('U', u => u)"]}`,
		`{"Name":"A","Maps":["map('U', u => u)"],"Reduce":null,"Fields":{},"Configuration":{},"AdditionalSources":{},"AdditionalAssemblies":[],
		"CompoundFields":[],"OutputReduceToCollection":null,"ReduceOutputIndex":null,"PatternForOutputReduceToCollectionReferences":null,"PatternReferencesCollectionName":null,
		"LockMode":"Unlock","Priority":"Normal","State":"Normal","DeploymentMode":"Parallel","Type":"JavaScriptMap","SourceType":"Documents","ArchivedDataProcessingBehavior":null}`)
	wantClientJSON(`{"Name":"A","Maps":["map('U', u => u)"],"Reduce":"groupBy(x => x.n).aggregate(g => g)","Fields":{"n":{"Indexing":"Search"},"p":{"Spatial":{"MinX":0}}},
		"AdditionalSources":{"S":"function f() {}"},"OutputReduceToCollection":"Sums","ReduceOutputIndex":3,"Priority":"High"}`,
		`{"Name":"A","Maps":["map('U', u => u)"],"Reduce":"groupBy(x => x.n).aggregate(g => g)","Fields":{
			"n":{"Indexing":"Search","Storage":null,"Analyzer":null,"TermVector":null,"Suggestions":false,"Spatial":null},
			"p":{"Indexing":null,"Storage":null,"Analyzer":null,"TermVector":null,"Suggestions":false,
				"Spatial":{"Type":"Geography","Strategy":"GeohashPrefixTree","MaxTreeLevel":9,"MinX":0,"MaxX":180,"MinY":-90,"MaxY":90,"Units":"`+
			defaultUnits+`"}}},
		"Configuration":{},"AdditionalSources":{"S":"function f() {}"},"AdditionalAssemblies":[],
		"CompoundFields":[],"OutputReduceToCollection":"Sums","ReduceOutputIndex":3,"PatternForOutputReduceToCollectionReferences":null,"PatternReferencesCollectionName":null,
		"LockMode":"Unlock","Priority":"High","State":"Normal","DeploymentMode":"Parallel","Type":"JavaScriptMapReduce","SourceType":"Documents","ArchivedDataProcessingBehavior":null}`)
}

// Unknown properties that a client has put into the database record are preserved.
func TestClientDefinitionsJSON_KeepsUnknownProperties(t *testing.T) {
	var got map[string]map[string]any
	if err := json.Unmarshal(ClientDefinitionsJSON([]byte(`{"A":{"Name":"A","Maps":["map('U', u => u)"],"Odd":{"a":[1]},"IndexType":"Map"},"B":{"Name":"B"}}`)),
		&got); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(map[string]any{"a": []any{1.0}}, got["A"]["Odd"]); diff != "" || got["A"]["IndexType"] != "Map" ||
		got["A"]["AdditionalSources"] == nil {
		t.Errorf("definition A = %v, want Odd and IndexType preserved and AdditionalSources added", got["A"])
	}
	if diff := cmp.Diff(map[string]any{"Name": "B"}, got["B"]); diff != "" {
		t.Errorf("the unparsable definition was changed (-want +got):\n%s", diff)
	}
}

// Index directories are found by the fingerprint, so changing it would rebuild all indexes.
func TestDefinition_FingerprintIsStable(t *testing.T) {
	got := mustParseDefinition(t, `{"Name":"A","Maps":["map('U', u => u)"],"Fields":{"n":{"Indexing":"Search","Storage":"No"}},"AdditionalSources":{},"Priority":"High"}`).fingerprint()
	if want := `{"Name":"a","Maps":["map('U', u =\u003e u)"],"Fields":{"n":{"Indexing":"Search"}}}`; got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}
