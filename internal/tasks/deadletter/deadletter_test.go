package deadletter_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"
	"unicode/utf8"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/database/databasetest"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/deadletter"
)

var noon = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

// openList returns a new database, and the list of the task with the ID 7. Tests use task 70 as
// another task whose ID starts with the same digit.
func openList(t *testing.T) (*databasetest.DB, deadletter.List) {
	t.Helper()
	db := databasetest.Open(t, noon)
	t.Cleanup(db.MustClose)
	return db, deadletter.List{DB: db.DB, Task: 7}
}

func deadEntry(id string) deadletter.Entry {
	return deadletter.Entry{ID: id, ChangeVector: "A:1-x", Tries: 3, Error: "boom", FailedAt: noon, Dead: true}
}

func retryingEntry(id string) deadletter.Entry {
	return deadletter.Entry{ID: id, ChangeVector: "A:1-x", Tries: 1, Error: "boom", FailedAt: noon, NextTry: noon.Add(time.Hour)}
}

func recordEntries(db *databasetest.DB, task uint64, entries ...deadletter.Entry) {
	db.MustDo(&deadletter.Record{Task: task, Put: entries})
}

// wantPage checks all entries, formatted as ID:state:tries, most recently written first.
func wantPage(t *testing.T, db *databasetest.DB, l deadletter.List, want string) {
	t.Helper()
	db.MustView(func(tx *storage.ReadTx) error {
		page, total, err := l.Page(tx, deadletter.AnyState, 0, 100)
		var got []string
		for _, e := range page {
			got = append(got, fmt.Sprintf("%s:%s:%d", e.ID, e.State(), e.Tries))
		}
		if text := strings.Join(got, " "); text != want || total != len(page) {
			t.Errorf("Page() = %q with total %d, want %q", text, total, want)
		}
		return err
	})
}

func lastEtag(db *databasetest.DB) (etag int64) {
	db.MustView(func(tx *storage.ReadTx) (err error) {
		etag, err = db.Store().LastEtag(tx)
		return err
	})
	return etag
}

func TestRecord_StoresLongestIDAndTruncatesLongError(t *testing.T) {
	db, l := openList(t)
	want := retryingEntry(strings.Repeat("Ü", docstore.IDBytesMax/2-1) + `"/`)
	want.OrderingKey, want.Etag = `"customers/1"`, 1
	recordEntries(db, 7, want)
	recordEntries(db, 7, want) // an unchanged entry is not written again, so its Etag stays 1
	long := deadEntry("long")
	long.Error = "x" + strings.Repeat("é", 5000)
	recordEntries(db, 7, long)
	db.MustView(func(tx *storage.ReadTx) error {
		got, _, err := l.Get(tx, deadletter.Key{ID: strings.ToLower(want.ID)})
		if diff := cmp.Diff(got, want); diff != "" {
			t.Error(diff)
		}
		if got, _, _ = l.Get(tx, long.Key()); len(got.Error) > deadletter.ErrorBytesMax || !utf8.ValidString(got.Error) || !strings.HasSuffix(got.Error, "é…") {
			t.Errorf("stored error has %d bytes: %q; want valid UTF-8, truncated to ErrorBytesMax", len(got.Error), got.Error)
		}
		return err
	})
	db.MustDo(&deadletter.Record{Task: 7, Remove: []deadletter.Key{want.Key(), {ID: "none"}}})
	wantPage(t, db, l, "long:Dead:3")
}

// The document "r" has two entries, one for each of two revisions. checkResult takes the results of
// Retry or Discard, and returns a function that takes the expected number of changed entries and
// the expected counts afterwards.
func TestList_RetriesAndDiscards(t *testing.T) {
	db, l := openList(t)
	first, second := deadEntry("r"), deadEntry("r")
	first.Revision, second.Revision, second.ChangeVector = true, true, "A:2-x"
	recordEntries(db, 7, deadEntry("a"), retryingEntry("b"), deadEntry("c"), retryingEntry("d"), first, second)
	recordEntries(db, 70, deadEntry("a"))
	var counter deadletter.Counter
	checkResult := func(n int, err error) func(int, deadletter.Counts) {
		return func(want int, wantCounts deadletter.Counts) {
			t.Helper()
			counts, countErr := counter.Count(l)
			if n != want || counts != wantCounts || err != nil || countErr != nil {
				t.Errorf("changed %d, left %v (%v, %v), want %d and %v", n, counts, err, countErr, want, wantCounts)
			}
		}
	}
	checkResult(l.Discard(t.Context(), deadletter.Selection{}))(0, deadletter.Counts{Retrying: 2, Dead: 4})
	checkResult(l.Discard(t.Context(), deadletter.Selection{IDs: []string{"R", "r", "d", "none"}}))(3, deadletter.Counts{Retrying: 1, Dead: 2})
	checkResult(l.Retry(t.Context(), deadletter.Selection{IDs: []string{"a"}}, noon))(1, deadletter.Counts{Retrying: 2, Dead: 1})
	wantPage(t, db, l, "a:Retrying:0 c:Dead:3 b:Retrying:1")
	checkResult(l.Discard(t.Context(), deadletter.Selection{All: true}))(1, deadletter.Counts{Retrying: 2})
	wantPage(t, db, deadletter.List{DB: db.DB, Task: 70}, "a:Dead:3")
}

