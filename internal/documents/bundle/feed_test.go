package bundle_test

import (
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/storage"
)

// feedReader reads the change feed in batches while writes of all kinds go to the store, and tracks
// what it has read.
type feedReader struct {
	env   *storage.Env
	store *bundle.Store
	// the last etag of the simulated replica B, from which addConflict pretends to receive versions
	remoteEtag int
	position   int64                 // the etag of the last change read
	read       map[int64]bundle.Kind // all changes read, by etag
	documents  map[string]bool       // the documents that exist according to the feed, by lower-case ID
}

var feedIDs = rapid.SampledFrom([]string{"a", "ab", "B"})

func (f *feedReader) update(t rapid.TB, fn func(tx *storage.WriteTx) error) {
	t.Helper()
	must(t, f.env.Update(fn))
}

// updateRandomDocument runs fn on a random document, unless it is missing or in conflict.
func (f *feedReader) updateRandomDocument(t *rapid.T, fn func(tx *storage.WriteTx, id string) error) {
	id := feedIDs.Draw(t, "id")
	f.update(t, func(tx *storage.WriteTx) error {
		if _, ok, err := f.store.Get(tx, id); !ok || err != nil {
			return nil
		}
		return fn(tx, id)
	})
}

func (f *feedReader) put(t *rapid.T) {
	data, err := jsondoc.Parse([]byte(`{"@metadata":{"@collection":"` + rapid.SampledFrom([]string{"Users", "Pets"}).Draw(t, "collection") + `"}}`))
	must(t, err)
	f.update(t, func(tx *storage.WriteTx) error {
		id := feedIDs.Draw(t, "id")
		// A put cannot change the collection of a document, so delete the document first.
		if _, _, err := f.store.Delete(tx, id, docstore.Any()); err != nil {
			return err
		}
		_, err := f.store.Put(tx, docstore.Put{ID: id, Data: data})
		return err
	})
}

func (f *feedReader) delete(t *rapid.T) {
	f.update(t, func(tx *storage.WriteTx) error {
		_, _, err := f.store.Delete(tx, feedIDs.Draw(t, "id"), docstore.Any())
		return err
	})
}

func (f *feedReader) addConflict(t *rapid.T) {
	data, err := jsondoc.Parse([]byte(`{"N":1}`))
	must(t, err)
	f.remoteEtag++
	f.update(t, func(tx *storage.WriteTx) error {
		_, err := f.store.AddConflict(tx, docstore.Version{
			ID: feedIDs.Draw(t, "id"), ChangeVector: fmt.Sprintf("B:%d-1123456789012345678901", f.remoteEtag),
			LastModified: time.Unix(1e9, 0), Collection: "Users", Data: data,
		})
		return err
	})
}

func (f *feedReader) changeCounter(t *rapid.T) {
	f.updateRandomDocument(t, func(tx *storage.WriteTx, id string) error {
		op := drawOp(t)
		// Long names force counter groups to split.
		op.Name = rapid.SampledFrom([]string{"a", "b", "c", "d", "e", "f", "g"}).Draw(t, "letter") + strings.Repeat("x", 500)
		_, err := f.store.ChangeCounters(tx, id, []counter.Op{op})
		return err
	})
}

func (f *feedReader) attachOrDetach(t *rapid.T) {
	f.updateRandomDocument(t, func(tx *storage.WriteTx, id string) error {
		name := rapid.SampledFrom([]string{"x.png", "y.png"}).Draw(t, "name")
		if rapid.IntRange(0, 2).Draw(t, "detach") == 0 {
			_, err := f.store.DeleteAttachment(tx, id, name, docstore.Any())
			return err
		}
		_, err := f.store.PutAttachment(tx, bundle.PutAttachment{DocumentID: id, Name: name, Content: newContent(name)})
		return err
	})
}

