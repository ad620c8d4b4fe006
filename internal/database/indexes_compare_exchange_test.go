package database_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
)

// fakeValues holds compare-exchange values without a cluster.
type fakeValues struct {
	mu    sync.Mutex
	byKey map[string]exchangeValue // never modified, only replaced, so that snapshots can share it
	// lastIndex counts the changes. It takes the place of the Raft index of the last change.
	lastIndex uint64
}

// exchangeValue is a compare-exchange value, with the fakeValues.lastIndex at which it was set.
type exchangeValue struct {
	object jsondoc.Doc
	index  uint64
}

// set stores object under key, or deletes the key if object is nil.
func (v *fakeValues) set(key string, object jsondoc.Doc) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.lastIndex++
	all := map[string]exchangeValue{}
	maps.Copy(all, v.byKey)
	if delete(all, key); object != nil {
		all[key] = exchangeValue{object, v.lastIndex}
	}
	v.byKey = all
}

func (v *fakeValues) LastChange() uint64 {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.lastIndex
}

func (v *fakeValues) View(fn func(index.CompareExchangeSnapshot) error) error {
	v.mu.Lock()
	snapshot := fakeValues{byKey: v.byKey, lastIndex: v.lastIndex}
	v.mu.Unlock()
	return fn(&snapshot)
}

func (v *fakeValues) Index() (uint64, error) { return v.lastIndex, nil }

func (v *fakeValues) Get(key string) (jsondoc.Doc, uint64, bool, error) {
	x, ok := v.byKey[key]
	return x.object, x.index, ok, nil
}

// After any sequence of document writes, value changes and restarts, the index entries that load
// compare-exchange values reflect the current values.
func TestIndexes_FollowCompareExchange(t *testing.T) {
	t.Parallel()
	seed := envNumber("ROOKERY_SEED", 1)
	random := rand.New(rand.NewPCG(seed, 2))
	values := &fakeValues{}
	o := smallOptions(memfs.New(memfs.WithoutCrashTracking()))
	// small indexing batches, so that the documents that refer to one value are mapped over several
	// batches
	o.Values, o.BatchBytesMax = values, 1<<9
	const definitions = `{"X":{"Name":"X","Fields":{"row":{"Storage":"Yes"}},
		"Maps":["from u in docs.Users let v = LoadCompareExchangeValue(u.key) select new { row = Id(u) + \" \" + (v == null ? \"none\" : v.city) }"]}}`
	var db *database.DB
	reopen := func() {
		if db != nil {
			must(t, db.Close())
		}
		var err error
		db, err = database.Open(o)
		must(t, err)
		must(t, db.Indexes().ApplyDefinitions([]byte(definitions), nil))
	}
	reopen()
	defer func() { must(t, db.Close()) }()
	keys, keyOfUser := []string{"a", "ab", "b"}, map[string]string{}
	for n := range 300 {
		key := keys[random.IntN(len(keys))]
		switch random.IntN(6) {
		case 0:
			values.set(key, nil)
			db.Indexes().NotifyCompareExchange()
		case 1, 2:
			city, err := jsondoc.Parse(fmt.Appendf(nil, `{"city":"c%d"}`, n))
			must(t, err)
			values.set(key, city)
			db.Indexes().NotifyCompareExchange()
		case 3:
			if random.IntN(8) == 0 {
				reopen()
			}
		default:
			id := fmt.Sprintf("users/%d", random.IntN(40))
			keyOfUser[id] = key
			must(t, db.Do(t.Context(), newPut(id, fmt.Sprintf(`{"key":%q,"@metadata":{"@collection":"Users"}}`, key))))
		}
		if n%7 != 0 {
			continue
		}
		var want []string
		for id, key := range keyOfUser {
			city := "none"
			if x, ok := values.byKey[key]; ok {
				field, _ := x.object.Root().Field("city")
				city = field.Str()
			}
			want = append(want, id+" "+city)
		}
		slices.Sort(want)
		if diff := cmp.Diff(want, storedRows(t, db, "X")); diff != "" {
			t.Fatalf("seed %d, step %d (-values +index):\n%s", seed, n, diff)
		}
	}
}

// storedRows waits for an index, and returns the sorted values of its stored field "row".
func storedRows(t *testing.T, db *database.DB, name string) (rows []string) {
	t.Helper()
	idx, err := db.Indexes().Index(name)
	must(t, err)
	must(t, idx.Wait(t.Context()))
	snapshot, err := idx.OpenSnapshot()
	must(t, err)
	defer snapshot.Close()
	found, err := snapshot.Reader.Search(t.Context(), inverted.Request{Query: inverted.All{}, KeepDuplicates: true})
	must(t, err)
	for hit, err := range found.Hits() {
		must(t, err)
		row, _, err := snapshot.Reader.Stored(hit.Row, "row")
		must(t, err)
		rows = append(rows, row.Str())
	}
	slices.Sort(rows)
	return rows
}
