package bundle_test

import (
	"encoding/json"
	"errors"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/changes"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// storeFixture pairs a store with its expected contents: the counters of each document, and of each
// of its revisions, oldest first. The tests in conflicts_test.go use only its store.
type storeFixture struct {
	disk          *memfs.FS
	env           *storage.Env
	store         *bundle.Store
	now           time.Time
	withRevisions bool // revisions are enabled
	documents     map[string]map[string]int64
	revisions     map[string][]map[string]int64
}

func (m *storeFixture) open(t rapid.TB) {
	t.Helper()
	var err error
	m.env, err = storage.Open(storage.Options{
		FS: m.disk, Dir: "db", ManualFlush: true, Rand: rand.New(rand.NewPCG(1, 2)), Now: func() time.Time { return m.now },
	})
	if err != nil {
		t.Fatal(err)
	}
	m.store = bundle.New(bundle.Options{
		NodeTag: "A", DatabaseID: "0123456789012345678901", Rand: rand.New(rand.NewPCG(1, 2)),
		Now: func() time.Time { m.now = m.now.Add(time.Second); return m.now },
	})
	if m.withRevisions {
		m.store.Configure(func(cfg *docpolicy.Config) {
			cfg.Revisions = &docpolicy.RevisionConfig{Default: &docpolicy.Revisions{}}
		})
	}
}

func (m *storeFixture) update(t rapid.TB, fn func(tx *storage.WriteTx) error) {
	t.Helper()
	if err := m.env.Update(fn); err != nil {
		t.Fatal(err)
	}
}

func (m *storeFixture) view(t rapid.TB, fn func(tx *storage.ReadTx)) {
	t.Helper()
	if err := m.env.View(func(tx *storage.ReadTx) error { fn(tx); return nil }); err != nil {
		t.Fatal(err)
	}
}

// addRevision updates the model after a write of the document, which creates a revision if
// revisions are enabled.
func (m *storeFixture) addRevision(id string) {
	if m.withRevisions {
		m.revisions[id] = append(m.revisions[id], maps.Clone(m.documents[id]))
	}
}

func (m *storeFixture) put(t *rapid.T) {
	id := drawID(t)
	m.update(t, func(tx *storage.WriteTx) error {
		doc, err := jsondoc.Parse([]byte(`{"a":1}`))
		if err == nil {
			_, err = m.store.Put(tx, docstore.Put{ID: id, Data: doc, Expected: docstore.Any()})
		}
		return err
	})
	if m.documents[id] == nil {
		m.documents[id] = map[string]int64{}
	}
	m.addRevision(id)
}

func (m *storeFixture) delete(t *rapid.T) {
	id := drawID(t)
	m.update(t, func(tx *storage.WriteTx) error {
		_, _, err := m.store.Delete(tx, id, docstore.Any())
		return err
	})
	if m.documents[id] != nil {
		delete(m.documents, id)
		m.addRevision(id)
	}
}

// change applies random operations to the counters of a document. It checks their outcomes, their
// change events, and that the document is written only if the set of counter names changes.
func (m *storeFixture) change(t *rapid.T) {
	id := drawID(t)
	ops := rapid.SliceOfN(rapid.Custom(drawOp), 1, 6).Draw(t, "ops")
	var events []changes.Change
	m.store.RecordChangesTo(&events)
	defer m.store.RecordChangesTo(nil)
	var before, after docstore.Document
	var result bundle.CountersResult
	counters := m.documents[id]
	if counters == nil {
		err := m.env.Update(func(tx *storage.WriteTx) error { _, err := m.store.ChangeCounters(tx, id, ops); return err })
		if _, ok := errors.AsType[*docstore.MissingDocumentError](err); !ok {
			t.Fatalf("ChangeCounters on a missing document = %v, want *MissingDocumentError", err)
		}
		return
	}
	m.update(t, func(tx *storage.WriteTx) (err error) {
		if before, _, err = m.store.Get(tx, id); err == nil {
			result, err = m.store.ChangeCounters(tx, strings.ToUpper(id), ops)
		}
		if err == nil {
			after, _, err = m.store.Get(tx, id)
		}
		return err
	})
	old := maps.Clone(counters)
	for i, op := range ops {
		applyToModel(counters, op)
		value, ok := counters[op.Name]
		if out := result.Outcomes[i]; out.Exists != ok || ok && out.Total != value {
			t.Fatalf("%+v: got outcome %+v, want Total %v and Exists %v", op, out, value, ok)
		}
	}
	namesChanged := !slices.Equal(slices.Sorted(maps.Keys(old)), slices.Sorted(maps.Keys(counters)))
	if (before.Etag != after.Etag) != namesChanged || result.ChangeVector != after.ChangeVector {
		t.Fatalf("the document went from %v to %v and its counters from %v to %v, want it to change only if the names do", before.ChangeVector, after.ChangeVector, old, counters)
	}
	if namesChanged {
		m.addRevision(id)
	}
	wantEvents(t, events, old, counters, ops)
}

func applyToModel(counters map[string]int64, op counter.Op) {
	switch op.Kind {
	case counter.Increment:
		counters[op.Name] += op.Value
	case counter.Put:
		counters[op.Name] = op.Value
	case counter.Delete:
		delete(counters, op.Name)
	}
}

// wantEvents expects one event for each changed counter, unless the counter was created and deleted
// again.
func wantEvents(t *rapid.T, events []changes.Change, old, current map[string]int64, ops []counter.Op) {
	t.Helper()
	got, want := map[string]changes.EventType{}, map[string]changes.EventType{}
	for _, c := range events {
		if c, ok := c.(changes.Counter); ok {
			if _, duplicate := got[c.Name]; duplicate || c.Value != current[c.Name] {
				t.Fatalf("got event %+v, want a single event for this counter, with the value %d", c, current[c.Name])
			}
			got[c.Name] = c.Type
		}
	}
	for _, op := range ops {
		_, existed := old[op.Name]
		_, exists := current[op.Name]
		switch {
		case op.Kind == counter.Get:
		case existed && exists && want[op.Name] == "":
			want[op.Name] = changes.Increment
		case existed && !exists:
			want[op.Name] = changes.Delete
		case !existed && exists:
			want[op.Name] = changes.Put
		}
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Fatalf("events (-want +got):\n%s", diff)
	}
}

func drawID(t *rapid.T) string { return rapid.SampledFrom([]string{"a", "ab", "b"}).Draw(t, "id") }

func drawOp(t *rapid.T) counter.Op {
	return counter.Op{
		Kind:  rapid.SampledFrom([]counter.OpKind{counter.Get, counter.Increment, counter.Increment, counter.Put, counter.Delete}).Draw(t, "kind"),
		Name:  rapid.SampledFrom([]string{"likes", "a/b", "ö \"x\"", strings.Repeat("long", 120)}).Draw(t, "name"),
		Value: rapid.Int64Range(-9, 9).Draw(t, "value"),
	}
}

// check compares all documents and revisions with the model.
func (m *storeFixture) check(t *rapid.T) {
	m.view(t, func(tx *storage.ReadTx) {
		for err := range m.store.Check(tx) {
			t.Fatal(err)
		}
		for id, want := range m.documents {
			doc, ok, err := m.store.Get(tx, id)
			if !ok || err != nil {
				t.Fatalf("Get(%s): found = %v, %v, want true, nil", id, ok, err)
			}
			got := map[string]int64{}
			for c, err := range m.store.Counters(tx, id) {
				if err != nil {
					t.Fatal(err)
				}
				got[c.Name] = c.Total
			}
			wantCounters(t, id, got, want)
			var names []string
			if doc.Extensions.Counters != nil {
				unmarshalJSON(t, doc.Extensions.Counters, &names)
			}
			if !slices.Equal(names, slices.Sorted(maps.Keys(want))) {
				t.Fatalf("document %s lists %q, but has %v", id, names, want)
			}
		}
		for id, want := range m.revisions {
			i := len(want)
			for r, err := range m.store.Revisions().List(tx, id) {
				if err != nil || i == 0 {
					t.Fatalf("revisions of %s: got error %v or an extra revision, with %d expected revisions left", id, err, i)
				}
				i--
				got := map[string]int64{}
				if r.Extensions.Counters != nil {
					unmarshalJSON(t, r.Extensions.Counters, &got)
				}
				wantCounters(t, "revision of "+id, got, want[i])
			}
			if i != 0 {
				t.Fatalf("%d revisions of %s are missing", i, id)
			}
		}
	})
}

func wantCounters(t *rapid.T, label string, got, want map[string]int64) {
	t.Helper()
	if !maps.Equal(got, want) {
		t.Fatalf("%s has %v, want %v", label, got, want)
	}
}

func unmarshalJSON(t *rapid.T, text []byte, dst any) {
	t.Helper()
	if err := json.Unmarshal(text, dst); err != nil {
		t.Fatalf("%s: %v", text, err)
	}
}

// TestCounters_MatchModel compares documents, counters and revisions with a model, across deletes
// and restarts. The change action is listed twice, so that it is drawn more often.
func TestCounters_MatchModel(t *testing.T) {
	tiertest.MediumUnderRace(t)
	rapid.Check(t, func(t *rapid.T) {
		m := &storeFixture{
			disk: memfs.New(memfs.WithoutCrashTracking()), now: time.Unix(1e9, 0), withRevisions: rapid.Bool().Draw(t, "keeps revisions"),
			documents: map[string]map[string]int64{}, revisions: map[string][]map[string]int64{},
		}
		m.open(t)
		t.Repeat(map[string]func(*rapid.T){
			"put": m.put, "delete": m.delete, "change": m.change, "change more": m.change,
			"reopen": func(t *rapid.T) {
				if err := m.env.Close(); err != nil {
					t.Fatal(err)
				}
				m.open(t)
			},
			"": m.check,
		})
		if err := m.env.Close(); err != nil {
			t.Fatal(err)
		}
	})
}
