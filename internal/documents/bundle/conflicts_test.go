package bundle_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

func parseVector(t rapid.TB, text string) changevector.Vector {
	t.Helper()
	v, err := changevector.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	return v
}

// Random puts, deletes and versions from another replica must create and resolve conflicts as a
// model predicts. The model tracks the change vectors of each document: one normally, and several
// during a conflict.
func TestAddConflict_MatchesModel(t *testing.T) {
	tiertest.MediumUnderRace(t)
	rapid.Check(t, func(t *rapid.T) {
		m := &storeFixture{disk: memfs.New(memfs.WithoutCrashTracking()), now: time.Unix(1e9, 0), withRevisions: rapid.Bool().Draw(t, "revisions")}
		m.open(t)
		defer func() { _ = m.env.Close() }()
		body, err := jsondoc.Parse([]byte(`{"@metadata":{"@collection":"Users","@expires":"2030-01-01","@flags":"x"}}`))
		if err != nil {
			t.Fatal(err)
		}
		vectors := map[string][]string{} // change vectors, by ID
		deleted := map[string]bool{}     // the ID has a tombstone
		remoteEtag := int64(0)
		t.Repeat(map[string]func(*rapid.T){
			"put": func(t *rapid.T) {
				id := drawID(t)
				var d docstore.Document
				m.update(t, func(tx *storage.WriteTx) (err error) {
					d, err = m.store.Put(tx, docstore.Put{ID: id, Data: body})
					return err
				})
				for _, v := range vectors[id] {
					if changevector.Compare(parseVector(t, v), parseVector(t, d.ChangeVector)) != changevector.Before {
						t.Fatalf("%s does not descend from %s", d.ChangeVector, v)
					}
				}
				if resolved := d.Flags&docstore.Resolved != 0; resolved != (len(vectors[id]) > 1) {
					t.Fatalf("flags are %s after a put over %d versions, want Resolved only if there were several", d.Flags, len(vectors[id]))
				}
				vectors[id], deleted[id] = []string{d.ChangeVector}, false
			},
			"delete": func(t *rapid.T) {
				id := drawID(t)
				m.update(t, func(tx *storage.WriteTx) error {
					tombstone, existed, err := m.store.Delete(tx, id, docstore.Any())
					if existed != (len(vectors[id]) > 0 && !deleted[id]) {
						t.Fatalf("Delete: existed = %v, want the opposite; the model has versions %v", existed, vectors[id])
					}
					if existed {
						vectors[id], deleted[id] = []string{tombstone.ChangeVector}, true
					}
					return err
				})
			},
			"increment counter": func(t *rapid.T) {
				id := drawID(t)
				if deleted[id] || len(vectors[id]) != 1 {
					return
				}
				m.update(t, func(tx *storage.WriteTx) error {
					result, err := m.store.ChangeCounters(tx, id, []counter.Op{{Kind: counter.Increment, Name: "likes", Value: 1}})
					vectors[id] = []string{result.ChangeVector}
					return err
				})
			},
			"add conflict": func(t *rapid.T) {
				id := drawID(t)
				remoteEtag++
				vector := parseVector(t, fmt.Sprintf("B:%d-1123456789012345678901", remoteEtag))
				for _, v := range vectors[id] {
					if rapid.Bool().Draw(t, "descends from this version") {
						vector = changevector.Merge(vector, parseVector(t, v))
					}
				}
				v := docstore.Version{
					Deleted: rapid.Bool().Draw(t, "deletion"),
					ID:      id, ChangeVector: vector.String(), LastModified: m.now, Collection: "Users", Data: body,
				}
				if v.Deleted {
					v.Data = nil
				}
				concurrent := slices.DeleteFunc(slices.Clone(vectors[id]), func(v string) bool {
					return changevector.Compare(vector, parseVector(t, v)) != changevector.Conflict
				})
				var added bool
				m.update(t, func(tx *storage.WriteTx) (err error) {
					added, err = m.store.AddConflict(tx, v)
					return err
				})
				if added != (len(concurrent) > 0) {
					t.Fatalf("AddConflict = %v for vector %s and existing versions %v, want the opposite", added, vector, vectors[id])
				}
				if added {
					vectors[id], deleted[id] = append(concurrent, vector.String()), false
				}
			},
			"": func(t *rapid.T) {
				m.view(t, func(tx *storage.ReadTx) {
					for problem := range m.store.Check(tx) {
						t.Errorf("check: %v", problem)
					}
					var conflicts, documents int64
					for id, want := range vectors {
						var got []string
						for v, err := range m.store.Versions(tx, id) {
							if err != nil {
								t.Fatal(err)
							}
							got = append(got, v.ChangeVector)
						}
						d, ok, err := m.store.Get(tx, id)
						conflictErr, inConflict := errors.AsType[*docstore.InConflictError](err)
						switch {
						case len(want) > 1:
							conflicts++
							wantConflictSeenAsChange(t, m.store, tx, id, want)
							if !slices.Equal(got, want) || !inConflict || conflictErr.ID != id {
								t.Fatalf("%s has versions %v, want %v; Get returned %v, want an *InConflictError with that ID", id, got, want, err)
							}
						case err != nil || ok == deleted[id] || ok && d.ChangeVector != want[0] || got != nil:
							t.Fatalf("Get(%s) = %+v, %v, with conflicting versions %v; want no conflict, and the change vector %v unless the model has a tombstone", id, d, err, got, want)
						case ok:
							documents++
						}
					}
					stats, err := m.store.Stats(tx)
					if err != nil || stats.Conflicts != conflicts || stats.Documents != documents {
						t.Fatalf("got %+v, %v, want %d documents and %d conflicts", stats, err, documents, conflicts)
					}
				})
			},
		})
	})
}

