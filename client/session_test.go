package client_test

import (
	"errors"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/client"
	"github.com/rookerydb/rookery/rookerytest"
)

// user is the document type of most tests. Stored documents may have properties that it lacks.
type user struct {
	ID      string `json:"-" rookery:"id"`
	Name    string
	Age     int
	Address address
	Company string `json:",omitempty"`
}

type address struct{ City string }

type company struct{ Name string }

func (user) Collection() string { return "Users" }

// must fails the test if err is not nil.
func must(tb testing.TB, err error) {
	tb.Helper()
	if err != nil {
		tb.Fatal(err)
	}
}

// wantAs fails the test unless err matches the type E.
func wantAs[E error](tb testing.TB, err error) {
	tb.Helper()
	_ = errorAs[E](tb, err)
}

// errorAs returns err as an E, and fails the test if it does not match that type.
func errorAs[E error](tb testing.TB, err error) E {
	tb.Helper()
	e, ok := errors.AsType[E](err)
	if !ok {
		var want E
		tb.Fatalf("error %T %v, want a %T", err, err, want)
	}
	return e
}

// putDocuments stores documents in a separate session, overwriting existing ones.
func putDocuments(tb testing.TB, store *client.Store, docs map[string]any) {
	tb.Helper()
	s := store.SessionWith(client.SessionOptions{LastWriteWins: true})
	for id, doc := range docs {
		must(tb, s.Store(tb.Context(), doc, id))
	}
	must(tb, s.SaveChanges(tb.Context()))
}

// loadRaw returns a stored document with all its properties.
func loadRaw(tb testing.TB, store *client.Store, id string) map[string]any {
	tb.Helper()
	doc, ok, err := client.Load[map[string]any](tb.Context(), store.Session(), id, client.Untracked())
	must(tb, err)
	if !ok {
		tb.Fatalf("document %q does not exist", id)
	}
	return *doc
}

func load[T any](tb testing.TB, s *client.Session, id string) *T {
	tb.Helper()
	doc, ok, err := client.Load[T](tb.Context(), s, id)
	must(tb, err)
	if !ok {
		tb.Fatalf("document %q does not exist", id)
	}
	return doc
}

func TestSession_StoresLoadsChangesDeletes(t *testing.T) {
	store := rookerytest.New(t)
	s := store.Session()
	ada := &user{Name: "Ada", Age: 36}
	must(t, s.Store(t.Context(), ada, ""))
	if ada.ID != "users/1-A" {
		t.Errorf("id %q, want users/1-A", ada.ID)
	}
	must(t, s.SaveChanges(t.Context()))
	if s.Requests() != 1 {
		t.Errorf("%d requests, want 1", s.Requests())
	}

	s = store.Session()
	reloaded := load[user](t, s, "USERS/1-a")
	if diff := cmp.Diff(reloaded, ada); diff != "" {
		t.Errorf("loaded (-got +want):\n%s", diff)
	}
	if load[user](t, s, "users/1-A") != reloaded {
		t.Error("loading the same ID twice returned different pointers")
	}
	reloaded.Age++
	must(t, s.SaveChanges(t.Context()))
	must(t, s.SaveChanges(t.Context())) // no changes, so no request
	if s.Requests() != 2 {
		t.Errorf("%d requests, want 2: one load, one save", s.Requests())
	}
	if got := loadRaw(t, store, "users/1-A")["Age"]; got != 37.0 {
		t.Errorf("Age = %v, want 37", got)
	}

	must(t, s.Delete(reloaded))
	must(t, s.SaveChanges(t.Context()))
	if _, ok, err := client.Load[user](t.Context(), store.Session(), "users/1-A"); ok || err != nil {
		t.Errorf("Load of a deleted document = %v, %v, want false, nil", ok, err)
	}
	if _, ok, err := client.Load[user](t.Context(), s, "users/1-A"); ok || err != nil || s.Requests() != 3 {
		t.Errorf("Load in the deleting session = %v, %v after %d requests, want false, nil after 3", ok, err, s.Requests())
	}
}

