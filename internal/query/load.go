package query

import (
	"errors"
	"fmt"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/binding"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// loadItem is one item of the load clause: "path as alias", or "path as alias[]" to load all
// documents whose IDs are at the path.
type loadItem struct {
	from  field
	ids   *jsondoc.Value // the IDs, if they come from a parameter; otherwise nil
	alias string
	array bool
}

func (pl *planner) planLoad(items []rql.LoadItem) []loadItem {
	for _, item := range items {
		load := loadItem{alias: item.Alias, array: item.Array}
		if item.ID != nil {
			ids := pl.evalValue(item.ID)
			load.ids = &ids
		} else {
			load.from = pl.resolveField(item.Path)
		}
		for _, l := range pl.loads {
			if l.alias == item.Alias {
				pl.reject(item.Pos, "duplicate alias "+quote(item.Alias), "each loaded document needs its own alias")
			}
		}
		if item.Alias == pl.scope.Alias {
			pl.reject(item.Pos, quote(item.Alias)+" is already the alias of the from clause", "each loaded document needs its own alias")
		}
		pl.loads, pl.scope.Loads = append(pl.loads, load), append(pl.scope.Loads, item.Alias)
	}
	return pl.loads
}

// load runs the load clause for the current row. An alias without [] gets the first document found.
func (p *projector) load() error {
	items := p.r.plan.loads
	if len(items) == 0 {
		return nil
	}
	if p.slots.Loaded == nil {
		p.slots.Loaded = make([]binding.Loaded, len(items))
	}
	for i := range items {
		l := &p.slots.Loaded[i]
		clear(l.Documents)
		l.Documents, l.IsArray = l.Documents[:0], items[i].array
		var loadErr error
		items[i].forEachID(p, func(v jsondoc.Value) bool {
			if v.Kind() != jsondoc.String {
				return true
			}
			var doc *docstore.Document
			if doc, loadErr = p.r.loadRelated(v.Str()); doc != nil {
				l.Documents = append(l.Documents, *doc)
				loadErr = p.r.reserveForRow(documentBytes)
			}
			return loadErr == nil && (items[i].array || doc == nil)
		})
		if loadErr != nil {
			return loadErr
		}
	}
	return nil
}

// forEachID calls fn with each ID until fn returns false.
func (l *loadItem) forEachID(p *projector, fn func(id jsondoc.Value) bool) {
	if l.ids != nil {
		l.ids.Flatten(fn)
		return
	}
	l.from.WalkReferences(&p.slots, fn)
}

// loadRelated returns the document with the given ID, or nil. Consecutive rows often refer to the
// same documents, so it caches them.
func (r *Result) loadRelated(id string) (*docstore.Document, error) {
	if doc, ok := r.relatedCache[id]; ok {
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
	if err := r.reserveForRow(len(doc.Data)); err != nil {
		return nil, err
	}
	isFull := len(r.relatedCache) >= relatedCacheMax ||
		int64(r.relatedCacheBytes) >= min(relatedCacheBytesMax, memory.FromContext(r.ctx).BytesMax()/relatedCacheShare)
	if r.relatedCache == nil || isFull {
		r.relatedCache, r.relatedCacheBytes = make(map[string]*docstore.Document), 0
	}
	r.relatedCache[id] = found
	r.relatedCacheBytes += len(doc.Data)
	return found, nil
}