// wantConflictSeenAsChange checks that a document in conflict is not mistaken for a missing one.
// Both checks that validate an earlier read must report a change: Matches with docstore.Missing,
// and PrefixChanged. versions holds the change vectors of the conflicting versions.
func wantConflictSeenAsChange(t rapid.TB, store *bundle.Store, tx *storage.ReadTx, id string, versions []string) {
	t.Helper()
	var all changevector.Vector
	for _, v := range versions {
		all = changevector.Merge(all, parseVector(t, v))
	}
	if same, actual, err := store.Matches(tx, id, docstore.Missing()); same || actual != all.String() || err != nil {
		t.Fatalf("Matches(%s, Missing) = %v, %s, %v; want false, %s, nil", id, same, actual, err, all)
	}
	if changed, err := store.ChangeFeed().PrefixChanged(tx, id, 0, 1000); !changed || err != nil {
		t.Fatalf("PrefixChanged(%s) = %v, %v, want true, nil", id, changed, err)
	}
}

// A put that resolves a conflict keeps the conflicting versions as revisions, unless the revision
// policy for conflicts is disabled. The first body is put locally, the second arrives as a
// conflicting version from another replica, and the put of the third resolves the conflict.
func TestPut_KeepsVersionsOfConflicts(t *testing.T) {
	for _, disabled := range []bool{false, true} {
		m := &storeFixture{disk: memfs.New(memfs.WithoutCrashTracking()), now: time.Unix(1e9, 0)}
		m.open(t)
		if disabled {
			m.store.Configure(func(cfg *docpolicy.Config) {
				cfg.ConflictRevisions = &docpolicy.Revisions{Disabled: true}
			})
		}
		m.update(t, func(tx *storage.WriteTx) error {
			for i, text := range []string{`{"n":1}`, `{"n":2}`, `{"n":3}`} {
				body, err := jsondoc.Parse([]byte(text))
				if err != nil {
					return err
				}
				if i == 1 {
					_, err = m.store.AddConflict(tx, docstore.Version{
						ID: "a", ChangeVector: "B:1-1123456789012345678901", Data: body, LastModified: m.now,
					})
				} else {
					_, err = m.store.Put(tx, docstore.Put{ID: "a", Data: body})
				}
				if err != nil {
					return err
				}
			}
			return nil
		})
		m.view(t, func(tx *storage.ReadTx) {
			var got []string
			for r, err := range m.store.Revisions().List(tx, "a") {
				if err != nil {
					t.Fatal(err)
				}
				got = append(got, string(r.Data.Text())+" "+r.Flags.String())
			}
			want := []string{`{"n":2} HasRevisions, Revision, Conflicted`, `{"n":1} HasRevisions, Revision, Conflicted`}
			if disabled {
				want = nil
			}
			if !slices.Equal(got, want) {
				t.Errorf("got %q, want %q", got, want)
			}
		})
		if err := m.env.Close(); err != nil {
			t.Error(err)
		}
	}
}

// A document in conflict keeps its extension lists when the local version, which had the counter,
// is superseded by another conflicting version.
func TestAddConflict_KeepsExtensionLists(t *testing.T) {
	m := &storeFixture{disk: memfs.New(memfs.WithoutCrashTracking()), now: time.Unix(1e9, 0), withRevisions: true}
	m.open(t)
	body, err := jsondoc.Parse([]byte(`{}`))
	if err != nil {
		t.Fatal(err)
	}
	m.update(t, func(tx *storage.WriteTx) error {
		if _, err := m.store.Put(tx, docstore.Put{ID: "a", Data: body}); err != nil {
			return err
		}
		result, err := m.store.ChangeCounters(tx, "a", []counter.Op{{Kind: counter.Increment, Name: "likes", Value: 1}})
		if err != nil {
			return err
		}
		for _, vector := range []string{"B:1-1123456789012345678901", result.ChangeVector + ", C:1-2123456789012345678901"} {
			v := docstore.Version{ID: "a", ChangeVector: vector, Data: body, LastModified: m.now}
			if added, err := m.store.AddConflict(tx, v); err != nil || !added {
				t.Fatalf("AddConflict(%s) = %v, %v, want true, nil", vector, added, err)
			}
		}
		d, err := m.store.Put(tx, docstore.Put{ID: "a", Data: body})
		if want := `["likes"]`; string(d.Extensions.Counters) != want || d.Flags&docstore.HasRevisions == 0 {
			t.Errorf("got counters %s and flags %s, want %s and the flag HasRevisions", d.Extensions.Counters, d.Flags, want)
		}
		return err
	})
	m.view(t, func(tx *storage.ReadTx) {
		for problem := range m.store.Check(tx) {
			t.Errorf("check: %v", problem)
		}
	})
	if err := m.env.Close(); err != nil {
		t.Error(err)
	}
}

