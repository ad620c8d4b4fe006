package api

import (
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/index/reduce"
	"github.com/rookerydb/rookery/internal/storage"
)

// getMapReduce tells how results of an index come from documents: from one of them to the results that it has a part in, or down from a result. Without either it lists results.
func (h *handler) getMapReduce(r *request) error {
	name, err := r.indexName()
	if err != nil {
		return err
	}
	x, err := r.db.Indexes().Index(name)
	if err != nil {
		return err
	}
	reading, err := x.Read()
	if err != nil {
		return err
	}
	defer reading.Close()
	if !reading.HasGroups() {
		return &invalidError{what: "parameter name", value: name, want: "a map-reduce index"}
	}
	ways, err := r.ways(reading.Guide())
	if err != nil {
		return err
	}
	if err := r.view(func(tx *storage.ReadTx) error { return restoreCasing(tx, r.db.Store().Documents(), ways) }); err != nil {
		return err
	}
	groups, documents := reading.Groups()
	r.str(`{"Name":`)
	r.quote(reading.Name)
	r.member(`,"CountOfResults":`, int64(groups))
	r.member(`,"CountOfDocuments":`, int64(documents))
	r.str(`,"Results":[`)
	for i := range ways {
		r.comma(i)
		r.way(&ways[i])
	}
	r.str(`]}`)
	return nil
}

// ways finds what the parameters ask for.
func (r *request) ways(g *reduce.Guide) ([]reduce.Way, error) {
	if id := r.params.get("docId"); id != "" {
		return g.From(string(docstore.Folded(id)))
	}
	text := r.params.get("key")
	if text == "" {
		size, err := r.intParam("pageSize", mapReduceResults)
		if err != nil {
			return nil, err
		}
		return g.First(min(size, mapReduceResults))
	}
	through, err := r.intParam("through", 0)
	if err != nil {
		return nil, err
	}
	doc, err := jsondoc.Parse([]byte(`{"key":` + text + `}`))
	if err != nil {
		return nil, &invalidError{what: "parameter key", value: text, want: `a JSON array with the values that the group has in common, such as ["London"]`}
	}
	key, _ := doc.Root().Field("key")
	parts := []jsondoc.Value{key}
	if key.Kind() == jsondoc.Array {
		parts = parts[:0]
		for part := range key.Items() {
			parts = append(parts, part)
		}
	}
	way, ok, err := g.To(parts, uint64(through))
	if err != nil || !ok {
		return nil, err
	}
	return []reduce.Way{way}, nil
}

// restoreCasing writes the IDs in ways as their documents have them: the index knows them only in lower case.
func restoreCasing(tx storage.Tx, store *docstore.Store, ways []reduce.Way) (err error) {
	for _, w := range ways {
		for _, n := range w.Nodes {
			for i := range n.Items {
				if it := &n.Items[i]; it.Document != "" {
					if it.Document, err = store.StoredID(tx, it.Document); err != nil {
						return err
					}
				}
			}
		}
	}
	return nil
}

func (r *reply) way(w *reduce.Way) {
	r.str(`{"Key":`)
	r.raw(w.Key)
	r.shown(`,"Result":`, w.Result.Text())
	r.shown(`,"Row":`, w.Given)
	r.str(`,"Nodes":[`)
	for i, n := range w.Nodes {
		r.comma(i)
		r.member(`{"Level":`, int64(n.Level))
		r.member(`,"Chosen":`, int64(n.Chosen))
		r.str(`,"Items":[`)
		for i, it := range n.Items {
			r.comma(i)
			r.member(`{"Number":`, int64(it.Number))
			r.textOrNull(`,"Document":`, it.Document)
			r.member(`,"Rows":`, int64(it.Rows))
			r.shown(`,"Value":`, it.Value.Text())
			r.member(`,"Size":`, int64(len(it.Value.Text())))
			r.str(`}`)
		}
		r.str(`]}`)
	}
	r.str(`]}`)
}

// shown appends a member with a row, or null where there is none or one that is too long.
func (r *reply) shown(name string, row []byte) {
	r.str(name)
	if len(row) == 0 || len(row) > mapReduceBytesMax {
		r.str(`null`)
		return
	}
	r.raw(row)
}
