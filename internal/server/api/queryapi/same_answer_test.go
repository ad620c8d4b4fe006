package queryapi_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/fieldpath"
	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/query/querytest"
	"github.com/rookerydb/rookery/internal/query/schema"
	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

// TestSameAnswer_WholeDatabasesMatchModel queries databases through the API, and compares the
// results with a model that evaluates the query on each document. During the test, auto-indexes are
// created and widened, documents change, databases are reloaded, and results are read in pages.
// Queries on fields that no document has are repeated after changes that may have added the fields.
func TestSameAnswer_WholeDatabasesMatchModel(t *testing.T) {
	tiertest.SkipUnderRace(t)
	t.Parallel()
	n := apitest.Start(t)
	databases, queries := 0, 0
	defer func() { t.Logf("%d queries on %d databases", queries, databases) }()
	rapid.Check(t, func(t *rapid.T) {
		databases++
		db := &modelDatabase{node: n, name: fmt.Sprintf("library%d", databases), model: querytest.Model{}}
		body := fmt.Sprintf(`{"DatabaseName":%q}`, db.name)
		db.mustRequest(t, http.StatusCreated, "PUT", "/admin/databases?name="+db.name, body)
		db.checkQuery(t, db.model.DrawQuery(t)) // the collection does not exist yet
		for range rapid.IntRange(1, 3).Draw(t, "rounds") {
			db.mutateDocuments(t)
			if rapid.IntRange(0, 2).Draw(t, "reopen") == 2 {
				db.reopen(t)
			}
			roundQueries := db.hinted[:min(len(db.hinted), 3)]
			for db.hinted = nil; len(roundQueries) < 8; {
				roundQueries = append(roundQueries, db.model.DrawQuery(t))
			}
			for _, q := range roundQueries {
				db.checkQuery(t, q)
				queries++
			}
		}
		db.mustRequest(t, http.StatusOK, "DELETE", "/admin/databases", fmt.Sprintf(`{"DatabaseNames":[%q],"HardDelete":true}`, db.name))
	})
}

// modelDatabase is a database together with a model of its documents.
type modelDatabase struct {
	node  *apitest.Node
	name  string
	model querytest.Model
	// hinted holds the queries of the current round that received a hint about a field that a later
	// change may add. The next round repeats up to three of them.
	hinted []querytest.Query
}

// mustRequest calls the node's handler directly and returns the response body. It fails the current
// run unless the response has the given status.
func (d *modelDatabase) mustRequest(t rapid.TB, status int, method, path, body string) string {
	t.Helper()
	recorder := httptest.NewRecorder()
	d.node.Handler.ServeHTTP(recorder, httptest.NewRequest(method, path, strings.NewReader(body)))
	if recorder.Code != status {
		t.Fatalf("%s %s %s: status %d, want %d: %s", method, path, body, recorder.Code, status, recorder.Body)
	}
	return recorder.Body.String()
}

// reopen closes the database and opens it again.
func (d *modelDatabase) reopen(t rapid.TB) {
	t.Helper()
	for _, verb := range []string{"disable", "enable"} {
		d.mustRequest(t, http.StatusOK, "POST", "/admin/databases/"+verb, fmt.Sprintf(`{"DatabaseNames":[%q]}`, d.name))
	}
}

// mutateDocuments writes and deletes some documents in one transaction.
func (d *modelDatabase) mutateDocuments(t *rapid.T) {
	t.Helper()
	var commands []string
	written := map[string]bool{} // each document appears only once per transaction
	for range rapid.IntRange(1, 8).Draw(t, "changes") {
		id := fmt.Sprint("things/", rapid.IntRange(1, 12).Draw(t, "id"))
		if written[id] {
			continue
		}
		written[id] = true
		if _, ok := d.model[id]; ok && rapid.IntRange(0, 3).Draw(t, "delete") == 3 {
			delete(d.model, id)
			commands = append(commands, fmt.Sprintf(`{"Id":%q,"ChangeVector":null,"Type":"DELETE"}`, id))
			continue
		}
		d.model[id] = querytest.DrawDocument(t)
		commands = append(commands, fmt.Sprintf(`{"Id":%q,"ChangeVector":null,"Type":"PUT","Document":%s}`, id, d.model[id].Text()))
	}
	d.mustRequest(t, http.StatusCreated, "POST", "/databases/"+d.name+"/bulk_docs", `{"Commands":[`+strings.Join(commands, ",")+`]}`)
}

