package docstore_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// A store that an earlier release wrote has documents whose expiration dates are missing from the
// tree that Store.Due reads. TrackDates adds them in batches, and gives the documents no new etags.
//
// Every second document expires, each a day earlier than the one before, so Due must yield them in
// the reverse order of their IDs.
func TestTrackDates_SchedulesLegacyDocuments(t *testing.T) {
	f := newFixture(t)
	defer f.checkAndClose()
	var want []string
	f.MustUpdate(t, func(tx *storage.WriteTx) error {
		for i := range 10 {
			key := []string{"@expires", "@other"}[i%2]
			text := fmt.Sprintf(`{"@metadata":{%q:"2030-01-0%dT00:00:00Z"}}`, key, 9-i/2)
			if _, err := f.store.Put(tx, docstore.Put{ID: fmt.Sprint("Users/", i), Data: mustParse(t, text)}); err != nil {
				return err
			}
			if i%2 == 0 {
				want = append([]string{fmt.Sprint("users/", i)}, want...)
			}
		}
		return f.store.UntrackDates(tx)
	})
	dueIDs := func(tx storage.Tx) (ids []string) {
		for id, err := range f.store.Due(tx, docstore.Expiration, f.now.AddDate(1, 0, 0)) {
			if err != nil {
				t.Fatal(err)
			}
			ids = append(ids, id)
		}
		return ids
	}
	f.MustView(t, func(tx storage.Tx) {
		if tracksAll, err := f.store.TracksAllDates(tx, docstore.Expiration); tracksAll || err != nil || dueIDs(tx) != nil {
			t.Fatalf("before TrackDates: Due = %v, TracksAllDates = %v, %v, want none and false", dueIDs(tx), tracksAll, err)
		}
	})
	var last, batches int64
	for done := false; !done; batches++ {
		f.MustUpdate(t, func(tx *storage.WriteTx) (err error) {
			last, done, err = f.store.TrackDates(tx, docstore.Expiration, last, 3)
			return err
		})
	}
	f.MustView(t, func(tx storage.Tx) {
		stats, err := f.store.Stats(tx)
		if tracksAll, _ := f.store.TracksAllDates(tx, docstore.Expiration); !tracksAll || !slices.Equal(dueIDs(tx), want) || batches != 4 || stats.LastEtag != 10 || err != nil {
			t.Errorf("Due = %v, TracksAllDates = %v after %d batches, last etag %d, %v; want %v, true, 4 batches, etag 10", dueIDs(tx), tracksAll, batches, stats.LastEtag, err, want)
		}
	})
}
