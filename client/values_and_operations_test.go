package client_test

import (
	"errors"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/rookerydb/rookery"
	"github.com/rookerydb/rookery/client"
	"github.com/rookerydb/rookery/rookerytest"
)

// A compare-exchange value changes only if the caller passes its current version number
// (Value.Index). Otherwise the caller gets the current value.
func TestValues_ChangeOnlyWithCurrentIndex(t *testing.T) {
	store := rookerytest.New(t)
	_, ok, err := client.LoadValue[string](t.Context(), store, "email/ada")
	must(t, err)
	wantEqual(t, ok, false)
	first, ok, err := client.PutValue(t.Context(), store, client.Value[string]{Key: "email/ada", Value: "users/1"})
	must(t, err)
	if !ok || first.Index == 0 || first.Value != "users/1" {
		t.Errorf("PutValue = %+v, %v, want users/1 with a nonzero index, true", first, ok)
	}
	current, ok, err := client.PutValue(t.Context(), store, client.Value[string]{Key: "email/ada", Value: "users/2"})
	must(t, err)
	wantEqual(t, ok, false)
	wantEqual(t, current, first)
	current.Value = "users/3"
	current, ok, err = client.PutValue(t.Context(), store, current)
	must(t, err)
	wantEqual(t, ok, true)
	all, err := client.All(client.Values[string](t.Context(), store, "email/"))
	must(t, err)
	wantEqual(t, all, []client.Value[string]{current})
	_, ok, err = client.DeleteValue[string](t.Context(), store, "email/ada", first.Index)
	must(t, err)
	wantEqual(t, ok, false)
	_, ok, err = client.DeleteValue[string](t.Context(), store, "email/ada", current.Index)
	must(t, err)
	wantEqual(t, ok, true)
}

// If two cluster-wide sessions change the same document, one of them fails and writes nothing. A
// cluster-wide session cannot save counters, and an ordinary session cannot save compare-exchange
// values.
func TestSession_ClusterWideConflictWritesNothing(t *testing.T) {
	store := rookerytest.New(t)
	begin := func() *client.Session { return store.SessionWith(client.SessionOptions{ClusterWide: true}) }
	s := begin()
	must(t, s.Store(t.Context(), &user{Name: "Ada"}, "users/1"))
	must(t, s.PutValue("email/ada", "users/1", 0))
	must(t, s.SaveChanges(t.Context()))
	v, _, err := client.LoadValue[string](t.Context(), store, "email/ada")
	must(t, err)
	wantEqual(t, v.Value, "users/1")

	first, second := begin(), begin()
	a, b := load[user](t, first, "users/1"), load[user](t, second, "users/1")
	a.Age, b.Age = 1, 2
	must(t, first.SaveChanges(t.Context()))
	must(t, second.PutValue("other", 1, 0))
	wantAs[*client.ConcurrencyError](t, second.SaveChanges(t.Context()))
	wantEqual(t, loadRaw(t, store, "users/1")["Age"], any(1.0))
	_, ok, err := client.LoadValue[int](t.Context(), store, "other")
	must(t, err)
	wantEqual(t, ok, false)
	a.Age = 3
	must(t, first.SaveChanges(t.Context()))
	must(t, first.Delete(a))
	must(t, first.DeleteValue("email/ada", v.Index))
	must(t, first.SaveChanges(t.Context()))
	_, ok, err = client.Load[user](t.Context(), begin(), "users/1")
	must(t, err)
	wantEqual(t, ok, false)

	first, second = begin(), begin() // both expect that the document does not exist
	must(t, errors.Join(first.Store(t.Context(), &user{Name: "Eve"}, "users/2"), second.Store(t.Context(), &user{Name: "Bob"}, "users/2")))
	must(t, first.SaveChanges(t.Context()))
	wantAs[*client.ConcurrencyError](t, second.SaveChanges(t.Context()))

	first.Clear()
	must(t, first.Counters("users/1").Increment("likes", 1))
	wantAs[*client.UsageError](t, first.SaveChanges(t.Context()))
	s = store.Session()
	must(t, s.PutValue("x", 1, 0))
	wantAs[*client.UsageError](t, s.SaveChanges(t.Context()))
}

// Wait returns the result of an operation, or a typed error.
func TestOperation_WaitReturnsResultOrError(t *testing.T) {
	node, err := rookery.Open(rookery.Options{Dir: t.TempDir()})
	must(t, err)
	defer func() { must(t, node.Close()) }()
	store, err := node.Store(t.Context(), "shop")
	must(t, err)
	putDocuments(t, store, map[string]any{"users/1": &user{Name: "Ada"}})
	o, err := store.Compact(t.Context(), "shop")
	must(t, err)
	result, err := o.Wait(t.Context())
	must(t, err)
	if !strings.Contains(string(result), "BytesAfter") {
		t.Errorf("Wait = %s, want a result with BytesAfter", result)
	}
	wantEqual(t, loadRaw(t, store, "users/1")["Name"], any("Ada"))

	// an in-memory database has no files to compact
	o, err = rookerytest.New(t).Compact(t.Context(), rookerytest.Database)
	must(t, err)
	_, err = o.Wait(t.Context())
	if e, ok := errors.AsType[*client.ServerError](err); !ok || e.Message == "" {
		t.Errorf("Wait = %v, want a *ServerError with a message", err)
	}
}

func TestSession_ClusterWideSeesOrdinaryCreationInStrictDatabase(t *testing.T) {
	node := rookerytest.Node(t)
	store := rookerytest.Open(t, node, client.Config{})
	const settingsURL = "http://localhost/databases/" + rookerytest.Database + "/admin/configuration/settings"
	response := httptest.NewRecorder()
	node.Handler().ServeHTTP(response, httptest.NewRequest("PUT", settingsURL, strings.NewReader(`{"Consistency.Mode":"Strict"}`)))
	wantEqual(t, response.Code, 204)
	createIfMissing := func(id string) *client.Session {
		s := store.SessionWith(client.SessionOptions{ClusterWide: true})
		_, _, err := client.Load[user](t.Context(), s, id)
		must(t, err)
		must(t, s.Store(t.Context(), &user{Name: "Ada"}, id))
		return s
	}
	late, ordinary := createIfMissing("users/1"), store.Session()
	must(t, ordinary.Store(t.Context(), &user{Name: "Bob"}, "users/1"))
	must(t, ordinary.SaveChanges(t.Context()))
	wantAs[*client.ConcurrencyError](t, late.SaveChanges(t.Context()))
	must(t, createIfMissing("users/2").SaveChanges(t.Context()))
}