// checkQuery reads all pages of a query's results and compares them with the model.
//
// It starts over if a page comes from a different index, which can happen after a query has widened
// an auto-index: results that tie on all sort keys are ordered differently by each index. A
// replacement index with the same name is recognized by its IndexTimestamp.
func (d *modelDatabase) checkQuery(t *rapid.T, q querytest.Query) {
	t.Helper()
	size := rapid.SampledFrom([]int{1000, 1, 3}).Draw(t, "page size")
	ids, indexOfPreviousPage := []string{}, ""
	for start := 0; ; {
		text, err := json.Marshal(map[string]any{
			"Query": q.Text, "QueryParameters": json.RawMessage(q.Params.Text()), "Start": start, "PageSize": size, "WaitForNonStaleResults": true,
		})
		if err != nil {
			t.Fatal(err)
		}
		var page struct {
			Results []struct {
				Metadata struct {
					ID string `json:"@id"`
				} `json:"@metadata"`
			}
			TotalResults, SkippedResults int
			IndexName, IndexTimestamp    string
			IsStale                      bool
			Hints                        []schema.Hint
		}
		body := d.mustRequest(t, http.StatusOK, "POST", "/databases/"+d.name+"/queries", string(text))
		if err := json.Unmarshal([]byte(body), &page); err != nil {
			t.Fatal(err)
		}
		indexOfThisPage := page.IndexName + " of " + page.IndexTimestamp
		if indexOfThisPage != indexOfPreviousPage && start > 0 {
			ids, start, indexOfPreviousPage = ids[:0], 0, indexOfThisPage
			continue
		}
		indexOfPreviousPage = indexOfThisPage
		for _, r := range page.Results {
			ids = append(ids, strings.ToLower(r.Metadata.ID))
		}
		if page.IsStale || len(page.Results) > size {
			t.Fatalf("%s: IsStale = %v with %d results, want false with at most %d", text, page.IsStale, len(page.Results), size)
		}
		if start += size + page.SkippedResults; start >= page.TotalResults {
			if len(ids) != page.TotalResults {
				t.Fatalf("%s: %d results on all pages, want TotalResults = %d", text, len(ids), page.TotalResults)
			}
			d.checkHints(t, q, page.Hints, page.IndexName)
			break
		}
	}
	d.model.Check(t, q, ids)
}

// checkHints fails the test if a hint is wrong, that is, if it reports a collection or field as
// unknown although a document has it. It also fails if the index covers the field "Gone": no
// document ever has that field, and such fields must be left out of auto-indexes. It adds q to
// d.hinted if a hint names anything other than "Gone".
func (d *modelDatabase) checkHints(t *rapid.T, q querytest.Query, hints []schema.Hint, indexName string) {
	t.Helper()
	if strings.Contains(indexName, "Gone") {
		t.Fatalf("%s: served by index %s, which covers a field that no document has", q.Text, indexName)
	}
	for _, h := range hints {
		for id, doc := range d.model {
			if h.Kind == schema.UnknownCollection || h.Kind == schema.UnknownField && fieldpath.Parse(h.Name).Exists(doc.Root()) {
				t.Fatalf("%s: got the hint %s which document %s contradicts: %s", q.Text, h.Message, id, doc.Text())
			}
		}
	}
	if slices.ContainsFunc(hints, func(h schema.Hint) bool { return h.Name != "Gone" && strings.HasPrefix(h.Kind, "Unknown") }) {
		d.hinted = append(d.hinted, q)
	}
}
