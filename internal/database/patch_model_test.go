package database_test

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/query/script"
)

// patchModelDoc is a document in the model.
type patchModelDoc struct {
	N     int            `json:"n"`
	Items []int          `json:"items"`
	Map   map[string]int `json:"map"`
}

// patchCase is a small patch script and its equivalent in Go. In apply, d is the script's "this", v
// is its "args.v", and docs holds all documents by ID.
type patchCase struct {
	script string
	apply  func(d *patchModelDoc, v int, docs map[string]*patchModelDoc)
}

var patchCases = []patchCase{
	{`this.n = args.v`, func(d *patchModelDoc, v int, _ map[string]*patchModelDoc) { d.N = v }},
	{`this.n = this.n ? this.n + args.v : args.v`, func(d *patchModelDoc, v int, _ map[string]*patchModelDoc) { d.N += v }},
	{`this.n++; if (this.n > 10) this.n = 0`, func(d *patchModelDoc, _ int, _ map[string]*patchModelDoc) {
		if d.N++; d.N > 10 {
			d.N = 0
		}
	}},
	{`this.items.push(args.v, this.n)`, func(d *patchModelDoc, v int, _ map[string]*patchModelDoc) { d.Items = append(d.Items, v, d.N) }},
	{`this.items.splice(0, 1)`, func(d *patchModelDoc, _ int, _ map[string]*patchModelDoc) {
		d.Items = append([]int{}, d.Items[min(1, len(d.Items)):]...)
	}},
	{`this.map['k' + args.v] = this.items.length`, func(d *patchModelDoc, v int, _ map[string]*patchModelDoc) { d.Map[fmt.Sprint("k", v)] = len(d.Items) }},
	{`delete this.map['k' + args.v]`, func(d *patchModelDoc, v int, _ map[string]*patchModelDoc) { delete(d.Map, fmt.Sprint("k", v)) }},
	{`this.n = (load('a') ?? {n: -1}).n`, func(d *patchModelDoc, _ int, docs map[string]*patchModelDoc) {
		n := -1
		if a := docs["a"]; a != nil {
			n = a.N
		}
		d.N = n
	}},
	{`if (id(this) !== 'c') put('c', {n: this.n, items: [], map: {}})`, func(d *patchModelDoc, _ int, docs map[string]*patchModelDoc) {
		if d != docs["c"] {
			docs["c"] = &patchModelDoc{N: d.N, Items: []int{}, Map: map[string]int{}}
		}
	}},
	{`if (id(this) !== 'b') del('b')`, func(d *patchModelDoc, _ int, docs map[string]*patchModelDoc) {
		if d != docs["b"] {
			delete(docs, "b")
		}
	}},
}

// Batches of patches, some of them on the same document, have the same effect as their Go
// equivalents. If the document is missing, the script does not run, and the patch stores In.Create
// if that is set.
func TestPatch_MatchesModel(t *testing.T) {
	t.Parallel()
	tiertest.SkipUnderRace(t)
	rapid.Check(t, func(rt *rapid.T) {
		db := openScripted(t, memfs.New(memfs.WithoutCrashTracking()), script.Limits{})
		defer func() { _ = db.Close() }()
		model := map[string]*patchModelDoc{}
		ids := []string{"a", "b", "c"}
		for range rapid.IntRange(1, 12).Draw(rt, "batches") {
			batch := &database.Batch{}
			for range rapid.IntRange(1, 5).Draw(rt, "commands") {
				id, v := rapid.SampledFrom(ids).Draw(rt, "id"), rapid.IntRange(-2, 12).Draw(rt, "v")
				c := rapid.SampledFrom(patchCases).Draw(rt, "change")
				cmd := newPatch(id, c.script, fmt.Sprintf(`{"v":%d}`, v))
				if rapid.Bool().Draw(rt, "creates") {
					cmd.In.Create, _ = jsondoc.Parse([]byte(`{"n":1,"items":[],"map":{}}`))
				}
				batch.Commands = append(batch.Commands, cmd)
				switch d := model[id]; {
				case d != nil:
					c.apply(d, v, model)
				case cmd.In.Create != nil:
					model[id] = &patchModelDoc{N: 1, Items: []int{}, Map: map[string]int{}}
				}
			}
			if err := db.Do(t.Context(), batch); err != nil {
				rt.Fatal(err)
			}
			for _, id := range ids {
				var got *patchModelDoc
				if stored := documentJSON(t, db, id); stored != "" {
					if err := json.Unmarshal([]byte(stored), &got); err != nil {
						rt.Fatal(err)
					}
				}
				if diff := cmp.Diff(model[id], got); diff != "" {
					rt.Fatalf("%s (-want +got):\n%s", id, diff)
				}
			}
		}
	})
}