// Repeated imports put a document into conflict again after each resolution, and its change vector
// does not grow each time: it keeps one entry for each of the three conflicting versions. In each
// round, "" is a deleted version. Only the versions at indexes 1, 3 and 4 are written: the first
// delete finds no document, and the others are repeats.
func TestRestoreVersion_PutsDocumentsIntoConflict(t *testing.T) {
	m := &storeFixture{disk: memfs.New(memfs.WithoutCrashTracking()), now: time.Unix(1e9, 0)}
	m.open(t)
	at := m.now
	version := func(text string) docstore.Version {
		v := docstore.Version{ID: "a", LastModified: at, Deleted: text == ""}
		if text != "" {
			body, err := jsondoc.Parse([]byte(text))
			if err != nil {
				t.Fatal(err)
			}
			v.Data = body
		}
		return v
	}
	var vector string
	for round := range 3 {
		m.update(t, func(tx *storage.WriteTx) error {
			for i, text := range []string{"", `{"n":1}`, `{"n":1}`, `{"n":2}`, "", `{"n":2}`, ""} {
				written, err := m.store.RestoreVersion(tx, version(text))
				if want := i == 1 || i == 3 || i == 4; err != nil || written != want {
					t.Fatalf("round %d, version %d: written: %v, %v, want %v", round, i, written, err, want)
				}
			}
			for v, err := range m.store.Versions(tx, "a") {
				if err != nil {
					return err
				}
				for other, err := range m.store.Versions(tx, "a") {
					if order := changevector.Compare(parseVector(t, v.ChangeVector), parseVector(t, other.ChangeVector)); err != nil || order != changevector.Conflict && v.Etag != other.Etag {
						t.Errorf("version %s is %s %s (error %v), want them to conflict", v.ChangeVector, order, other.ChangeVector, err)
					}
				}
			}
			d, err := m.store.Put(tx, docstore.Put{ID: "a", Data: version(`{"n":3}`).Data})
			if vector = d.ChangeVector; err != nil {
				return err
			}
			_, _, err = m.store.Delete(tx, "a", docstore.Any())
			return err
		})
	}
	if n := len(parseVector(t, vector)); n != 3 {
		t.Errorf("%s has %d entries after three rounds of three versions, want 3", vector, n)
	}
	if err := m.env.Close(); err != nil {
		t.Error(err)
	}
}

// ByID yields documents in conflict in ID order among the others. Each is represented by one of its
// versions (see docstore.MainVersion), here the local one, because the other is a delete. Most of
// those deletes spell the ID in another casing, so the IDs in the result show which version was
// chosen.
func TestByID_IncludesDocumentsInConflict(t *testing.T) {
	m := &storeFixture{disk: memfs.New(memfs.WithoutCrashTracking()), now: time.Unix(1e9, 0)}
	m.open(t)
	body, err := jsondoc.Parse([]byte(`{}`))
	if err != nil {
		t.Fatal(err)
	}
	m.update(t, func(tx *storage.WriteTx) error {
		for _, id := range []string{"a", "B", "b/1", "c", "d", "E"} {
			if _, err := m.store.Put(tx, docstore.Put{ID: id, Data: body}); err != nil {
				return err
			}
		}
		for i, id := range []string{"a", "b", "C", "e"} {
			v := docstore.Version{
				ID: id, ChangeVector: fmt.Sprintf("B:%d-1123456789012345678901", i+1), LastModified: m.now, Deleted: true,
			}
			if _, err := m.store.AddConflict(tx, v); err != nil {
				return err
			}
		}
		return nil
	})
	m.view(t, func(tx *storage.ReadTx) {
		all := []string{"a", "B", "b/1", "c", "d", "E"}
		for i, after := range append([]string{""}, all...) {
			var got []string
			for d, err := range m.store.ByID(tx, after) {
				if err != nil {
					t.Fatal(err)
				}
				got = append(got, d.ID)
			}
			if !slices.Equal(got, all[i:]) {
				t.Errorf("after %q: got %q, want %q", after, got, all[i:])
			}
		}
	})
	if err := m.env.Close(); err != nil {
		t.Error(err)
	}
}
