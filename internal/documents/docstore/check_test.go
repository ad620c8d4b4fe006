package docstore_test

import (
	"bytes"
	"encoding/binary"
	"errors"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// documentsTable and tombstonesTable define the store's tables as docs/internals/format/document.md
// describes them. The numbers are the row kind and the number of fields; userRowFields lists the
// fields.
func documentsTable() *table.Table  { return newRowTable("documents", 1, 9) }
func tombstonesTable() *table.Table { return newRowTable("tombstones", 2, 8) }

func newRowTable(name string, kind uint8, fields int) *table.Table {
	return table.New(table.Schema{
		Name: name, Kind: kind, Fields: fields, Primary: table.Index{Name: "id", Fields: []int{0}},
		Indexes: []table.Index{
			{Name: "etag", Fields: []int{2}, Uint64: true}, {Name: "collection", Fields: []int{6, 2}, Unique: true},
		},
	})
}

// userRowFields returns the fields of users/1 as a fixture's first write stores them, so that tests
// can corrupt them. Tests refer to the fields by their documented numbers: 0 key, 1 ID, 2 etag, 3
// change vector, 4 time, 5 flags, 6 collection key, 7 collection, 8 body.
func userRowFields(t testing.TB, f *fixture) [][]byte {
	t.Helper()
	return [][]byte{
		[]byte("users/1"), []byte("Users/1"), binary.BigEndian.AppendUint64(nil, 1), []byte(localVector("1")),
		binary.BigEndian.AppendUint64(nil, uint64(docstore.TimeToTicks(f.now))), make([]byte, 4), []byte("users\x00"), []byte("Users"),
		mustParse(t, userJSON),
	}
}

// The stored rows match the format documentation: a table defined from it finds the expected value
// in every field. A collection record consists of its version, four 8-byte numbers (documents,
// tombstones, document bytes, tombstone bytes) and the name. The state record consists of its
// version, the last etag and the change vector.
func TestFormat_MatchesDocumentation(t *testing.T) {
	f := newFixture(t)
	defer f.checkAndClose()
	f.mustPut("Users/1", userJSON)
	f.MustView(t, func(tx storage.Tx) {
		row, ok, err := documentsTable().Get(tx, []byte("users/1"))
		if err != nil || !ok {
			t.Fatal(ok, err)
		}
		for i, want := range userRowFields(t, f) {
			if !bytes.Equal(row.Field(i), want) {
				t.Errorf("field %d: got %q, want %q", i, row.Field(i), want)
			}
		}
		wantTreeValue(t, tx, "collections", "users", "\x01"+"\x00\x00\x00\x00\x00\x00\x00\x01"+"\x00\x00\x00\x00\x00\x00\x00\x00"+
			string(binary.BigEndian.AppendUint64(nil, uint64(row.FieldBytes())))+"\x00\x00\x00\x00\x00\x00\x00\x00"+"Users")
		wantTreeValue(t, tx, "docstore", "state", "\x01"+"\x00\x00\x00\x00\x00\x00\x00\x01"+localVector("1"))
	})
	f.mustDelete("users/1")
	f.MustView(t, func(tx storage.Tx) {
		row, ok, err := tombstonesTable().Get(tx, []byte("users/1"))
		if err != nil || !ok || row.Fields() != 8 || string(row.Field(3)) != localVector("2") {
			t.Fatal(ok, err)
		}
		wantTreeValue(t, tx, "collections", "users", "\x01"+"\x00\x00\x00\x00\x00\x00\x00\x00"+"\x00\x00\x00\x00\x00\x00\x00\x01"+
			"\x00\x00\x00\x00\x00\x00\x00\x00"+string(binary.BigEndian.AppendUint64(nil, uint64(row.FieldBytes())))+"Users")
	})
}

func wantTreeValue(t testing.TB, tx storage.Tx, name, key, want string) {
	t.Helper()
	tree, ok := tx.Tree(name)
	if !ok {
		t.Fatalf("no tree %q", name)
	}
	if got, _, err := tree.Get([]byte(key)); err != nil || string(got) != want {
		t.Errorf("tree %q, key %q: got %q, %v, want %q", name, key, got, err, want)
	}
}

// Each case has a name, a substring expected in an error from Store.Check, and a function that
// corrupts the store in a transaction that is then rolled back.
//
// Field 5 holds four bytes of flags. For each extension flag that is set, such as HasCounters, a
// length and a JSON list must follow them.
func TestCheck_DetectsCorruption(t *testing.T) {
	f := newFixture(t)
	defer f.checkAndClose()
	f.mustPut("Users/1", userJSON)
	f.mustPut("users/2", userJSON)
	f.mustDelete("users/2")
	f.mustPut("orders/1", `{}`)

	wantProblem := func(name, want string, corrupt func(tx *storage.WriteTx) error) {
		t.Helper()
		f.MustRollBack(t, func(tx *storage.WriteTx) {
			if err := corrupt(tx); err != nil {
				t.Fatalf("%s: %v", name, err)
			}
			var problems []string
			for err := range f.store.Check(tx) {
				if fault.Of(err) != fault.Corrupt && !errors.As(err, new(*docstore.CorruptDocumentError)) {
					t.Errorf("%s: got %v, want it to be of kind corrupt", name, err)
				}
				problems = append(problems, err.Error())
			}
			if !strings.Contains(strings.Join(problems, "\n"), want) {
				t.Errorf("%s: got %q, want a problem with %q", name, problems, want)
			}
		})
	}
	// setField replaces one field of users/1.
	setField := func(i int, value []byte) func(tx *storage.WriteTx) error {
		return func(tx *storage.WriteTx) error {
			fields := userRowFields(t, f)
			fields[i] = value
			return documentsTable().Put(tx, fields)
		}
	}
	wantProblem("an ID that does not match its key", "does not match its lowercase ID", setField(1, []byte("Users/2")))
	wantProblem("an invalid ID", "invalid document ID", func(tx *storage.WriteTx) error {
		fields := userRowFields(t, f)
		fields[0], fields[1], fields[2] = []byte("a\\b"), []byte("a\\b"), binary.BigEndian.AppendUint64(nil, 3)
		return documentsTable().Put(tx, fields)
	})
	wantProblem("an etag from the future", "etag 99 was never assigned", setField(2, binary.BigEndian.AppendUint64(nil, 99)))
	wantProblem("no etag", "etag 0 was never assigned", setField(2, make([]byte, 8)))
	wantProblem("an invalid change vector", "invalid change vector", setField(3, []byte("x")))
	wantProblem("a time field that is too short", "have 8 and 7 bytes", setField(4, make([]byte, 7)))
	wantProblem("short flags", "flags and lists (3 bytes)", setField(5, make([]byte, 3)))
	wantProblem("an extension flag without its list", "flags and lists (4 bytes)", setField(5, []byte{0, 0, 0, byte(docstore.HasCounters)}))
	wantProblem("an extension list without its flag", "flags and lists (7 bytes)", setField(5, []byte("\x00\x00\x00\x00\x02[]")))
	wantProblem("a collection that does not match its key", "its collection key", setField(7, []byte("People")))
	wantProblem("an invalid body", `document "Users/1"`, setField(8, []byte("{}")))
	wantProblem("a body that is larger than the collection record says", "the record has", setField(8, mustParse(t, `{"long":"long long long long long long long long long"}`)))
	wantProblem("a tombstone of an existing document", "a document with the same ID exists", func(tx *storage.WriteTx) error {
		fields := userRowFields(t, f)[:8]
		return tombstonesTable().Put(tx, fields)
	})
	wantProblem("a document without a collection record", "the record is missing", func(tx *storage.WriteTx) error {
		tree, err := tx.WriteTree("collections")
		if err == nil {
			_, err = tree.Delete([]byte("users"))
		}
		return err
	})
	wantProblem("a damaged record of a collection", "unknown version or too short", treePut("collections", "users", "\x01short"))
	wantProblem("a count below zero", "is negative", treePut("collections", "users", "\x01"+strings.Repeat("\xff", 32)+"Users"))
	wantProblem("a damaged state", "unknown version or too short", treePut("docstore", "state", "\x02"+strings.Repeat("\x00", 20)))
	wantProblem("a row that is missing from the table's etag index", "the row's entry is missing", func(tx *storage.WriteTx) error {
		tree, err := tx.WriteFixedTree("documents.etag", 8)
		if err == nil {
			_, err = tree.Delete(1)
		}
		return err
	})
}

// treePut returns a function that stores value under key in the named tree.
func treePut(name, key, value string) func(tx *storage.WriteTx) error {
	return func(tx *storage.WriteTx) error {
		tree, err := tx.WriteTree(name)
		if err != nil {
			return err
		}
		return tree.Put([]byte(key), []byte(value))
	}
}

// Every operation reports corrupt data with an error of kind Corrupt. A "short row" has an empty
// time field. "Without rows" means that the table's rows are dropped, while its indexes still refer
// to them.
func TestStore_ReportsCorruption(t *testing.T) {
	var f *fixture
	wantCorrupt := func(name string, corrupt func(tx *storage.WriteTx) error, operation func(tx *storage.WriteTx) error) {
		t.Helper()
		f = newFixture(t) // An environment takes no writes after it has found corruption.
		defer f.checkAndClose()
		f.mustPut("Users/1", userJSON)
		f.MustRollBack(t, func(tx *storage.WriteTx) {
			if err := corrupt(tx); err != nil {
				t.Fatalf("%s: %v", name, err)
			}
			if err := operation(tx); err == nil || fault.Of(err) != fault.Corrupt {
				t.Errorf("%s: got error %v, want one of kind corrupt", name, err)
			}
		})
	}
	damageRow := func(tx *storage.WriteTx) error {
		fields := userRowFields(t, f)
		fields[4] = nil
		return documentsTable().Put(tx, fields)
	}
	get := func(tx *storage.WriteTx) error { _, _, err := f.store.Get(tx, "users/1"); return err }
	put := func(tx *storage.WriteTx) error {
		_, err := f.store.Put(tx, docstore.Put{ID: "users/1", Data: mustParse(t, userJSON)})
		return err
	}
	list := func(tx *storage.WriteTx) error {
		for _, err := range f.store.Newest(tx) {
			return err
		}
		return nil
	}
	deletePrefix := func(tx *storage.WriteTx) error { _, err := f.store.DeletePrefix(tx, "u"); return err }
	stats := func(tx *storage.WriteTx) error { _, err := f.store.Stats(tx); return err }
	collections := func(tx *storage.WriteTx) error { _, err := f.store.Collections(tx); return err }
	hiLo := func(tx *storage.WriteTx) error {
		_, err := f.store.HiLo().Next(tx, docstore.HiLoRequest{Tag: "x"})
		return err
	}

	wantCorrupt("get of a short row", damageRow, get)
	wantCorrupt("put over a short row", damageRow, put)
	wantCorrupt("list with a short row", damageRow, list)
	wantCorrupt("delete by prefix of a short row", damageRow, deletePrefix)
	damageState := treePut("docstore", "state", "")
	wantCorrupt("stats with a damaged state", damageState, stats)
	wantCorrupt("put with a damaged state", damageState, put)
	wantCorrupt("hilo with a damaged state", damageState, hiLo)
	damageCollection := treePut("collections", "users", "x")
	wantCorrupt("collections with a damaged record", damageCollection, collections)
	wantCorrupt("put with a damaged record", damageCollection, put)
	wantCorrupt("put of a new document with a damaged record", damageCollection, func(tx *storage.WriteTx) error {
		_, err := f.store.Put(tx, docstore.Put{ID: "new", Data: mustParse(t, userJSON)})
		return err
	})
	wantCorrupt("get without rows", func(tx *storage.WriteTx) error { return tx.Drop("documents") }, get)
	wantCorrupt("list without rows", func(tx *storage.WriteTx) error { return tx.Drop("documents") }, list)
}
