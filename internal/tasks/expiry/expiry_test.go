package expiry_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/database/databasetest"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/expiry"
)

func must(t rapid.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

var baseTime = time.Date(2024, 5, 6, 7, 0, 0, 0, time.UTC)

// node is a test database with a fake clock.
type node struct {
	*databasetest.DB
	t rapid.TB
}

func startNode(t rapid.TB) *node {
	t.Helper()
	return &node{databasetest.Open(t, baseTime), t}
}

// put stores a document in Users. metadata is JSON text that is inserted at the end of the
// @metadata object, so it must be empty or start with a comma.
func (n *node) put(id, metadata string) {
	n.t.Helper()
	n.MustPut(id, `{"@metadata":{"@collection":"Users"`+metadata+`}}`)
}

func (n *node) apply(schedule docstore.Schedule, itemsMax int64) int64 {
	n.t.Helper()
	done, err := expiry.Apply(context.Background(), n.DB.DB, schedule, n.Now(), itemsMax)
	must(n.t, err)
	return done
}

// documentEtags checks the database's consistency, and returns the etag of every document by ID.
func (n *node) documentEtags() map[string]int64 {
	n.t.Helper()
	all := map[string]int64{}
	n.MustView(func(tx *storage.ReadTx) error {
		for d, err := range n.Store().Newest(tx) {
			must(n.t, err)
			all[d.ID] = d.Etag
		}
		return nil
	})
	return all
}

func secondsLater(seconds int) time.Time { return baseTime.Add(time.Duration(seconds) * time.Second) }

// Under any interleaving of operations, each document is deleted once and refreshed once, at the
// times that its latest version specifies.
func TestApply_MatchesModel(t *testing.T) {
	tiertest.MediumUnderRace(t)
	type dates struct{ expires, refresh time.Time }
	rapid.Check(t, func(t *rapid.T) {
		n := startNode(t)
		defer n.MustClose()
		model := map[string]dates{}
		id := rapid.SampledFrom([]string{"users/1", "Users/2", "users/30", "Ünïcode"})
		drawDate := func(t *rapid.T, key string) (at time.Time, text string) {
			seconds := rapid.IntRange(-1, 40).Draw(t, key)
			if seconds < 0 {
				return at, ""
			}
			at = secondsLater(seconds)
			format := rapid.SampledFrom([]string{"2006-01-02T15:04:05.0000000Z", "2006-01-02T15:04:05"}).Draw(t, "format")
			return at, fmt.Sprintf(`,%q:%q`, key, at.Format(format))
		}
		t.Repeat(map[string]func(*rapid.T){
			"put": func(t *rapid.T) {
				expires, expiresJSON := drawDate(t, "@expires")
				refresh, refreshJSON := drawDate(t, "@refresh")
				id := id.Draw(t, "id")
				n.put(id, expiresJSON+refreshJSON)
				model[id] = dates{expires, refresh}
			},
			"saveRevision": func(t *rapid.T) { // a write that leaves the body unchanged
				if id := id.Draw(t, "id"); model[id] != (dates{}) {
					n.MustDo(&database.SaveRevision{ID: id})
				}
			},
			"delete": func(t *rapid.T) {
				id := id.Draw(t, "id")
				n.MustDo(&database.Delete{ID: id})
				delete(model, id)
			},
			"wait": func(t *rapid.T) {
				n.SetNow(n.Now().Add(time.Duration(rapid.IntRange(1, 9).Draw(t, "seconds")) * time.Second))
			},
			"reopen": func(*rapid.T) { n.MustReopen() },
			"expire": func(t *rapid.T) {
				var want int64
				for id, d := range model {
					if !d.expires.IsZero() && !d.expires.After(n.Now()) {
						want++
						delete(model, id)
					}
				}
				if got := n.apply(docstore.Expiration, 0); got != want {
					t.Fatalf("deleted %d at %s, want %d", got, n.Now(), want)
				}
			},
			"refresh": func(t *rapid.T) {
				before := n.documentEtags()
				n.apply(docstore.Refresh, 0)
				after := n.documentEtags()
				for id, d := range model {
					due := !d.refresh.IsZero() && !d.refresh.After(n.Now())
					if due != (before[id] != after[id]) {
						t.Fatalf("%s has the refresh time %s; at %s its etag went from %d to %d, want a change if and only if it is due", id, d.refresh, n.Now(), before[id], after[id])
					}
					if due {
						model[id] = dates{expires: d.expires}
					}
				}
			},
			"": func(t *rapid.T) {
				got := n.documentEtags()
				if len(got) != len(model) {
					t.Fatalf("documents = %v, want %v", got, model)
				}
				for id := range model {
					if got[id] == 0 {
						t.Fatalf("%s is missing", id)
					}
				}
			},
		})
	})
}

// Apply respects itemsMax, and splits its work into several transactions: 590 documents need three
// of at most 256.
func TestApply_UsesBoundedBatches(t *testing.T) {
	n := startNode(t)
	defer n.MustClose()
	const documents = 600
	for i := range documents {
		n.put(fmt.Sprint("users/", i), `,"@expires":"2024-05-06T07:00:01Z"`)
	}
	n.SetNow(secondsLater(2))
	if got := n.apply(docstore.Expiration, 10); got != 10 {
		t.Errorf("Apply() with a limit = %d, want 10", got)
	}
	before := n.BatchStats().Commands
	if got := n.apply(docstore.Expiration, 0); got != documents-10 {
		t.Errorf("Apply() = %d, want exactly the number of documents that are due", got)
	}
	if got := n.BatchStats().Commands - before; got != 3 {
		t.Errorf("Apply took %d transactions, want 3", got)
	}
}

// Expiration and refresh are ordinary writes, so the put, the refresh and the deletion each create
// a revision. A refresh removes @refresh, and keeps the other metadata.
func TestApply_CreatesTombstonesAndRevisions(t *testing.T) {
	n := startNode(t)
	defer n.MustClose()
	n.Store().Configure(func(cfg *docpolicy.Config) {
		cfg.Revisions = &docpolicy.RevisionConfig{Default: &docpolicy.Revisions{}}
	})
	n.put("users/1", `,"@expires":"2024-05-06T07:00:01Z","@refresh":"2024-05-06T07:00:01Z","own":1`)
	n.SetNow(secondsLater(1))
	n.apply(docstore.Refresh, 0)
	must(t, n.View(func(tx *storage.ReadTx) error {
		d, _, err := n.Store().Get(tx, "users/1")
		if got, want := string(d.Data.Text()), `{"@metadata":{"@collection":"Users","@expires":"2024-05-06T07:00:01Z","own":1}}`; got != want {
			t.Errorf("got %s, want %s", got, want)
		}
		return err
	}))
	n.apply(docstore.Expiration, 0)
	must(t, n.View(func(tx *storage.ReadTx) error {
		if _, ok, err := n.Store().Tombstone(tx, "users/1"); !ok || err != nil {
			t.Errorf("there is no tombstone: %v", err)
		}
		count, err := n.Store().Revisions().Count(tx, "users/1")
		if count != 3 {
			t.Errorf("RevisionCount() = %d, want 3", count)
		}
		return err
	}))
}

// A put is rejected if @expires is not a valid date. null is accepted, and means that the document
// does not expire.
func TestPut_RefusesMalformedDates(t *testing.T) {
	n := startNode(t)
	defer n.MustClose()
	for _, malformed := range []string{`"tomorrow"`, `12`, `""`, `{}`, `"2024-13-01T00:00:00Z"`} {
		data, err := jsondoc.Parse([]byte(`{"@metadata":{"@expires":` + malformed + `}}`))
		must(t, err)
		err = n.Do(context.Background(), &database.Put{In: docstore.Put{ID: "a", Data: data}})
		if _, ok := err.(*docstore.InvalidDocumentError); !ok { //nolint:errorlint // the error is never wrapped
			t.Errorf("Put with @expires %s = %v, want an InvalidDocumentError", malformed, err)
		}
	}
	n.put("a", `,"@expires":null`)
	if got := n.apply(docstore.Expiration, 0); got != 0 {
		t.Errorf("Apply() = %d, want exactly the number of documents that are due", got)
	}
}