func (f *feedReader) changeSeries(t *rapid.T) {
	f.updateRandomDocument(t, func(tx *storage.WriteTx, id string) error {
		in := bundle.SeriesChange{ID: id, Name: "HR", Appends: []timeseries.Entry{{At: minutes.Draw(t, "at"), Values: []float64{1}}}}
		if rapid.Bool().Draw(t, "deletes") {
			// A range from InstantMin deletes the whole series.
			from := rapid.OneOf(rapid.Just(timeseries.InstantMin), minutes).Draw(t, "from")
			in.Deletes = []bundle.SeriesRange{{From: from, To: timeseries.InstantMax}}
		}
		_, err := f.store.ChangeSeries(tx, in)
		return err
	})
}

// purge removes the deletion markers up to the reader's position.
func (f *feedReader) purge(t *rapid.T) {
	f.update(t, func(tx *storage.WriteTx) error {
		_, err := f.store.PurgeTombstones(tx, bundle.PurgeLimitsAt(f.position), rapid.IntRange(1, 5).Draw(t, "limit"))
		return err
	})
}

// readRandomBatch reads a batch of random size, and compares it with the tables.
func (f *feedReader) readRandomBatch(t *rapid.T) {
	f.readBatch(t, rapid.IntRange(1, 20).Draw(t, "batch"))
}

func (f *feedReader) readBatch(t *rapid.T, limit int) {
	must(t, f.env.View(func(tx *storage.ReadTx) error {
		want := liveRows(t, f.store, tx)
		maps.DeleteFunc(want, func(etag int64, _ bundle.Kind) bool { return etag <= f.position })
		got := map[int64]bundle.Kind{}
		for c, err := range f.store.Feed(tx, f.position, bundle.AllKinds) {
			must(t, err)
			if c.Etag <= f.position {
				t.Fatalf("etag %d came after %d", c.Etag, f.position)
			}
			got[c.Etag], f.read[c.Etag], f.position = c.Kind, c.Kind, c.Etag
			f.track(&c)
			if len(got) == limit {
				break
			}
		}
		if len(got) == limit {
			maps.DeleteFunc(want, func(etag int64, _ bundle.Kind) bool { return etag > f.position })
		}
		if diff := cmp.Diff(got, want); diff != "" {
			t.Fatalf("changes by etag (-got +want):\n%s", diff)
		}
		return nil
	}))
}

// track updates the set of existing documents, which excludes documents in conflict. Field 0 of a
// row is the lower-case ID, followed by a zero byte for conflicts.
func (f *feedReader) track(c *bundle.Change) {
	id := strings.TrimSuffix(string(c.Row.Field(0)), "\x00")
	switch c.Kind {
	case bundle.Documents:
		f.documents[id] = true
	case bundle.Tombstones, bundle.Conflicts:
		delete(f.documents, id)
	}
}

// liveRows returns the kind of every stored row by etag, using the read methods of the individual
// tables. Attachments have no such method, so it looks up every ID and name that the actions use.
func liveRows(t *rapid.T, store *bundle.Store, tx *storage.ReadTx) map[int64]bundle.Kind {
	all := map[int64]bundle.Kind{}
	add := func(kind bundle.Kind, etag int64, err error) {
		must(t, err)
		if before, duplicate := all[etag]; duplicate {
			t.Fatalf("etag %d was given to kinds %d and %d", etag, before, kind)
		}
		all[etag] = kind
	}
	eachEtag(add, bundle.Documents, store.Since(tx, 0, 0), func(d docstore.Document) int64 { return d.Etag })
	eachEtag(add, bundle.Tombstones, store.Tombstones(tx, 0), func(d docstore.Tombstone) int64 { return d.Etag })
	eachEtag(add, bundle.Revisions, store.Revisions().Since(tx, 0), func(d docstore.Document) int64 { return d.Etag })
	eachEtag(add, bundle.Conflicts, store.VersionsSince(tx, 0), func(v docstore.Version) int64 { return v.Etag })
	eachEtag(add, bundle.Counters, store.CountersSince(tx, 0), func(c counter.ChangedDocument) int64 { return c.Etag })
	for s, err := range store.SegmentsSince(tx, 0) {
		add(bundle.TimeSeries, s.Etag, err)
	}
	for r, err := range store.DeletedRanges(tx, 0) {
		add(bundle.DeletedRanges, r.Etag, err)
	}
	for _, id := range []string{"a", "ab", "b"} {
		for _, name := range []string{"x.png", "y.png"} {
			if a, ok, err := store.Attachment(tx, id, name); ok || err != nil {
				add(bundle.Attachments, a.Etag, err)
			}
		}
	}
	return all
}

