package table_test

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"
	"testing"

	gocmp "github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
	"github.com/rookerydb/rookery/internal/storage/table"
	"github.com/rookerydb/rookery/internal/storage/table/row"
)

// person is a row of the table under test.
type person struct {
	key    string
	number uint64 // unique
	town   string // two letters; not unique
	name   string // unique within the town
	body   string
}

const (
	byKey    = ""
	byNumber = "number"
	byTown   = "town"
	byName   = "name"
)

// newPeople returns the table under test, with one index of each kind. The constants above name its
// indexes; byKey is empty because "" names the primary index.
func newPeople() *table.Table {
	return table.New(table.Schema{
		Name: "people", Kind: 77, Fields: 5,
		Primary: table.Index{Name: "key", Fields: []int{0}},
		Indexes: []table.Index{
			{Name: byNumber, Fields: []int{1}, Uint64: true},
			{Name: byTown, Fields: []int{2}},
			{Name: byName, Fields: []int{2, 3}, Unique: true},
		},
	})
}

func (p person) fields() [][]byte {
	return [][]byte{[]byte(p.key), encodeNumber(p.number), []byte(p.town), []byte(p.name), []byte(p.body)}
}

func encodeNumber(n uint64) []byte { return binary.BigEndian.AppendUint64(nil, n) }

func decodePerson(r table.Row) person {
	return person{
		key: string(r.Field(0)), number: binary.BigEndian.Uint64(r.Field(1)), town: string(r.Field(2)),
		name: string(r.Field(3)), body: string(r.Field(4)),
	}
}

// indexKey returns p's key in an index, without the row ID suffix.
func (p person) indexKey(index string) string {
	return map[string]string{byKey: p.key, byNumber: string(encodeNumber(p.number)), byTown: p.town, byName: p.town + p.name}[index]
}

// peopleFixture is the table under test, its environment, and a model of its expected contents.
type peopleFixture struct {
	*storagetest.Env
	table *table.Table
	model map[string]person
}

// expected returns the model's people whose index keys satisfy matches, ordered by that index and
// then by primary key.
func (f *peopleFixture) expected(index string, matches func(key string) bool) []person {
	var list []person
	for _, p := range f.model {
		if matches(p.indexKey(index)) {
			list = append(list, p)
		}
	}
	slices.SortFunc(list, func(a, b person) int {
		return cmp.Or(cmp.Compare(a.indexKey(index), b.indexKey(index)), cmp.Compare(a.key, b.key))
	})
	return list
}

func collect(rows iter.Seq2[table.Row, error]) (list []person, err error) {
	for row, err := range rows {
		if err != nil {
			return list, err
		}
		list = append(list, decodePerson(row))
	}
	return list, nil
}

// wantRows compares the rows from an index with the model. Rows with equal keys arrive in row ID
// order, which the model does not know, so they are sorted by primary key first.
func (f *peopleFixture) wantRows(t rapid.TB, index string, rows iter.Seq2[table.Row, error], descending bool, matches func(key string) bool) {
	t.Helper()
	got, err := collect(rows)
	if err != nil {
		t.Fatal(err)
	}
	if descending {
		slices.Reverse(got)
	}
	if !slices.IsSortedFunc(got, func(a, b person) int { return cmp.Compare(a.indexKey(index), b.indexKey(index)) }) {
		t.Fatalf("index %q is out of order: %v", index, got)
	}
	slices.SortStableFunc(got, func(a, b person) int {
		return cmp.Or(cmp.Compare(a.indexKey(index), b.indexKey(index)), cmp.Compare(a.key, b.key))
	})
	if diff := gocmp.Diff(got, f.expected(index, matches), gocmp.AllowUnexported(person{})); diff != "" {
		t.Fatalf("index %q (-got +want):\n%s", index, diff)
	}
}

// findConflict returns the unique index that would reject p.
func (f *peopleFixture) findConflict(p person) (index string, rejected bool) {
	for _, index := range []string{byNumber, byName} {
		for _, other := range f.model {
			if other.key != p.key && other.indexKey(index) == p.indexKey(index) {
				return index, true
			}
		}
	}
	return "", false
}

