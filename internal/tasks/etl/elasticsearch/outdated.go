package elasticsearch

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"slices"

	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// replacedDocument is a document whose entries must be deleted, except for the current ones, which
// the batch has written.
type replacedDocument struct {
	id      string
	current []entry
}

// replacedDocuments omits refused changes, which keep their earlier entries.
func (o *indexOps) replacedDocuments(refused map[int]error) (docs []replacedDocument) {
	entries := map[int][]entry{}
	for _, e := range o.entries {
		entries[e.change] = append(entries[e.change], e)
	}
	for _, i := range slices.Sorted(maps.Keys(o.replacedDocumentIDs)) {
		if refused[i] == nil {
			docs = append(docs, replacedDocument{id: o.replacedDocumentIDs[i], current: entries[i]})
		}
	}
	return docs
}

// outdatedQuery finds the outdated entries of some documents. It can also match entries of other
// documents: a normalizer can map "é" and "e" to one term, and copy_to can add terms to the field.
type outdatedQuery struct {
	query       object
	documentIDs map[string]bool
}

// outdatedQueries returns queries for the entries that docs produced earlier but no longer produce.
// That includes the copy of a current entry in an index that an alias has rolled over from. A
// document is never split across queries.
func outdatedQueries(docs []replacedDocument, fields idFields) (queries []outdatedQuery) {
	for len(docs) > 0 {
		var ids []string
		documentIDs := map[string]bool{}
		keptByIndex := map[string][]string{}
		keptCount := 0
		for _, doc := range docs {
			keptCount += len(doc.current)
			if len(ids) == hitsMax || len(ids) > 0 && keptCount > hitsMax {
				break
			}
			ids = append(ids, doc.id)
			documentIDs[doc.id] = true
			for _, e := range doc.current {
				keptByIndex[e.appliedTo] = append(keptByIndex[e.appliedTo], e.id)
			}
		}
		docs = docs[len(ids):]

		ofDocuments := fields.query(func(field string) object { return object{"terms": object{field: ids}} })
		queries = append(queries, outdatedQuery{excluding(ofDocuments, entryQueries(keptByIndex)), documentIDs})
	}
	return queries
}

// entryQueries returns a query for the given entries of each concrete index. The empty name means
// any index.
func entryQueries(idsByIndex map[string][]string) (queries []object) {
	for _, name := range slices.Sorted(maps.Keys(idsByIndex)) {
		query := idsQuery(idsByIndex[name])
		if name != "" {
			query = inIndexes(query, name)
		}
		queries = append(queries, query)
	}
	return queries
}

func excluding(query object, excluded []object) object {
	return object{"bool": object{"filter": query, "must_not": anyOf(excluded)}}
}

// query returns a query that applies a condition to the ID field of each concrete index. The field
// of one index must not be searched in another, where it may be text: the ID "1" would then match
// the entries of "orders/1".
func (f idFields) query(condition func(field string) object) object {
	var queries []object
	for _, field := range slices.Sorted(maps.Keys(f.indexesByField)) {
		queries = append(queries, inIndexes(condition(field), f.indexesByField[field]...))
	}
	return anyOf(queries)
}

func idsQuery(ids []string) object { return object{"ids": object{"values": ids}} }

// inIndexes restricts a query to the named concrete indexes, if there are any.
func inIndexes(query object, names ...string) object {
	if len(names) == 0 {
		return query
	}
	return object{"bool": object{"filter": []object{{"terms": object{"_index": names}}, query}}}
}

func anyOf(queries []object) object {
	switch len(queries) {
	case 0:
		return idsQuery([]string{}) // matches nothing, whereas an empty "should" matches everything
	case 1:
		return queries[0]
	}
	return object{"bool": object{"should": queries}}
}

// deleter deletes outdated entries from one index or alias. It does not use _delete_by_query, which
// accepts no version.
type deleter struct {
	*destination
	index  index
	fields idFields
}

// hit is an entry that a search has found.
type hit struct {
	Index   string `json:"_index"`
	ID      string `json:"_id"`
	Routing string `json:"_routing"`
	// Source holds at most the ID property.
	Source object `json:"_source"`
}

func (h hit) isSameEntry(other hit) bool { return h.Index == other.Index && h.ID == other.ID }

// documentID returns the lower-case ID of the entry's document. If the index does not store the ID
// property, it derives the result from the entry's ID.
func (h hit) documentID(idProperty string) string {
	if id, ok := h.Source[idProperty].(string); ok {
		return unicode15.ToLower(id)
	}
	return entryIDSuffix.ReplaceAllString(h.ID, "")
}

// deleteOutdated deletes the entries that the documents of ops no longer produce. The current
// entries must have been sent.
func (d *destination) deleteOutdated(ctx context.Context, ops *indexOps, refused map[int]error) error {
	docs := ops.replacedDocuments(refused)
	if len(docs) == 0 {
		return nil
	}
	// Read the mapping again, because the bulk request may have created an index or its ID field.
	fields, err := d.findIDFields(ctx, ops.index)
	if err != nil {
		return fmt.Errorf("index %s: %w", ops.name, err)
	}
	del := deleter{destination: d, index: ops.index, fields: fields}
	anySkipped := false
	for _, query := range outdatedQueries(docs, fields) {
		skipped, err := del.deleteMatching(ctx, query)
		if err != nil {
			return err
		}
		anySkipped = anySkipped || skipped
	}
	if anySkipped {
		// An entry with a hashed ID and no stored ID property is skipped even if it is outdated.
		return del.deleteByEntryID(ctx, docs, 0, probedEntries)
	}
	// The queries miss entries whose document ID is not indexed. For example, the server's default
	// mapping ignores keywords of more than 256 characters. Most indexes have no such entry.
	hasID := fields.query(func(field string) object { return object{"exists": object{"field": field}} })
	unindexed, err := del.search(ctx, object{"bool": object{"must_not": hasID}}, 1)
	if err != nil || len(unindexed) == 0 {
		return err
	}
	return del.deleteByEntryID(ctx, docs, 0, probedEntries)
}

