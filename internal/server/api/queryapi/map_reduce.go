package queryapi

import (
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/index/reduce"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/storage"
)

// getMapReduce shows how the results of a map-reduce index derive from documents.
//
// Each reduce result is the root of a reduce tree, whose leaves are the map results with the same
// group key and whose inner nodes hold partial results (see package reduce). getMapReduce returns
// the paths from one document up to the results that it contributes to, or the path from one result
// down. If the request names neither a document nor a result, it lists results.
func (h *handler) getMapReduce(r *web.Request) error {
	name, err := requiredIndexName(r)
	if err != nil {
		return err
	}
	idx, err := r.DB.Indexes().Index(name)
	if err != nil {
		return err
	}
	snapshot, err := idx.OpenSnapshot()
	if err != nil {
		return err
	}
	defer snapshot.Close()
	if !snapshot.IsMapReduce() {
		return &web.InvalidError{What: "parameter name", Value: name, Want: "a map-reduce index"}
	}
	paths, err := findTreePaths(r, snapshot.Inspector())
	if err != nil {
		return err
	}
	if err := r.View(func(tx *storage.ReadTx) error { return restoreCasing(tx, r.DB.Store().Documents(), paths) }); err != nil {
		return err
	}
	groups, documents := snapshot.GroupCounts()
	r.Str(`{"Name":`)
	r.Quote(snapshot.Name)
	r.IntField(`,"CountOfResults":`, int64(groups))
	r.IntField(`,"CountOfDocuments":`, int64(documents))
	r.Str(`,"Results":[`)
	for i := range paths {
		r.Comma(i)
		writeTreePath(r.Response, &paths[i])
	}
	r.Str(`]}`)
	return nil
}

// findTreePaths returns the paths in the reduce trees that the parameter "docId" or "key" selects.
// Without either, it returns the keys and results of the first groups, with no tree nodes.
//
// "key" is the group key of one result as a JSON array, such as ["London"]. By itself, it selects
// only the root of that result's tree. A tree node consists of items, each of which is a map result
// or the partial result of a child node. To descend, the client passes the Number property of an
// item from an earlier response as the parameter "through"; the path then leads through that item.
func findTreePaths(r *web.Request, inspector *reduce.Inspector) ([]reduce.TreePath, error) {
	if id := r.Params.Get("docId"); id != "" {
		return inspector.PathsFromDocument(string(docstore.FoldCase(id)))
	}
	text := r.Params.Get("key")
	if text == "" {
		size, err := r.IntParam("pageSize", mapReduceResultsMax)
		if err != nil {
			return nil, err
		}
		return inspector.FirstGroups(min(size, mapReduceResultsMax))
	}
	itemNumber, err := r.IntParam("through", 0)
	if err != nil {
		return nil, err
	}
	doc, err := jsondoc.Parse([]byte(`{"key":` + text + `}`))
	if err != nil {
		return nil, &web.InvalidError{
			What: "parameter key", Value: text, Want: `a JSON array with the group key, such as ["London"]`,
		}
	}
	key, _ := doc.Root().Field("key")
	parts := []jsondoc.Value{key}
	if key.Kind() == jsondoc.Array {
		parts = parts[:0]
		for part := range key.Items() {
			parts = append(parts, part)
		}
	}
	path, ok, err := inspector.PathToGroup(parts, uint64(itemNumber))
	if err != nil || !ok {
		return nil, err
	}
	return []reduce.TreePath{path}, nil
}

// restoreCasing replaces the document IDs in paths with the IDs as stored, because the index stores
// them only in lower case.
func restoreCasing(tx storage.Tx, store *docstore.Store, paths []reduce.TreePath) (err error) {
	for _, path := range paths {
		for _, n := range path.Nodes {
			for i := range n.Items {
				if item := &n.Items[i]; item.Document != "" {
					if item.Document, err = store.StoredID(tx, item.Document); err != nil {
						return err
					}
				}
			}
		}
	}
	return nil
}

// writeTreePath appends path as a JSON object. In the response, a map result is called a row: Row
// is the map result of the requested document, and Rows is the number of map results under an item.
//
// Nodes lists the tree nodes from the root down. A node of Level 0 holds map results. Chosen is the
// index in Items of the item through which the path continues, or -1 if it ends at this node. Size
// is the length of an item's value in bytes, even if the value is too long to be shown.
func writeTreePath(r *web.Response, path *reduce.TreePath) {
	r.Str(`{"Key":`)
	r.Raw(path.Key)
	writeValueOrNull(r, `,"Result":`, path.Result.Text())
	writeValueOrNull(r, `,"Row":`, path.MapResult)
	r.Str(`,"Nodes":[`)
	for i, n := range path.Nodes {
		r.Comma(i)
		r.IntField(`{"Level":`, int64(n.Level))
		r.IntField(`,"Chosen":`, int64(n.Chosen))
		r.Str(`,"Items":[`)
		for i, item := range n.Items {
			r.Comma(i)
			r.IntField(`{"Number":`, int64(item.Number))
			writeStringOrNull(r, `,"Document":`, item.Document)
			r.IntField(`,"Rows":`, int64(item.Rows))
			writeValueOrNull(r, `,"Value":`, item.Value.Text())
			r.IntField(`,"Size":`, int64(len(item.Value.Text())))
			r.Str(`}`)
		}
		r.Str(`]}`)
	}
	r.Str(`]}`)
}

// writeValueOrNull appends prefix, which is literal JSON such as `,"Value":`, and value. It appends
// null if value is empty or longer than mapReduceBytesMax.
func writeValueOrNull(r *web.Response, prefix string, value []byte) {
	r.Str(prefix)
	if len(value) == 0 || len(value) > mapReduceBytesMax {
		r.Str(`null`)
		return
	}
	r.Raw(value)
}
