package client_test

import (
	"context"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/client"
	"github.com/rookerydb/rookery/client/rql"
)

func ExampleVector() {
	ctx := context.Background()
	store, closeAll := openShop(ctx)
	defer closeAll()

	type Dessert struct {
		Name  string
		Taste client.Vector
	}
	s := store.Session()
	check(s.Store(ctx, &Dessert{"Lemon sorbet", client.Vector{0.7, 0.9}}, "desserts/1"))
	check(s.Store(ctx, &Dessert{"Ice cream", client.Vector{0.9, 0.9}}, "desserts/2"))
	check(s.Store(ctx, &Dessert{"Lemon cake", client.Vector{0.9, 0.1}}, "desserts/3"))
	check(s.SaveChanges(ctx))
	check(store.PutIndexes(ctx, client.Index{
		Name:   "Desserts",
		Maps:   []string{"from d in docs.Desserts select new { d.Name, Taste = CreateVector(d.Taste) }"},
		Fields: map[string]client.IndexField{"Name": {Indexing: "Search"}, "Taste": {Vector: client.VectorOptions{Destination: "Int8"}}},
	}))

	semantic := rql.Field("Taste").NearVector(client.Vector{1, 1}, rql.Nearest{Count: 2})
	hybrid := rql.Or(rql.Field("Name").Search("lemon"), rql.Boost(semantic, 2))
	similar := rql.Field("Taste").NearDocument("desserts/3", rql.Nearest{MinimumSimilarity: 0.99})
	for _, condition := range []rql.Condition{semantic, hybrid, similar} {
		q := rql.FromIndex("Desserts").Where(condition)
		desserts, err := client.All(rql.Query[Dessert](ctx, store.Session(), q, client.WaitForNonStale(time.Minute)))
		check(err)
		fmt.Println(len(desserts), *desserts[0])
	}
	// Output:
	// 2 {Ice cream [0.9 0.9]}
	// 3 {Lemon sorbet [0.7 0.9]}
	// 1 {Lemon cake [0.9 0.1]}
}

func TestVector_DecodesEachForm(t *testing.T) {
	for _, text := range []string{`[1,-2]`, `"AACAPwAAAMA="`, `{"@vector": [1,-2]}`, `{"@vector": "AACAPwAAAMA="}`} {
		var got client.Vector
		if err := json.Unmarshal([]byte(text), &got); err != nil || !slices.Equal(got, client.Vector{1, -2}) {
			t.Errorf("%s decodes as %v, %v", text, got, err)
		}
	}
	for _, text := range []string{`{}`, `"AACA"`, `"text!"`, `[[1]]`, `1`, `[1,null]`, `"AADAfw=="`} {
		if err := json.Unmarshal([]byte(text), new(client.Vector)); err == nil {
			t.Errorf("%s decodes without an error", text)
		}
	}
	if text, err := json.Marshal(client.Vector{float32(math.NaN())}); err == nil {
		t.Errorf("NaN encodes as %s", text)
	}
}

func TestBuilder_NamesEmbeddingsTask(t *testing.T) {
	q := rql.From("Teas").Where(rql.Embedding("Name", "names").NearText("green", rql.Nearest{}))
	_, err := client.All(rql.Query[object](t.Context(), newTeaStore(t).Session(), q))
	if want := `no embeddings generation task with the identifier "names"`; !strings.Contains(fmt.Sprint(err), want) {
		t.Errorf("got %v, want an error that contains %s", err, want)
	}
}

func TestBuilder_NeverReadsTextAsBase64(t *testing.T) {
	store := newTeaStore(t)
	_, err := store.Put(t.Context(), &object{"Taste": client.Vector{1, 2, 3}}, "teas/9", client.InCollection("Teas"))
	must(t, err)
	q := rql.From("Teas").Where(rql.Field("Taste").NearText("chocolatecookies", rql.Nearest{}))
	_, err = client.All(rql.Query[object](t.Context(), store.Session(), q, client.WaitForNonStale(time.Minute)))
	if want := "does not come from an embeddings generation task"; !strings.Contains(fmt.Sprint(err), want) {
		t.Errorf("got %v, want an error that contains %s", err, want)
	}
}