// put writes p to the table and the model. If p conflicts with another person in a unique index,
// put checks that the table rejects it instead. It uses Insert rather than Put for new keys with an
// even number, so that both methods are tested.
func (f *peopleFixture) put(t rapid.TB, tx *storage.WriteTx, p person) {
	write := f.table.Put
	if _, exists := f.model[p.key]; !exists && p.number%2 == 0 {
		write = f.table.Insert
	}
	err := write(tx, p.fields())
	if index, rejected := f.findConflict(p); rejected {
		var duplicate *table.DuplicateKeyError
		if !errors.As(err, &duplicate) || duplicate.Index != index || fault.Of(err) != fault.Conflict {
			t.Fatalf("put %v: got error %v, want a duplicate key in %q", p, err, index)
		}
		return
	}
	if err != nil {
		t.Fatalf("put %v: %v", p, err)
	}
	f.model[p.key] = p
}

func (f *peopleFixture) delete(t rapid.TB, tx *storage.WriteTx, key string) {
	got, err := f.table.Delete(tx, []byte(key))
	if _, want := f.model[key]; err != nil || got != want {
		t.Fatalf("delete %q: got %v, %v, want %v", key, got, err, want)
	}
	delete(f.model, key)
}

// wantMatchesModel compares the count and every index with the model, and runs Check.
func (f *peopleFixture) wantMatchesModel(t rapid.TB, tx storage.Tx) {
	if got, want := f.table.Count(tx), uint64(len(f.model)); got != want {
		t.Fatalf("count: got %d, want %d", got, want)
	}
	for _, index := range []string{byKey, byNumber, byTown, byName} {
		f.wantRows(t, index, f.table.Ascend(tx, index, nil), false, func(string) bool { return true })
	}
	for err := range f.table.Check(tx) {
		t.Fatalf("check: %v", err)
	}
}

// wantRanges compares scans from a random starting key with the model.
func (f *peopleFixture) wantRanges(t *rapid.T, tx storage.Tx) {
	from := drawPerson(t)
	for _, index := range []string{byKey, byNumber, byTown, byName} {
		key := from.indexKey(index)
		f.wantRows(t, index, f.table.Ascend(tx, index, []byte(key)), false, func(k string) bool { return k >= key })
		f.wantRows(t, index, f.table.Descend(tx, index, []byte(key)), true, func(k string) bool { return k <= key })
		f.wantRows(t, index, f.table.Descend(tx, index, nil), true, func(string) bool { return true })
		all, err1 := collect(f.table.Descend(tx, index, []byte(key)))
		skip := rapid.IntRange(0, len(all)+1).Draw(t, "skip")
		past, err2 := collect(f.table.DescendWithOffset(tx, index, []byte(key), skip))
		if err := cmp.Or(err1, err2); err != nil || !slices.Equal(past, all[min(skip, len(all)):]) {
			t.Fatalf("DescendPast(%q, %q, %d) = %v, %v, want the remainder of %v", index, key, skip, past, err, all)
		}
		if index != byNumber {
			f.wantRows(t, index, f.table.AscendPrefix(tx, index, []byte(key[:1])), false, func(k string) bool { return strings.HasPrefix(k, key[:1]) })
		}
	}
}

// wantLookups compares lookups in every unique index with the model.
func (f *peopleFixture) wantLookups(t *rapid.T, tx storage.Tx) {
	p := drawPerson(t)
	for _, index := range []string{byKey, byNumber, byName} {
		row, ok, err := f.table.GetBy(tx, index, []byte(p.indexKey(index)))
		if err != nil {
			t.Fatal(err)
		}
		want := f.expected(index, func(k string) bool { return k == p.indexKey(index) })
		if ok != (len(want) == 1) || ok && decodePerson(row) != want[0] {
			t.Fatalf("GetBy(%q, %q): found = %v, want the row in %v, or none if that list is empty", index, p.indexKey(index), ok, want)
		}
	}
}

// drawPerson generates a person from so few keys that collisions are common. A page holds only two
// or three of the longer bodies, so rows have to move when they grow, and the longest body needs an
// overflow run.
func drawPerson(t *rapid.T) person {
	fragment := rapid.SampledFrom([]string{"a", "b", "ba", "c", "\x00", "zz"})
	return person{
		key:    fragment.Draw(t, "key") + fragment.Draw(t, "key 2"),
		number: rapid.SampledFrom([]uint64{0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 1 << 40, 1<<64 - 1}).Draw(t, "number"),
		town:   rapid.SampledFrom([]string{"aa", "ab", "b\x00", "\xff\xff"}).Draw(t, "town"),
		name:   fragment.Draw(t, "name"),
		body:   strings.Repeat("x", rapid.SampledFrom([]int{0, 1, 30, 700, 2500, 3500, 9000}).Draw(t, "bytes")),
	}
}

