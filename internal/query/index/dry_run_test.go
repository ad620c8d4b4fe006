package index_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
)

func parseDefinition(t testing.TB, text string) *index.Definition {
	t.Helper()
	d, err := index.ParseDefinition([]byte(text))
	must(t, err)
	return d
}

// dryRunLines returns the outcome of a dry run as lines of text, in this order:
//
//   - the number of mapped documents and the EndReason, as in "2 Done";
//   - the document ID and the JSON of each entry;
//   - the JSON of each reduce result;
//   - the document ID, the action and the message of each failure.
func (db *testDatabase) dryRunLines(d *index.Definition, sample index.Sample) (lines []string) {
	db.t.Helper()
	must(db.t, db.indexes.DryRun(db.t.Context(), d, sample, func(run *index.DryRun) error {
		lines = append(lines, fmt.Sprintf("%d %s", run.Documents, run.EndReason))
		for _, m := range run.MapResults {
			for _, row := range m.Entries {
				lines = append(lines, m.ID+" "+string(row))
			}
		}
		for _, row := range run.ReduceResults {
			lines = append(lines, string(row))
		}
		for _, f := range run.Failures {
			lines = append(lines, f.Document+" "+f.Action+" "+f.Error)
		}
		return nil
	}))
	return lines
}

// A dry run returns the entries, reduce results and failures of the sample. It creates no index,
// and writes nothing to the output collection Made.
func TestDryRun_ReturnsEntriesAndResults(t *testing.T) {
	db := openDatabase(t)
	db.put("Orders", map[string]string{"o/1": `{"Company":"c/1","N":1}`})
	db.put("Orders", map[string]string{"o/2": `{"Company":"c/2","N":0}`})
	db.put("Companies", map[string]string{"c/1": `{"City":"Ulm"}`})
	d := parseDefinition(t, `{"Name":"A","OutputReduceToCollection":"Made","Maps":["from o in docs.Orders select new { LoadDocument(o.Company, \"Companies\").City, Total = 6 / o.N }"],
		"Reduce":"from r in results group r by r.City into g select new { City = g.Key, Total = g.Sum(x => x.Total) }"}`)
	db.wantLines(db.dryRunLines(d, index.Sample{Count: 10}),
		`2 Done`, `o/1 {"City":"Ulm","Total":6}`, `{"City":"Ulm","Total":6}`, `o/2 Map line 1, column 89: division by zero`)
	db.wantLines(db.dryRunLines(d, index.Sample{Count: 1}), `1 Done`, `o/1 {"City":"Ulm","Total":6}`, `{"City":"Ulm","Total":6}`)
	db.wantLines(db.dryRunLines(d, index.Sample{IDs: []string{"c/1", "O/1", "none"}}),
		`1 Done`, `o/1 {"City":"Ulm","Total":6}`, `{"City":"Ulm","Total":6}`,
		`c/1 Map no map covers documents in Companies`, `none Map the document does not exist`)
	db.wantLines(db.collectionLines("Made"))
	if len(db.indexes.All()) > 0 {
		t.Error("the dry run created an index")
	}
}

// A dry run that takes too long returns its partial output, or an error that names the slow step.
func TestDryRun_EnforcesTimeLimit(t *testing.T) {
	db := openDatabaseOn(t, memfs.New(), func(o *index.Options) { o.DryRunTimeMax = time.Millisecond })
	defer db.close()
	for id := range 3 {
		db.put("Orders", map[string]string{fmt.Sprint("o/", id): `{"N":1}`})
	}
	err := db.indexes.DryRun(t.Context(), parseDefinition(t,
		`{"Name":"A","Maps":["map('Orders', o => { for (let i = 0; i < 1e6; i++) ; return { N: o.N } })"]}`), index.Sample{Count: 10}, func(run *index.DryRun) error {
		if run.EndReason != index.EndTimeLimit || run.Documents == 3 {
			t.Errorf("dry run mapped %d documents and ended with %s, want fewer than 3 and EndTime", run.Documents, run.EndReason)
		}
		return nil
	})
	if e, ok := errors.AsType[*index.DryRunTimeoutError](err); err != nil && !ok {
		t.Errorf("DryRun() = %v (%v), want a DryRunTimeoutError or partial output", err, e)
	}
}

// The transaction of an aborted reduce must be rolled back, or closing the dry run would block
// forever.
func TestDryRun_AbortsSlowReduce(t *testing.T) {
	db := openDatabaseOn(t, memfs.New(), func(o *index.Options) { o.DryRunTimeMax = 20 * time.Millisecond })
	defer db.close()
	orders := map[string]string{}
	for id := range 100 {
		orders[fmt.Sprint("o/", id)] = fmt.Sprintf(`{"N":%d}`, id)
	}
	db.put("Orders", orders)
	slow := parseDefinition(t, `{"Name":"A","Maps":["map('Orders', o => ({ N: o.N, C: 1 }))"],
		"Reduce":"groupBy(x => x.N).aggregate(g => { for (let i = 0; i < 1e6; i++) ; return { N: g.key, C: g.values.length } })"}`)
	err := db.indexes.DryRun(t.Context(), slow, index.Sample{Count: 100}, func(run *index.DryRun) error {
		if run.EndReason != index.EndTimeLimit { // on a busy machine, the maps may already hit the limit
			t.Errorf("dry run succeeded with %d mapped documents, want it to hit the time limit", run.Documents)
		}
		return nil
	})
	if e, ok := errors.AsType[*index.DryRunTimeoutError](err); err != nil && (!ok || e.Step != index.StepReduce) {
		t.Errorf("got %v, want a DryRunTimeoutError for the reduce", err)
	}
}

func TestDryRun_CanBeSearched(t *testing.T) {
	db := openDatabase(t)
	db.put("Orders", map[string]string{"o/1": `{"N":1}`, "o/2": `{"N":2}`})
	must(t, db.indexes.DryRun(t.Context(), parseDefinition(t, `{"Name":"A","Maps":["map('Orders', o => ({ Twice: o.N * 2 }))"]}`), index.Sample{Count: 10}, func(run *index.DryRun) error {
		found, err := run.Reader.Search(context.Background(), inverted.Request{Query: inverted.Equal{Field: "Twice", Value: parseValue(t, "4")}})
		must(t, err)
		for hit, err := range found.Hits() {
			must(t, err)
			if hit.ID != "o/2" {
				t.Errorf("search found %s, want o/2", hit.ID)
			}
		}
		if found.Total != 1 {
			t.Errorf("search found %d hits, want 1", found.Total)
		}
		return nil
	}))
}

// The entry of o/1 takes 3 MiB, which exceeds dryRunBytesMax, so o/2 is not mapped.
func TestDryRun_EnforcesSizeLimit(t *testing.T) {
	db := openDatabase(t)
	db.put("Orders", map[string]string{"o/1": fmt.Sprintf(`{"Text":%q}`, strings.Repeat("x", 3<<20)), "o/2": `{"Text":"y"}`})
	lines := db.dryRunLines(parseDefinition(t, `{"Name":"A","Maps":["from o in docs.Orders select new { o.Text }"],"Fields":{"Text":{"Indexing":"No"}}}`),
		index.Sample{IDs: []string{"o/1", "o/2"}})
	// "1 Bytes" means that one document was mapped and the run ended with EndMemoryLimit.
	if lines[0] != "1 Bytes" || len(lines) != 2 {
		t.Errorf("got %d lines starting with %s, want 2 lines starting with 1 Bytes", len(lines), lines[0])
	}
}
