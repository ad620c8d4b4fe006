package queryapi_test

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"math"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/query/shoptest"
	"github.com/rookerydb/rookery/internal/server"
	"github.com/rookerydb/rookery/internal/server/api/apitest"
	"github.com/rookerydb/rookery/internal/server/config"
)

// TestSameAnswer_Shops compares query results with a model (shoptest.Shop) that computes them
// without a database. It covers everything that queries do besides finding documents: select, load,
// filter and include, grouping, facets, spatial queries, and the entries of static indexes.
//
// Each round writes documents, draws an event from 0 to 15, and runs 30 queries. Events 13 and 14
// reload the database, event 15 cuts the node's power while indexes may be running, and the other
// events do nothing.
func TestSameAnswer_Shops(t *testing.T) {
	tiertest.Medium(t)
	tiertest.SkipUnderRace(t)
	t.Parallel()
	disk := memfs.New()
	n, stop := openShopNode(t, disk)
	defer func() { stop() }()
	databases, queries, powerCuts := 0, 0, 0
	defer func() { t.Logf("%d queries on %d databases, %d power cuts", queries, databases, powerCuts) }()
	rapid.Check(t, func(t *rapid.T) {
		databases++
		shop := createShopDatabase(t, n, fmt.Sprintf("shop%d", databases))
		// In most runs, create an auto-index with all fields up front. Otherwise each query with a
		// new field builds a wider auto-index, which is slow.
		if rapid.IntRange(0, 4).Draw(t, "widen index per query") < 4 {
			shop.runQuery(t, &shoptest.Query{Text: shoptest.AllFieldsQuery, Params: "{}", Size: 1})
		}
		for range rapid.IntRange(1, 4).Draw(t, "rounds") {
			shop.mutate(t)
			switch rapid.IntRange(0, 15).Draw(t, "event") {
			case 13, 14:
				shop.reopen(t)
			case 15:
				crashed := disk.AfterCrash(rapid.SampledFrom(memfs.CrashModes()).Draw(t, "power cut"), rapid.Uint64().Draw(t, "seed"))
				stop()
				disk = crashed
				n, stop = openShopNode(t, disk)
				shop.node = n
				powerCuts++
			}
			for range 30 {
				q := shop.model.DrawQuery(t)
				q.Check(t, shop.runQuery(t, &q))
				queries++
			}
		}
		shop.mustRequest(t, http.StatusOK, "DELETE", "/admin/databases", fmt.Sprintf(`{"DatabaseNames":[%q],"HardDelete":true}`, shop.name))
	})
}

// openShopNode opens a node without a listener.
func openShopNode(t rapid.TB, disk vfs.FS) (n *apitest.Node, closeNode func()) {
	t.Helper()
	cfg, _, err := config.Parse([]string{"--DataDir=data"}, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	logger := slog.New(slog.DiscardHandler)
	s, err := server.Open(server.Options{
		Config: cfg, FS: disk, Now: time.Now, Rand: rand.New(rand.NewPCG(1, 2)), Logger: logger, Version: "test", URL: "http://shop",
	})
	if err != nil {
		t.Fatal(err)
	}
	return &apitest.Node{Handler: apitest.NewHandler(apitest.Options{Server: s, Now: time.Now, Logger: logger}), Server: s}, func() {
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	}
}

// shopDatabase is a database together with the model that predicts its query results. It embeds
// modelDatabase only for sending requests; its own field model hides the unused model of
// modelDatabase.
type shopDatabase struct {
	modelDatabase
	model shoptest.Shop
}

// createShopDatabase creates an empty database on n, and returns it with an empty model.
func createShopDatabase(t rapid.TB, n *apitest.Node, name string) *shopDatabase {
	t.Helper()
	s := &shopDatabase{node: n, name: name}
	s.mustRequest(t, http.StatusCreated, "PUT", "/admin/databases?name="+name, fmt.Sprintf(`{"DatabaseName":%q}`, name))
	return s
}

// mutate changes documents, and sometimes defines an index.
func (s *shopDatabase) mutate(t *rapid.T) {
	t.Helper()
	s.write(t, s.model.DrawWrites(t))
	if rapid.Bool().Draw(t, "define") {
		s.putIndex(t, s.model.DrawDefinition(t))
	}
}

// write stores and deletes documents in one transaction.
func (s *shopDatabase) write(t rapid.TB, writes []shoptest.Write) {
	t.Helper()
	commands := make([]string, len(writes))
	for i, w := range writes {
		if w.Text == "" {
			commands[i] = fmt.Sprintf(`{"Id":%q,"ChangeVector":null,"Type":"DELETE"}`, w.ID)
		} else {
			commands[i] = fmt.Sprintf(`{"Id":%q,"ChangeVector":null,"Type":"PUT","Document":%s}`, w.ID, w.Text)
		}
	}
	s.mustRequest(t, http.StatusCreated, "POST", "/databases/"+s.name+"/bulk_docs", `{"Commands":[`+strings.Join(commands, ",")+`]}`)
}

// putIndex creates or updates an index.
func (s *shopDatabase) putIndex(t rapid.TB, d shoptest.Definition) {
	t.Helper()
	fields := map[string]any{}
	for _, name := range d.Stored {
		fields[name] = map[string]string{"Storage": "Yes"}
	}
	text, err := json.Marshal(map[string]any{"Indexes": []any{map[string]any{"Name": d.Name, "Maps": d.Maps, "Reduce": d.Reduce, "Fields": fields}}})
	if err != nil {
		t.Fatal(err)
	}
	s.mustRequest(t, http.StatusCreated, "PUT", "/databases/"+s.name+"/admin/indexes", string(text))
}

// runQuery runs q against the database and returns its results. A negative q.Size means no limit on
// the number of results.
func (s *shopDatabase) runQuery(t rapid.TB, q *shoptest.Query) shoptest.Got {
	t.Helper()
	size := q.Size
	if size < 0 {
		size = math.MaxInt32
	}
	text, err := json.Marshal(map[string]any{
		"Query": q.Text, "QueryParameters": json.RawMessage(q.Params), "Start": q.Start, "PageSize": size, "WaitForNonStaleResults": true,
		"SkipDuplicateChecking": q.KeepDuplicates,
	})
	if err != nil {
		t.Fatal(err)
	}
	var resp struct {
		Results      []json.RawMessage
		Includes     map[string]json.RawMessage
		TotalResults int
		IsStale      bool
	}
	body := s.mustRequest(t, http.StatusOK, "POST", "/databases/"+s.name+"/queries", string(text))
	if err := json.Unmarshal([]byte(body), &resp); err != nil {
		t.Fatalf("%s: %v: %s", text, err, body)
	}
	if resp.IsStale {
		t.Fatalf("%s: IsStale = true, want false after waiting for non-stale results", text)
	}
	got := shoptest.Got{Rows: resp.Results, Total: resp.TotalResults}
	for id := range maps.Keys(resp.Includes) {
		got.Included = append(got.Included, strings.ToLower(id))
	}
	slices.Sort(got.Included)
	return got
}
