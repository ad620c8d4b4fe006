package client_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"

	"github.com/rookerydb/rookery/client"
	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/rookerytest"
)

func newSnapshotSession(tb testing.TB, store *client.Store) *client.Session {
	tb.Helper()
	s, err := store.SnapshotSession(tb.Context())
	must(tb, err)
	tb.Cleanup(s.End)
	return s
}

// For every way of reading a document, or of finding it missing, a concurrent change makes the save
// fail, and ConcurrencyError.Moved lists what changed. A write to an unrelated document does not
// make the save fail. That second check is skipped for the two queries whose read set (what the
// save validates) covers all collections.
func TestSnapshotSession_ValidatesEveryKindOfRead(t *testing.T) {
	read := map[string]func(ctx context.Context, s *client.Session) error{
		"load": func(ctx context.Context, s *client.Session) error {
			_, _, err := client.Load[user](ctx, s, "users/1")
			return err
		},
		"load of a missing document": func(ctx context.Context, s *client.Session) error {
			_, ok, err := client.Load[user](ctx, s, "users/3")
			return errors.Join(err, errorUnless(!ok, "users/3 exists, want it missing"))
		},
		"untracked load": func(ctx context.Context, s *client.Session) error {
			_, _, err := client.Load[user](ctx, s, "users/1", client.Untracked())
			return err
		},
		"include": func(ctx context.Context, s *client.Session) error {
			_, _, err := client.Load[user](ctx, s, "users/2", client.Include("Company"))
			return err
		},
		"lazy load": func(ctx context.Context, s *client.Session) error {
			batch := s.Lazily()
			client.LazyLoad[user](batch, []string{"users/1"})
			return batch.Send(ctx)
		},
		"lazy query": func(ctx context.Context, s *client.Session) error {
			batch := s.Lazily()
			client.LazyQuery[user](batch, "from Users")
			return batch.Send(ctx)
		},
		"query": func(ctx context.Context, s *client.Session) error {
			_, err := client.All(client.Query[user](ctx, s, "from Users"))
			return err
		},
		"query by a field": func(ctx context.Context, s *client.Session) error {
			all, err := client.All(client.Query[user](ctx, s, "from Users where Name = 'Ada'"))
			return errors.Join(err, errorUnless(len(all) == 1, fmt.Sprint(len(all))))
		},
		"query that loads others": func(ctx context.Context, s *client.Session) error {
			_, err := client.All(client.Query[user](ctx, s, "from Users as u load u.Company as c select c.Name"))
			return err
		},
		"count": func(ctx context.Context, s *client.Session) error {
			n, err := client.Count(ctx, s, "from Users")
			return errors.Join(err, errorUnless(n == 2, fmt.Sprint(n)))
		},
		"query of everything": func(ctx context.Context, s *client.Session) error {
			_, err := client.Count(ctx, s, "from @all_docs")
			return err
		},
		"prefix": func(ctx context.Context, s *client.Session) error {
			_, err := client.All(client.LoadStartingWith[user](ctx, s, client.PrefixQuery{Prefix: "users/"}))
			return err
		},
		"stream of a prefix": func(ctx context.Context, s *client.Session) error {
			_, err := client.All(client.StreamStartingWith[user](ctx, s, client.PrefixQuery{Prefix: "users/"}))
			return err
		},
		"conditional load": func(ctx context.Context, s *client.Session) error {
			_, err := client.LoadIfChanged[user](ctx, s, "users/1", "")
			return err
		},
		"Exists of an existing document": func(ctx context.Context, s *client.Session) error {
			ok, err := s.Exists(ctx, "users/1")
			return errors.Join(err, errorUnless(ok, "users/1 is missing"))
		},
		"Exists of a missing document": func(ctx context.Context, s *client.Session) error {
			ok, err := s.Exists(ctx, "users/3")
			return errors.Join(err, errorUnless(!ok, "users/3 exists, want it missing"))
		},
	}
	for name, read := range read {
		t.Run(name, func(t *testing.T) {
			store := rookerytest.New(t)
			putDocuments(t, store, map[string]any{"users/1": &user{Name: "Ada"}, "users/2": &user{Name: "Grace", Company: "users/1"}})
			for _, changed := range []bool{false, true} {
				s := newSnapshotSession(t, store)
				must(t, read(t.Context(), s))
				if changed {
					putDocuments(t, store, map[string]any{"users/1": &user{Name: "Ada L."}, "users/3": &user{Name: "Edsger"}})
				} else {
					putDocuments(t, store, map[string]any{"other": &company{Name: "x"}})
					if name == "query of everything" || name == "query that loads others" {
						continue
					}
				}
				must(t, s.Store(t.Context(), &company{Name: "ACM"}, fmt.Sprint("companies/", changed)))
				err := s.SaveChanges(t.Context())
				if !changed {
					must(t, err)
					continue
				}
				if e := errorAs[*client.ConcurrencyError](t, err); len(e.Moved) == 0 {
					t.Errorf("%v: Moved is empty", e)
				}
			}
		})
	}
}

// errorUnless returns nil if ok is true, and otherwise an error with the given text.
func errorUnless(ok bool, text string) error {
	if ok {
		return nil
	}
	return errors.New(text)
}