// One transaction changes at most 512 entries (writesMax). Sweep must remove the 600 entries of
// task 7 and the single entry of task 8, but not the two user documents whose IDs only resemble
// entry IDs.
func TestList_HandlesMoreEntriesThanFitInOneTransaction(t *testing.T) {
	db, l := openList(t)
	var entries []deadletter.Entry
	for i := range 600 {
		entries = append(entries, deadEntry(fmt.Sprint("orders/", i)))
	}
	recordEntries(db, 7, entries...)
	recordEntries(db, 70, deadEntry("kept"))
	recordEntries(db, 8, deadEntry("gone"))
	db.MustPut("@failed-deliveries/7/mine", `{"@metadata":{"@collection":"Notes"}}`)
	db.MustPut("@failed-deliveries/007", `{}`)
	if n, err := l.Retry(t.Context(), deadletter.Selection{All: true}, noon); n != 600 || err != nil {
		t.Errorf("Retry() = %d, %v; want 600", n, err)
	}
	if n, err := deadletter.Sweep(t.Context(), db.DB, func(task uint64) bool { return task != 70 }); n != 601 || err != nil {
		t.Errorf("Sweep() = %d, %v; want 601", n, err)
	}
	wantPage(t, db, l, "")
	wantPage(t, db, deadletter.List{DB: db.DB, Task: 70}, "kept:Dead:3")
}

// After Await has returned, Since must yield only the retried entry.
func TestAwait_WakesForItsTaskOnly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db, l := openList(t)
		recordEntries(db, 7, deadEntry("a"), deadEntry("b"))
		after, awaitResult := lastEtag(db), make(chan error, 1)
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		go func() { awaitResult <- l.Await(ctx, after) }()
		db.MustPut("orders/1", `{}`)
		recordEntries(db, 8, deadEntry("a"))
		if synctest.Wait(); len(awaitResult) > 0 {
			t.Fatal("Await returned after writes that do not belong to its task")
		}
		if _, err := l.Retry(ctx, deadletter.Selection{IDs: []string{"b"}}, noon); err != nil {
			t.Fatal(err)
		}
		if err := <-awaitResult; err != nil {
			t.Fatal(err)
		}
		db.MustView(func(tx *storage.ReadTx) error {
			var got []string
			for e, err := range l.Since(tx, after) {
				got = append(got, fmt.Sprint(e.ID, e.NextTry.Equal(noon), err))
			}
			// Compare the entry's ID, whether it is due at noon, and the error.
			if diff := cmp.Diff(got, []string{"btrue <nil>"}); diff != "" {
				t.Error(diff)
			}
			return nil
		})
	})
}

// replicatedWrite is a command that applies a version written by another replica.
type replicatedWrite docstore.IncomingVersion

func (a *replicatedWrite) Run(tx *storage.WriteTx, store *bundle.Store) error {
	_, err := store.Documents().Apply(tx, docstore.IncomingVersion(*a), nil)
	return err
}

func (a *replicatedWrite) SizeBytes() int { return len(a.Data) }

func (a *replicatedWrite) Traits() database.Traits { return database.Ordinary }

// onlyDocument returns the only document of the database.
func onlyDocument(db *databasetest.DB) (id, text string) {
	db.MustView(func(tx *storage.ReadTx) error {
		for d, err := range db.Store().ByID(tx, "") {
			if err != nil {
				return err
			}
			id, text = d.ID, string(d.Data.Root().Raw())
		}
		return nil
	})
	return id, text
}

// The database is configured to keep all conflicts and revisions. Two other replicas then write the
// entry concurrently: B changes it, and C deletes it (its write has no Data). The later write must
// win each time.
func TestEntries_HaveNoConflictsAndNoRevisions(t *testing.T) {
	db, l := openList(t)
	db.Store().Documents().Configure(func(cfg *docpolicy.Config) {
		cfg.KeptConflicts = &docpolicy.KeptConflicts{All: true}
		cfg.Revisions = &docpolicy.RevisionConfig{Default: &docpolicy.Revisions{}}
	})
	recordEntries(db, 7, deadEntry("a"))
	id, text := onlyDocument(db)
	data, err := jsondoc.Parse([]byte(strings.Replace(text, `"Tries":3`, `"Tries":4`, 1)))
	if err != nil {
		t.Fatal(err)
	}
	db.MustDo(&replicatedWrite{ID: id, ChangeVector: "B:1-BBBBBBBBBBBBBBBBBBBBBB", At: noon.Add(time.Second), Data: data})
	wantPage(t, db, l, "a:Dead:4")
	db.MustDo(&replicatedWrite{ID: id, ChangeVector: "C:1-CCCCCCCCCCCCCCCCCCCCCC", At: noon.Add(time.Minute), Collection: deadletter.Collection})
	wantPage(t, db, l, "")
	db.MustView(func(tx *storage.ReadTx) error {
		stats, err := db.Store().Documents().Stats(tx)
		if stats.Revisions != 0 || stats.Conflicts != 0 {
			t.Errorf("got %d revisions and %d conflicts, want none", stats.Revisions, stats.Conflicts)
		}
		return err
	})
}

