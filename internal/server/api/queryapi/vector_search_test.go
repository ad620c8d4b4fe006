package queryapi_test

import (
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

func putPoint(n *apitest.Node, id, fields string) {
	n.Want(201, "PUT", apitest.DocsPath+"?id="+id, `{`+fields+`,"@metadata":{"@collection":"Points"}}`)
}

func sendVectorQuery(n *apitest.Node, status int, query, value string) apitest.Response {
	n.T.Helper()
	return n.Want(status, "POST", "/databases/db1/queries",
		fmt.Sprintf(`{"Query":%q,"QueryParameters":{"v":%s},"WaitForNonStaleResults":true}`, query, value))
}

// searchVectors runs a query with the parameter $v, and returns the concatenated IDs and the scores.
func searchVectors(n *apitest.Node, query, value string) (ids string, scores []float64) {
	n.T.Helper()
	var response struct {
		Results []struct {
			Metadata struct {
				ID    string  `json:"@id"`
				Score float64 `json:"@index-score"`
			} `json:"@metadata"`
		}
	}
	if err := json.Unmarshal([]byte(sendVectorQuery(n, 200, query, value).Body), &response); err != nil {
		n.T.Fatal(err)
	}
	for _, r := range response.Results {
		ids += r.Metadata.ID
		scores = append(scores, r.Metadata.Score)
	}
	return ids, scores
}

func startWithPoints(t *testing.T) *apitest.Node {
	t.Helper()
	n := apitest.Start(t)
	putPoint(n, "a", `"N":1,"Text":"red","V":[1,0],"Bits":[255],"Many":[[0,1],[0,-1]]`)
	putPoint(n, "b", `"N":2,"Text":"blue","V":{"@vector":[1,-1]},"Bits":[-4],"Many":[[1,0],[9,1]]`)
	putPoint(n, "c", `"N":3,"Text":"blue","V":[-1,-2],"Bits":"AA==","Many":[[1,1]]`)
	putPoint(n, "d", `"N":4,"V":null,"Many":[]`)
	n.Want(201, "PUT", "/databases/db1/admin/indexes", `{"Indexes":[
		{"Name":"Linq","Maps":["from p in docs.Points select new { p.N, V = CreateVector(p.V) }"]},
		{"Name":"Script","Maps":["map('Points', p => ({V: createVector(p.V)}))"],"Fields":{"V":{"Vector":{"DestinationEmbeddingType":"Int8"}}}},
		{"Name":"FanOut","Maps":["from p in docs.Points from v in p.Many select new { V = CreateVector(v) }"]}]}`)
	return n
}

func TestVectorSearch_SupportsEachForm(t *testing.T) {
	t.Parallel()
	n := startWithPoints(t)
	f := func(query, value, want string) {
		t.Helper()
		if got, _ := searchVectors(n, "from "+query, value); got != want {
			t.Errorf("%s with %s finds %q, want %q", query, value, got, want)
		}
	}
	f("Points where vector.search(V, $v)", `[1,0]`, "abc")
	f("Points where vector.search(V, $v)", `"AACAPwAAAMA="`, "bca") // [1,-2]
	f("Points where vector.search(V, $v, 0.85)", `[1,0]`, "ab")
	f("Points where vector.search(V, $v, null, 1)", `[[1,0],[-1,0]]`, "ac")
	f("Points where vector.search(V, embedding.forDoc($v), null, 2)", `"C"`, "cb")
	f("Points where vector.search(embedding.f32_i8(V), $v)", `[-1,0]`, "cba")
	f("Points where vector.search(embedding.f32_i1(V), $v)", `[-5,-1]`, "cba")
	f("Points where vector.search(embedding.i1(Bits), $v, 0.75)", `[252]`, "ba")
	f("Points where vector.search(Many, $v, null, 2)", `[1,0]`, "bc")
	f("Points where search(Text, 'blue') or boost(vector.search(V, $v, null, 2), 2)", `[1,0]`, "bac")
	f("index FanOut where vector.search(V, $v, null, 2)", `[1,0]`, "bc")
	f("index Script where exact(vector.search(V, $v)) limit 1, 1", `[1,0]`, "b")
	f("index Linq where N > 2 and vector.search(V, $v, null, 1)", `[1,0]`, "c")
	f("index Linq where vector.search(V, $v, null, 2) order by N desc", `[1,0]`, "ba")
	f("index Linq where true and not vector.search(V, $v, null, 2) order by N", `[1,0]`, "cd")
	n.CheckStorage()
}

// The field has as many vectors as rows with a value, although not every row has exactly one.
func TestVectorSearch_FiltersRowsWithSeveralVectorsOrOtherValues(t *testing.T) {
	t.Parallel()
	for _, other := range []string{"null", "[]", "7"} {
		n := apitest.Start(t)
		putPoint(n, "a", `"N":1,"V":[[0,1],[1,0]]`)
		putPoint(n, "b", `"N":2`)
		n.Want(201, "PUT", "/databases/db1/admin/indexes", `{"Indexes":[{"Name":"Mixed",
			"Maps":["map('Points', p => ({N: p.N, V: p.V ? createVector(p.V) : `+other+`}))"]}]}`)
		ids, scores := searchVectors(n, "from index Mixed where N > 0 and vector.search(V, $v)", "[1,0]")
		if ids != "a" || scores[0] != 1 {
			t.Errorf("beside %s, found %q with the scores %v, want a with 1", other, ids, scores)
		}
	}
}

func TestVectorSearch_ExplainsInvalidInput(t *testing.T) {
	t.Parallel()
	n := startWithPoints(t)
	f := func(query, value, want string) {
		t.Helper()
		sendVectorQuery(n, 400, "from "+query, value).WantError(t, "InvalidQueryException", want)
	}
	f("index Linq where vector.search(V, $v)", `[1,2,3]`, "3 dimensions, but the field has 2")
	f("index Linq where vector.search(V, $v)", `[1,1e99]`, "item 1 of the vector is not a finite")
	f("index Linq where vector.search(V, $v)", `"AADAfwAAAAA="`, "item 0 of the vector is not a finite")
	f("index Linq where vector.search(V, $v)", `[]`, "empty")
	f("index Linq where vector.search(V, $v, null, 10001)", `[1,0]`, "from 1 to 10000")
	f("index Linq where vector.search(N, $v)", `[1,0]`, "not a vector field")
	f("index Linq order by V", `0`, "vectors have no order")
	f("Points where vector.search(embedding.text(Text), $v)", `"red"`, "no built-in embedding model")

	for i := range 8 { // keeps the share of errors low
		putPoint(n, fmt.Sprint(i), `"V":null`)
	}
	putPoint(n, "a", `"V":[1,0,0]`)
	got, _ := searchVectors(n, "from index Linq where vector.search(V, $v)", `[1,0]`)
	if errs := n.Want(200, "GET", "/databases/db1/indexes/errors?name=Linq", "").Body; got != "bc" || !strings.Contains(errs, "3 dimensions") {
		t.Errorf("found %q with the errors %s, want bc and an error for a", got, errs)
	}
}

// Deleted documents free their rows for others, and some updates leave the vector alone.
func TestVectorSearch_MatchesBruteForceAfterRandomWrites(t *testing.T) {
	t.Parallel()
	n, random := apitest.Start(t), rand.New(rand.NewPCG(1, 2))
	type point struct {
		angle float64
		tag   int
	}
	format := func(angle float64) string { return fmt.Sprintf("[%v,%v]", math.Cos(angle), math.Sin(angle)) }
	model := map[string]point{}
	for range 30 {
		for range 8 {
			id := fmt.Sprint(random.IntN(25))
			p, exists := model[id]
			if p.tag = random.IntN(5); p.tag == 0 {
				delete(model, id)
				n.Want(204, "DELETE", apitest.DocsPath+"?id="+id, "")
				continue
			}
			if !exists || random.IntN(2) == 0 {
				p.angle = random.Float64() * 2 * math.Pi
			}
			model[id] = p
			putPoint(n, id, fmt.Sprintf(`"N":%d,"V":%s`, p.tag, format(p.angle)))
		}
		target := point{random.Float64() * 2 * math.Pi, random.IntN(4)}
		var want []float64
		for _, p := range model {
			if p.tag > target.tag {
				want = append(want, math.Cos(p.angle-target.angle))
			}
		}
		slices.Sort(want)
		slices.Reverse(want)
		_, got := searchVectors(n, fmt.Sprint("from Points where vector.search(V, $v, null, 5) and N > ", target.tag), format(target.angle))
		if diff := cmp.Diff(got, want[:min(5, len(want))], cmpopts.EquateApprox(0, 1e-5)); diff != "" {
			t.Fatalf("scores (-got +want):\n%s", diff)
		}
	}
	n.CheckStorage()
}

func TestSelectID_ReadsBodyOnlyIfNeeded(t *testing.T) {
	t.Parallel()
	n := startWithPoints(t)
	n.Want(201, "PUT", apitest.DocsPath+"?id=e", `{"N":5,"Next":"a","@metadata":{"@collection":"Points","Custom":"mine"}}`)
	f := func(clauses, want string, path ...any) {
		t.Helper()
		sendVectorQuery(n, 200, "from Points p where p.N = 5 "+clauses, "0").WantField(t, want, path...)
	}
	f("select id() as ID", "e", "Results", 0, "ID")
	f("select id()", "Points", "Results", 0, "@metadata", "@collection")
	f("select id(), p.Next", "a", "Results", 0, "Next")
	f("select id(), p.'@metadata'", "mine", "Results", 0, "@metadata", "Custom")
	f("select id() include p.Next", "red", "Includes", "a", "Text")
	f("load p.Next as next select id(next) as ID", "a", "Results", 0, "ID")
	n.Want(200, "POST", "/databases/db1/queries?metadataOnly=true", `{"Query":"from Points where N = 5 select id()"}`).
		WantField(t, "mine", "Results", 0, "@metadata", "Custom")
}
