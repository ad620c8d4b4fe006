package database_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/storage"
)

// definitionSteps returns three functions that apply successive sets of index definitions. The
// first set has one auto-index. The second adds an auto-index with more fields, a grouping
// auto-index, and a static index that loads other documents. The third drops the first auto-index
// and changes the static index. To obtain each auto-index definition, definitionSteps calls
// index.Set.Find on a database without indexes, and takes the definition that Find proposes.
func definitionSteps(t testing.TB) []func(*index.Set) error {
	t.Helper()
	emptySet := openDB(t, memfs.New()).Indexes()
	autoDefinition := func(paths ...string) *index.AutoDefinition {
		n := index.Requirements{Collection: "Users"}
		for _, path := range paths {
			n.Fields = append(n.Fields, index.RequiredField{Path: path})
		}
		_, a := emptySet.Find(n)
		return a
	}
	staticDefinition := func(extraField string) []byte {
		d := index.Definition{Name: "ByCity", Maps: []string{`from u in docs.Users select new { city = LoadDocument(u.city, "Cities").name` + extraField + ` }`}}
		text, err := json.Marshal(map[string]index.Definition{d.Name: d})
		must(t, err)
		return text
	}
	narrow, wide := autoDefinition("name"), autoDefinition("name", "city")
	_, grouping := emptySet.Find(index.Requirements{Collection: "Users", GroupBy: []index.GroupKey{{Path: "name"}}})
	return []func(*index.Set) error{
		func(s *index.Set) error { return s.ApplyDefinitions(nil, autoIndexesJSON(t, narrow)) },
		func(s *index.Set) error {
			return s.ApplyDefinitions(staticDefinition(""), autoIndexesJSON(t, narrow, wide, grouping))
		},
		func(s *index.Set) error {
			return s.ApplyDefinitions(staticDefinition(", more = 1"), autoIndexesJSON(t, wide, grouping))
		},
	}
}

// randomWrite returns a write to one of a few users and cities. Sometimes it moves a document to
// another collection.
func randomWrite(random *rand.Rand) database.Command {
	id := fmt.Sprint("users/", random.IntN(12))
	city := fmt.Sprint("cities/", random.IntN(4))
	switch random.IntN(10) {
	case 0:
		return &database.Delete{ID: id, Expected: docstore.Any()}
	case 1:
		return &database.Delete{ID: city, Expected: docstore.Any()}
	case 2, 3:
		return newPut(city, fmt.Sprintf(`{"name":"c%d","@metadata":{"@collection":"Cities"}}`, random.IntN(5)))
	case 4:
		return &database.Batch{Commands: []database.Command{
			&database.Delete{ID: id, Expected: docstore.Any()}, newPut(id, fmt.Sprintf(`{"name":"n%d","@metadata":{"@collection":"Others"}}`, random.IntN(5))),
		}}
	case 5:
		return &database.Batch{Commands: []database.Command{
			&database.Delete{ID: id, Expected: docstore.Any()}, newPut(id, `{"@metadata":{"@collection":"Users"}}`),
		}}
	}
	return newPut(id, fmt.Sprintf(`{"name":"n%d","city":%q,"@metadata":{"@collection":"Users"}}`, random.IntN(5), city))
}

// isCollectionMismatch reports whether a write was rejected because the document is in another
// collection. It only looks for the word "collection" in the error message.
func isCollectionMismatch(err error) bool {
	return err != nil && strings.Contains(err.Error(), "collection")
}

// wantIndexed waits for each index, and compares it with the documents. label starts each failure
// message.
func wantIndexed(t testing.TB, label string, db *database.DB) {
	t.Helper()
	for _, idx := range db.Indexes().All() {
		err := idx.Wait(t.Context())
		var snapshot *index.Snapshot
		if err == nil {
			snapshot, err = idx.OpenSnapshot()
		}
		// The index has been replaced, so start over with the current indexes.
		if _, removed := errors.AsType[*index.RemovedError](err); removed {
			wantIndexed(t, label, db)
			return
		}
		must(t, err)
		if snapshot.IsMapReduce() {
			wantGrouped(t, label, db, snapshot)
			snapshot.Close()
			continue
		}
		for _, field := range []string{"name", "city"} {
			if known, err := snapshot.Reader.Field(field); err != nil || known == nil {
				continue
			}
			got := map[string][]string{}
			for term, err := range snapshot.Reader.Terms(t.Context(), field, "") {
				must(t, err)
				if term.Text != inverted.NullText {
					got[term.Text] = searchIDs(t, snapshot, field, term.Text)
				}
			}
			if diff := cmp.Diff(expectedTerms(t, db, field, idx.Name() == "ByCity"), got); diff != "" {
				t.Errorf("%s: index %s, field %s (-documents +index):\n%s", label, idx.Definition().Name, field, diff)
			}
		}
		snapshot.Close()
	}
}