// A save keeps the properties that the Go type lacks, also in nested objects. It also keeps the
// stored spelling of a property: "name" does not become "Name".
func TestSaveChanges_PreservesUnknownProperties(t *testing.T) {
	store := rookerytest.New(t)
	putDocuments(t, store, map[string]any{"users/7": &map[string]any{
		"name": "Ada", "Extra": []int{1, 2}, "Address": map[string]any{"City": "London", "Zip": "N1"},
	}})
	s := store.Session()
	u := load[user](t, s, "users/7")
	u.Name, u.Address.City = "Grace", "Arlington"
	must(t, s.SaveChanges(t.Context()))
	want := map[string]any{
		"name": "Grace", "Extra": []any{1.0, 2.0}, "Age": 0.0, "Address": map[string]any{"City": "Arlington", "Zip": "N1"},
	}
	if diff := cmp.Diff(loadRaw(t, store, "users/7"), want); diff != "" {
		t.Errorf("stored (-got +want):\n%s", diff)
	}
	// A second save in the same session preserves them too.
	u.Age = 85
	must(t, s.SaveChanges(t.Context()))
	want["Age"] = 85.0
	if diff := cmp.Diff(loadRaw(t, store, "users/7"), want); diff != "" {
		t.Errorf("stored again (-got +want):\n%s", diff)
	}
}

func TestSaveChanges_RejectsConcurrentChanges(t *testing.T) {
	store := rookerytest.New(t)
	putDocuments(t, store, map[string]any{"users/1": &user{Name: "Ada"}, "users/2": &user{Name: "Grace"}})
	s := store.Session()
	ada, grace := load[user](t, s, "users/1"), load[user](t, s, "users/2")
	putDocuments(t, store, map[string]any{"users/1": &user{Name: "Ada Lovelace"}})
	ada.Age, grace.Age = 36, 85
	e := errorAs[*client.ConcurrencyError](t, s.SaveChanges(t.Context()))
	loadedVector, err := s.ChangeVector(ada)
	must(t, err)
	if e.ID != "users/1" || e.Expected != loadedVector || e.Actual == loadedVector || e.Actual == "" || e.Status != 409 || e.Node != "A" {
		t.Errorf("error = %+v (%+v), want status 409 from node A for users/1, with both change vectors", e, e.ServerError)
	}
	wantAs[*client.ServerError](t, e)
	if got := loadRaw(t, store, "users/2")["Age"]; got != 0.0 {
		t.Errorf("the batch was partly applied: Age = %v", got)
	}

	// After Refresh, the session has the current version, and the save succeeds.
	ok, err := s.Refresh(t.Context(), ada)
	must(t, err)
	if !ok || ada.Name != "Ada Lovelace" || ada.Age != 0 || ada.ID != "users/1" {
		t.Errorf("Refresh = %v, %+v, want true and the stored version", ok, ada)
	}
	ada.Age = 36
	must(t, s.SaveChanges(t.Context()))

	// A new document does not overwrite an existing one, and a deletion fails if the document has
	// changed.
	s = store.Session()
	must(t, s.Store(t.Context(), &user{}, "users/1"))
	wantAs[*client.ConcurrencyError](t, s.SaveChanges(t.Context()))
	s = store.Session()
	must(t, s.Delete(load[user](t, s, "users/1")))
	putDocuments(t, store, map[string]any{"users/1": &user{Name: "Ada"}})
	wantAs[*client.ConcurrencyError](t, s.SaveChanges(t.Context()))
}

// Overwrite and LastWriteWins disable the concurrency check, and ExpectChangeVector replaces it.
// The same expected change vector succeeds only once, because the first save changes the document.
// An empty one fails because the document exists.
func TestSessionStore_ConcurrencyOptions(t *testing.T) {
	store := rookerytest.New(t)
	putDocuments(t, store, map[string]any{"users/1": &user{Name: "Ada"}})
	s := store.Session()
	must(t, s.Store(t.Context(), &user{Name: "Grace"}, "users/1", client.Overwrite()))
	must(t, s.SaveChanges(t.Context()))

	version, err := client.LoadIfChanged[user](t.Context(), store.Session(), "users/1", "")
	must(t, err)
	for _, step := range []struct {
		vector string
		ok     bool
	}{{version.ChangeVector, true}, {version.ChangeVector, false}, {"", false}} {
		s = store.Session()
		must(t, s.Store(t.Context(), &user{Name: "Edsger"}, "users/1", client.ExpectChangeVector(step.vector)))
		if err := s.SaveChanges(t.Context()); (err == nil) != step.ok {
			t.Errorf("SaveChanges with ExpectChangeVector(%q) = %v, want success %v", step.vector, err, step.ok)
		}
	}

	s = store.SessionWith(client.SessionOptions{LastWriteWins: true})
	u := load[user](t, s, "users/1")
	putDocuments(t, store, map[string]any{"users/1": &user{Name: "Barbara"}})
	u.Age = 1
	must(t, s.SaveChanges(t.Context()))
}

