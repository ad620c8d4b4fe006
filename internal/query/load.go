package query

import (
	"errors"
	"fmt"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// loadItem is one item of the load clause: "path as alias", or "path as alias[]" to load all
// documents whose IDs are at the path.
type loadItem struct {
	from  field
	given *jsondoc.Value // the IDs, if they come from a parameter; otherwise nil
	alias string
	array bool
}

func (b *planner) planLoad(items []rql.LoadItem) []loadItem {
	for _, item := range items {
		load := loadItem{alias: item.Alias, array: item.Array}
		if item.ID != nil {
			ids := b.value(item.ID)
			load.given = &ids
		} else {
			load.from = b.field(item.Path)
		}
		for _, l := range b.loads {
			if l.alias == item.Alias {
				b.wrong(item.Pos, "a second alias "+quoted(item.Alias), "each loaded document needs its own alias")
			}
		}
		if item.Alias == b.alias {
			b.wrong(item.Pos, quoted(item.Alias)+" is the alias of from already", "each loaded document needs its own alias")
		}
		b.loads = append(b.loads, load)
	}
	return b.loads
}

// isLoaded reports whether p starts with an alias from the load clause.
func (b *planner) isLoaded(p *rql.Path) bool {
	f := b.field(p)
	return f.of > 0
}

// loadedDocs holds the documents that one item of the load clause found for a row.
type loaded struct {
	docs  []docstore.Document
	array bool
}

func (l *loaded) first() *docstore.Document {
	if len(l.docs) == 0 {
		return nil
	}
	return &l.docs[0]
}

// append appends the output of each for the documents: an array for an alias with [], otherwise the
// value for the single document.
func (l *loaded) append(dst []byte, each func([]byte, *docstore.Document) ([]byte, bool)) ([]byte, bool) {
	if !l.array {
		if len(l.docs) == 0 {
			return dst, false
		}
		return each(dst, &l.docs[0])
	}
	dst = append(dst, '[')
	start := len(dst)
	for i := range l.docs {
		var ok bool
		if dst, ok = each(dst, &l.docs[i]); ok {
			dst = append(dst, ',')
		}
	}
	if len(dst) > start {
		dst = dst[:len(dst)-1]
	}
	return append(dst, ']'), true
}

// load reads the documents of the load clause for the current row.
func (p *projector) load() error {
	items := p.r.plan.loads
	if len(items) == 0 {
		return nil
	}
	if p.loaded == nil {
		p.loaded = make([]loaded, len(items))
	}
	for i := range items {
		l := &p.loaded[i]
		l.docs, l.array = l.docs[:0], items[i].array
		var failed error
		items[i].each(p, func(v jsondoc.Value) bool {
			if v.Kind() != jsondoc.String {
				return true
			}
			var doc *docstore.Document
			if doc, failed = p.r.read(v.Str()); doc != nil {
				l.docs = append(l.docs, *doc)
			}
			return failed == nil && (items[i].array || doc == nil)
		})
		if failed != nil {
			return failed
		}
	}
	return nil
}

// each calls fn with each ID until fn returns false.
func (l *loadItem) each(p *projector, fn func(id jsondoc.Value) bool) {
	if l.given != nil {
		eachBelow(*l.given, nil, fn)
		return
	}
	p.each(&l.from, fn)
}

// loadRelated returns the document with the given ID, or nil. Consecutive rows often refer to the
// same documents, so it caches them.
func (r *Result) read(id string) (*docstore.Document, error) {
	if doc, ok := r.related[id]; ok {
		return doc, nil
	}
	doc, ok, err := r.store.Get(r.tx, id)
	if _, inConflict := errors.AsType[*docstore.InConflictError](err); inConflict {
		ok, err = false, nil // a document in conflict has no single version to load
	}
	if err != nil {
		return nil, fmt.Errorf("load document %q: %w", id, err)
	}
	var found *docstore.Document
	if ok {
		found = &doc
	}
	if r.related == nil || len(r.related) >= relatedMax || r.relatedBytes >= relatedBytesMax {
		r.related, r.relatedBytes = make(map[string]*docstore.Document), 0
	}
	r.related[id] = found
	r.relatedBytes += len(doc.Data)
	return found, nil
}
