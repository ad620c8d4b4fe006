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
		c := &churn{Env: storagetest.NewEnv(t), table: newPeople(), random: rand.New(rand.NewPCG(seed, 1)), sizes: []int{0, 10, 300, 3000, 5000, 20_000}}
		defer c.MustClose(t)
		c.add(t, rapid.IntRange(0, 300).Draw(t, "rows"))
		c.removeHalf(t)
		to := openSmall(t)
		defer to.MustClose(t)
		if err := copyInto(c.Env, to.Env, newPeople().Part()); err != nil {
			t.Fatal(err)
		}
		copied := &churn{Env: to, table: newPeople()}
		copied.check(t)
		for _, index := range []string{byKey, byNumber, byTown, byName} {
			wantSameRows(t, c, copied, index)
		}
	})
}

// wantSameRows compares all rows byte for byte. In a non-unique index, rows with equal keys have no
// stable order, so only the counts are compared.
func wantSameRows(t *rapid.T, a, b *churn, index string) {
	t.Helper()
	read := func(c *churn) (rows [][]byte) {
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
	x, y := read(a), read(b)
	if len(x) != len(y) || len(x) != len(a.live) {
		t.Fatalf("index %q: the source has %d rows and the copy %d, want %d in both", index, len(x), len(y), len(a.live))
	}
	if index == byTown {
		return
	}
	for i := range x {
		if !bytes.Equal(x[i], y[i]) {
			t.Fatalf("index %q: row %d differs", index, i)
		}
	}
}

// openSmallEnv opens an environment with a low limit on unflushed bytes, so that a copy into it
// uses small transactions.
func openSmall(t rapid.TB) *storagetest.Env {
	t.Helper()
	opts := storagetest.InMemory()
	opts.MaxUnflushedBytes = 24 << 20
	return storagetest.NewEnvWith(t, opts)
}

// A table without a Uint64 index is copied in primary key order.
func TestPart_UsesPrimaryKeyAsLeadingIndex(t *testing.T) {
	e := storagetest.NewEnv(t)
	defer e.MustClose(t)
	plain := func() *table.Table {
		return table.New(table.Schema{
			Name: "plain", Kind: 5, Fields: 2, Primary: table.Index{Name: "key", Fields: []int{0}},
			Indexes: []table.Index{{Name: "town", Fields: []int{1}}},
		})
	}
	e.MustUpdate(t, func(tx *storage.WriteTx) error {
		return errors.Join(plain().Put(tx, fields("b", "x")), plain().Put(tx, fields("a", "y")), plain().Put(tx, fields("c", "x")))
	})
	to := openSmall(t)
	defer to.MustClose(t)
	if err := copyInto(e, to.Env, plain().Part()); err != nil {
		t.Fatal(err)
	}
	to.MustView(t, func(tx storage.Tx) {
		for problem := range plain().Check(tx) {
			t.Error(problem)
		}
		if n := plain().Count(tx); n != 3 {
			t.Errorf("Count = %d, want 3", n)
		}
	})
}

func fields(list ...string) (out [][]byte) {
	for _, f := range list {
		out = append(out, []byte(f))
	}
	return out
}

// Copying an inconsistent table fails, rather than silently omitting data.
func TestPart_RejectsCorruptTable(t *testing.T) {
	f := func(name string, damage func(tx *storage.WriteTx) error) {
		t.Helper()
		c := &churn{Env: storagetest.NewEnv(t), table: newPeople(), random: rand.New(rand.NewPCG(1, 1)), sizes: []int{10}}
		defer c.MustClose(t)
		c.add(t, 20)
		c.MustUpdate(t, damage)
		to := openSmall(t)
		defer to.MustClose(t)
		if err := copyInto(c.Env, to.Env, newPeople().Part()); err == nil {
			t.Errorf("%s: Copy succeeded, want an error", name)
		}
	}
	f("an index lacks a row", func(tx *storage.WriteTx) error {
		tree, err := tx.WriteTree("people.name")
		if err != nil {
			return err
		}
		c := tree.View().Cursor()
		c.First()
		_, err = tree.Delete(bytes.Clone(c.Key()))
		return err
	})
	f("the leading index lacks a row", func(tx *storage.WriteTx) error {
		tree, err := tx.WriteFixedTree("people.number", 8)
		if err != nil {
			return err
		}
		_, err = tree.Delete(7)
		return err
	})
	f("a row that no index has", func(tx *storage.WriteTx) error {
		rows, err := tx.WriteSections("people")
		if err != nil {
			return err
		}
		_, err = rows.Insert(row.Append(nil, 77, newPerson().fields()...))
		return err
	})
	f("a malformed row", func(tx *storage.WriteTx) error {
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
	f("a row with a bad checksum", func(tx *storage.WriteTx) error {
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

func newPerson() person { return person{key: "k", number: 1000, town: "zz", name: "n", body: "b"} }
