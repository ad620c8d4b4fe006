package docstore_test

import (
	"errors"
	"iter"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

func TestByPrefix(t *testing.T) {
	f := newFixture(t)
	defer f.checkAndClose()
	for _, id := range []string{"users/2", "Users/1", "users/10", "users/3", "user", "userz", "Abc", "aaa", "Ala", "Afa", "users/É"} {
		f.mustPut(id, `{}`)
	}
	wantIDs := func(q docstore.PrefixQuery, want ...string) {
		t.Helper()
		got := f.collectIDs(func(tx storage.Tx) iter.Seq2[docstore.Document, error] { return f.store.ByPrefix(tx, q) })
		if diff := cmp.Diff(got, append([]string{}, want...)); diff != "" {
			t.Errorf("%+v (-got +want):\n%s", q, diff)
		}
	}
	wantIDs(docstore.PrefixQuery{Prefix: "users/"}, "Users/1", "users/10", "users/2", "users/3", "users/É")
	wantIDs(docstore.PrefixQuery{Prefix: "USERS/1"}, "Users/1", "users/10")
	wantIDs(docstore.PrefixQuery{Prefix: "a"}, "aaa", "Abc", "Afa", "Ala")
	wantIDs(docstore.PrefixQuery{Prefix: "zzz"})
	wantIDs(docstore.PrefixQuery{Limit: 2}, "aaa", "Abc")
	// Patterns apply to the part of the ID after the prefix.
	wantIDs(docstore.PrefixQuery{Prefix: "users/", Matches: "1*|2?"}, "Users/1", "users/10")
	wantIDs(docstore.PrefixQuery{Prefix: "users/", Matches: "?"}, "Users/1", "users/2", "users/3", "users/É")
	wantIDs(docstore.PrefixQuery{Prefix: "users/", Exclude: "1*|é"}, "users/2", "users/3")
	wantIDs(docstore.PrefixQuery{Prefix: "users/", Matches: "É"}, "users/É")
	wantIDs(docstore.PrefixQuery{Prefix: "users/", Matches: "1*", Exclude: "?"}, "users/10")
	// paging
	wantIDs(docstore.PrefixQuery{Prefix: "users/", StartAfter: "USERS/1"}, "users/10", "users/2", "users/3", "users/É")
	wantIDs(docstore.PrefixQuery{Prefix: "users/", StartAfter: "users/2x", Limit: 1}, "users/3")
	wantIDs(docstore.PrefixQuery{Prefix: "users/", StartAfter: "a"}, "Users/1", "users/10", "users/2", "users/3", "users/É")
	wantIDs(docstore.PrefixQuery{Prefix: "users/", StartAfter: "z"})
	wantIDs(docstore.PrefixQuery{Prefix: "users/", Start: 1, Limit: 2}, "users/10", "users/2")
	wantIDs(docstore.PrefixQuery{Prefix: "users/", Matches: "?", Start: 1, Limit: 2}, "users/2", "users/3")
	wantIDs(docstore.PrefixQuery{Prefix: "users/", Start: 9})
}

func TestDeletePrefix(t *testing.T) {
	f := newFixture(t)
	defer f.checkAndClose()
	for _, id := range []string{"users/1", "Users/2", "users", "orders/1"} {
		f.mustPut(id, `{}`)
	}
	f.MustUpdate(t, func(tx *storage.WriteTx) error {
		if n, err := f.store.DeletePrefix(tx, "USERS/"); n != 2 || err != nil {
			t.Errorf("DeletePrefix = %d, %v, want 2", n, err)
		}
		if _, err := f.store.DeletePrefix(tx, ""); !errors.As(err, new(*docstore.InvalidIDError)) {
			t.Errorf("empty prefix: got error %v, want an *InvalidIDError", err)
		}
		return nil
	})
	got := f.collectIDs(func(tx storage.Tx) iter.Seq2[docstore.Document, error] { return f.store.Newest(tx) })
	if diff := cmp.Diff(got, []string{"orders/1", "users"}); diff != "" {
		t.Errorf("remaining documents (-got +want):\n%s", diff)
	}
	if got := f.stats(); got.Tombstones != 2 || got.LastEtag != 6 {
		t.Errorf("got %+v, want 2 tombstones and etag 6", got)
	}
}
