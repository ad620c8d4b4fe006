package elasticsearch

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
)

// rendered holds the operations of a batch, by index name.
type rendered map[string]*indexOps

type indexOps struct {
	index
	entries  []entry
	replaced map[int]string // IDs of the documents whose other entries are deleted, by index in the batch
}

// entry is one item of a bulk request.
type entry struct {
	change int // index of its change in the batch
	id     string
	source []byte // nil for a delete
}

func (d *destination) Render(b *load.Batch) (load.Rendered, error) {
	r, refused := rendered{}, map[int]error{}
	for i := range b.Changes {
		if err := d.render(r, i, &b.Changes[i]); err != nil {
			refused[i] = err
		}
	}
	if len(refused) > 0 {
		return nil, refusal(refused, false)
	}
	return r, nil
}

func refusal(changes map[int]error, loaded bool) error {
	return &load.RefusedError{Changes: changes, Loaded: loaded, Err: changes[slices.Min(slices.Collect(maps.Keys(changes)))]}
}

func (r rendered) of(x index) *indexOps {
	if r[x.name] == nil {
		r[x.name] = &indexOps{index: x, replaced: map[int]string{}}
	}
	return r[x.name]
}

func (d *destination) render(r rendered, i int, c *load.Change) error {
	id, indexes := strings.ToLower(c.ID), d.indexes // document IDs are case-insensitive, but terms are not
	if _, ok := indexes[strings.ToLower(c.Collection)]; !ok && d.o.Transform.Script == "" {
		x, err := d.newIndex(c.Collection)
		if err != nil {
			return err
		}
		indexes = maps.Clone(indexes)
		indexes[x.name] = x
	}
	replaces := func(x index) bool { return c.Replaces && !c.Revision && !x.insertOnly }
	counts := map[string]int{}
	for _, row := range c.Rows {
		x, ok := indexes[strings.ToLower(row.Target)]
		if !ok {
			return fmt.Errorf("index %q is not in ElasticIndexes: add it there, so that deletes reach it", row.Target)
		}
		body, err := jsondoc.Set(row.Body, []string{x.idProperty}, jsondoc.AppendString(nil, id))
		if err != nil {
			return err
		}
		version := c.ChangeVector
		if replaces(x) {
			version = ""
		}
		w := r.of(x)
		w.entries = append(w.entries, entry{change: i, id: entryID(id, version, counts[x.name]), source: body.Text()})
		counts[x.name]++
	}
	for _, x := range indexes {
		if replaces(x) {
			r.of(x).replaced[i] = id
		}
	}
	return nil
}

// entryID returns the ID of a document's nth entry in an index, counting from 0. The first entry
// has the document's ID. The others end in "|", which no document ID does. If version is not empty,
// the ID includes it, so that the entries of different versions coexist.
func entryID(document, version string, n int) string {
	id := document
	switch {
	case version != "":
		sum := sha256.Sum256([]byte(version))
		id = fmt.Sprintf("%s|%x|%d|", document, sum[:8], n+1)
	case n > 0:
		id = fmt.Sprintf("%s|%d|", document, n+1)
	}
	if len(id) > idBytesMax {
		return fmt.Sprintf("%x|", sha256.Sum256([]byte(id)))
	}
	return id
}

// outdatedQueries returns queries for the entries that documents produced earlier but no longer
// produce, skipping refused changes. A document is never split across queries.
func (o *indexOps) outdated(field string, refused map[int]error) (queries []object) {
	entryIDs := map[int][]string{}
	for _, e := range o.entries {
		entryIDs[e.change] = append(entryIDs[e.change], e.id)
	}
	documents, kept := []string{}, []string{}
	flush := func() {
		if len(documents) > 0 {
			queries = append(queries, object{
				"bool": object{"filter": object{"terms": object{field: documents}}, "must_not": object{"ids": object{"values": kept}}},
			})
		}
		documents, kept = []string{}, []string{}
	}
	for _, i := range slices.Sorted(maps.Keys(o.replaced)) {
		if refused[i] != nil {
			continue
		}
		if len(documents) == hitsMax || len(kept)+len(entryIDs[i]) > hitsMax {
			flush()
		}
		documents, kept = append(documents, o.replaced[i]), append(kept, entryIDs[i]...)
	}
	flush()
	return queries
}

func (r rendered) Steps() []load.Step {
	var steps []load.Step
	for _, name := range slices.Sorted(maps.Keys(r)) {
		w := r[name]
		for _, e := range w.entries {
			steps = append(steps, load.Step{Action: "index", Target: name, Headers: map[string]string{"_id": e.id}, Text: string(e.source)})
		}
		for _, query := range w.outdated(w.idProperty, nil) {
			steps = append(steps, load.Step{Action: "delete", Target: name, Text: string(marshal(object{"query": query}))})
		}
	}
	return steps
}
