package elasticsearch

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
)

// Load writes new entries before it deletes outdated ones, so that a search never misses a document
// that has only changed.
func (d *destination) Load(ctx context.Context, batch load.Rendered, _ load.Checkpoint) error {
	d.version++
	r, refused := batch.(rendered), map[int]error{}
	for _, name := range slices.Sorted(maps.Keys(r)) {
		w := r[name]
		field, err := d.prepare(ctx, w.index)
		if err != nil {
			return err
		}
		if err := d.send(ctx, w.index, w.entries, refused); err != nil {
			return err
		}
		for _, query := range w.outdated(field, refused) {
			if err := d.remove(ctx, w.index, query); err != nil {
				return err
			}
		}
	}
	if len(refused) > 0 {
		return refusal(refused, true)
	}
	return nil
}

// send writes entries in as few requests as their size allows, and adds the entries that the server
// rejects to refused.
func (d *destination) send(ctx context.Context, x index, entries []entry, refused map[int]error) error {
	var body []byte
	first := 0
	for i, e := range entries {
		action := "index"
		if e.source == nil {
			action = "delete"
		}
		body = jsondoc.AppendString(fmt.Appendf(body, `{"%s":{"version_type":"external_gte","version":%d,"_id":`, action, d.version), e.id)
		if body = append(body, "}}\n"...); e.source != nil {
			body = append(append(body, e.source...), '\n')
		}
		if i+1 == len(entries) || len(body)+len(entries[i+1].source) > requestBytes {
			if err := d.bulk(ctx, x, body, entries[first:i+1], refused); err != nil {
				return err
			}
			body, first = nil, i+1 // do not reuse the buffer: the transport may still be reading it
		}
	}
	return nil
}

func (d *destination) bulk(ctx context.Context, x index, body []byte, entries []entry, refused map[int]error) error {
	var response struct {
		Items []map[string]struct {
			Status int
			Error  *serverError
		}
	}
	switch err := d.client.do(ctx, http.MethodPost, x.path("/_bulk?filter_path=items.*.status,items.*.error"), body, &response); {
	case statusOf(err) == http.StatusRequestEntityTooLarge:
		return &load.RefusedError{Err: err}
	case err != nil:
		return err
	case len(response.Items) != len(entries):
		return notElasticsearch(d.client.nodes[d.client.current])
	}
	for i, item := range response.Items {
		for _, result := range item {
			switch {
			case result.Error == nil:
			case result.Status == http.StatusBadRequest && entries[i].source != nil && result.Error.Type != "index_closed_exception":
				refused[entries[i].change] = result.Error
			case result.Status == http.StatusTooManyRequests:
				return &load.BusyError{Err: result.Error}
			case result.Status == http.StatusConflict:
				return fmt.Errorf("index %s has a newer version of %s: another task writes it, or this node's clock is behind",
					x.name, entries[i].id)
			default:
				return fmt.Errorf("index %s: %w", x.name, result.Error)
			}
		}
	}
	return nil
}

// deleteMatching deletes the entries that match a query. It does not use _delete_by_query, which
// accepts no version.
func (d *destination) remove(ctx context.Context, x index, query object) error {
	search := marshal(object{"query": query, "size": hitsMax, "_source": false, "track_total_hits": false})
	for {
		var refreshed struct {
			Shards struct{ Failed int } `json:"_shards"`
		}
		// Refresh first, or the search could miss the previous batch.
		if err := d.client.do(ctx, http.MethodPost, x.path("/_refresh"), nil, &refreshed); err != nil {
			return err
		}
		if refreshed.Shards.Failed > 0 {
			return errors.New("index " + x.name + " has shards that cannot be refreshed")
		}
		var found struct {
			Hits struct {
				Hits []struct {
					ID string `json:"_id"`
				}
			}
		}
		if err := d.client.do(ctx, http.MethodPost,
			x.path("/_search?allow_partial_search_results=false&filter_path=hits.hits._id"), search, &found); err != nil {
			return err
		}
		deletes := make([]entry, len(found.Hits.Hits))
		for i, hit := range found.Hits.Hits {
			deletes[i].id = hit.ID
		}
		if err := d.send(ctx, x, deletes, nil); err != nil || len(deletes) < hitsMax {
			return err
		}
	}
}
