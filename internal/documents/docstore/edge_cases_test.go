package docstore_test

import (
	"bytes"
	"errors"
	"fmt"
	"iter"
	"math"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/documents/version"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// A database that has a new ID, for example after a restore next to the original, keeps the entries
// of the old ID in stored change vectors, and adds its own entry.
func TestPut_ExtendsVectorsOfAnotherDatabaseID(t *testing.T) {
	f := newFixture(t)
	defer f.checkAndClose()
	f.mustPut("users/1", userJSON)
	f.mustPut("users/2", userJSON)
	f.store = docstore.New(docstore.Options{
		NodeTag: "B", DatabaseID: otherDatabaseID, Now: func() time.Time { return f.now }, Rand: rand.New(rand.NewPCG(1, 2)),
	})
	if got, want := f.mustPut("users/1", userJSON).ChangeVector, localVector("1")+", B:3-"+otherDatabaseID; got != want {
		t.Errorf("put: got %q, want %q", got, want)
	}
	// The expected vector lists the same entries in a different order, and must still match.
	if _, err := f.put("users/1", userJSON, docstore.At("B:3-"+otherDatabaseID+", "+localVector("1"))); err != nil {
		t.Error(err)
	}
	if got, want := f.mustDelete("users/2").ChangeVector, localVector("2")+", B:5-"+otherDatabaseID; got != want {
		t.Errorf("delete: got %q, want %q", got, want)
	}
	if got, want := f.mustPut("users/2", userJSON).ChangeVector, localVector("2")+", B:6-"+otherDatabaseID; got != want {
		t.Errorf("put over the tombstone: got %q, want %q", got, want)
	}
	if got, want := f.stats().ChangeVector, localVector("2")+", B:6-"+otherDatabaseID; got != want {
		t.Errorf("database: got %q, want %q", got, want)
	}
}

// Listing starts at the given etag plus one, which must not overflow for math.MaxInt64.
func TestStore_ListsNothingAfterLargestPossibleEtag(t *testing.T) {
	f := newFixture(t)
	defer f.checkAndClose()
	f.mustPut("users/1", userJSON)
	f.mustPut("users/2", userJSON)
	f.mustDelete("users/1")
	wantEmpty := func(name string, list func(tx storage.Tx) iter.Seq2[docstore.Document, error]) {
		t.Helper()
		if got := f.collectIDs(list); len(got) > 0 {
			t.Errorf("%s: got %v, want nothing", name, got)
		}
	}
	wantEmpty("since", func(tx storage.Tx) iter.Seq2[docstore.Document, error] { return f.store.Since(tx, math.MaxInt64, 0) })
	wantEmpty("collection", func(tx storage.Tx) iter.Seq2[docstore.Document, error] {
		return f.store.InCollection(tx, "Users", math.MaxInt64)
	})
	f.MustView(t, func(tx storage.Tx) {
		for ts, err := range f.store.Tombstones(tx, math.MaxInt64) {
			t.Errorf("tombstones: got %v, %v, want nothing", ts, err)
		}
		for ts, err := range f.store.TombstonesInCollection(tx, "Users", math.MaxInt64) {
			t.Errorf("tombstones of a collection: got %v, %v, want nothing", ts, err)
		}
	})
}

// Collections returns the right names even if there are more collections than the name cache holds
// (namesMax, 1024).
func TestCollections_ExceedNameCache(t *testing.T) {
	const n = 1100
	f := newFixture(t)
	defer f.checkAndClose()
	f.MustUpdate(t, func(tx *storage.WriteTx) error {
		for i := range n {
			text := fmt.Sprintf(`{"@metadata":{"@collection":"C%04d"}}`, i)
			if _, err := f.store.Put(tx, docstore.Put{ID: fmt.Sprint(i), Data: mustParse(t, text)}); err != nil {
				return err
			}
		}
		return nil
	})
	for i, c := range f.collections() {
		if want := fmt.Sprintf("C%04d", i); c.Name != want || c.Documents != 1 {
			t.Fatalf("got %+v, want one document in %s", c, want)
		}
	}
}

// Large documents are stored correctly, including when metadata must be stripped from them. The
// sizes grow from less than a page to more than the store keeps in its buffers (scratchBytesMax),
// and the last one is small again.
func TestPut_StoresLargeDocuments(t *testing.T) {
	f := newFixture(t)
	defer f.checkAndClose()
	for _, n := range []int{5000, 9000, 3 << 20, 20} {
		body := strings.Repeat("b", n)
		f.mustPut("x", `{"body":"`+body+`","@metadata":{"@id":"y"}}`)
		if got := f.documentJSON("x"); !strings.HasPrefix(got, `{"body":"`+body+`","@metadata":{"@change-vector":"A:`) {
			t.Errorf("a body of %d bytes was read as %.60s…, want it unchanged", n, got)
		}
	}
}

// Each error has the right kind, and its message contains the caller's input and the reason.
func TestErrors_MessagesAndKinds(t *testing.T) {
	checkError := func(err interface {
		error
		Kind() fault.Kind
	}, kind fault.Kind, parts ...string,
	) {
		t.Helper()
		for _, part := range parts {
			if !strings.Contains(err.Error(), part) {
				t.Errorf("%T has the message %q, want it to contain %q", err, err, part)
			}
		}
		if err.Kind() != kind {
			t.Errorf("%T: got kind %v, want %v", err, err.Kind(), kind)
		}
	}
	checkError(&docstore.IdentityIDError{ID: "users|"}, fault.Invalid, `"users|"`, "before the write")
	checkError(&docstore.InvalidIDError{ID: "a", Reason: "it is bad"}, fault.Invalid, `"a"`, "it is bad")
	checkError(&docstore.InvalidIDError{ID: "a", TooLong: true}, fault.TooLarge)
	checkError(&docstore.CollectionMismatchError{ID: "a", Existing: "B", Given: "C"}, fault.Invalid, "a", `"B"`, `"C"`)
	checkError(&docstore.InvalidDocumentError{ID: "a", Reason: "it is bad"}, fault.Invalid, `"a"`, "it is bad")
	checkError(&docstore.HiLoError{ID: "a", Reason: "it is bad"}, fault.Invalid, "a", "it is bad")
}

// Errors from the layers below reach the caller with their type. The test provokes a duplicate key
// in the etag index of the documents table.
func TestStore_PropagatesStorageErrors(t *testing.T) {
	f := newFixture(t)
	defer f.checkAndClose()
	f.mustPut("x", `{}`)
	f.MustRollBack(t, func(tx *storage.WriteTx) {
		tree, err := tx.WriteFixedTree("documents.etag", 8) // occupy the index entry that the next etag needs
		if err != nil {
			t.Fatal(err)
		}
		if err := tree.Put(2, make([]byte, 8)); err != nil {
			t.Fatal(err)
		}
		_, err = f.store.Put(tx, docstore.Put{ID: "y", Data: mustParse(t, `{}`)})
		var duplicate *table.DuplicateKeyError
		if !errors.As(err, &duplicate) || !strings.Contains(err.Error(), `table "documents"`) {
			t.Errorf("got error %v, want a *table.DuplicateKeyError", err)
		}
	})
}

// A put keeps a document's extension flags, but not the flags that describe its source, such as
// FromReplication, which the test writes directly into the row's flags (field 5). The document's
// tombstone has no flags.
func TestPut_KeepsExtensionFlags(t *testing.T) {
	f := newFixture(t)
	f.mustPut("Users/1", userJSON)
	f.MustUpdate(t, func(tx *storage.WriteTx) error {
		_, err := f.store.UpdateExtensions(tx, "users/1", docstore.ExtensionUpdate{Source: version.Extension}, func(e *docstore.Extensions) { e.Counters = []byte(`["likes"]`) })
		return err
	})
	f.MustUpdate(t, func(tx *storage.WriteTx) error {
		row, _, err := documentsTable().Get(tx, []byte("users/1"))
		if err != nil {
			return err
		}
		fields := make([][]byte, row.Fields())
		for i := range fields {
			fields[i] = bytes.Clone(row.Field(i))
		}
		flags, extensions, _ := docrow.DecodeFlags(fields[5])
		fields[5] = docrow.AppendFlags(nil, flags|docstore.FromReplication, extensions)
		return documentsTable().Put(tx, fields)
	})
	if got := f.mustPut("users/1", userJSON).Flags; got != docstore.HasCounters {
		t.Errorf("got flags %v, want HasCounters", got)
	}
	if got := f.documentJSON("users/1"); !strings.Contains(got, `"@counters":["likes"],`) || !strings.Contains(got, `"@flags":"HasCounters",`) {
		t.Errorf("document = %s, want the counter list and only the HasCounters flag", got)
	}
	f.mustDelete("users/1")
	f.MustView(t, func(tx storage.Tx) {
		if row, ok, err := tombstonesTable().Get(tx, []byte("users/1")); err != nil || !ok || string(row.Field(5)) != "\x00\x00\x00\x00" {
			t.Errorf("got %v, %v, want a tombstone without flags", ok, err)
		}
	})
	f.checkAndClose()
}
