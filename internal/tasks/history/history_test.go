package history_test

import (
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/database/databasetest"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/revision"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/history"
)

func must(t rapid.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

var baseTime = time.Date(2024, 5, 6, 7, 0, 0, 0, time.UTC)

// docState holds the parts of a document that a revert restores.
type docState struct {
	Text        string
	Attachments map[string]string // content by name
	Counters    map[string]int64
}

// machine is a database with a model that records the state of all documents at each second.
type machine struct {
	*databasetest.DB
	t      rapid.TB
	states []map[string]docState // indexed by seconds since baseTime
}

func newMachine(t rapid.TB) *machine {
	t.Helper()
	m := &machine{DB: databasetest.Open(t, baseTime), t: t, states: []map[string]docState{{}}}
	m.Store().Configure(func(cfg *docpolicy.Config) {
		cfg.Revisions = &docpolicy.RevisionConfig{Default: &docpolicy.Revisions{}}
	})
	return m
}

// tick advances the clock by a second, and applies change to one document of the model, which need
// not exist. The document is deleted if change returns false.
func (m *machine) tick(id string, change func(docState) (docState, bool)) {
	m.SetNow(m.Now().Add(time.Second))
	all := maps.Clone(m.states[len(m.states)-1])
	if s, exists := change(all[id]); exists {
		all[id] = s
	} else {
		delete(all, id)
	}
	m.states = append(m.states, all)
}

func (m *machine) put(id, text string) {
	m.t.Helper()
	m.tick(id, func(s docState) (docState, bool) { s.Text = text; return s, true })
	m.MustPut(id, text)
}

// copyWithKey returns a copy of the map with key set to value. A zero value deletes the key.
func copyWithKey[V comparable](all map[string]V, key string, value V) map[string]V {
	all = maps.Clone(all)
	var none V
	if value == none {
		delete(all, key)
	} else if all == nil {
		all = map[string]V{key: value}
	} else {
		all[key] = value
	}
	if len(all) == 0 {
		return nil
	}
	return all
}

// wantState checks the database's consistency, and compares its documents with a state of the
// model.
func (m *machine) wantState(want map[string]docState) {
	m.t.Helper()
	got := map[string]docState{}
	m.MustView(func(tx *storage.ReadTx) error {
		store := m.Store()
		for d, err := range store.Newest(tx) {
			must(m.t, err)
			s := docState{Text: string(d.Data.Text())}
			for _, name := range []string{"a.txt", "b.txt"} {
				a, ok, err := store.Attachment(tx, d.ID, name)
				must(m.t, err)
				if ok {
					s.Attachments = copyWithKey(s.Attachments, name, attachmentContent(a))
				}
			}
			for c, err := range store.Counters(tx, d.ID) {
				must(m.t, err)
				s.Counters = copyWithKey(s.Counters, c.Name, c.Total)
			}
			got[d.ID] = s
		}
		return nil
	})
	if diff := cmp.Diff(want, got); diff != "" {
		m.t.Fatalf("at %s (-want +got):\n%s", m.Now(), diff)
	}
}

var attachmentContents = []string{"one", "two", "three"}

// attachmentContent returns the entry of attachmentContents that has the attachment's hash.
func attachmentContent(a bundle.Attachment) string {
	for _, c := range attachmentContents {
		if a.Hash == sha256.Sum256([]byte(c)) {
			return c
		}
	}
	return "unknown"
}

// After any sequence of operations, including other reverts, a revert restores the state that the
// model recorded for that time. An existing document cannot change its collection, so "put" reads
// the collection from the end of the document's text. "attach" with empty content deletes the
// attachment.
func TestRevertTo_MatchesModel(t *testing.T) {
	tiertest.MediumUnderRace(t)
	rapid.Check(t, func(t *rapid.T) {
		m := newMachine(t)
		defer m.MustClose()
		drawID := func(t *rapid.T) string {
			return rapid.SampledFrom([]string{"users/1", "users/2", "Users/30"}).Draw(t, "id")
		}
		latest := func() map[string]docState { return m.states[len(m.states)-1] }
		t.Repeat(map[string]func(*rapid.T){
			"put": func(t *rapid.T) {
				id := drawID(t)
				collection := rapid.SampledFrom([]string{"Users", "People"}).Draw(t, "collection")
				if old, ok := latest()[id]; ok {
					collection = map[bool]string{true: "Users", false: "People"}[old.Text[len(old.Text)-9:] == `"Users"}}`]
				}
				m.put(id, fmt.Sprintf(`{"n":%d,"@metadata":{"@collection":%q}}`, rapid.IntRange(0, 3).Draw(t, "n"), collection))
			},
			"delete": func(t *rapid.T) {
				id := drawID(t)
				m.tick(id, func(docState) (docState, bool) { return docState{}, false })
				m.MustDo(&database.Delete{ID: id})
			},
			"attach": func(t *rapid.T) {
				id, name := drawID(t), rapid.SampledFrom([]string{"a.txt", "b.txt"}).Draw(t, "name")
				text := rapid.SampledFrom(append([]string{""}, attachmentContents...)).Draw(t, "content")
				if _, ok := latest()[id]; !ok {
					return
				}
				m.tick(id, func(s docState) (docState, bool) {
					s.Attachments = copyWithKey(s.Attachments, name, text)
					return s, true
				})
				if text == "" {
					m.MustDo(&database.DeleteAttachment{DocumentID: id, Name: name})
					return
				}
				m.MustDo(&database.PutAttachment{In: bundle.PutAttachment{DocumentID: id, Name: name, Content: bundle.Content{
					Rest: []byte(text), Hash: sha256.Sum256([]byte(text)), Length: int64(len(text)),
				}}})
			},
			// Only create and delete counters, because changing a counter's value does not create a
			// revision.
			"count": func(t *rapid.T) {
				id, name := drawID(t), rapid.SampledFrom([]string{"likes", "views"}).Draw(t, "name")
				s, ok := latest()[id]
				if !ok {
					return
				}
				op := counter.Op{Kind: counter.Delete, Name: name}
				if s.Counters[name] == 0 {
					op.Kind, op.Value = counter.Put, rapid.Int64Range(1, 3).Draw(t, "value")
				}
				m.tick(id, func(s docState) (docState, bool) {
					s.Counters = copyWithKey(s.Counters, name, op.Value)
					return s, true
				})
				m.MustDo(&database.ChangeCounters{ID: id, Ops: []counter.Op{op}})
			},
			"revert": func(t *rapid.T) {
				second := rapid.IntRange(0, len(m.states)-1).Draw(t, "second")
				options := history.RevertOptions{To: baseTime.Add(time.Duration(second) * time.Second), Window: time.Hour}
				m.SetNow(m.Now().Add(time.Second))
				m.states = append(m.states, m.states[second])
				_, err := history.RevertTo(context.Background(), m.DB.DB, options, func(history.RevertProgress) {})
				must(t, err)
				m.wantState(latest())
				again, err := history.RevertTo(context.Background(), m.DB.DB, options, func(history.RevertProgress) {})
				if err != nil || again.Changed != 0 {
					t.Fatalf("a second RevertTo changed %d documents (error %v), want 0", again.Changed, err)
				}
			},
			"": func(*rapid.T) { m.wantState(latest()) },
		})
	})
}

// If the target revision was purged, RevertTo uses the oldest one left. It reverts only the
// selected collections.
func TestRevertTo_UsesOldestRemainingRevision(t *testing.T) {
	m := newMachine(t)
	defer m.MustClose()
	two := int64(2)
	m.Store().Configure(func(cfg *docpolicy.Config) {
		cfg.Revisions = &docpolicy.RevisionConfig{Default: &docpolicy.Revisions{Keep: &two}}
	})
	text := func(n int, collection string) string {
		return fmt.Sprintf(`{"n":%d,"@metadata":{"@collection":%q}}`, n, collection)
	}
	for n := range 5 {
		m.put("users/1", text(n, "Users"))
		m.put("orders/1", text(n, "Orders"))
	}
	_, err := history.RevertTo(context.Background(), m.DB.DB, history.RevertOptions{To: baseTime.Add(3 * time.Second), Collections: []string{"users"}}, func(history.RevertProgress) {})
	must(t, err)
	m.wantState(map[string]docState{"users/1": {Text: text(3, "Users")}, "orders/1": {Text: text(4, "Orders")}})
}

// Revisions with old times can be stored after newer ones: a write saves the version that it
// replaces, and an import adds any. They must neither end the scan nor hide a document's later
// changes.
func TestRevertTo_ScansPastOldRevisionsThatWereStoredLate(t *testing.T) {
	m := newMachine(t)
	defer m.MustClose()
	const before, after = `{"n":1}`, `{"n":2}`
	m.Store().Configure(func(cfg *docpolicy.Config) { cfg.Revisions = nil })
	m.put("saved late", before)
	m.Store().Configure(func(cfg *docpolicy.Config) {
		cfg.Revisions = &docpolicy.RevisionConfig{Default: &docpolicy.Revisions{}}
	})
	m.SetNow(baseTime.Add(time.Hour))
	m.put("imported", before)
	m.put("other", before)
	to := m.Now()
	for _, id := range []string{"other", "imported", "saved late"} {
		m.put(id, after)
	}
	doc, err := jsondoc.Parse([]byte(before))
	must(t, err)
	imported := docstore.RestoredRevision{ID: "imported", ChangeVector: "Z:1-AAAAAAAAAAAAAAAAAAAAAA", At: baseTime, Data: doc}
	must(t, m.Do(t.Context(), &database.RestoreRevision{In: imported}))

	_, err = history.RevertTo(t.Context(), m.DB.DB, history.RevertOptions{To: to, Window: time.Minute}, func(history.RevertProgress) {})
	must(t, err)
	m.wantState(map[string]docState{"saved late": {Text: before}, "imported": {Text: before}, "other": {Text: before}})
}

// putMany advances the clock by a second, and writes the value n to many documents in one
// transaction.
func (m *machine) putMany(documents, n int) {
	m.t.Helper()
	var b database.Batch
	for i := range documents {
		data, err := jsondoc.Parse(fmt.Appendf(nil, `{"n":%d}`, n))
		must(m.t, err)
		b.Commands = append(b.Commands, &database.Put{In: docstore.Put{ID: fmt.Sprint("users/", i), Data: data}})
	}
	m.SetNow(m.Now().Add(time.Second))
	m.MustDo(&b)
}

// The revert spans several transactions and several snapshots.
func TestRevertTo_SpansSeveralTransactions(t *testing.T) {
	m := newMachine(t)
	defer m.MustClose()
	const documents = 3000
	m.putMany(documents, 1)
	m.putMany(documents, 2)
	m.putMany(documents, 3)
	progress, err := history.RevertTo(context.Background(), m.DB.DB, history.RevertOptions{To: baseTime.Add(time.Second), Window: time.Hour}, func(history.RevertProgress) {})
	if want := (history.RevertProgress{Revisions: 3 * documents, Documents: documents, Changed: documents}); progress != want || err != nil {
		t.Errorf("got %+v, %v, want %+v", progress, err, want)
	}
}

// A document that is written during a revert ends up either reverted or as written, and the
// concurrent write is kept as a revision.
func TestRevertTo_KeepsConcurrentWritesAsRevisions(t *testing.T) {
	m := newMachine(t)
	defer m.MustClose()
	const documents = 200 // enough for four transactions
	m.putMany(documents, 1)
	m.putMany(documents, 2)
	wrote := false
	_, err := history.RevertTo(context.Background(), m.DB.DB, history.RevertOptions{To: baseTime.Add(time.Second), Window: time.Hour}, func(history.RevertProgress) {
		if !wrote { // between the first and the second transaction
			wrote = true
			m.putMany(documents, 3)
		}
	})
	must(t, err)
	found := map[string]int{}
	m.MustView(func(tx *storage.ReadTx) error {
		for d, err := range m.Store().Newest(tx) {
			must(t, err)
			found[string(d.Data.Text())]++
		}
		return nil
	})
	if found[`{"n":1}`]+found[`{"n":3}`] != documents || found[`{"n":3}`] == 0 {
		t.Errorf("document bodies = %v, want each of %d documents either reverted or as concurrently written", found, documents)
	}
	for i := range documents {
		if n := m.revisionCount(fmt.Sprint("users/", i)); n != 4 {
			t.Errorf("users/%d has %d revisions, want 4: three writes and a revert", i, n)
		}
	}
}

func (m *machine) revisionCount(id string) (n int64) {
	m.MustView(func(tx *storage.ReadTx) (err error) {
		n, err = m.Store().Revisions().Count(tx, id)
		return err
	})
	return n
}

// Enforce removes the revisions that the configuration does not keep, even if the policy is
// disabled. In collections without a configuration, it keeps only explicitly created revisions.
//
// users/1 starts with 1,500 revisions, of which its policy keeps 2. orders/1 has no policy, and
// starts with 5 ordinary revisions and 1 explicitly created one. Each call of checkEnforce gives
// the number of revisions to be removed, and then the numbers that remain of users/1 and of
// orders/1. The first call names no existing collection.
func TestEnforce_RemovesRevisionsOutsideConfiguration(t *testing.T) {
	m := newMachine(t)
	defer m.MustClose()
	for n := range 1500 {
		m.put("users/1", fmt.Sprintf(`{"n":%d,"@metadata":{"@collection":"Users"}}`, n))
	}
	for n := range 5 {
		m.put("orders/1", fmt.Sprintf(`{"n":%d,"@metadata":{"@collection":"Orders"}}`, n))
	}
	m.Store().Configure(func(cfg *docpolicy.Config) { cfg.Revisions = nil })
	m.put("orders/1", `{"@metadata":{"@collection":"Orders"}}`)
	m.MustDo(&database.SaveRevision{ID: "orders/1"})
	two := int64(2)
	m.Store().Configure(func(cfg *docpolicy.Config) {
		cfg.Revisions = &docpolicy.RevisionConfig{Collections: map[string]docpolicy.Revisions{"users": {Keep: &two, Disabled: true}}}
	})
	checkEnforce := func(e revision.EnforceOptions, wantRemoved, wantUserRevisions, wantOrderRevisions int64) {
		t.Helper()
		progress, err := history.Enforce(context.Background(), m.DB.DB, history.EnforceOptions{EnforceOptions: e}, func(history.RemoveProgress) {})
		if err != nil || progress.Revisions != wantRemoved || m.revisionCount("users/1") != wantUserRevisions || m.revisionCount("orders/1") != wantOrderRevisions {
			t.Errorf("Enforce() = %+v, %v, leaving %d user and %d order revisions; want the counts passed to checkEnforce", progress, err, m.revisionCount("users/1"), m.revisionCount("orders/1"))
		}
	}
	checkEnforce(revision.EnforceOptions{Collections: []string{"nobody", "user"}}, 0, 1500, 6)
	checkEnforce(revision.EnforceOptions{Collections: []string{"uSErs"}}, 1498, 2, 6)
	checkEnforce(revision.EnforceOptions{}, 5, 2, 1)
	checkEnforce(revision.EnforceOptions{IncludeForced: true}, 1, 2, 0)
}

// Delete removes the revisions in a time range, using several transactions.
func TestDelete_RemovesRevisionsInTimeRange(t *testing.T) {
	m := newMachine(t)
	defer m.MustClose()
	for n := range 2000 {
		m.put("users/1", fmt.Sprintf(`{"n":%d}`, n))
	}
	n, err := history.Delete(context.Background(), m.DB.DB, []string{"users/404", "Users/1"}, revision.Filter{
		From: baseTime.Add(100 * time.Second), To: baseTime.Add(1899 * time.Second),
	})
	if n != 1800 || err != nil || m.revisionCount("users/1") != 200 {
		t.Errorf("Delete() = %d, %v, leaving %d revisions; want 1800 removed and 200 left", n, err, m.revisionCount("users/1"))
	}
}

func TestEnforce_LimitsItsRate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMachine(t)
		defer m.MustClose()
		for n := range 6 {
			m.put(fmt.Sprint("users/", n), `{"@metadata":{"@collection":"Users"}}`)
		}
		start := time.Now()
		progress, err := history.Enforce(t.Context(), m.DB.DB, history.EnforceOptions{DocumentsPerSecond: 2}, func(history.RemoveProgress) {})
		if took := time.Since(start).Round(time.Second); err != nil || progress.Documents != 6 || took != 2*time.Second {
			t.Errorf("got %+v and %v after %v, want 6 documents in three batches, a second apart", progress, err, took)
		}
	})
}
