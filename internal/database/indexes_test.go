package database_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/storage"
)

// autoIndexesJSON returns the auto-index property of a database record with the given indexes.
func autoIndexesJSON(t testing.TB, list ...*index.AutoDefinition) []byte {
	t.Helper()
	definitions := map[string]json.RawMessage{}
	for _, a := range list {
		definitions[a.Name] = a.JSON()
	}
	text, err := json.Marshal(definitions)
	must(t, err)
	return text
}

// ensureAutoIndex returns the auto-index that satisfies requirements, and creates it as a server
// would if there is none. The second result is the definition of the new index, or nil if the index
// existed. Applying definitions removes all indexes that are not listed, so the caller passes the
// auto-indexes to keep in others.
func ensureAutoIndex(t testing.TB, db *database.DB, requirements index.Requirements, others ...*index.AutoDefinition) (*index.Index, *index.AutoDefinition) {
	t.Helper()
	idx, missing := db.Indexes().Find(requirements)
	if idx != nil {
		return idx, nil
	}
	must(t, db.Indexes().ApplyDefinitions(nil, autoIndexesJSON(t, append(others, missing)...)))
	idx, _ = db.Indexes().Find(requirements)
	if idx == nil {
		t.Fatalf("no index for %+v", requirements)
	}
	return idx, missing
}

// queryIndex returns the sorted IDs of the documents whose field equals value, which is JSON text,
// and reports whether the result is stale.
func queryIndex(t testing.TB, db *database.DB, idx *index.Index, field, value string) (ids []string, stale bool) {
	t.Helper()
	snapshot, err := idx.OpenSnapshot()
	must(t, err)
	defer snapshot.Close()
	must(t, db.View(func(tx *storage.ReadTx) (err error) {
		stale, err = snapshot.IsStale(tx)
		return err
	}))
	doc, err := jsondoc.Parse([]byte(value))
	must(t, err)
	result, err := snapshot.Reader.Search(t.Context(), inverted.Request{Query: inverted.Equal{Field: field, Value: doc.Root()}})
	must(t, err)
	for hit, err := range result.Hits() {
		must(t, err)
		ids = append(ids, hit.ID)
	}
	slices.Sort(ids)
	return ids, stale
}

// waitAndQueryIndex is like queryIndex, but first waits until the index is up to date.
func waitAndQueryIndex(t testing.TB, db *database.DB, idx *index.Index, field, value string) []string {
	t.Helper()
	must(t, idx.Wait(t.Context()))
	ids, stale := queryIndex(t, db, idx, field, value)
	if stale {
		t.Fatal("the index is stale after Wait")
	}
	return ids
}

func TestIndexes_ReflectWrites(t *testing.T) {
	t.Parallel()
	disk := memfs.New()
	db := openDB(t, disk)
	users := `"@metadata":{"@collection":"Users"}`
	mustDo := func(cmd database.Command) {
		t.Helper()
		must(t, db.Do(t.Context(), cmd))
	}
	mustDo(newPut("users/1", `{"name":"Ada","tags":["a","b"],`+users+`}`))
	mustDo(newPut("users/2", `{"name":"Bob",`+users+`}`))
	mustDo(newPut("other/1", `{"name":"Ada"}`))
	byName, created := ensureAutoIndex(t, db, index.Requirements{Collection: "users", Fields: []index.RequiredField{{Path: "name"}, {Path: "tags[]"}}})
	wantIDs := func(field, value string, want ...string) {
		t.Helper()
		if diff := cmp.Diff(want, waitAndQueryIndex(t, db, byName, field, value)); diff != "" {
			t.Errorf("query %s = %s (-want +got): %s", field, value, diff)
		}
	}
	wantIDs("name", `"ada"`, "users/1")
	wantIDs("tags[]", `"b"`, "users/1")
	mustDo(newPut("users/2", `{"name":"ADA",`+users+`}`))
	wantIDs("name", `"ada"`, "users/1", "users/2")
	mustDo(&database.Delete{ID: "users/1"})
	wantIDs("name", `"ada"`, "users/2")
	mustDo(&database.Delete{ID: "users/2"})
	mustDo(newPut("users/2", `{"name":"ADA"}`)) // the ID is reused in another collection
	wantIDs("name", `"ada"`)

	mustDo(newPut("users/3", `{"name":"Ada",`+users+`}`))
	must(t, db.Close())
	db = openDB(t, disk)
	must(t, db.Indexes().ApplyDefinitions(nil, autoIndexesJSON(t, created)))
	byName, missing := db.Indexes().Find(index.Requirements{Collection: "Users", Fields: []index.RequiredField{{Path: "name"}}})
	if missing != nil {
		t.Fatalf("Find proposed the new index %s, want the existing index", missing.Name)
	}
	wantIDs("name", `"ada"`, "users/3")
}