// A snapshot session is one transaction: it reads from its snapshot throughout, and can neither
// load nor save again once it has saved changes. It refuses Stream, because a save could not
// validate streamed results.
func TestSnapshotSession_IsOneTransaction(t *testing.T) {
	store := rookerytest.New(t)
	putDocuments(t, store, map[string]any{"users/1": &user{Name: "Ada"}, "users/2": &user{Name: "Grace"}})
	s := newSnapshotSession(t, store)
	putDocuments(t, store, map[string]any{"users/1": &user{Name: "Ada L."}})
	if u := load[user](t, s, "users/1"); u.Name != "Ada" {
		t.Errorf("Name = %q, want Ada from the snapshot", u.Name)
	}
	// The session has nothing to write, so the save does not validate its reads.
	must(t, s.SaveChanges(t.Context()))
	load[user](t, s, "users/2").Name = "Grace H."
	e := errorAs[*client.ConcurrencyError](t, s.SaveChanges(t.Context()))
	if !slices.Equal(e.Moved, []string{"users/1"}) || e.ID != "users/1" {
		t.Errorf("Moved = %v, ID = %q, want users/1 for both", e.Moved, e.ID)
	}

	s = newSnapshotSession(t, store)
	load[user](t, s, "users/2").Name = "Grace H."
	must(t, s.SaveChanges(t.Context()))
	_, _, err := client.Load[user](t.Context(), s, "users/1")
	wantAs[*client.UsageError](t, err)
	load[user](t, s, "users/2").Name = "Grace"
	wantAs[*client.UsageError](t, s.SaveChanges(t.Context()))
	_, err = client.All(client.Stream[user](t.Context(), newSnapshotSession(t, store), "from Users"))
	wantAs[*client.UsageError](t, err)
}

// After the server has released a snapshot, reads fail, but documents that were read earlier can
// still be saved.
func TestSnapshotSession_CanSaveAfterExpiry(t *testing.T) {
	store := rookerytest.New(t)
	putDocuments(t, store, map[string]any{"users/1": &user{Name: "Ada"}, "users/2": &user{Name: "Grace"}})
	s := newSnapshotSession(t, store)
	load[user](t, s, "users/1").Name = "Ada L."
	must(t, client.ExpireSnapshot(t.Context(), s))
	_, _, err := client.Load[user](t.Context(), s, "users/2")
	wantAs[*client.SnapshotOverError](t, err)
	must(t, s.SaveChanges(t.Context()))
}

// Concurrent withdrawals lose no updates, and an invariant over two accounts holds even though each
// transaction writes only one of them. The workers try to make 40 withdrawals of 10 each from a
// total of 200, so exactly twenty withdrawals must take place.
func TestTransact_PreventsWriteSkew(t *testing.T) {
	type account struct{ Balance int }
	store := rookerytest.New(t)
	putDocuments(t, store, map[string]any{"a": &account{100}, "b": &account{100}})
	var workers sync.WaitGroup
	for worker := range 4 {
		workers.Go(func() {
			for range 10 {
				err := store.Transact(t.Context(), func(s *client.Session) error {
					accounts, err := client.LoadMany[account](t.Context(), s, []string{"a", "b"})
					if err != nil {
						return err
					}
					// the combined balance must not become negative
					if accounts["a"].Balance+accounts["b"].Balance >= 10 {
						accounts[[]string{"a", "b"}[worker%2]].Balance -= 10
					}
					return nil
				})
				if err != nil {
					t.Error(err)
				}
			}
		})
	}
	workers.Wait()
	s := store.Session()
	if a, b := load[account](t, s, "a"), load[account](t, s, "b"); a.Balance+b.Balance != 0 {
		t.Errorf("balances are %d and %d, want a sum of 0", a.Balance, b.Balance)
	}
}

// Transact does not repeat a function that returns an error, and saves nothing. After conflicts, it
// gives up when it has made transactAttemptsMax (20) attempts.
func TestTransact_StopsOnErrorOrAfterLastAttempt(t *testing.T) {
	tiertest.Medium(t)
	store := rookerytest.New(t)
	errWork, runs := errors.New("wrong"), 0
	err := store.Transact(t.Context(), func(s *client.Session) error {
		runs++
		must(t, s.Store(t.Context(), &user{}, "users/1"))
		return errWork
	})
	if !errors.Is(err, errWork) || runs != 1 {
		t.Errorf("Transact = %v after %d attempts, want the function's error after 1", err, runs)
	}
	if ok, err := store.Session().Exists(t.Context(), "users/1"); ok || err != nil {
		t.Errorf("Exists after a failed transaction = %v, %v, want false, nil", ok, err)
	}
	runs = 0
	// Every attempt conflicts, because another session changes users/1 after the attempt has read
	// it.
	err = store.Transact(t.Context(), func(s *client.Session) error {
		runs++
		_, err := s.Exists(t.Context(), "users/1")
		putDocuments(t, store, map[string]any{"users/1": &user{Age: runs}})
		return errors.Join(err, s.Store(t.Context(), &user{}, fmt.Sprint("users/2/", runs)))
	})
	wantAs[*client.ConcurrencyError](t, err)
	if runs != 20 {
		t.Errorf("Transact made %d attempts, want 20", runs)
	}
}
