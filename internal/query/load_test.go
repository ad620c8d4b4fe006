package query_test

import (
	"fmt"
	"testing"

	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/query"
	"github.com/rookerydb/rookery/internal/storage"
)

// The cache of related documents also has entries for missing documents, which have no body.
func TestRun_ReservesTheEntriesOfRelatedDocuments(t *testing.T) {
	t.Parallel()
	const count, idBytes = 500, 400
	d := newDatabase(t)
	defer d.close(t)
	for i := range count {
		d.put(t, modelDoc{id: fmt.Sprint("items/", i), collection: "Items", refs: []string{fmt.Sprintf("%0*d", idBytes, i)}})
	}
	for _, text := range []string{
		"from Items as a load a.one as b select b.one",
		"from Items as a left join Items as b on id(b) = a.one select b.one",
	} {
		p, err := planQuery(t, text, "")
		if err != nil {
			t.Fatal(err)
		}
		account := memory.NewBudget(memory.BudgetOptions{}).Open(memory.Holder{Kind: memory.Request})
		var peakBytes int64
		err = d.env.View(func(tx *storage.ReadTx) error {
			r, err := p.Run(memory.NewContext(t.Context(), account), tx, d.queryDatabase(), query.Page{Size: count})
			if err != nil {
				return err
			}
			defer r.Close()
			for row, err := range r.Rows() {
				if err == nil {
					_, err = r.AppendRow(nil, &row)
				}
				if err != nil {
					return err
				}
				peakBytes = max(peakBytes, account.HeldBytes())
			}
			return nil
		})
		if err != nil || peakBytes < count*idBytes || account.HeldBytes() != 0 {
			t.Errorf("%s: got %v, a peak of %d bytes, and %d at the end; want at least %d, and 0 at the end",
				text, err, peakBytes, account.HeldBytes(), count*idBytes)
		}
	}
}