func TestIndexes_WaitEndsWithContextAndRemoval(t *testing.T) {
	t.Parallel()
	db := openDB(t, memfs.New())
	idx, _ := ensureAutoIndex(t, db, index.Requirements{Collection: "users", Fields: []index.RequiredField{{Path: "name"}}})
	must(t, idx.Wait(t.Context()))
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	idx.Pause()
	must(t, db.Do(t.Context(), newPut("users/1", `{"@metadata":{"@collection":"Users"}}`)))
	if err := idx.Wait(ctx); !errors.Is(err, context.Canceled) {
		t.Errorf("Wait on a paused index = %v, want context.Canceled", err)
	}
	if _, stale := queryIndex(t, db, idx, "name", `"ada"`); !stale {
		t.Error("a paused index is not stale after a write")
	}
	must(t, db.Indexes().ApplyDefinitions(nil, nil))
	if _, ok := errors.AsType[*index.RemovedError](idx.Wait(t.Context())); !ok {
		t.Error("Wait on a removed index did not return a *index.RemovedError")
	}
}

// An auto-index becomes idle if other indexes are queried for 30 minutes while it is not, and
// obsolete, that is, due for deletion, after three days. A database without any queries keeps its
// indexes. The index under test is byName; queryOtherAndWantState queries byTotal, and then checks
// the state of byName and the list of obsolete indexes.
func TestIndexes_UnusedAutoIndexBecomesIdleThenObsolete(t *testing.T) {
	t.Parallel()
	var minutes atomic.Int64 // the indexing goroutines read the clock too
	o := smallOptions(memfs.New(memfs.WithoutCrashTracking()))
	o.Now = func() time.Time { return time.Unix(1e9, 0).Add(time.Duration(minutes.Load()) * time.Minute) }
	db, err := database.Open(o)
	must(t, err)
	defer func() { must(t, db.Close()) }()
	byName, created := ensureAutoIndex(t, db, index.Requirements{Collection: "Users", Fields: []index.RequiredField{{Path: "name"}}})
	byTotal, _ := ensureAutoIndex(t, db, index.Requirements{Collection: "Orders", Fields: []index.RequiredField{{Path: "total"}}}, created)
	queryOtherAndWantState := func(state index.State, obsolete ...string) {
		t.Helper()
		must(t, byTotal.Wait(t.Context()))
		queryIndex(t, db, byTotal, "total", `1`)
		s, err := byName.Stats()
		must(t, err)
		names, _ := db.Indexes().ObsoleteAutoIndexes()
		if s.State != state || !slices.Equal(names, obsolete) {
			t.Errorf("after %d minutes: %s, obsolete %v; want %s, %v", minutes.Load(), s.State, names, state, obsolete)
		}
	}
	queryIndex(t, db, byName, "name", `"ada"`)
	minutes.Add(29)
	queryOtherAndWantState(index.StateNormal)
	minutes.Add(1)
	queryOtherAndWantState(index.StateIdle)
	queryIndex(t, db, byName, "name", `"ada"`)
	queryOtherAndWantState(index.StateNormal)
	minutes.Add(100 * 60)
	if names, _ := db.Indexes().ObsoleteAutoIndexes(); len(names) > 0 {
		t.Errorf("obsolete although no index was queried: %v", names)
	}
	queryOtherAndWantState(index.StateIdle, "Auto/Users/Byname")
}

