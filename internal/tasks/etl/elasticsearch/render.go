package elasticsearch

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"regexp"
	"slices"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
)

// rendered holds the operations of a batch, by index name.
type rendered map[string]*indexOps

// indexOps holds the entries that a batch writes to one index, and the documents whose outdated
// entries it then deletes.
type indexOps struct {
	index
	entries []entry
	// replacedDocumentIDs holds the IDs of the documents whose earlier entries must be deleted. The
	// key is the position of the document's change in Batch.Changes.
	replacedDocumentIDs map[int]string
}

// entry is one item of a bulk request: an entry to write, or the ID of an entry to delete.
type entry struct {
	change int // position of its change in Batch.Changes
	id     string
	source []byte // the entry's JSON, which Elasticsearch calls _source; nil for a delete
	// concreteIndex and routing, if set, locate an entry to delete.
	concreteIndex, routing string
	// appliedTo is the concrete index in which the server has executed the item. It is empty until
	// the item is sent.
	appliedTo string
}

func (d *destination) Render(b *load.Batch) (load.Rendered, error) {
	r, refused := rendered{}, map[int]error{}
	for i := range b.Changes {
		if err := d.renderChange(r, i, &b.Changes[i]); err != nil {
			refused[i] = err
		}
	}
	if len(refused) > 0 {
		return nil, newRefusedError(refused, false)
	}
	return r, nil
}

func newRefusedError(changes map[int]error, loaded bool) error {
	return &load.RefusedError{Changes: changes, OthersLoaded: loaded, Err: changes[slices.Min(slices.Collect(maps.Keys(changes)))]}
}

func (r rendered) getOrAdd(idx index) *indexOps {
	if r[idx.name] == nil {
		r[idx.name] = &indexOps{index: idx, replacedDocumentIDs: map[int]string{}}
	}
	return r[idx.name]
}

// renderChange adds to r the entries of c, which is at position i in the batch. If c replaces
// earlier versions, it marks the document as replaced in every index of the transform, including
// any to which c writes nothing. Otherwise the IDs of the entries include the change vector, so
// that they overwrite no other version.
func (d *destination) renderChange(r rendered, i int, c *load.Change) error {
	// document IDs are case-insensitive, but a search in a keyword field is not
	id, indexes := unicode15.ToLower(c.ID), d.indexes
	if _, ok := indexes[unicode15.ToLower(c.Collection)]; !ok && d.options.Transform.Script == "" {
		idx, err := d.newIndex(c.Collection)
		if err != nil {
			return err
		}
		indexes = maps.Clone(indexes)
		indexes[idx.name] = idx
	}
	replaces := func(idx index) bool { return c.Replaces && !c.Revision && !idx.insertOnly }
	entryCounts := map[string]int{}
	for _, row := range c.Rows {
		idx, ok := indexes[unicode15.ToLower(row.Target)]
		if !ok {
			return fmt.Errorf("index %q is not in ElasticIndexes: add it there, so that deletes reach it", row.Target)
		}
		body, err := jsondoc.Set(row.Body, []string{idx.idProperty}, jsondoc.AppendString(nil, id))
		if err != nil {
			return err
		}
		changeVector := c.ChangeVector
		if replaces(idx) {
			changeVector = ""
		}
		ops := r.getOrAdd(idx)
		ops.entries = append(ops.entries, entry{change: i, id: entryID(id, changeVector, entryCounts[idx.name]), source: body.Text()})
		entryCounts[idx.name]++
	}
	for _, idx := range indexes {
		if replaces(idx) {
			r.getOrAdd(idx).replacedDocumentIDs[i] = id
		}
	}
	return nil
}

// entryIDSuffix matches the suffix that entryID appends to a document's ID.
var entryIDSuffix = regexp.MustCompile(`(\|[0-9a-f]{16})?\|[0-9]+\|$`)

// entryID returns the ID of a document's nth entry in an index, counting from 0. The first entry
// has the document's ID. The others are numbered from 2 and end in "|", which no document ID does:
// orders/1|2|. If changeVector is not empty, every ID includes its hash, so that the entries of
// different versions of the document coexist: orders/1|<hash>|1|. An ID that would be too long is
// replaced by its hash.
func entryID(documentID, changeVector string, n int) string {
	id := documentID
	switch {
	case changeVector != "":
		sum := sha256.Sum256([]byte(changeVector))
		id = fmt.Sprintf("%s|%x|%d|", documentID, sum[:8], n+1)
	case n > 0:
		id = fmt.Sprintf("%s|%d|", documentID, n+1)
	}
	if len(id) > idBytesMax {
		return fmt.Sprintf("%x|", sha256.Sum256([]byte(id)))
	}
	return id
}

func (r rendered) Steps() []load.Step {
	var steps []load.Step
	for _, name := range slices.Sorted(maps.Keys(r)) {
		ops := r[name]
		for _, e := range ops.entries {
			steps = append(steps, load.Step{Action: "index", Target: name, Headers: map[string]string{"_id": e.id}, Text: string(e.source)})
		}
		fields := idFields{indexesByField: map[string][]string{ops.idProperty: nil}}
		for _, q := range outdatedQueries(ops.replacedDocuments(nil), fields) {
			steps = append(steps, load.Step{Action: "delete", Target: name, Text: string(marshal(object{"query": q.query}))})
		}
	}
	return steps
}
