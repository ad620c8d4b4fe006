package api

import (
	"slices"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/schema"
	"github.com/rookerydb/rookery/internal/storage"
)

// getPreview answers with a page of a table of documents, the last written first: those of a collection, or all. Long values are cut, so that a page is
// small whatever the documents are.
func (h *handler) getPreview(r *request) error {
	start, size, err := r.page()
	if err != nil {
		return err
	}
	collection, columns := r.params.get("collection"), r.params.all("column")
	if len(columns) > previewColumnsMax {
		return &invalidError{what: "the number of columns", value: itoa(len(columns)), want: "at most " + itoa(previewColumnsMax)}
	}
	return r.view(func(tx *storage.ReadTx) error {
		stats, err := r.db.Store().Stats(tx)
		if err != nil || r.notModified(strconv.FormatInt(stats.LastEtag, 10)+"-"+r.db.ID()) {
			return err
		}
		total, err := countIn(tx, r.db.Store().Documents(), collection)
		if err != nil {
			return err
		}
		r.member(`{"TotalResults":`, total)
		r.str(`,"Results":[`)
		table := preview{columns: columns}
		n := 0
		for doc, err := range skipTake(r.db.Store().NewestPast(tx, collection, start), 0, size) {
			if err != nil {
				return err
			}
			r.element(n)
			n++
			table.row(r.reply, &doc)
			if err := r.spill(); err != nil {
				return err
			}
		}
		r.str(`],"AvailableColumns":[`)
		for i, name := range table.available {
			r.element(i)
			r.quote(name)
		}
		r.str(`]}`)
		return nil
	})
}

// countIn returns the number of documents in a collection, in any casing; of all when it is empty.
func countIn(tx storage.Tx, store *docstore.Store, collection string) (int64, error) {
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

// preview is a table of documents in the making.
type preview struct {
	columns   []string // paths that are asked for; none: what the documents have
	available []string // paths of the fields that documents have, in the order in which they came
	cut       []string // reused
}

// row appends a document.
func (p *preview) row(r *reply, doc *docstore.Document) {
	r.str(`{"Id":`)
	r.quote(doc.ID)
	r.str(`,"Collection":`)
	r.quote(doc.Collection)
	r.str(`,"ChangeVector":`)
	r.quote(doc.ChangeVector)
	r.moment(`,"LastModified":`, doc.LastModified)
	r.member(`,"Size":`, int64(len(doc.Data.Text())))
	r.str(`,"Values":{`)
	p.cut = p.cut[:0]
	n := 0
	root := doc.Data.Root()
	for name, value := range root.Fields() {
		if name == "@metadata" { // what there is to know of it stands in the row; more can be asked for
			continue
		}
		path := schema.QuoteName(name)
		if len(p.available) < previewColumnsMax && !slices.Contains(p.available, path) {
			p.available = append(p.available, path)
		}
		if len(p.columns) == 0 && n < previewColumnsMax {
			p.cell(r, n, path, value)
			n++
		}
	}
	for _, path := range p.columns {
		if value, ok := root.Path(path); ok {
			p.cell(r, n, path, value)
			n++
		}
	}
	r.str(`},"Cut":[`)
	for i, path := range p.cut {
		r.element(i)
		r.quote(path)
	}
	r.str(`]}`)
}

// cell appends a value: of a long text its beginning, null for a long object or array.
func (p *preview) cell(r *reply, i int, path string, value jsondoc.Value) {
	r.element(i)
	r.quote(path)
	r.str(`:`)
	switch {
	case len(value.Raw()) <= previewBytesMax:
		r.raw(value.Raw())
		return
	case value.Kind() == jsondoc.String:
		text := value.Str()
		r.quote(strings.ToValidUTF8(text[:min(len(text), previewBytesMax)], ""))
	default:
		r.str(`null`)
	}
	p.cut = append(p.cut, path)
}