// An index with corrupt files reports the error without affecting others, and can be reset.
func TestIndexes_CorruptIndexDoesNotAffectOthers(t *testing.T) {
	t.Parallel()
	disk := memfs.New(memfs.WithoutCrashTracking())
	db := openDB(t, disk)
	must(t, db.Do(t.Context(), newPut("users/1", `{"name":"Ada","@metadata":{"@collection":"Users"}}`)))
	requirements := func(collection string) index.Requirements {
		return index.Requirements{Collection: collection, Fields: []index.RequiredField{{Path: "name"}}}
	}
	_, users := ensureAutoIndex(t, db, requirements("Users"))
	_, others := ensureAutoIndex(t, db, requirements("Others"), users)
	idx, _ := db.Indexes().Find(requirements("Users"))
	waitAndQueryIndex(t, db, idx, "name", `"ada"`)
	must(t, db.Close())
	for _, name := range disk.Files() {
		if strings.Contains(name, "users-byname") && (strings.Contains(name, "header") || strings.HasSuffix(name, "/data")) {
			disk.Corrupt(name, func(b []byte) []byte { return bytes.Repeat([]byte{0xa5}, len(b)) })
		}
	}
	db = openDB(t, disk)
	must(t, db.Indexes().ApplyDefinitions(nil, autoIndexesJSON(t, users, others)))
	idx, err := db.Indexes().Index(users.Name)
	must(t, err)
	if _, err := idx.OpenSnapshot(); !isFaulty(err) {
		t.Errorf("OpenSnapshot of a corrupt index = %v, want a *index.FaultyError", err)
	}
	if err := idx.Wait(t.Context()); !isFaulty(err) {
		t.Errorf("Wait on a corrupt index = %v, want a *index.FaultyError", err)
	}
	if s, err := idx.Stats(); err != nil || s.State != index.StateError || !s.Stale {
		t.Errorf("Stats of a corrupt index = %+v, %v, want state Error and stale", s, err)
	}
	other, err := db.Indexes().Index(others.Name)
	must(t, err)
	waitAndQueryIndex(t, db, other, "name", `"ada"`)
	must(t, db.Indexes().Reset(users.Name))
	idx, err = db.Indexes().Index(users.Name)
	must(t, err)
	if got := waitAndQueryIndex(t, db, idx, "name", `"ada"`); len(got) != 1 {
		t.Errorf("results after a reset = %v, want one", got)
	}
}

func isFaulty(err error) bool {
	_, ok := errors.AsType[*index.FaultyError](err)
	return ok
}

// An index over counters reflects every counter change, and the creation and deletion of documents.
func TestIndexes_OverCounters(t *testing.T) {
	t.Parallel()
	db := openDB(t, memfs.New(memfs.WithoutCrashTracking()))
	user := newPut("users/1", `{"@metadata":{"@collection":"Users"}}`)
	increment := func(name string, n int64) {
		t.Helper()
		must(t, db.Do(t.Context(), &database.ChangeCounters{ID: "users/1", Ops: []counter.Op{{Kind: counter.Increment, Name: name, Value: n}}}))
	}
	must(t, db.Do(t.Context(), user))
	increment("Likes", 2)
	must(t, db.Indexes().ApplyDefinitions([]byte(`{"C":{"Name":"C","Maps":["from c in counters.Users select new { c.Value, c.Name }"]}}`), nil))
	idx, err := db.Indexes().Index("C")
	must(t, err)
	wantResultCount := func(value string, want int) {
		t.Helper()
		if got := waitAndQueryIndex(t, db, idx, "Value", value); len(got) != want {
			t.Errorf("query Value = %s returned %v, want as many results as were passed to wantResultCount", value, got)
		}
	}
	wantResultCount("2", 1)
	increment("Likes", 3)
	wantResultCount("5", 1)
	wantResultCount("2", 0)
	increment("Visits", 7)
	wantResultCount("5", 1)
	wantResultCount("7", 1)
	idx.Pause()
	increment("Visits", 1)
	if _, stale := queryIndex(t, db, idx, "Value", "7"); !stale {
		t.Error("not stale after a counter has changed")
	}
	idx.Resume()
	wantResultCount("8", 1)
	must(t, db.Do(t.Context(), &database.Delete{ID: "users/1"}))
	wantResultCount("8", 0)
}
