package client_test

import (
	"errors"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/client"
	"github.com/rookerydb/rookery/rookerytest"
)

type article struct {
	ID    string `json:"id" rookery:"id"`
	Title string `json:"title"`
}

func TestIDField_WithJSONNameIsNotStoredInTheBody(t *testing.T) {
	t.Parallel()
	store, ctx := rookerytest.New(t), t.Context()
	chosen, generated, completed := &article{"my-id", "a"}, &article{"", "a"}, &article{"articles/", "a"}
	s := store.Session()
	for _, a := range []*article{chosen, generated, completed} {
		must(t, s.Store(ctx, a, ""))
	}
	must(t, s.SaveChanges(ctx))
	if changed, err := s.HasChanges(); changed || err != nil {
		t.Errorf("HasChanges after the save = %t, %v; want false", changed, err)
	}
	insert := store.BulkInsert(ctx)
	must(t, insert.Store(ctx, &article{"bulk", "a"}, ""))
	must(t, insert.Close())

	for _, id := range []string{"my-id", generated.ID, completed.ID, "bulk"} {
		s := store.Session()
		a := load[article](t, s, id)
		if want := (article{id, "a"}); *a != want {
			t.Errorf("loaded %+v, want %+v", *a, want)
		}
		a.Title = "b"
		must(t, s.SaveChanges(ctx))
		if diff := cmp.Diff(loadRaw(t, store, id), map[string]any{"title": "b"}); diff != "" {
			t.Errorf("body of %s (-got +want):\n%s", id, diff)
		}
	}
}

// An import from PostgreSQL keeps the numeric column id in the document.
func TestIDField_KeepsAStoredPropertyOfTheSameName(t *testing.T) {
	t.Parallel()
	store := rookerytest.New(t)
	_, err := store.Put(t.Context(), &map[string]any{"id": 7, "title": "a"}, "articles/7", client.InCollection("articles"))
	must(t, err)
	s := store.Session()
	a := load[article](t, s, "articles/7")
	if want := (article{"articles/7", "a"}); *a != want {
		t.Errorf("loaded %+v, want %+v", *a, want)
	}
	a.Title = "b"
	must(t, s.SaveChanges(t.Context()))
	if diff := cmp.Diff(loadRaw(t, store, a.ID), map[string]any{"id": 7.0, "title": "b"}); diff != "" {
		t.Errorf("(-got +want):\n%s", diff)
	}
}

func TestIDField_BehindAnEmbeddedPointer(t *testing.T) {
	t.Parallel()
	type Base struct {
		ID string `json:"id" rookery:"id"`
	}
	type page struct{ *Base }
	store := rookerytest.New(t)
	id, err := store.Put(t.Context(), &page{}, "")
	must(t, err)
	if got := load[page](t, store.Session(), id); got.ID != id {
		t.Errorf("ID = %q, want %q", got.ID, id)
	}
}

func TestPut_GeneratedIDDoesNotOverwrite(t *testing.T) {
	t.Parallel()
	store := rookerytest.New(t)
	for range 2 { // an ID that the caller has chosen does overwrite
		_, err := store.Put(t.Context(), &article{"articles/1-A", "seed"}, "")
		must(t, err)
	}
	id, err := store.Put(t.Context(), &article{Title: "new"}, "")
	if _, ok := errors.AsType[*client.ConcurrencyError](err); !ok {
		t.Errorf("Put = %q, %v; want a ConcurrencyError", id, err)
	}
}
