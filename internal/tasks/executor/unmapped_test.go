package executor_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query"
	"github.com/rookerydb/rookery/internal/tasks/executor"
)

// resultText returns the total, the rows and the included documents of a query.
func (n *node) resultText(text string) (string, error) {
	request := executor.NewRequest(text, nil)
	request.Freshness = executor.Freshness{Wait: true, Timeout: time.Minute}
	q, err := n.Query(n.t.Context(), n.source(), request)
	if err != nil {
		return "", err
	}
	var out []byte
	err = q.Run(n.t.Context(), func(result *query.Result) error {
		for row, err := range result.Rows() {
			if err == nil {
				out, err = result.AppendRow(out, &row)
			}
			if err != nil {
				return err
			}
		}
		for doc, err := range result.IncludedDocuments() {
			if err != nil {
				return err
			}
			out = doc.AppendJSON(out)
		}
		for _, in := range result.Included().Revisions {
			out = in.Revision.AppendJSON(out)
		}
		out = fmt.Append(out, result.Total)
		return nil
	})
	return string(out), err
}

// The collection is larger than the pages that a transaction may pin, as in a large
// encrypted database. With the build tag invariants, evicted pages are overwritten, so a reference
// into a released page changes the result.
func TestQuery_ScansMoreThanTransactionMayPin(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	n.put("companies/1", `{"Name":"Acme","@metadata":{"@collection":"Companies"}}`)
	var batch database.Batch
	for i := range 3000 {
		text := fmt.Sprintf(`{"N":%d,"Company":"companies/1","Text":"%01000d","@metadata":{"@collection":"Orders"}}`, i, i)
		batch.Commands = append(batch.Commands, &database.Put{In: docstore.Put{ID: fmt.Sprint("orders/", i), Data: n.parse(text)}})
		if i < 100 {
			batch.Commands = append(batch.Commands, &database.SaveRevision{ID: fmt.Sprint("orders/", i)})
		}
	}
	n.must(n.db.Do(t.Context(), &batch))
	queries := []string{
		"from Orders include revisions('2999-01-01T00:00:00.0000000Z') limit 1200",
		"from Orders include Company",
		"from @all_docs",
		"from Orders limit 2990, 5",
		"from Orders order by id() desc",
		"from Orders where startsWith(id(), 'orders/') filter N > 5 select sum(N), max(Text)",
		"from Orders select distinct Company",
		"from Orders as o load o.Company as c select o.N, c.Name",
		"from Orders as o where N >= 0 load o.Company as c select o.Text, c.Name",
		"from Orders as o where N >= 0 filter N > 2990 select { Name: load(o.Company).Name.toUpperCase() }",
		"from Orders where N >= 0 order by N as long desc",
	}
	want := map[string]string{}
	var err error
	for _, text := range queries {
		want[text], err = n.resultText(text)
		n.must(err)
	}

	n.must(n.db.Env().Flush())
	n.must(n.db.Close())
	n.dbOptions.Storage.NoMmap, n.dbOptions.Storage.TxPageBytesMax = true, 2<<20
	n.db, err = database.Open(n.dbOptions)
	n.must(err)
	record, _ := n.cluster.State().Database("db1")
	n.must(n.db.Indexes().ApplyDefinitions(record.Field("Indexes"), record.Field("AutoIndexes")))
	for _, text := range queries {
		if got, err := n.resultText(text); err != nil || got != want[text] {
			t.Errorf("%s: got %d bytes, %v; want the %d bytes of a mapped file", text, len(got), err, len(want[text]))
		}
	}

	update, err := n.Update(n.t.Context(), n.source(), executor.NewRequest("from Orders filter N >= 2995 update { this.Done = true }", nil))
	n.must(err)
	if total, err := update.Run(t.Context(), ignoreProgress); total != 5 || err != nil {
		t.Errorf("patched %d documents, %v; want 5", total, err)
	}
}