func TestTable_MatchesMap(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		fixture := &peopleFixture{Env: storagetest.NewEnv(t), table: newPeople(), model: map[string]person{}}
		defer fixture.MustClose(t)
		t.Repeat(map[string]func(*rapid.T){
			"put": func(t *rapid.T) {
				fixture.MustUpdate(t, func(tx *storage.WriteTx) error { fixture.put(t, tx, drawPerson(t)); return nil })
			},
			"delete": func(t *rapid.T) {
				fixture.MustUpdate(t, func(tx *storage.WriteTx) error { fixture.delete(t, tx, drawPerson(t).key); return nil })
			},
			"several": func(t *rapid.T) {
				fixture.MustUpdate(t, func(tx *storage.WriteTx) error { fixture.applySeveral(t, tx); return nil })
			},
			"roll back": func(t *rapid.T) {
				before := cloneMap(fixture.model)
				fixture.MustRollBack(t, func(tx *storage.WriteTx) { fixture.applySeveral(t, tx) })
				fixture.model = before
			},
			"read": func(t *rapid.T) {
				fixture.MustView(t, func(tx storage.Tx) { fixture.wantLookups(t, tx); fixture.wantRanges(t, tx) })
			},
			"reopen": func(t *rapid.T) { fixture.Reopen(t); fixture.table = newPeople() },
			"":       func(t *rapid.T) { fixture.MustView(t, func(tx storage.Tx) { fixture.wantMatchesModel(t, tx) }) },
		})
	})
}

// applySeveral makes several changes in one transaction, and checks the table after each.
func (f *peopleFixture) applySeveral(t *rapid.T, tx *storage.WriteTx) {
	for range rapid.IntRange(2, 5).Draw(t, "changes") {
		if rapid.Bool().Draw(t, "put") {
			f.put(t, tx, drawPerson(t))
		} else {
			f.delete(t, tx, drawPerson(t).key)
		}
		f.wantMatchesModel(t, tx)
	}
}

func cloneMap(m map[string]person) map[string]person {
	c := make(map[string]person, len(m))
	maps.Copy(c, m)
	return c
}

// Only two of the longer rows fit in a page, so most rows must move when they grow. All their index
// entries must follow, whether or not the keys changed.
func TestPut_MovesRowsThatGrow(t *testing.T) {
	fixture := &peopleFixture{Env: storagetest.NewEnv(t), table: newPeople(), model: map[string]person{}}
	defer fixture.MustClose(t)
	for _, length := range []int{10, 3500, 20, 3900} {
		for i := range 8 {
			p := person{key: fmt.Sprint(i), number: uint64(i), town: "aa", name: fmt.Sprint(i), body: strings.Repeat("x", length)}
			if length > 3500 {
				p.number, p.town = uint64(i+100), "bb"
			}
			fixture.MustUpdate(t, func(tx *storage.WriteTx) error { fixture.put(t, tx, p); fixture.wantMatchesModel(t, tx); return nil })
		}
	}
	fixture.Reopen(t)
	fixture.MustView(t, func(tx storage.Tx) { fixture.wantMatchesModel(t, tx) })
}

func TestPut_AllocatesNoPagesForUpdatesOfTheOnlyRow(t *testing.T) {
	fixture := &peopleFixture{Env: storagetest.NewEnv(t), table: newPeople(), model: map[string]person{}}
	defer fixture.MustClose(t)
	fixture.MustUpdate(t, func(tx *storage.WriteTx) error {
		fixture.put(t, tx, person{key: "k", town: "aa"})
		before := tx.MemoryShare()
		for i := range uint64(20) {
			fixture.put(t, tx, person{key: "k", number: i + 1, town: fmt.Sprintf("%02d", i)})
		}
		if after := tx.MemoryShare(); after != before {
			t.Errorf("the updates raised the transaction's share of memory from %v to %v", before, after)
		}
		fixture.wantMatchesModel(t, tx)
		return nil
	})
}

