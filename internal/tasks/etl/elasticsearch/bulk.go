package elasticsearch

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
)

// Load writes new entries before it deletes outdated ones, so that a search never misses a document
// that has only changed.
func (d *destination) Load(ctx context.Context, batch load.Rendered, _ load.Checkpoint) error {
	d.version++
	r, refused := batch.(rendered), map[int]error{}
	for _, name := range slices.Sorted(maps.Keys(r)) {
		ops := r[name]
		if err := d.prepareIndex(ctx, ops.index); err != nil {
			return err
		}
		if err := d.send(ctx, ops.index, ops.entries, refused); err != nil {
			return err
		}
		if err := d.deleteOutdated(ctx, ops, refused); err != nil {
			return err
		}
	}
	if len(refused) > 0 {
		return newRefusedError(refused, true)
	}
	return nil
}

// send writes or deletes entries, in as few requests as their size allows. Each item has the
// external version d.version. With the version type external_gte, the server rejects an item only
// if the stored entry has a higher version. send sets appliedTo in each entry.
//
// If the server rejects an entry for its content, send adds the reason to the refused map, with
// entry.change as the key. refused may be nil if all entries are deletes.
func (d *destination) send(ctx context.Context, idx index, entries []entry, refused map[int]error) error {
	var body []byte
	first := 0
	for i, e := range entries {
		action := "index"
		if e.source == nil {
			action = "delete"
		}
		body = jsondoc.AppendString(fmt.Appendf(body, `{"%s":{"version_type":"external_gte","version":%d,"_id":`, action, d.version), e.id)
		if e.concreteIndex != "" {
			body = jsondoc.AppendString(append(body, `,"_index":`...), e.concreteIndex)
		}
		if e.routing != "" {
			body = jsondoc.AppendString(append(body, `,"routing":`...), e.routing)
		}
		if body = append(body, "}}\n"...); e.source != nil {
			body = append(append(body, e.source...), '\n')
		}
		if i+1 == len(entries) || len(body)+len(entries[i+1].source) > requestBytes {
			if err := d.sendBulk(ctx, idx, body, entries[first:i+1], refused); err != nil {
				return err
			}
			body, first = nil, i+1 // do not reuse the buffer: the transport may still be reading it
		}
	}
	return nil
}

// sendBulk sends one bulk request, whose body encodes entries. An item with status 400 is the fault
// of its document, and is added to the refused map, unless the item is a delete or the index is at
// fault. Any other failed item fails the whole load. If the request is too large, sendBulk returns
// a *load.RefusedError that names no change, so that the task bisects the batch.
func (d *destination) sendBulk(ctx context.Context, idx index, body []byte, entries []entry, refused map[int]error) error {
	var response struct {
		Items []map[string]struct {
			Index  string `json:"_index"`
			Status int
			Error  *serverError
		}
	}
	path := idx.path("/_bulk?filter_path=items.*._index,items.*.status,items.*.error")
	switch err := d.client.do(ctx, http.MethodPost, path, body, &response); {
	case httpStatus(err) == http.StatusRequestEntityTooLarge:
		return &load.RefusedError{Err: err}
	case err != nil:
		return err
	case len(response.Items) != len(entries):
		return notElasticsearchError(d.client.nodes[d.client.current])
	}
	for i, item := range response.Items {
		for _, result := range item {
			switch {
			case result.Error == nil:
				entries[i].appliedTo = result.Index
			case result.Status == http.StatusBadRequest && entries[i].source != nil && !result.Error.isIndexFault():
				refused[entries[i].change] = result.Error
			case result.Status == http.StatusTooManyRequests:
				return &load.BusyError{Err: result.Error}
			case result.Status == http.StatusConflict:
				return fmt.Errorf("index %s has a newer version of %s: another task writes it, or this node's clock is behind",
					idx.name, entries[i].id)
			default:
				return fmt.Errorf("index %s: %w", idx.name, result.Error)
			}
		}
	}
	return nil
}

// isIndexFault reports whether the error of an item with status 400 is caused by the state or the
// settings of the index, so that any other entry would fail too.
func (e *serverError) isIndexFault() bool {
	switch e.Type {
	case "index_closed_exception", "routing_missing_exception", "validation_exception":
		return true
	case "illegal_argument_exception":
		// Documents cause this type too, for example with a term that is too long.
		return strings.HasPrefix(e.Reason, "no write index is defined") ||
			strings.HasPrefix(e.Reason, "only write ops with an op_type of create") ||
			strings.HasPrefix(e.Reason, "pipeline with id")
	}
	return false
}