// The server appends a number to an ID that ends in a slash, and generates a GUID for the option
// ServerID. Without that option, an empty ID means the value's own ID field or, if that is missing
// or empty, an ID that the client generates from the name of the collection.
func TestSessionStore_GeneratesAndCompletesIDs(t *testing.T) {
	store := rookerytest.New(t)
	s := store.Session()
	numbered, guid, customCollection, presetID := &user{}, &user{}, &company{}, &user{ID: "users/ada"}
	must(t, s.Store(t.Context(), numbered, "users/"))
	must(t, s.Store(t.Context(), &user{}, "users/")) // a second document with the same prefix
	must(t, s.Store(t.Context(), guid, "", client.ServerID()))
	must(t, s.Store(t.Context(), customCollection, "", client.InCollection("FooBars")))
	must(t, s.Store(t.Context(), presetID, ""))
	if id, _ := s.ID(customCollection); id != "FooBars/1-A" {
		t.Errorf("id %q, want FooBars/1-A", id)
	}
	must(t, s.SaveChanges(t.Context()))
	if len(numbered.ID) != len("users/0000000000000000001-A") || len(guid.ID) != 36 || presetID.ID != "users/ada" {
		t.Errorf("IDs = %q, %q, %q, want a numbered ID, a GUID and users/ada", numbered.ID, guid.ID, presetID.ID)
	}
	// The session now tracks the documents under the IDs that the server generated.
	if load[user](t, s, numbered.ID) != numbered || load[user](t, s, guid.ID) != guid {
		t.Error("Load of a server-generated ID did not return the stored pointer")
	}
	if changed, err := s.HasChanges(); changed || err != nil {
		t.Errorf("HasChanges after saving = %v, %v, want false, nil", changed, err)
	}
	numbered.Name = "Ada"
	must(t, s.SaveChanges(t.Context()))
}

// After the table of invalid calls, the test checks that a session refuses to delete a modified
// document by its ID, to store a value that it has deleted, and to load a tracked document as
// another type, although a new session may use any type. A document that does not fit its type is a
// *DecodeError.
func TestSession_RejectsInvalidUsage(t *testing.T) {
	store := rookerytest.New(t)
	putDocuments(t, store, map[string]any{"users/1": &user{Name: "Ada"}})
	s := store.Session()
	ctx := t.Context()
	type numericID struct {
		ID int `rookery:"id"`
	}
	ada := load[user](t, s, "users/1")
	for name, err := range map[string]error{
		"not a pointer":                 s.Store(ctx, user{}, "users/2"),
		"nil":                           s.Store(ctx, (*user)(nil), "users/2"),
		"second value for a tracked ID": s.Store(ctx, &user{}, "USERS/1"),
		"second ID for a tracked value": s.Store(ctx, ada, "users/2"),
		"no collection":                 s.Store(ctx, &map[string]any{}, ""),
		"ID field that is not a string": s.Store(ctx, &numericID{}, "x"),
		"a long id":                     s.Store(ctx, &user{}, string(make([]byte, 513))),
		"an untracked value":            s.Delete(&user{}),
		"no id":                         s.DeleteID(""),
		"refresh of untracked":          func() error { _, err := s.Refresh(ctx, &user{}); return err }(),
	} {
		if _, ok := errors.AsType[*client.UsageError](err); !ok {
			t.Errorf("%s: error %v, want a UsageError", name, err)
		}
	}
	ada.Age = 36
	wantAs[*client.UsageError](t, s.DeleteID("users/1"))
	must(t, s.Delete(ada))
	wantAs[*client.UsageError](t, s.Store(ctx, ada, ""))
	_, _, err := client.Load[company](ctx, store.Session(), "users/1")
	must(t, err)
	s = store.Session()
	load[user](t, s, "users/1")
	_, _, err = client.Load[company](ctx, s, "users/1")
	wantAs[*client.TypeError](t, err)
	putDocuments(t, store, map[string]any{"users/9": &map[string]any{"Age": "old"}})
	_, _, err = client.Load[user](ctx, s, "users/9")
	wantAs[*client.DecodeError](t, err)
}