func TestPut_RejectsBeforeWriting(t *testing.T) {
	fixture := &peopleFixture{Env: storagetest.NewEnv(t), table: newPeople(), model: map[string]person{}}
	defer fixture.MustClose(t)
	ann := person{key: "ann", number: 1, town: "aa", name: "Ann"}
	fixture.MustUpdate(t, func(tx *storage.WriteTx) error { fixture.put(t, tx, ann); return nil })
	wantRejected := func(p person, kind fault.Kind) {
		t.Helper()
		fixture.MustUpdate(t, func(tx *storage.WriteTx) error {
			if err := fixture.table.Put(tx, p.fields()); err == nil || fault.Of(err) != kind {
				t.Errorf("got error %v, want one of kind %v", err, kind)
			}
			fixture.wantMatchesModel(t, tx)
			return nil
		})
	}
	long := func(n int) string { return strings.Repeat("k", n) }
	// Each key exceeds KeyBytesMax by one byte: byTown appends an 8-byte row ID to the town, and
	// byName prepends the 2-byte town to the name.
	wantRejected(person{key: long(table.KeyBytesMax + 1), number: 2, town: "aa", name: "Bob"}, fault.TooLarge)
	wantRejected(person{key: "bob", number: 2, town: long(table.KeyBytesMax - 7), name: "B"}, fault.TooLarge)
	wantRejected(person{key: "bob", number: 2, town: "aa", name: long(table.KeyBytesMax - 1)}, fault.TooLarge)
	// Duplicates of Ann's number and name.
	wantRejected(person{key: "bob", number: 1, town: "aa", name: "Bob"}, fault.Conflict)
	wantRejected(person{key: "bob", number: 2, town: "aa", name: "Ann"}, fault.Conflict)
	// Keys exactly at the limits are accepted.
	fixture.MustUpdate(t, func(tx *storage.WriteTx) error {
		fixture.put(t, tx, person{key: long(table.KeyBytesMax), number: 3, town: long(table.KeyBytesMax - 8), name: "C"})
		fixture.put(t, tx, person{key: "d", number: 4, town: "aa", name: long(table.KeyBytesMax - 2)})
		fixture.wantMatchesModel(t, tx)
		return nil
	})
}

func TestNew_PanicsOnBadSchemas(t *testing.T) {
	wantPanic := func(name string, s table.Schema) {
		t.Helper()
		defer func() {
			if v := recover(); v == nil || !strings.HasPrefix(fmt.Sprint(v), "BUG: ") {
				t.Errorf("%s: got panic %v, want BUG", name, v)
			}
		}()
		table.New(s)
	}
	id := table.Index{Name: "id", Fields: []int{0}}
	wantPanic("no name", table.Schema{Fields: 1, Primary: id})
	wantPanic("no fields", table.Schema{Name: "t", Primary: id})
	wantPanic("too many fields", table.Schema{Name: "t", Fields: table.FieldsMax + 1, Primary: id})
	wantPanic("index without name", table.Schema{Name: "t", Fields: 1, Primary: table.Index{Fields: []int{0}}})
	wantPanic("index without fields", table.Schema{Name: "t", Fields: 1, Primary: table.Index{Name: "id"}})
	wantPanic("index on a nonexistent field", table.Schema{Name: "t", Fields: 1, Primary: table.Index{Name: "id", Fields: []int{1}}})
	wantPanic("duplicate index name", table.Schema{Name: "t", Fields: 1, Primary: id, Indexes: []table.Index{id}})
	wantPanic("Uint64 index with two fields", table.Schema{Name: "t", Fields: 2, Primary: id, Indexes: []table.Index{{Name: "n", Fields: []int{0, 1}, Uint64: true}}})
	wantPanic("primary in a fixed tree", table.Schema{Name: "t", Fields: 1, Primary: table.Index{Name: "id", Fields: []int{0}, Uint64: true}})
}