// deleteMatching deletes the entries that match q and belong to its documents. It reports whether
// it skipped any other matches.
func (d deleter) deleteMatching(ctx context.Context, q outdatedQuery) (bool, error) {
	var previous []hit
	var skipped []object
	for {
		// Refresh the index first, or the search could miss the entries of the previous batch.
		if err := d.refresh(ctx); err != nil {
			return false, err
		}
		hits, err := d.searchWithIDProperty(ctx, excluding(q.query, skipped))
		if err != nil {
			return false, err
		}
		var outdated []hit
		othersByIndex := map[string][]string{}
		for _, h := range hits {
			if q.documentIDs[h.documentID(d.index.idProperty)] {
				outdated = append(outdated, h)
			} else {
				othersByIndex[h.Index] = append(othersByIndex[h.Index], h.ID)
			}
		}
		skipped = append(skipped, entryQueries(othersByIndex)...)
		if err := d.deleteHits(ctx, outdated); err != nil || len(hits) < hitsMax {
			return len(skipped) > 0, err
		}
		if slices.EqualFunc(hits, previous, hit.isSameEntry) {
			return false, fmt.Errorf("index %s still returns entries that were deleted", d.index.name)
		}
		previous = hits
	}
}

// deleteByEntryID deletes outdated entries without relying on the mapping. It looks up the entries
// of docs with the numbers [from, to), and continues with [to, 2*to) for the documents that have
// any. It deletes the higher range first, so that a repeated batch finds what a failure has left.
func (d deleter) deleteByEntryID(ctx context.Context, docs []replacedDocument, from, to int) error {
	if len(docs) == 0 {
		return nil
	}
	var ids []string
	for _, doc := range docs {
		for n := from; n < to; n++ {
			ids = append(ids, entryID(doc.id, "", n))
		}
	}
	hitsByID, err := d.lookUp(ctx, ids)
	if err != nil {
		return err
	}
	var remaining []replacedDocument
	var outdated []hit
	for _, doc := range docs {
		found := false
		for n := from; n < to; n++ {
			for _, h := range hitsByID[entryID(doc.id, "", n)] {
				found = true
				if n >= len(doc.current) || h.Index != doc.current[n].appliedTo {
					outdated = append(outdated, h)
				}
			}
		}
		if found {
			remaining = append(remaining, doc)
		}
	}
	if err := d.deleteByEntryID(ctx, remaining, to, 2*to); err != nil {
		return err
	}
	return d.deleteHits(ctx, outdated)
}

// lookUp returns the entries with the given IDs. An ID can occur once in each concrete index.
func (d deleter) lookUp(ctx context.Context, ids []string) (map[string][]hit, error) {
	hitsByID := map[string][]hit{}
	for chunk := range slices.Chunk(ids, max(hitsMax/max(d.fields.indexCount, 1), 1)) {
		hits, err := d.search(ctx, idsQuery(chunk), hitsMax)
		if err != nil {
			return nil, err
		}
		for _, h := range hits {
			hitsByID[h.ID] = append(hitsByID[h.ID], h)
		}
	}
	return hitsByID, nil
}

// deleteHits deletes each hit in its own concrete index. It names that index only if there are
// several, because the account may have privileges on the alias alone.
func (d deleter) deleteHits(ctx context.Context, hits []hit) error {
	deletes := make([]entry, len(hits))
	for i, h := range hits {
		deletes[i] = entry{id: h.ID, routing: h.Routing}
		if d.fields.indexCount > 1 {
			deletes[i].concreteIndex = h.Index
		}
	}
	if err := d.send(ctx, d.index, deletes, nil); err != nil {
		return err
	}
	for i, h := range hits {
		if deletes[i].appliedTo != h.Index {
			return fmt.Errorf("alias %s moved to another index during a batch", d.index.name)
		}
	}
	return nil
}

func (d deleter) refresh(ctx context.Context) error {
	var response struct {
		Shards struct{ Failed int } `json:"_shards"`
	}
	if err := d.client.do(ctx, http.MethodPost, d.index.path("/_refresh"), nil, &response); err != nil {
		return err
	}
	if response.Shards.Failed > 0 {
		return fmt.Errorf("index %s has shards that cannot be refreshed", d.index.name)
	}
	return nil
}

// searchWithIDProperty returns one page of hits, with their ID property if the index stores it.
func (d deleter) searchWithIDProperty(ctx context.Context, query object) ([]hit, error) {
	hits, err := d.sendSearch(ctx, object{"query": query, "size": hitsMax, "_source": []string{d.index.idProperty}})
	if httpStatus(err) == http.StatusBadRequest { // the mapping disables _source
		return d.search(ctx, query, hitsMax)
	}
	return hits, err
}

func (d deleter) search(ctx context.Context, query object, limit int) ([]hit, error) {
	return d.sendSearch(ctx, object{"query": query, "size": limit, "_source": false})
}

func (d deleter) sendSearch(ctx context.Context, body object) ([]hit, error) {
	const path = "/_search?allow_partial_search_results=false&track_total_hits=false" +
		"&filter_path=hits.hits._index,hits.hits._id,hits.hits._routing,hits.hits._source"
	var response struct{ Hits struct{ Hits []hit } }
	err := d.client.do(ctx, http.MethodPost, d.index.path(path), marshal(body), &response)
	return response.Hits.Hits, err
}
