package table_test

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"testing"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
	"github.com/rookerydb/rookery/internal/storage/table"
	"github.com/rookerydb/rookery/internal/storage/table/row"
)

// copyInto copies the given parts of e into another environment.
func copyInto(e *storagetest.Env, to *storage.Env, parts ...storage.Part) error {
	for _, err := range storage.Copy(e.Env, to, parts) {
		if err != nil {
			return err
		}
	}
	return nil
}

// TestPart_CopiesRowsAndIndexes copies a table with every kind of index, in many transactions, and
// compares all rows in the order of each index.
func TestPart_CopiesRowsAndIndexes(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		seed := rapid.Uint64().Draw(t, "seed")
		c := &churnTable{Env: storagetest.NewEnv(t), table: newPeople(), random: rand.New(rand.NewPCG(seed, 1)), sizes: []int{0, 10, 300, 3000, 5000, 20_000}}
		defer c.MustClose(t)
		c.add(t, rapid.IntRange(0, 300).Draw(t, "rows"))
		c.removeHalf(t)
		to := openSmallEnv(t)
		defer to.MustClose(t)
		if err := copyInto(c.Env, to.Env, newPeople().Part()); err != nil {
			t.Fatal(err)
		}
		copied := &churnTable{Env: to, table: newPeople()}
		copied.check(t)
		for _, index := range []string{byKey, byNumber, byTown, byName} {
			wantSameRows(t, c, copied, index)
		}
	})
}

// wantSameRows compares all rows byte for byte. In a non-unique index, rows with equal keys have no
// stable order, so only the counts are compared.
func wantSameRows(t *rapid.T, source, copied *churnTable, index string) {
	t.Helper()
	read := func(c *churnTable) (rows [][]byte) {
		c.MustView(t, func(tx storage.Tx) {
			for row, err := range c.table.Ascend(tx, index, nil) {
				if err != nil {
					t.Fatal(err)
				}
				rows = append(rows, bytes.Clone(row.Bytes()))
			}
		})
		return rows
	}
	want, got := read(source), read(copied)
	if len(want) != len(got) || len(want) != len(source.live) {
		t.Fatalf("index %q: the source has %d rows and the copy %d, want %d in both", index, len(want), len(got), len(source.live))
	}
	if index == byTown {
		return
	}
	for i := range want {
		if !bytes.Equal(want[i], got[i]) {
			t.Fatalf("index %q: row %d differs", index, i)
		}
	}
}

// openSmallEnv opens an environment with a low limit on unflushed bytes, so that a copy into it
// uses small transactions.
func openSmallEnv(t rapid.TB) *storagetest.Env {
	t.Helper()
	opts := storagetest.InMemory()
	opts.MaxUnflushedBytes = 24 << 20
	return storagetest.NewEnvWith(t, opts)
}

// A table without a Uint64 index uses its primary index as the leading index, in whose order the
// rows are copied (see Table.Part). The copy must be complete and consistent.
func TestPart_UsesPrimaryKeyAsLeadingIndex(t *testing.T) {
	e := storagetest.NewEnv(t)
	defer e.MustClose(t)
	newPlainTable := func() *table.Table {
		return table.New(table.Schema{
			Name: "plain", Kind: 5, Fields: 2, Primary: table.Index{Name: "key", Fields: []int{0}},
			Indexes: []table.Index{{Name: "town", Fields: []int{1}}},
		})
	}
	e.MustUpdate(t, func(tx *storage.WriteTx) error {
		return errors.Join(newPlainTable().Put(tx, byteFields("b", "x")), newPlainTable().Put(tx, byteFields("a", "y")), newPlainTable().Put(tx, byteFields("c", "x")))
	})
	to := openSmallEnv(t)
	defer to.MustClose(t)
	if err := copyInto(e, to.Env, newPlainTable().Part()); err != nil {
		t.Fatal(err)
	}
	to.MustView(t, func(tx storage.Tx) {
		for problem := range newPlainTable().Check(tx) {
			t.Error(problem)
		}
		if n := newPlainTable().Count(tx); n != 3 {
			t.Errorf("Count = %d, want 3", n)
		}
	})
}

func byteFields(list ...string) (out [][]byte) {
	for _, f := range list {
		out = append(out, []byte(f))
	}
	return out
}

// Copying an inconsistent table fails, rather than silently omitting data. The test damages the
// structures of newPeople directly: "people" holds its rows, whose kind is 77, and "people.<index>"
// is the tree of an index.
func TestPart_RejectsCorruptTable(t *testing.T) {
	wantCopyError := func(name string, damage func(tx *storage.WriteTx) error) {
		t.Helper()
		c := &churnTable{Env: storagetest.NewEnv(t), table: newPeople(), random: rand.New(rand.NewPCG(1, 1)), sizes: []int{10}}
		defer c.MustClose(t)
		c.add(t, 20)
		c.MustUpdate(t, damage)
		to := openSmallEnv(t)
		defer to.MustClose(t)
		if err := copyInto(c.Env, to.Env, newPeople().Part()); err == nil {
			t.Errorf("%s: Copy succeeded, want an error", name)
		}
	}
	wantCopyError("an index lacks a row", func(tx *storage.WriteTx) error {
		tree, err := tx.WriteTree("people.name")
		if err != nil {
			return err
		}
		c := tree.View().Cursor()
		c.First()
		_, err = tree.Delete(bytes.Clone(c.Key()))
		return err
	})
	wantCopyError("the leading index lacks a row", func(tx *storage.WriteTx) error {
		tree, err := tx.WriteFixedTree("people.number", 8)
		if err != nil {
			return err
		}
		_, err = tree.Delete(7)
		return err
	})
	wantCopyError("a row that no index has", func(tx *storage.WriteTx) error {
		rows, err := tx.WriteSections("people")
		if err != nil {
			return err
		}
		_, err = rows.Insert(row.Append(nil, 77, strayPerson().fields()...))
		return err
	})
	wantCopyError("a malformed row", func(tx *storage.WriteTx) error {
		rows, err := tx.WriteSections("people")
		if err != nil {
			return err
		}
		for row, err := range rows.Rows() {
			if err != nil {
				return err
			}
			_, err = rows.Replace(row.ID, []byte("nonsense"))
			return err
		}
		return nil
	})
	wantCopyError("a row with a bad checksum", func(tx *storage.WriteTx) error {
		rows, err := tx.WriteSections("people")
		if err != nil {
			return err
		}
		for row, err := range rows.Rows() {
			if err != nil {
				return err
			}
			changed := bytes.Clone(row.Data)
			changed[len(changed)-1] ^= 1
			_, err = rows.Replace(row.ID, changed)
			return err
		}
		return nil
	})
}

// strayPerson returns a person whose keys occur in no churnTable of these tests.
func strayPerson() person { return person{key: "k", number: 1000, town: "zz", name: "n", body: "b"} }