// Check detects corruption that is injected by writing to the table's structures directly, or
// through another table with the same names but a different row kind (newPeople uses 77).
//
// The local function tree replaces the first entry of the named tree with the result of change, or
// deletes that entry if the new key is nil.
func TestCheck_DetectsInjectedCorruption(t *testing.T) {
	fixture := &peopleFixture{table: newPeople(), model: map[string]person{}}
	wantDetected := func(name string, corrupt func(tx *storage.WriteTx) error) {
		t.Helper()
		fixture.Env = storagetest.NewEnv(t) // An environment takes no writes after it has found corruption.
		defer fixture.MustClose(t)
		fixture.MustRollBack(t, func(tx *storage.WriteTx) {
			for i := range 3 {
				p := person{key: fmt.Sprint("k", i), number: uint64(i), town: "aa", name: fmt.Sprint("n", i), body: "b"}
				if err := fixture.table.Put(tx, p.fields()); err != nil {
					t.Fatal(err)
				}
			}
			if err := corrupt(tx); err != nil {
				t.Fatal(err)
			}
			n := 0
			for err := range fixture.table.Check(tx) {
				if fault.Of(err) != fault.Corrupt {
					t.Errorf("%s: got %v, want it to be of kind corrupt", name, err)
				}
				n++
			}
			if n == 0 {
				t.Errorf("Check did not report %s", name)
			}
		})
	}
	tree := func(tx *storage.WriteTx, name string, change func(key, value []byte) ([]byte, []byte)) error {
		tree, err := tx.WriteTree(name)
		if err != nil {
			return err
		}
		c := tree.View().Cursor()
		c.First()
		oldKey, oldValue := bytes.Clone(c.Key()), bytes.Clone(c.Value())
		key, value := change(bytes.Clone(oldKey), bytes.Clone(oldValue))
		if _, err := tree.Delete(oldKey); err != nil || key == nil {
			return err
		}
		return tree.Put(key, value)
	}
	deleteEntry := func(_, _ []byte) ([]byte, []byte) { return nil, nil }
	changeKey := func(k, v []byte) ([]byte, []byte) { return append([]byte("x"), k...), v }
	wantDetected("a missing entry of a unique index", func(tx *storage.WriteTx) error { return tree(tx, "people.name", deleteEntry) })
	wantDetected("a missing entry of a non-unique index", func(tx *storage.WriteTx) error { return tree(tx, "people.town", deleteEntry) })
	wantDetected("a missing primary entry", func(tx *storage.WriteTx) error { return tree(tx, "people.key", deleteEntry) })
	wantDetected("an entry under another key", func(tx *storage.WriteTx) error { return tree(tx, "people.name", changeKey) })
	wantDetected("a primary entry under another key", func(tx *storage.WriteTx) error { return tree(tx, "people.key", changeKey) })
	wantDetected("an entry with a malformed row ID", func(tx *storage.WriteTx) error {
		return tree(tx, "people.key", func(k, _ []byte) ([]byte, []byte) { return k, []byte("short") })
	})
	wantDetected("an extra entry in a Uint64 index", func(tx *storage.WriteTx) error {
		numbers, err := tx.WriteFixedTree("people.number", 8)
		if err != nil {
			return err
		}
		value, _, err := numbers.Get(1)
		if err != nil {
			return err
		}
		return numbers.Put(9, bytes.Clone(value))
	})
	wantDetected("a row without index entries", func(tx *storage.WriteTx) error {
		rows, err := tx.WriteSections("people")
		if err != nil {
			return err
		}
		_, err = rows.Insert(row.Append(nil, 77, person{key: "stray", town: "aa"}.fields()...))
		return err
	})
	wantDetected("a row with a bad checksum", func(tx *storage.WriteTx) error {
		rows, err := tx.WriteSections("people")
		if err != nil {
			return err
		}
		for r, err := range rows.Rows() {
			if err != nil {
				return err
			}
			changed := bytes.Clone(r.Data)
			changed[len(changed)-1] ^= 1 // in a field that no index covers
			_, err = rows.Replace(r.ID, changed)
			return err
		}
		return nil
	})
	wantDetected("a missing set of rows", func(tx *storage.WriteTx) error { return tx.Drop("people") })
	wantDetected("a row of another table", func(tx *storage.WriteTx) error {
		other := table.New(table.Schema{
			Name: "people", Kind: 78, Fields: 5, Primary: table.Index{Name: "key", Fields: []int{0}},
		})
		return other.Put(tx, person{key: "kk", town: "aa", name: "n"}.fields())
	})
}

// Put skips the uniqueness check of an index that includes all fields of an earlier unique index.
// Two indexes with the same fields must not each rely on the other.
func TestPut_RejectsDuplicatesWhenUniquenessIsImplied(t *testing.T) {
	wantDuplicate := func(first, second table.Index) {
		t.Helper()
		people := table.New(table.Schema{
			Name: "people", Kind: 77, Fields: 3, Primary: table.Index{Name: "key", Fields: []int{0}}, Indexes: []table.Index{first, second},
		})
		storagetest.NewEnv(t).MustUpdate(t, func(tx *storage.WriteTx) error {
			if err := people.Put(tx, [][]byte{[]byte("a"), encodeNumber(1), []byte("x")}); err != nil {
				return err
			}
			err := people.Put(tx, [][]byte{[]byte("b"), encodeNumber(1), []byte("x")})
			var duplicate *table.DuplicateKeyError
			if !errors.As(err, &duplicate) || duplicate.Index != first.Name {
				t.Errorf("got error %v, want a duplicate key in %q", err, first.Name)
			}
			return people.Put(tx, [][]byte{[]byte("a"), encodeNumber(1), []byte("x")})
		})
	}
	wantDuplicate(table.Index{Name: "number", Fields: []int{1}, Uint64: true}, table.Index{Name: "both", Fields: []int{2, 1}, Unique: true})
	wantDuplicate(table.Index{Name: "both", Fields: []int{1, 2}, Unique: true}, table.Index{Name: "turned", Fields: []int{2, 1}, Unique: true})
}
