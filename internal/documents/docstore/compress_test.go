package docstore_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/compression"
	"github.com/rookerydb/rookery/internal/storage/compression/compressiontest"
)

// newCompressedFixture opens an empty store that compresses all documents. Dictionaries for three
// collections are already trained, and take effect in the first transaction that needs them.
func newCompressedFixture(t rapid.TB) *fixture {
	t.Helper()
	f := newFixture(t)
	f.compressed = true
	f.newStore(1)
	var session *compression.Session
	f.Env.MustUpdate(t, func(tx *storage.WriteTx) error {
		session = f.compressor.Begin(tx)
		for i := range 300 {
			name := []string{"Users", "Orders", "@empty"}[i%3]
			text := fmt.Sprintf(`{"@metadata":{"@collection":%q},"n":%d,"pad":%q}`, name, i, strings.Repeat("p", i%100))
			if _, err := session.Compress(nil, name, mustParse(t, text)); err != nil {
				return err
			}
		}
		// a dummy write, because training ignores a transaction that changes nothing
		tree, err := tx.WriteTree("samples")
		if err != nil {
			return err
		}
		return tree.Put([]byte("a"), []byte("b"))
	})
	session.Committed()
	if n, err := f.compressor.Train(); n != 3 || err != nil {
		t.Fatalf("Train = %d, %v, want 3 dictionaries", n, err)
	}
	return f
}

// newCompression opens the environment's compression service, with manual training.
func (f *fixture) newCompression() *compression.Service {
	f.t.Helper()
	service, err := compression.Open(compression.Options{
		Env: f.Env.Env, FS: f.Options.FS, Dir: f.Options.Dir, Now: func() time.Time { return f.now }, Rand: rand.New(rand.NewPCG(5, 6)),
		ManualTraining: true, TrainAfterValues: 64,
	})
	if err != nil {
		f.t.Fatal(err)
	}
	return service
}

// MustUpdate wraps Env.MustUpdate, and commits the compression session so that training sees the
// documents.
func (f *fixture) MustUpdate(t rapid.TB, fn func(tx *storage.WriteTx) error) {
	t.Helper()
	var lastTx *storage.WriteTx
	f.Env.MustUpdate(t, func(tx *storage.WriteTx) error {
		lastTx = tx
		return fn(tx)
	})
	if session := f.store.TakeCompressionSession(lastTx); session != nil {
		session.Committed()
	}
}

// runPlainAndCompressed runs a model test with and without compression. The behavior must be the
// same.
func runPlainAndCompressed(t *testing.T, check func(t *rapid.T, f *fixture)) {
	t.Helper()
	t.Run("plain", rapid.MakeCheck(func(t *rapid.T) { check(t, newFixture(t)) }))
	t.Run("compressed", rapid.MakeCheck(func(t *rapid.T) { check(t, newCompressedFixture(t)) }))
}

// sizes returns the stored size of a collection's documents, and the bytes saved by compression.
func (f *fixture) sizes(collection string) (stored, saved int64) {
	f.t.Helper()
	f.MustView(f.t, func(tx storage.Tx) {
		list, err := f.store.Collections(tx)
		if err != nil {
			f.t.Fatal(err)
		}
		for _, c := range list {
			if c.Name == collection {
				stored, saved = c.SizeBytes, c.SavedBytes
			}
		}
	})
	return stored, saved
}

func (f *fixture) wantBody(id, text string) {
	f.t.Helper()
	f.MustView(f.t, func(tx storage.Tx) {
		d, ok, err := f.store.Get(tx, id)
		if !ok || err != nil || string(d.Data) != string(mustParse(f.t, text)) {
			f.t.Errorf("%s: got %s, %v, %v, want %s", id, d.Data, ok, err, text)
		}
	})
}

// Without any configuration, long bodies are compressed and shorter ones are stored unchanged.
func TestPut_CompressesLongBodies(t *testing.T) {
	f := newFixture(t)
	defer f.checkAndClose()
	short := `{"text":"` + strings.Repeat("It was a dark and stormy night. ", 50) + `"}`
	f.mustPut("short", short)
	if _, saved := f.sizes("@empty"); saved != 0 {
		t.Errorf("compression saved %d bytes of a short document, want 0", saved)
	}
	long := `{"text":"` + strings.Repeat("It was a dark and stormy night. ", 100) + `"}`
	f.mustPut("long", long)
	if _, saved := f.sizes("@empty"); saved < 3000 {
		t.Errorf("compression saved %d bytes of a repetitive 3,200-byte document, want at least 3,000", saved)
	}
	f.wantBody("short", short)
	f.wantBody("long", long)
	f.mustPut("long", short)
	if _, saved := f.sizes("@empty"); saved != 0 {
		t.Errorf("compression saved %d bytes after the long document became short, want 0", saved)
	}
}

