package queryapi_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

// Every query terminates, either with results or with an error that names the limit that it
// exceeded. Other queries are served in the meantime.
func TestQueries_HostileQueriesTerminateWithoutBlockingOthers(t *testing.T) {
	tiertest.Medium(t)
	// Not parallel: the test loads all cores, and requires that enough other queries finish while
	// the hostile ones run.
	n := apitest.Start(t)
	storeWordDocuments(t, n)
	n.Want(http.StatusOK, "POST", apitest.QueriesPath, `{"Query":"from Words where N = 7"}`)
	var hostileDone atomic.Bool
	othersSucceeded := make(chan int)
	go func() {
		succeeded := 0
		for ; !hostileDone.Load(); succeeded++ {
			if resp := n.Do("POST", apitest.QueriesPath, `{"Query":"from Words where N = 7"}`); resp.Status != http.StatusOK ||
				!strings.Contains(resp.Body, `"TotalResults":1,`) {
				t.Errorf("an ordinary query during the hostile queries returned status %d: %s, want 200 and 1 result", resp.Status, resp.Body)
				break
			}
		}
		othersSucceeded <- succeeded
	}()
	for _, q := range hostileQueries() {
		body, err := json.Marshal(map[string]any{"Query": q.text, "QueryParameters": q.params, "Start": q.start, "PageSize": 10})
		if err != nil {
			t.Fatal(err)
		}
		start := time.Now()
		resp := n.Do("POST", apitest.QueriesPath, string(body))
		t.Logf("%-26s %6d ms, status %d", q.name, time.Since(start).Milliseconds(), resp.Status)
		if want := max(q.status, http.StatusOK); resp.Status != want || want != http.StatusOK && !strings.Contains(resp.Body, q.wantError) {
			t.Errorf("%s: got status %d, want %d and %q: %.300s", q.name, resp.Status, want, q.wantError, resp.Body)
		}
	}
	hostileDone.Store(true)
	if succeeded := <-othersSucceeded; succeeded < 10 {
		t.Errorf("%d other queries succeeded during the hostile queries, want at least 10", succeeded)
	}
}

// storeWordDocuments stores documents with thousands of distinct strings.
func storeWordDocuments(t *testing.T, n *apitest.Node) {
	t.Helper()
	const documents, batch = 4000, 1000
	for start := 0; start < documents; start += batch {
		var commands []string
		for i := start; i < start+batch; i++ {
			commands = append(commands,
				fmt.Sprintf(`{"Id":"words/%d","ChangeVector":null,"Type":"PUT","Document":{"N":%d,"Name":"%s%d","Notes":"%s fox%d","@metadata":{"@collection":"Words"}}}`,
					i, i, strings.Repeat("a", 30), i, strings.Repeat("a ", 50), i))
		}
		n.Want(http.StatusCreated, "POST", "/databases/db1/bulk_docs", `{"Commands":[`+strings.Join(commands, ",")+`]}`)
	}
}

// hostileQuery is one test case. params holds its query parameters, and start is the number of
// results to skip.
type hostileQuery struct {
	name, text string
	params     map[string]any
	start      int
	status     int    // expected status; 0 means 200
	wantError  string // expected substring of the error
}

// hostileQueries returns queries that are expensive, or would be without limits. A hundred thousand
// values are enough to expose a missing limit.
//
// The helper chain joins n copies of term with sep, and replaces each "%" with the number of the
// copy: chain(2, "N=%", " or ") is "N=0 or N=1".
func hostileQueries() []hostileQuery {
	const many = 100_000
	texts, numbers := make([]string, many), make([]int, many)
	for i := range texts {
		texts[i], numbers[i] = fmt.Sprint("x", i), i+2000
	}
	chain := func(n int, term, sep string) string {
		terms := make([]string, n)
		for i := range terms {
			terms[i] = strings.ReplaceAll(term, "%", fmt.Sprint(i))
		}
		return strings.Join(terms, sep)
	}
	words := chain(100_000, "w%", " ")
	return []hostileQuery{
		{name: "many strings", text: "from Words where Name in ($p)", params: map[string]any{"p": texts}},
		{name: "many numbers", text: "from Words where N in ($p)", params: map[string]any{"p": numbers}},
		{name: "all of many", text: "from Words where N all in ($p)", params: map[string]any{"p": numbers}},
		{name: "none of many", text: "from Words where exists(N) and not N in ($p) order by Name", params: map[string]any{"p": numbers}},
		{name: "many IDs", text: "from Words where id() in ($p)", params: map[string]any{"p": texts}},
		{name: "filter by many", text: "from Words filter N in ($p)", params: map[string]any{"p": numbers}},
		{name: "filter all of many", text: "from Words filter N all in ($p)", params: map[string]any{"p": numbers}},
		{name: "wildcards at both ends", text: "from Words where search(Notes, '*a* *o* *x* *1* *2* *3*')"},
		{name: "string suffixes", text: "from Words where endsWith(Name, '1') or endsWith(Name, '2') or regex(Name, '3$')"},
		{name: "nested repetition", text: "from Words where regex(Name, '^(a+a+)+(a+)+b$')"},
		{name: "counted repetition", text: "from Words where regex(Name, '(a{1,30}){1,30}b')"},
		{
			name: "nested counts", text: "from Words where regex(Name, '((a{1,100}){1,100}){1,100}')",
			status: http.StatusBadRequest, wantError: "invalid pattern",
		},
		{name: "a hundred thousand words", text: "from Words where search(Notes, $p)", params: map[string]any{"p": words}},
		{name: "all of these words", text: "from Words where search(Notes, $p, and)", params: map[string]any{"p": words}},
		{name: "a long phrase", text: "from Words where search(Notes, $p)", params: map[string]any{"p": `"` + strings.Repeat("a ", 100_000) + `"`}},
		{
			name: "words near each other", text: "from Words where proximity(search(Notes, $p), 1000000)",
			params: map[string]any{"p": words}, status: http.StatusBadRequest, wantError: "the limit is 1000",
		},
		{
			name: "fuzzy match of a long string", text: "from Words where fuzzy(Name = $p, 0.01)",
			params: map[string]any{"p": strings.Repeat("a", 1_000_000)}, status: http.StatusBadRequest,
			wantError: "the limit is 255",
		},
		{name: "a long chain", text: "from Words where " + chain(100_000, "N=%", " or ")},
		{name: "a deep page", text: "from Words where N >= 0 order by Name desc, N as long", start: 2_000_000_000},
		{name: "deep nesting", text: "from Words where " + strings.Repeat("not (", 120) + "N = 1" + strings.Repeat(")", 120)},
		{
			name: "deeper nesting", text: "from Words where " + strings.Repeat("(", 100_000) + "N = 1",
			status: http.StatusRequestEntityTooLarge, wantError: "nesting exceeds the limit of 128",
		},
		{
			name: "thousands of fields", text: "from Words where " + chain(5000, "F%=1", " or "),
			status: http.StatusRequestEntityTooLarge, wantError: "more than 200 fields",
		},
		{name: "thousands of orderings", text: "from Words order by " + chain(5000, "N as long", ", ")},
		{
			name: "a long field", text: "from Words where " + strings.Repeat("F", 10_000) + " = 1",
			status: http.StatusRequestEntityTooLarge, wantError: "a field whose name has 10000 bytes",
		},
	}
}
