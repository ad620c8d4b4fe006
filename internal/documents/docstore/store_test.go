package docstore_test

import (
	"errors"
	"fmt"
	"iter"
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/compression"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

// fixture is a store in a test environment, with a clock that the test controls.
type fixture struct {
	*storagetest.Env
	t          rapid.TB
	store      *docstore.Store
	now        time.Time
	compressed bool                 // whether all documents are compressed
	compressor *compression.Service // nil unless compressed is set
}

// newFixture opens an empty store. The test must call checkAndClose.
func newFixture(t rapid.TB) *fixture {
	t.Helper()
	f := &fixture{Env: storagetest.NewEnv(t), t: t, now: time.Date(2030, 1, 2, 3, 4, 5, 123456789, time.UTC)}
	f.newStore(1)
	return f
}

// newStore replaces the fixture's store with a new one on the same environment, as after a restart.
// seed determines the GUIDs that it generates.
func (f *fixture) newStore(seed uint64) {
	f.t.Helper()
	if f.compressed {
		f.compressor = f.newCompression()
	}
	f.store = docstore.New(docstore.Options{
		NodeTag: "A", DatabaseID: databaseID, Now: func() time.Time { return f.now }, Rand: rand.New(rand.NewPCG(seed, 2)), Compression: f.compressor,
	})
	if f.compressed {
		f.store.Configure(func(cfg *docpolicy.Config) {
			cfg.Compression = &docpolicy.Compression{All: true, Revisions: true}
		})
	}
}

// checkAndClose runs the store's consistency check and closes the environment.
func (f *fixture) checkAndClose() {
	f.t.Helper()
	f.MustView(f.t, func(tx storage.Tx) { f.check(tx) })
	f.MustClose(f.t)
}

func (f *fixture) check(tx storage.Tx) {
	f.t.Helper()
	for err := range f.store.Check(tx) {
		f.t.Errorf("check: %v", err)
	}
}

func mustParse(t rapid.TB, text string) jsondoc.Doc {
	t.Helper()
	doc, err := jsondoc.Parse([]byte(text))
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	return doc
}

// contents returns the store's content as text, so that a test can detect any write.
func (f *fixture) contents(tx storage.Tx) string {
	f.t.Helper()
	var b strings.Builder
	for d, err := range f.store.Newest(tx) {
		fmt.Fprintln(&b, d, err)
	}
	for ts, err := range f.store.Tombstones(tx, 0) {
		fmt.Fprintln(&b, ts, err)
	}
	collections, err := f.store.Collections(tx)
	fmt.Fprintln(&b, collections, err)
	stats, err := f.store.Stats(tx)
	fmt.Fprintln(&b, stats, err)
	return b.String()
}

// put stores text in its own transaction and returns the result. It fails the test if a rejected
// put has changed the store.
func (f *fixture) put(id, text string, e docstore.Expected) (d docstore.Document, err error) {
	f.t.Helper()
	data := mustParse(f.t, text)
	f.MustUpdate(f.t, func(tx *storage.WriteTx) error {
		before := f.contents(tx)
		if d, err = f.store.Put(tx, docstore.Put{ID: id, Data: data, Expected: e}); err != nil && f.contents(tx) != before {
			f.t.Errorf("put %q was rejected but changed the store: %v", id, err)
		}
		return nil
	})
	return d, err
}

func (f *fixture) mustPut(id, text string) docstore.Document {
	f.t.Helper()
	d, err := f.put(id, text, docstore.Any())
	if err != nil {
		f.t.Fatalf("put %q: %v", id, err)
	}
	return d
}

// delete deletes a document in its own transaction and returns the result. It fails the test if the
// store has changed although no document was deleted.
func (f *fixture) delete(id string, e docstore.Expected) (ts docstore.Tombstone, existed bool, err error) {
	f.t.Helper()
	f.MustUpdate(f.t, func(tx *storage.WriteTx) error {
		before := f.contents(tx)
		if ts, existed, err = f.store.Delete(tx, id, e); !existed && f.contents(tx) != before {
			f.t.Errorf("delete %q wrote although there was nothing to delete: %v", id, err)
		}
		return nil
	})
	return ts, existed, err
}

func (f *fixture) mustDelete(id string) docstore.Tombstone {
	f.t.Helper()
	ts, existed, err := f.delete(id, docstore.Any())
	if err != nil || !existed {
		f.t.Fatalf("Delete(%q) = %v, %v, want true, nil", id, existed, err)
	}
	return ts
}

// documentJSON returns a document as clients read it, or "" if it does not exist.
func (f *fixture) documentJSON(id string) (text string) {
	f.t.Helper()
	f.MustView(f.t, func(tx storage.Tx) {
		d, ok, err := f.store.Get(tx, id)
		if err != nil {
			f.t.Fatalf("get %q: %v", id, err)
		}
		if ok {
			text = string(d.AppendJSON(nil))
		}
	})
	return text
}

// collectIDs returns the IDs of the documents that a sequence yields.
func (f *fixture) collectIDs(sequence func(tx storage.Tx) iter.Seq2[docstore.Document, error]) []string {
	f.t.Helper()
	list := []string{}
	f.MustView(f.t, func(tx storage.Tx) {
		for d, err := range sequence(tx) {
			if err != nil {
				f.t.Fatal(err)
			}
			list = append(list, d.ID)
		}
	})
	return list
}

func (f *fixture) collections() (list []docstore.CollectionStats) {
	f.t.Helper()
	f.MustView(f.t, func(tx storage.Tx) {
		var err error
		if list, err = f.store.Collections(tx); err != nil {
			f.t.Fatal(err)
		}
	})
	return list
}

func (f *fixture) stats() (s docstore.Stats) {
	f.t.Helper()
	f.MustView(f.t, func(tx storage.Tx) {
		var err error
		if s, err = f.store.Stats(tx); err != nil {
			f.t.Fatal(err)
		}
	})
	return s
}

// localVector returns the change vector of the fixture's write with the given etag.
func localVector(etag string) string { return "A:" + etag + "-" + databaseID }

const userJSON = `{"name":"Ann","@metadata":{"@collection":"Users"}}`

// Put completes an ID that ends in the separator, a slash by default, with the etag and the node
// tag. It replaces an empty ID with a GUID.
//
// Each case gives the ID of a put, and a regular expression for the ID of the stored document.
// Every put takes the next etag, whether or not its ID uses it.
func TestPut_CompletesIDs(t *testing.T) {
	f := newFixture(t)
	defer f.checkAndClose()
	checkID := func(id, want string) {
		t.Helper()
		if d := f.mustPut(id, userJSON); !regexp.MustCompile("^(?:" + want + ")$").MatchString(d.ID) {
			t.Errorf("%q: got id %q, want %q", id, d.ID, want)
		}
	}
	checkID("users/", "users/0000000000000000001-A") // the etag of the first write
	checkID("users/", "users/0000000000000000002-A")
	checkID("Users/ann", "Users/ann")
	checkID("/", "/0000000000000000004-A")
	checkID("", "[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}")
	checkID("users:", "users:") // not the separator in use
	checkID(strings.Repeat("i", docstore.IDBytesMax), "i+")

	put := docstore.Put{ID: "users:", Separator: ':', Data: mustParse(t, userJSON)}
	f.MustUpdate(t, func(tx *storage.WriteTx) error {
		if d, err := f.store.Put(tx, put); err != nil || d.ID != "users:0000000000000000008-A" {
			t.Errorf("Put with the separator ':' = %q, %v, want an ID completed with etag 8", d.ID, err)
		}
		return nil
	})
}

func TestPut_RejectsInvalidIDs(t *testing.T) {
	f := newFixture(t)
	defer f.checkAndClose()
	wantRejected := func(id string, want fault.Kind) {
		t.Helper()
		_, err := f.put(id, userJSON, docstore.Any())
		var invalid *docstore.InvalidIDError
		if !errors.As(err, &invalid) || fault.Of(err) != want {
			t.Errorf("%q: got error %v, want an *InvalidIDError of kind %v", id, err, want)
		}
	}
	wantRejected(strings.Repeat("i", docstore.IDBytesMax+1), fault.TooLarge)
	wantRejected(strings.Repeat("i", docstore.IDBytesMax-1)+"/", fault.TooLarge) // too long once it is completed
	wantRejected(strings.Repeat("é", docstore.IDBytesMax), fault.TooLarge)
	wantRejected("users\\1", fault.Invalid)
	wantRejected("users/\x00", fault.Invalid)
	wantRejected("users/\n1", fault.Invalid)
	wantRejected("users/\x7f", fault.Invalid)
	wantRejected("users/\xff", fault.Invalid)
	if _, err := f.put("users|", userJSON, docstore.Any()); !errors.As(err, new(*docstore.IdentityIDError)) {
		t.Errorf("got error %v, want an *IdentityIDError", err)
	}
	if got := f.stats(); got != (docstore.Stats{}) {
		t.Errorf("stats after rejected puts = %+v, want zero", got)
	}
}

// A random source with a repeated seed must not cause a new document to overwrite an old one.
func TestPut_NeverRepeatsGUIDs(t *testing.T) {
	f := newFixture(t)
	defer f.checkAndClose()
	for range 3 {
		f.newStore(7)
		f.mustPut("", userJSON)
		f.mustPut("", userJSON)
	}
	if got := f.stats().Documents; got != 6 {
		t.Errorf("got %d documents, want 6", got)
	}
}

func TestGet_IgnoresCasing(t *testing.T) {
	f := newFixture(t)
	defer f.checkAndClose()
	f.mustPut("Users/ÉCOLE", userJSON)
	for _, id := range []string{"Users/ÉCOLE", "users/école", "USERS/École"} {
		if got := f.documentJSON(id); !strings.Contains(got, `"@id":"Users/ÉCOLE"`) {
			t.Errorf("Get(%q) = %s, want the ID in its original casing", id, got)
		}
	}
	for _, id := range []string{"", "users/ecole", "users/écol", strings.Repeat("x", 5000)} {
		if got := f.documentJSON(id); got != "" {
			t.Errorf("%q: got %s, want nothing", id, got)
		}
	}
}

// A document keeps the casing that its ID was created with. After a delete, the next put sets a new
// casing.
func TestPut_KeepsTheFirstCasingOfAnID(t *testing.T) {
	f := newFixture(t)
	defer f.checkAndClose()
	f.mustPut("Users/Ann", userJSON)
	if d := f.mustPut("USERS/ANN", userJSON); d.ID != "Users/Ann" || d.Etag != 2 {
		t.Errorf("got %q with etag %d, want Users/Ann with etag 2", d.ID, d.Etag)
	}
	f.mustDelete("users/ann")
	if d := f.mustPut("USERS/ANN", userJSON); d.ID != "USERS/ANN" {
		t.Errorf("got %q, want USERS/ANN", d.ID)
	}
}

func TestPut_AssignsEtagChangeVectorAndTime(t *testing.T) {
	f := newFixture(t)
	defer f.checkAndClose()
	f.mustPut("users/1", userJSON)
	f.now = f.now.Add(time.Hour)
	got := f.mustPut("users/1", userJSON)
	want := docstore.Document{
		ID: "users/1", Etag: 2, ChangeVector: localVector("2"), Collection: "Users",
		LastModified: time.Date(2030, 1, 2, 4, 4, 5, 123456700, time.UTC), Data: mustParse(t, userJSON),
	}
	if diff := cmp.Diff(got, want); diff != "" {
		t.Errorf("put returned (-got +want):\n%s", diff)
	}
	f.MustView(t, func(tx storage.Tx) {
		stored, ok, err := f.store.Get(tx, "users/1")
		if diff := cmp.Diff(stored, want); diff != "" || !ok || err != nil {
			t.Errorf("get: %v, %v (-got +want):\n%s", ok, err, diff)
		}
	})
	if got, want := f.stats(), (docstore.Stats{Documents: 1, LastEtag: 2, LastDocumentEtag: 2, ChangeVector: localVector("2")}); got != want {
		t.Errorf("stats: got %+v, want %+v", got, want)
	}
}

// With SkipUnchanged, a put of the stored content writes nothing. Any other content is stored.
func TestPut_SkipsUnchangedDocument(t *testing.T) {
	f := newFixture(t)
	defer f.checkAndClose()
	put := func(text string) (d docstore.Document) {
		t.Helper()
		f.MustUpdate(t, func(tx *storage.WriteTx) (err error) {
			d, err = f.store.Put(tx, docstore.Put{ID: "Users/1", Data: mustParse(t, text), SkipUnchanged: true})
			d.Data = mustParse(t, string(d.Data.Text()))
			return err
		})
		return d
	}
	first := put(`{"a":1,"@metadata":{"@collection":"Users"}}`)
	f.now = f.now.Add(time.Hour)
	again := put(` {"a" : 1, "@metadata":{"@collection":"users","@id":"users/1","@change-vector":"A:9"}}`)
	if diff := cmp.Diff(first, again); diff != "" || f.stats().LastEtag != 1 {
		t.Errorf("last etag %d (-first +again):\n%s", f.stats().LastEtag, diff)
	}
	if d := put(`{"a":2,"@metadata":{"@collection":"Users"}}`); d.Etag != 2 || !d.LastModified.After(first.LastModified) {
		t.Errorf("Put of a changed document = %+v, want etag 2 and a later time", d)
	}
}

func TestPut_ChecksExpectedChangeVector(t *testing.T) {
	f := newFixture(t)
	defer f.checkAndClose()
	wantSuccess := func(e docstore.Expected) {
		t.Helper()
		if _, err := f.put("users/1", userJSON, e); err != nil {
			t.Error(err)
		}
	}
	wantConflict := func(id string, e docstore.Expected, want string) {
		t.Helper()
		_, err := f.put(id, userJSON, e)
		if err == nil || err.Error() != want || fault.Of(err) != fault.Conflict {
			t.Errorf("got error:\n%v\nwant:\n%s", err, want)
		}
	}
	const aborted = " Optimistic concurrency violation, transaction will be aborted."
	wantConflict("users/1", docstore.At(localVector("7")), "Document users/1 does not exist, but Put was called with change vector "+localVector("7")+"."+aborted)
	wantSuccess(docstore.Missing())
	wantConflict("USERS/1", docstore.Missing(), "Document users/1 has change vector "+localVector("1")+", but Put was called expecting that it does not exist."+aborted)
	wantConflict("users/1", docstore.At(""), "Document users/1 has change vector "+localVector("1")+", but Put was called expecting that it does not exist."+aborted)
	wantConflict("users/1", docstore.At(localVector("5")),
		"Document users/1 has change vector "+localVector("1")+", but Put was called with change vector "+localVector("5")+"."+aborted)
	wantConflict("users/1", docstore.At("invalidCV"),
		"Document users/1 has change vector "+localVector("1")+", but Put was called with change vector invalidCV."+aborted)
	wantSuccess(docstore.At(localVector("1")))
	wantSuccess(docstore.At(" " + localVector("02"))) // another spelling of the same vector
	wantSuccess(docstore.Any())
	f.mustDelete("users/1")
	wantConflict("users/1", docstore.At(localVector("4")), "Document users/1 does not exist, but Put was called with change vector "+localVector("4")+"."+aborted)
	wantSuccess(docstore.Missing())
}

func TestDelete_ChecksExpectedChangeVector(t *testing.T) {
	f := newFixture(t)
	defer f.checkAndClose()
	wantConflict := func(e docstore.Expected, want string) {
		t.Helper()
		_, _, err := f.delete("users/1", e)
		if err == nil || !strings.HasPrefix(err.Error(), want) || fault.Of(err) != fault.Conflict {
			t.Errorf("got error:\n%v\nwant:\n%s", err, want)
		}
	}
	wantConflict(docstore.At(localVector("7")), "Document users/1 does not exist, but Delete was called with change vector A:7-")
	if _, existed, err := f.delete("users/1", docstore.Missing()); existed || err != nil {
		t.Errorf("Delete of a missing document = %v, %v, want false, nil", existed, err)
	}
	f.mustPut("users/1", userJSON)
	wantConflict(docstore.Missing(), "Document users/1 has change vector A:1-")
	wantConflict(docstore.At("x"), "Document users/1 has change vector A:1-")
	ts, existed, err := f.delete("USERS/1", docstore.At(localVector("1")))
	want := docstore.Tombstone{
		ID: "users/1", Etag: 2, ChangeVector: localVector("2"), Collection: "Users", DeletedAt: f.now.Truncate(100 * time.Nanosecond),
	}
	if diff := cmp.Diff(ts, want); diff != "" || !existed || err != nil {
		t.Errorf("delete: %v, %v (-got +want):\n%s", existed, err, diff)
	}
	if _, existed, err := f.delete("users/1", docstore.Any()); existed || err != nil {
		t.Errorf("second Delete = %v, %v, want false, nil", existed, err)
	}
	if got, want := f.stats(), (docstore.Stats{Tombstones: 1, LastEtag: 2, ChangeVector: localVector("2")}); got != want {
		t.Errorf("stats: got %+v, want %+v", got, want)
	}
}

func TestPut_RejectsCollectionChange(t *testing.T) {
	f := newFixture(t)
	defer f.checkAndClose()
	f.mustPut("users/1", userJSON)
	for _, text := range []string{`{"@metadata":{"@collection":"People"}}`, `{}`, `{"@metadata":{"@collection":null}}`} {
		_, err := f.put("users/1", text, docstore.Any())
		var mismatch *docstore.CollectionMismatchError
		if !errors.As(err, &mismatch) || mismatch.Existing != "Users" || fault.Of(err) != fault.Invalid {
			t.Errorf("%s: got error %v, want a *CollectionMismatchError", text, err)
		}
	}
	// The collection can change if the document is deleted first, even in the same transaction.
	f.MustUpdate(t, func(tx *storage.WriteTx) error {
		if _, _, err := f.store.Delete(tx, "users/1", docstore.Any()); err != nil {
			return err
		}
		_, err := f.store.Put(tx, docstore.Put{ID: "users/1", Data: mustParse(t, `{"@metadata":{"@collection":"People"}}`)})
		return err
	})
	if got := f.collections(); len(got) != 1 || got[0].Name != "People" || got[0].Documents != 1 || got[0].Tombstones != 0 {
		t.Errorf("got %+v, want one document in People", got)
	}
}

func TestCollections_KeepTheFirstCasing(t *testing.T) {
	f := newFixture(t)
	defer f.checkAndClose()
	f.mustPut("users/1", `{"@metadata":{"@collection":"Users"}}`)
	f.mustPut("users/2", `{"@metadata":{"Raven-Node-Type":null,"@collection":"USERS","x":1}}`)
	f.mustPut("users/1", `{"@metadata":{"@collection":"users"}}`)
	f.mustPut("x", `{"@metadata":{"@collection":"@Empty"}}`)
	if got := f.documentJSON("users/2"); !strings.Contains(got, `{"Raven-Node-Type":null,"@collection":"Users","x":1,`) {
		t.Errorf("document = %s, want the collection in its first casing, and none for @empty", got)
	}
	if got := f.documentJSON("x"); !strings.HasPrefix(got, `{"@metadata":{"@change-vector":`) {
		t.Errorf("document = %s, want the collection in its first casing, and none for @empty", got)
	}
	ids := f.collectIDs(func(tx storage.Tx) iter.Seq2[docstore.Document, error] { return f.store.InCollection(tx, "uSERS", 0) })
	if diff := cmp.Diff(ids, []string{"users/2", "users/1"}); diff != "" {
		t.Errorf("in collection (-got +want):\n%s", diff)
	}
	names := []string{}
	for _, c := range f.collections() {
		names = append(names, c.Name)
	}
	if diff := cmp.Diff(names, []string{"@empty", "Users"}); diff != "" {
		t.Errorf("collections (-got +want):\n%s", diff)
	}
}

func TestPut_RejectsInvalidDocuments(t *testing.T) {
	f := newFixture(t)
	defer f.checkAndClose()
	wantRejected := func(text string, want fault.Kind) {
		t.Helper()
		_, err := f.put("users/1", text, docstore.Any())
		var invalid *docstore.InvalidDocumentError
		if !errors.As(err, &invalid) || fault.Of(err) != want {
			t.Errorf("%.60s: got error %v, want an *InvalidDocumentError of kind %v", text, err, want)
		}
	}
	wantRejected(`[]`, fault.Invalid)
	wantRejected(`"text"`, fault.Invalid)
	wantRejected(`null`, fault.Invalid)
	wantRejected(`{"@metadata":null}`, fault.Invalid)
	wantRejected(`{"@metadata":[1]}`, fault.Invalid)
	wantRejected(`{"@metadata":{"@collection":7}}`, fault.Invalid)
	wantRejected(`{"@metadata":{"@collection":{}}}`, fault.Invalid)
	wantRejected(`{"@metadata":{"@collection":"a\u0000b"}}`, fault.Invalid)
	wantRejected(`{"@metadata":{"@collection":"a\ud800b"}}`, fault.Invalid)
	wantRejected(`{"@metadata":{"@collection":"`+strings.Repeat("c", docstore.CollectionBytesMax+1)+`"}}`, fault.TooLarge)
}