// eachEtag calls add for each of rows, with kind and the row's etag.
func eachEtag[T any](add func(bundle.Kind, int64, error), kind bundle.Kind, rows iter.Seq2[T, error], etag func(T) int64) {
	for row, err := range rows {
		add(kind, etag(row), err)
	}
}

// The feed yields each change once, whatever is written between batches, and even if tombstones are
// purged after they were read.
func TestFeed_YieldsEachChangeOnce(t *testing.T) {
	seenKinds := map[bundle.Kind]int{}
	rapid.Check(t, func(t *rapid.T) {
		f := &feedReader{env: openEnv(t, memfs.New(memfs.WithoutCrashTracking())), store: newStore(t), read: map[int64]bundle.Kind{}, documents: map[string]bool{}}
		defer func() { must(t, f.env.Close()) }()
		t.Repeat(map[string]func(*rapid.T){
			"put": f.put, "delete": f.delete, "add conflict": f.addConflict, "change counter": f.changeCounter, "attach or detach": f.attachOrDetach,
			"change series": f.changeSeries, "purge": f.purge, "read": f.readRandomBatch,
		})
		f.readBatch(t, 1e9)
		must(t, f.env.View(func(tx *storage.ReadTx) error {
			for etag, kind := range liveRows(t, f.store, tx) {
				if read, ok := f.read[etag]; !ok || read != kind {
					t.Fatalf("etag %d of kind %d was never read", etag, kind)
				}
			}
			existing := map[string]bool{}
			for d, err := range f.store.Since(tx, 0, 0) {
				must(t, err)
				existing[strings.ToLower(d.ID)] = true
			}
			if diff := cmp.Diff(f.documents, existing); diff != "" {
				t.Fatalf("documents according to the feed (-got +want):\n%s", diff)
			}
			return nil
		}))
		for _, kind := range f.read {
			seenKinds[kind]++
		}
	})
	// The actions produce every kind except RemovedRevisions and Receipts. The 20 runs that rapid
	// makes in short mode may miss a kind.
	if kinds := slices.Sorted(maps.Keys(seenKinds)); len(kinds) != 8 && !testing.Short() {
		t.Errorf("read changes of kinds %v, want 8 kinds", kinds)
	}
}

// The feed omits other kinds, and starts after the given etag.
func TestFeed_FiltersByKindAndEtag(t *testing.T) {
	f := newFixture(t)
	f.putDocument("users/1") // etag 1, and a revision
	f.putDocument("users/2") // etag 3, and a revision
	f.update(func(tx *storage.WriteTx) error {
		_, _, err := f.store.Delete(tx, "users/1", docstore.Any()) // etag 5, and a revision
		return err
	})
	f.view(func(tx *storage.ReadTx) {
		wantEtags := func(after int64, kinds bundle.Kinds, want ...int64) {
			t.Helper()
			var got []int64
			for c, err := range f.store.Feed(tx, after, kinds) {
				must(t, err)
				got = append(got, c.Etag)
			}
			if !slices.Equal(got, want) {
				t.Errorf("after %d got %v, want %v", after, got, want)
			}
		}
		wantEtags(0, bundle.NewKinds(bundle.Documents, bundle.Tombstones), 3, 5)
		wantEtags(0, bundle.NewKinds(bundle.Revisions), 2, 4, 6)
		wantEtags(3, bundle.AllKinds, 4, 5, 6)
		wantEtags(-1, bundle.AllKinds, 2, 3, 4, 5, 6)
		wantEtags(6, bundle.AllKinds)
		wantEtags(1<<63-1, bundle.AllKinds)
		wantEtags(0, 0)
	})
}