// A policy applies to later writes. Documents stored earlier remain readable under any policy.
func TestSetCompressionPolicy_AppliesToLaterWrites(t *testing.T) {
	f := newCompressedFixture(t)
	defer f.checkAndClose()
	text := func(c string) string {
		return fmt.Sprintf(`{"@metadata":{"@collection":%q},"n":1,"pad":"pppppppppppppppppppppp"}`, c)
	}
	f.store.Configure(func(cfg *docpolicy.Config) {
		cfg.Compression = &docpolicy.Compression{Collections: map[string]bool{"users": true}}
	})
	f.mustPut("users/1", text("Users"))
	f.mustPut("orders/1", text("Orders"))
	if stored, saved := f.sizes("Users"); saved == 0 {
		t.Errorf("compression saved nothing of %d bytes in a collection that the policy selects", stored)
	}
	if _, saved := f.sizes("Orders"); saved != 0 {
		t.Errorf("compression saved %d bytes in a collection that the policy omits, want 0", saved)
	}
	f.store.Configure(func(cfg *docpolicy.Config) { cfg.Compression = nil })
	f.wantBody("users/1", text("Users"))
	f.mustPut("users/2", text("Users"))
	f.mustPut("users/1", text("Users"))
	if _, saved := f.sizes("Users"); saved != 0 {
		t.Errorf("compression saved %d bytes after all documents were rewritten without it, want 0", saved)
	}
}

// orderStore is a store of compressed orders whose structure changes over time.
type orderStore struct {
	*fixture
	*compressiontest.Orders
	texts map[string]string // the JSON text of every order, by ID
}

// write puts n orders, 64 per transaction.
func (o *orderStore) write(n int) {
	o.t.Helper()
	for done := 0; done < n; {
		o.MustUpdate(o.t, func(tx *storage.WriteTx) error {
			for range min(64, n-done) {
				id := fmt.Sprintf("orders/%d", len(o.texts))
				o.texts[id] = strings.TrimSuffix(string(o.Next()), "}") + `,"@metadata":{"@collection":"Orders"}}`
				if _, err := o.store.Put(tx, docstore.Put{ID: id, Data: mustParse(o.t, o.texts[id])}); err != nil {
					return err
				}
				done++
			}
			return nil
		})
	}
}

// measureRatio writes 200 more orders, and returns the factor by which compression shrank their
// rows.
func (o *orderStore) measureRatio() float64 {
	o.t.Helper()
	storedBefore, savedBefore := o.sizes("Orders")
	o.write(200)
	stored, saved := o.sizes("Orders")
	return 1 + float64(saved-savedBefore)/float64(stored-storedBefore)
}

// train writes orders until a new dictionary is trained, and then one more to activate it.
func (o *orderStore) train() {
	o.t.Helper()
	for range 60 {
		o.write(64)
		n, err := o.compressor.Train()
		if err != nil {
			o.t.Fatal(err)
		}
		if n == 1 {
			o.write(1)
			return
		}
	}
	o.t.Fatal("no new dictionary was trained for the changed data")
}

// dictionaries returns the IDs of the stored dictionaries. They are the keys of the tree in which
// package compression counts the uses of each dictionary.
func (o *orderStore) dictionaries() (ids []uint64) {
	o.MustView(o.t, func(tx storage.Tx) {
		tree, _ := tx.FixedTree("compression.values")
		c := tree.Cursor()
		for ok := c.First(); ok; ok = c.Next() {
			ids = append(ids, c.Key())
		}
	})
	return ids
}

// When the documents change, the compression ratio falls and a new dictionary restores it. All
// earlier documents remain readable. The old dictionary is removed once no document needs it, and
// not before. Setting Era makes the generator use other field names and words.
func TestCompression_RetrainsWhenDataDrifts(t *testing.T) {
	o := &orderStore{fixture: newFixture(t), Orders: compressiontest.NewOrders(1), texts: map[string]string{}}
	defer o.checkAndClose()
	o.compressed = true
	o.newStore(1)
	o.train()
	initial := o.measureRatio()
	o.Era = 1
	drifted := o.measureRatio()
	o.train()
	recovered := o.measureRatio()
	t.Logf("rows %.2f times smaller with a dictionary, %.2f after the data changed, %.2f after retraining", initial, drifted, recovered)
	if initial < 2 || drifted > 0.7*initial || recovered < 0.85*initial {
		t.Errorf("ratio = %.2f initially, %.2f after drift, %.2f after retraining, want at least 2, then at most 0.7 times the initial ratio, then at least 0.85 times", initial, drifted, recovered)
	}
	o.Reopen(t)
	o.newStore(2)
	for id, text := range o.texts {
		o.wantBody(id, text)
	}
	if ids := o.dictionaries(); !slices.Equal(ids, []uint64{1, 2}) {
		t.Errorf("dictionaries = %d while documents use both, want [1 2]", ids)
	}
	o.MustUpdate(t, func(tx *storage.WriteTx) error {
		_, err := o.store.DeletePrefix(tx, "orders/")
		return err
	})
	clear(o.texts)
	o.Era = 2
	o.train() // this call writes new orders with the second dictionary, so that dictionary is not removed
	if ids := o.dictionaries(); !slices.Equal(ids, []uint64{2, 3}) {
		t.Errorf("dictionaries = %d after deleting all documents that use the first, want [2 3]", ids)
	}
}