// A session refuses to make more than MaxRequests requests. A negative MaxRequests removes the
// limit, so that the session can exceed the default of 30.
func TestSession_RequestLimit(t *testing.T) {
	store := rookerytest.New(t)
	s := store.SessionWith(client.SessionOptions{MaxRequests: 2})
	for range 2 {
		_, err := s.Exists(t.Context(), "x")
		must(t, err)
	}
	_, err := s.Exists(t.Context(), "x")
	if e := errorAs[*client.RequestLimitError](t, err); e.Max != 2 {
		t.Errorf("Max = %d, want 2", e.Max)
	}
	s = store.SessionWith(client.SessionOptions{MaxRequests: -1})
	for range 40 {
		_, err := s.Exists(t.Context(), "x")
		must(t, err)
	}
}

func TestWhatChanged_ListsDocumentsAndFields(t *testing.T) {
	store := rookerytest.New(t)
	putDocuments(t, store, map[string]any{"users/1": &user{Name: "Ada", Company: "companies/1"}, "users/2": &user{}, "users/3": &user{}})
	s := store.Session()
	docs, err := client.LoadMany[user](t.Context(), s, []string{"users/1", "users/2"})
	must(t, err)
	u := docs["users/1"]
	if changes, err := s.WhatChanged(); len(changes) > 0 || err != nil {
		t.Errorf("WhatChanged before any change = %v, %v, want none", changes, err)
	}
	u.Address.City, u.Company = "London", ""
	m, err := s.Metadata(u)
	must(t, err)
	m["Note"] = "x"
	must(t, s.Delete(docs["users/2"]))
	must(t, s.DeleteID("users/3"))
	must(t, s.Store(t.Context(), &user{}, "users/4"))
	changes, err := s.WhatChanged()
	must(t, err)
	byID := map[string]client.DocumentChange{}
	for _, c := range changes {
		byID[c.ID] = c
	}
	for id, kind := range map[string]client.ChangeKind{
		"users/2": client.Removed, "users/3": client.Removed, "users/4": client.Added, "users/1": client.Changed,
	} {
		if byID[id].Kind != kind {
			t.Errorf("%s: %q, want %q", id, byID[id].Kind, kind)
		}
	}
	want := []client.FieldChange{
		{Path: "Address.City", Kind: client.Changed, Old: []byte(`""`), New: []byte(`"London"`)},
		{Path: "Company", Kind: client.Removed, Old: []byte(`"companies/1"`)},
		{Path: "@metadata.Note", Kind: client.Added, New: []byte(`"x"`)},
	}
	if diff := cmp.Diff(byID["users/1"].Fields, want); diff != "" {
		t.Errorf("fields (-got +want):\n%s", diff)
	}
	must(t, s.SaveChanges(t.Context()))
	if changed, err := s.HasChanges(); changed || err != nil {
		t.Errorf("HasChanges after saving = %v, %v, want false, nil", changed, err)
	}
	stored := loadRaw(t, store, "users/1")
	if _, ok := stored["Company"]; ok {
		t.Errorf("stored document = %v, want no Company", stored)
	}
	s = store.Session()
	m, err = s.Metadata(load[user](t, s, "users/1"))
	must(t, err)
	if m["Note"] != "x" || m.Collection() != "Users" {
		t.Errorf("metadata = %v, want Note x and collection Users", m)
	}
}

func TestEvict_DiscardsChanges(t *testing.T) {
	store := rookerytest.New(t)
	putDocuments(t, store, map[string]any{"users/1": &user{Name: "Ada"}})
	s := store.Session()
	u := load[user](t, s, "users/1")
	u.Age = 1
	must(t, s.Evict(u))
	must(t, s.SaveChanges(t.Context()))
	reloaded := load[user](t, s, "users/1")
	if reloaded == u || reloaded.Age != 0 {
		t.Errorf("after Evict: same pointer = %v, Age = %d, want false and 0", reloaded == u, reloaded.Age)
	}

	// After Evict, a copy that was included earlier must not be mistaken for the current version.
	putDocuments(t, store, map[string]any{"users/2": &user{Company: "users/1"}})
	_, _, err := client.Load[user](t.Context(), s, "users/2", client.Include("Company"))
	must(t, err)
	putDocuments(t, store, map[string]any{"users/1": &user{Name: "Grace"}})
	must(t, s.Evict(reloaded))
	if u := load[user](t, s, "users/1"); u.Name != "Grace" {
		t.Errorf("after Evict: %q, want the current version", u.Name)
	}
}