// wantGrouped compares the reduce results of an index with the number of users that have each value
// of the field "name".
func wantGrouped(t testing.TB, label string, db *database.DB, snapshot *index.Snapshot) {
	t.Helper()
	got, want := map[string]int64{}, map[string]int64{}
	found, err := snapshot.Reader.Search(t.Context(), inverted.Request{Query: inverted.All{}})
	must(t, err)
	findResult := snapshot.ResultFinder()
	for hit, err := range found.Hits() {
		must(t, err)
		row, ok, err := findResult(hit.ID)
		must(t, err)
		if !ok {
			t.Errorf("%s: group %s is in the index, but has no reduce result", label, hit.ID)
			continue
		}
		key, _ := row.Root().Field("name")
		count, _ := row.Root().Field("Count")
		got[string(key.Raw())], _ = count.Int64()
	}
	must(t, db.View(func(tx *storage.ReadTx) error {
		for d, err := range db.Store().InCollection(tx, "Users", 0) {
			must(t, err)
			if key, ok := d.Data.Root().Field("name"); ok {
				want[string(key.Raw())]++
			} else {
				want["null"]++
			}
		}
		return nil
	}))
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("%s: groups (-documents +index):\n%s", label, diff)
	}
}

// searchIDs returns the sorted IDs of the documents whose field equals the string text.
func searchIDs(t testing.TB, snapshot *index.Snapshot, field, text string) (ids []string) {
	t.Helper()
	doc, err := jsondoc.Parse([]byte(`"` + text + `"`))
	must(t, err)
	result, err := snapshot.Reader.Search(t.Context(), inverted.Request{Query: inverted.Equal{Field: field, Value: doc.Root()}})
	must(t, err)
	for hit, err := range result.Hits() {
		must(t, err)
		ids = append(ids, hit.ID)
	}
	slices.Sort(ids)
	return ids
}

// expectedTerms returns the expected terms of a field with their document IDs, by scanning the
// users. If loadCities is true, the field holds the ID of a city document, and the term is the name
// of that city.
func expectedTerms(t testing.TB, db *database.DB, field string, loadCities bool) map[string][]string {
	t.Helper()
	want := map[string][]string{}
	must(t, db.View(func(tx *storage.ReadTx) error {
		for d, err := range db.Store().InCollection(tx, "Users", 0) {
			if err != nil {
				return err
			}
			v, ok := d.Data.Root().Field(field)
			if ok && loadCities {
				city, found, err := db.Store().Get(tx, v.Str())
				if err != nil || !found {
					continue
				}
				v, ok = city.Data.Root().Field("name")
			}
			if ok {
				want[v.Str()] = append(want[v.Str()], d.ID)
			}
		}
		return nil
	}))
	for _, ids := range want {
		slices.Sort(ids)
	}
	return want
}

// After a power cut at any operation, the indexes agree with the documents, even if the cut has
// left an index behind the documents or ahead of them.
//
// An index that is rebuilt from scratch always agrees, so the test also requires at least one
// survivor: an index that reports mapped documents right after it is opened.
//
// ROOKERY_CRASH_IMAGES and ROOKERY_CRASH_SEED work as in TestDo_SurvivesPowerCut, but this test
// uses a fiftieth of the number of images.
func TestIndexes_SurvivePowerCut(t *testing.T) {
	t.Parallel()
	tiertest.SkipUnderRace(t)
	images := 60
	if !testing.Short() {
		images = 300
	}
	images = max(images, int(envNumber("ROOKERY_CRASH_IMAGES", 0))/50)
	seed := envNumber("ROOKERY_CRASH_SEED", 1)
	steps := definitionSteps(t)
	disk := memfs.New(memfs.Record())
	random := rand.New(rand.NewPCG(seed, 1))
	db, err := database.Open(smallOptions(disk))
	must(t, err)
	for i := range 150 {
		if i%50 == 0 {
			must(t, steps[i/50](db.Indexes()))
		}
		if err := db.Do(t.Context(), randomWrite(random)); err != nil && !isCollectionMismatch(err) {
			t.Fatal(err)
		}
		if random.IntN(4) == 0 {
			for _, idx := range db.Indexes().All() {
				if err := idx.Wait(t.Context()); err != nil {
					t.Log(err) // the index was replaced meanwhile
				}
			}
		}
	}
	wantIndexed(t, "before", db)
	must(t, db.Close())
	ops, modes := disk.OpCount()+1, memfs.CrashModes()
	survivorCount := 0
	for i := range images {
		op := i * ops / images
		name := fmt.Sprintf("seed %d, operation %d, %v", seed, op, modes[i%len(modes)])
		db, err := database.Open(smallOptions(disk.CrashAt(op, modes[i%len(modes)], random.Uint64())))
		must(t, err)
		must(t, steps[i%len(steps)](db.Indexes()))
		for _, idx := range db.Indexes().All() {
			if s, err := idx.Stats(); err == nil && s.Attempts > 0 {
				survivorCount++
			}
		}
		wantIndexed(t, name, db)
		for range 5 {
			if err := db.Do(context.Background(), randomWrite(random)); err != nil && !isCollectionMismatch(err) {
				t.Fatal(err)
			}
		}
		wantIndexed(t, name+", after more writes", db)
		must(t, db.Close())
		if t.Failed() {
			return
		}
	}
	if survivorCount == 0 {
		t.Error("no index survived any of the power cuts")
	}
}
