package reduce_test

import (
	"fmt"
	"testing"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/index/reduce"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

// On every path, each result equals the reduction of the items below it, and the row counts match.
func TestInspector_ExplainsResults(t *testing.T) {
	env, tracker, w := storagetest.NewEnv(t), resultTracker{}, reduce.NewRowWriter(&sumReducer{})
	defer env.MustClose(t)
	const documents = 3000
	for i := range documents {
		doc := testDocument{{key: "many", n: i}}
		if i%1000 == 0 {
			doc = append(doc, testDocument{{key: "few", n: 1}}...)
		}
		must(t, w.Put(t.Context(), fmt.Sprintf("things/%d", i), doc.rows()))
	}
	tracker.flush(t, env, w)
	must(t, env.View(func(tx *storage.ReadTx) error {
		inspector := reduce.Inspector{View: reduce.NewView(tx)}
		paths, err := inspector.PathsFromDocument("things/1000")
		must(t, err)
		if len(paths) != 2 {
			t.Fatalf("PathsFromDocument returned %d paths, want 2", len(paths))
		}
		for _, path := range paths {
			checkPath(t, &path, "things/1000")
		}
		if many := paths[1]; string(many.Key) != `["many"]` || len(many.Nodes) < 2 || string(many.MapResult) != `{"K":"many","Count":1,"Sum":1000,"Max":1000}` {
			t.Errorf("got a path of %d nodes to %s with map result %s, want at least 2 nodes to the group many, and a Sum of 1000", len(many.Nodes), many.Key, many.MapResult)
		}

		key, err := jsondoc.Parse([]byte(`["many"]`))
		must(t, err)
		root, ok, err := inspector.PathToGroup([]jsondoc.Value{key.Root().At(0)}, 0)
		must(t, err)
		if !ok || len(root.Nodes) != 1 || root.Nodes[0].Chosen != -1 {
			t.Fatalf("got %+v, want one path: for stored rows with only the root node and no chosen item, for totals with a MapResult sum of 2.5 and a Result sum of 6.5", root)
		}
		last := root.Nodes[0].Items[len(root.Nodes[0].Items)-1]
		itemPath, _, err := inspector.PathToGroup([]jsondoc.Value{key.Root().At(0)}, last.Number)
		must(t, err)
		checkPath(t, &itemPath, itemPath.Nodes[len(itemPath.Nodes)-1].Items[0].Document)
		if itemPath.Nodes[0].Chosen != len(root.Nodes[0].Items)-1 {
			t.Errorf("the path to the last item goes through item %d, want the last one", itemPath.Nodes[0].Chosen)
		}
		if _, ok, err := inspector.PathToGroup([]jsondoc.Value{key.Root()}, 0); ok || err != nil {
			t.Errorf("PathToGroup(unknown key) found a group or failed: %v", err)
		}
		if first, err := inspector.FirstGroups(1); err != nil || len(first) != 1 || string(first[0].Key) != `["few"]` {
			t.Errorf("FirstGroups(1) = %+v, %v; want the group few", first, err)
		}
		if paths, err := inspector.PathsFromDocument("things"); err != nil || len(paths) > 0 {
			t.Errorf("PathsFromDocument(unknown ID) = %+v, %v; want no paths", paths, err)
		}
		return nil
	}))
}

// checkPath compares each result on a path with the items below it. The last node must contain a
// row of the given document.
func checkPath(t *testing.T, path *reduce.TreePath, document string) {
	t.Helper()
	parentResult := path.Result
	for i, n := range path.Nodes {
		var count, sum int64
		rows, hasDocument := 0, false
		for _, it := range n.Items {
			count, sum, rows = count+intField(it.Value.Root(), "Count"), sum+intField(it.Value.Root(), "Sum"), rows+it.Rows
			hasDocument = hasDocument || document != "" && it.Document == document
		}
		if want := parentResult.Root(); count != intField(want, "Count") || sum != intField(want, "Sum") || rows != int(count) {
			t.Errorf("level %d: got %d rows, count %d and sum %d, want them to match the parent's result %s", n.Level, rows, count, sum, want.Raw())
		}
		if n.Level != len(path.Nodes)-1-i || hasDocument != (n.Level == 0) {
			t.Errorf("node %d has level %d, contains the document = %v; want descending levels, and the document only at level 0", i, n.Level, hasDocument)
		}
		if n.Chosen >= 0 {
			parentResult = n.Items[n.Chosen].Value
		}
	}
}

// If only totals are stored, a document has one path to its group. MapResult is the document's own
// contribution, and Result also covers the other documents.
func TestInspector_ExplainsTotals(t *testing.T) {
	def := newTotals([]string{"K"}, "N")
	env, tracker, w := storagetest.NewEnv(t), resultTracker{}, reduce.NewTotalsWriter(def)
	defer env.MustClose(t)
	for id, text := range map[string]string{"a": `{"K":1,"N":2.5}`, "b": `{"K":1,"N":4}`} {
		_, err := w.Put(id, parse(t, text), jsondoc.Value{})
		must(t, err)
	}
	tracker.flush(t, env, w)
	must(t, env.View(func(tx *storage.ReadTx) error {
		inspector := reduce.Inspector{View: reduce.NewView(tx), Totals: &def}
		paths, err := inspector.PathsFromDocument("a")
		must(t, err)
		if len(paths) != 1 || string(paths[0].MapResult) != `{"K":1,"Count":1,"sum(N)":2.5}` ||
			string(paths[0].Result.Text()) != `{"K":1,"Count":2,"sum(N)":6.5}` {
			t.Errorf("got %+v, want one path: for stored rows with only the root node and no chosen item, for totals with a MapResult sum of 2.5 and a Result sum of 6.5", paths)
		}
		return nil
	}))
}
