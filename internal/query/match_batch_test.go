package query_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query"
	"github.com/rookerydb/rookery/internal/storage"
)

// stallingValues blocks for five seconds in each of its first reads.
type stallingValues struct {
	compareExchangeValues
	stalls int
}

func (v *stallingValues) CompareExchange(key string) (jsondoc.Doc, bool, error) {
	if v.stalls > 0 {
		v.stalls--
		<-time.After(5 * time.Second)
	}
	return v.compareExchangeValues.CompareExchange(key)
}

func TestMatchBatch_SendsDocumentAfterTimeout(t *testing.T) {
	d := newSubscriptionDatabase(t)
	m := d.newMatcher(t, `declare function f(u) { cmpxchg("a"); cmpxchg("b"); return { Name: u.Name } } from Users as u select f(u)`)
	db := d.queryDatabase()
	db.CompareExchange = &stallingValues{stalls: 2}
	db.ScriptLimits.Time = time.Second
	d.view(t, func(tx *storage.ReadTx) error {
		doc, _, err := d.store.Get(tx, "users/1")
		if err != nil {
			return err
		}
		synctest.Test(t, func(t *testing.T) {
			item, match, err := m.Begin(t.Context(), tx, db).Append(nil, &doc)
			if err != nil || match != (query.Match{OK: true}) {
				t.Fatalf("got %+v and the error %v, want a match without an exception", match, err)
			}
			if got, want := withoutMetadata(t, string(item)), `{"Name":"Ann"}`; got != want {
				t.Errorf("got %s, want %s", got, want)
			}
		})
		return nil
	})
}
