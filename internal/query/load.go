package query

import (
	"errors"
	"fmt"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/binding"
	"github.com/rookerydb/rookery/internal/query/condition"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// loadItem is one item of the load clause: "path as alias", or "path as alias[]" to load all
// documents whose IDs are at the path. It can also be an unnest clause or a join.
type loadItem struct {
	kind   rql.LoadKind
	join   *join       // set for a join, which has no path
	series *seriesPlan // set for unnest timeseries(…), whose from has only a label
	from   field
	ids    *jsondoc.Value // the IDs, if they come from a parameter; otherwise nil
	alias  string
	array  bool
}

func (pl *planner) planLoad(items []rql.LoadItem) []loadItem {
	for i, item := range items {
		pl.checkAliasOrder(items[i:])
		load := loadItem{kind: item.Kind, alias: item.Alias, array: item.Array}
		switch {
		case item.ID != nil:
			load.ids = new(pl.evalValue(item.ID))
		case item.Kind == rql.Load:
			load.from = pl.resolveField(item.Path)
		case item.Series != nil:
			load.series = pl.planUnnestedSeries(item.Series)
			load.from.Label = "time series " + load.series.name
		case item.Kind == rql.Unnest:
			load.from = pl.resolveField(condition.AllItems(item.Path))
		default:
			load.join = &join{collection: item.Collection}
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
		if item.Kind != rql.Load {
			pl.scope.JoinSlots = append(pl.scope.JoinSlots, len(pl.loads))
		}
		if load.join != nil {
			pl.planJoin(load.join, &item)
		}
	}
	return pl.loads
}

// newSlots returns the empty slots for the items.
func newSlots(items []loadItem) []binding.Loaded {
	slots := make([]binding.Loaded, len(items))
	for i := range items {
		slots[i] = binding.Loaded{IsArray: items[i].array, IsItem: items[i].kind == rql.Unnest}
	}
	return slots
}

// load runs one item of the load clause for the current row. An alias without [] gets the first document
// found.
func (p *projector) load(i int) (err error) {
	item, l := &p.r.plan.loads[i], &p.slots.Loaded[i]
	clear(l.Documents)
	l.Documents = l.Documents[:0]
	item.forEachID(p, func(v jsondoc.Value) bool {
		if v.Kind() != jsondoc.String {
			return true
		}
		var doc *docstore.Document
		if doc, err = p.r.loadReferenced(v.Bytes(nil)); doc != nil {
			l.Documents = append(l.Documents, *doc)
			err = p.r.reserveForRow(documentBytes)
		}
		return err == nil && (item.array || doc == nil)
	})
	return err
}

// loadReferenced is like loadRelated, but does not allocate for a cached document.
func (r *Result) loadReferenced(id []byte) (*docstore.Document, error) {
	if doc, ok := r.relatedCache[string(id)]; ok {
		return doc, nil
	}
	return r.loadRelated(string(id))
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
	entryBytes := documentBytes + len(id) + len(doc.Data)
	if err := r.reserveForRow(entryBytes); err != nil {
		return nil, err
	}
	if r.relatedCache == nil || r.isRelatedCacheFull() {
		r.relatedCache, r.relatedCacheBytes = make(map[string]*docstore.Document), 0
	}
	r.relatedCache[id] = found
	r.relatedCacheBytes += entryBytes
	return found, nil
}

// isRelatedCacheFull reports whether the cache must be emptied before it takes another document. The
// cache of a join is large, so it also gives way to requests that wait for memory.
func (r *Result) isRelatedCacheFull() bool {
	account, size := memory.FromContext(r.ctx), int64(r.relatedCacheBytes)
	bytesMax := min(relatedCacheBytesMax, account.BytesMax()/relatedCacheShare)
	if r.plan.stages == nil {
		return size >= bytesMax || len(r.relatedCache) >= relatedCacheMax
	}
	return size >= joinCacheFactor*bytesMax || size >= bytesMax && account.IsContended()
}