// A stray document has the ID of an entry, but is in another collection or lacks an entry's
// properties.
func TestRecord_ReplacesAStrayDocument(t *testing.T) {
	db, l := openList(t)
	recordEntries(db, 7, deadEntry("a"))
	id, _ := onlyDocument(db)
	for _, text := range []string{
		`{"Id":"a","State":"Dead"}`, `{"Id":7,"State":[],"@metadata":{"@collection":"@failed-deliveries"}}`,
		`{"@metadata":{"@collection":"@failed-deliveries"}}`,
	} {
		db.MustDo(&database.Delete{ID: id})
		db.MustPut(id, text)
		wantPage(t, db, l, "")
		recordEntries(db, 7, deadEntry("a"))
		wantPage(t, db, l, "a:Dead:3")
	}
}

// BenchmarkList measures counting and reading the first page with 100,000 entries.
func BenchmarkList(b *testing.B) {
	db := databasetest.Open(b, noon)
	defer db.MustClose()
	for i := range 100 {
		entries := make([]deadletter.Entry, 1000)
		for k := range entries {
			entries[k] = deadEntry(fmt.Sprint("orders/", i*1000+k))
		}
		recordEntries(db, 7, entries...)
	}
	l := deadletter.List{DB: db.DB, Task: 7}
	for name, read := range map[string]func(*storage.ReadTx) error{
		"count": func(tx *storage.ReadTx) error { _, err := l.Count(tx); return err },
		"page":  func(tx *storage.ReadTx) error { _, _, err := l.Page(tx, deadletter.Dead, 0, 100); return err },
	} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				if err := db.View(read); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

// FuzzEntry checks that any document stored in place of an entry can be listed, retried and
// discarded.
func FuzzEntry(f *testing.F) {
	f.Add(`"Id":"a","State":"Dead","Tries":-1,"FailedAt":7`)
	f.Add(`"Id":"A","State":"Retrying","Tries":1e99,"NextTry":"0000-01-01T00:00:00+14:00","Error":{},"Revision":1`)
	f.Fuzz(func(t *testing.T, properties string) {
		data, err := jsondoc.Parse([]byte(`{"@metadata":{"@collection":"@failed-deliveries"},` + properties + `}`))
		if err != nil {
			return
		}
		db, l := openList(t)
		recordEntries(db, 7, deadEntry("a"))
		id, _ := onlyDocument(db)
		if db.Do(t.Context(), &database.Put{In: docstore.Put{ID: id, Data: data}}) != nil {
			return
		}
		selection := deadletter.Selection{IDs: []string{"a"}}
		retried, err := l.Retry(t.Context(), selection, noon)
		discarded, discardErr := l.Discard(t.Context(), selection)
		if retried != discarded || err != nil || discardErr != nil {
			t.Errorf("Retry() = %d, %v; Discard() = %d, %v; want equal counts and no errors", retried, err, discarded, discardErr)
		}
	})
}

func TestList_SeparatesEntriesByScript(t *testing.T) {
	db, all := openList(t)
	scriptEntry := func(script, id string) deadletter.Entry {
		e := deadEntry(id)
		e.Script, e.Step, e.Line, e.Input, e.Origin = script, "Transform", 3, `{"N":1}`, "orders"
		return e
	}
	recordEntries(db, 7, scriptEntry("one", "a"), scriptEntry("two", "a"), scriptEntry("two", "b"), scriptEntry("three", "a"))
	scriptTwo := deadletter.List{DB: db.DB, Task: 7, Script: "TWO"}
	wantPage(t, db, scriptTwo, "b:Dead:3 a:Dead:3")
	db.MustView(func(tx *storage.ReadTx) error {
		got, _, err := scriptTwo.Get(tx, deadletter.Key{ID: "b", Script: "two"})
		if got.Etag = 0; got != scriptEntry("two", "b") {
			t.Errorf("Get() = %+v, want the recorded entry", got)
		}
		return err
	})
	selection := deadletter.Selection{IDs: []string{"A"}}
	if n, err := scriptTwo.Retry(t.Context(), selection, noon); n != 1 || err != nil {
		t.Errorf("Retry() = %d, %v; want 1", n, err)
	}
	if n, err := all.Discard(t.Context(), selection); n != 3 || err != nil {
		t.Errorf("Discard() = %d, %v; want 3", n, err)
	}
	wantPage(t, db, all, "b:Dead:3")
}
