package docapi

import (
	"slices"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/schema"
	"github.com/rookerydb/rookery/internal/server/api/render"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/storage"
)

// getPreview returns one page of documents, from one collection or from all, as rows for the Studio
// to display. The most recently written documents come first. Long values are truncated, so that a
// page is small regardless of the size of the documents.
func (h *handler) getPreview(r *web.Request) error {
	start, size, err := r.Page()
	if err != nil {
		return err
	}
	collection, columns := r.Params.Get("collection"), r.Params.All("column")
	if len(columns) > previewColumnsMax {
		return &web.InvalidError{
			What: "the number of columns", Value: strconv.Itoa(len(columns)), Want: "at most " + strconv.Itoa(previewColumnsMax),
		}
	}
	return r.View(func(tx *storage.ReadTx) error {
		stats, err := r.DB.Store().Stats(tx)
		if err != nil || r.NotModified(strconv.FormatInt(stats.LastEtag, 10)+"-"+r.DB.ID()) {
			return err
		}
		total, err := countDocuments(tx, r.DB.Store().Documents(), collection)
		if err != nil {
			return err
		}
		r.IntField(`{"TotalResults":`, total)
		r.Str(`,"Results":[`)
		table := previewTable{columns: columns}
		n := 0
		for doc, err := range render.SkipTake(r.DB.Store().NewestSkipping(tx, collection, start), 0, size) {
			if err != nil {
				return err
			}
			r.Comma(n)
			n++
			table.writeRow(r.Response, &doc)
			if err := r.FlushIfFull(); err != nil {
				return err
			}
		}
		r.Str(`],"AvailableColumns":[`)
		for i, name := range table.availableColumns {
			r.Comma(i)
			r.Quote(name)
		}
		r.Str(`]}`)
		return nil
	})
}

// countDocuments returns the number of documents in a collection, whose name is case-insensitive.
// If collection is empty, it counts all documents.
func countDocuments(tx storage.Tx, store *docstore.Store, collection string) (int64, error) {
	if collection == "" {
		stats, err := store.Stats(tx)
		return stats.Documents, err
	}
	list, err := store.Collections(tx)
	if err != nil {
		return 0, err
	}
	for _, c := range list {
		if strings.EqualFold(c.Name, collection) {
			return c.Documents, nil
		}
	}
	return 0, nil
}

// previewTable holds the state of a preview while its rows are written.
type previewTable struct {
	columns          []string // requested field paths; if empty, each document's own fields are shown
	availableColumns []string // paths of the fields seen so far, in order of first appearance
	truncatedPaths   []string // paths of the truncated values in the current row; reused
}

// writeRow appends the row for doc. The row's property Cut lists the columns whose values were
// truncated or replaced with null.
func (p *previewTable) writeRow(r *web.Response, doc *docstore.Document) {
	r.Str(`{"Id":`)
	r.Quote(doc.ID)
	r.Str(`,"Collection":`)
	r.Quote(doc.Collection)
	r.Str(`,"ChangeVector":`)
	r.Quote(doc.ChangeVector)
	r.TimeField(`,"LastModified":`, doc.LastModified)
	r.IntField(`,"Size":`, int64(len(doc.Data.Text())))
	r.Str(`,"Values":{`)
	p.truncatedPaths = p.truncatedPaths[:0]
	n := 0
	root := doc.Data.Root()
	for name, value := range root.Fields() {
		if name == "@metadata" { // The row already has the main metadata; the rest can be requested as columns.
			continue
		}
		path := schema.QuoteName(name)
		if len(p.availableColumns) < previewColumnsMax && !slices.Contains(p.availableColumns, path) {
			p.availableColumns = append(p.availableColumns, path)
		}
		if len(p.columns) == 0 && n < previewColumnsMax {
			p.writeCell(r, n, path, value)
			n++
		}
	}
	for _, path := range p.columns {
		if value, ok := root.Path(path); ok {
			p.writeCell(r, n, path, value)
			n++
		}
	}
	r.Str(`},"Cut":[`)
	for i, path := range p.truncatedPaths {
		r.Comma(i)
		r.Quote(path)
	}
	r.Str(`]}`)
}

// writeCell appends one value, preceded by a comma unless cellIndex is 0. A long string is
// truncated, and a long object or array is replaced with null.
func (p *previewTable) writeCell(r *web.Response, cellIndex int, path string, value jsondoc.Value) {
	r.Comma(cellIndex)
	r.Quote(path)
	r.Str(`:`)
	switch {
	case len(value.Raw()) <= previewBytesMax:
		r.Raw(value.Raw())
		return
	case value.Kind() == jsondoc.String:
		text := value.Str()
		r.Quote(strings.ToValidUTF8(text[:min(len(text), previewBytesMax)], ""))
	default:
		r.Str(`null`)
	}
	p.truncatedPaths = append(p.truncatedPaths, path)
}
