package rookery

import (
	"context"
	"errors"
	"net/http"
	"slices"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/tasks/remote"
)

// A PUT keeps the attachments, counters and time series of an existing document, and fails if that
// document is in another collection. Deleting each document first would avoid both problems, but
// would resend all its content and leave a tombstone and a revision. So the task looks up the
// metadata of the documents that may be affected, and deletes only what is stale.

// existingDocument describes what the destination stores under an ID. The map keys are lower-case
// names.
type document struct {
	exists      bool
	collection  string
	attachments map[string]content
	counters    map[string]bool
	series      map[string]bool
}

type content struct{ hash, contentType string }

// existingDocuments holds the documents that were looked up, by lower-case ID.
type documents map[string]*document

func fold(name string) string { return string(docstore.Folded(name)) }

// lookUpExisting looks up the documents on which the commands may depend. It returns nil if the
// commands are correct as they are. If all is true, it looks up the IDs in c.optionalLookups
// regardless of the destination's statistics.
func (d *destination) look(ctx context.Context, c *commands, atAll bool) (documents, error) {
	if atAll = atAll || len(c.plain) <= lookAlwaysMax; !atAll {
		s, err := d.stats(ctx, d.node)
		if err != nil {
			return nil, err
		}
		atAll = s.CountOfAttachments+s.CountOfCounterEntries+s.CountOfTimeSeriesSegments > 0
	}
	ids := c.doubtful
	if atAll {
		ids = slices.Concat(ids, c.plain)
	}
	if len(ids) == 0 {
		return nil, nil
	}
	has := make(documents, len(ids))
	ids = slices.DeleteFunc(slices.Clone(ids), func(id string) bool {
		key := fold(id)
		_, twice := has[key]
		has[key] = nil
		return twice
	})
	for some := range slices.Chunk(ids, lookIDsMax) {
		if err := d.lookUp(ctx, some, has); err != nil {
			return nil, err
		}
	}
	return has, nil
}

// lookUp adds the documents with the given IDs to existing. A document that is in conflict stays
// unknown; writing it resolves the conflict.
func (d *destination) lookUp(ctx context.Context, ids []string, has documents) error {
	body := []byte(`{"Ids":[`)
	for _, id := range ids {
		body = append(jsondoc.AppendString(body, id), ',')
	}
	text, err := d.fetch(ctx, http.MethodPost, d.url(d.node, "/docs?metadataOnly=true"), append(body[:len(body)-1], closing...))
	switch refused, _ := errors.AsType[*remote.RefusedError](err); {
	case refused != nil && refused.Status == http.StatusNotFound:
		text = []byte(`{"Results":[]}`)
	case refused != nil && refused.Status == http.StatusConflict && len(ids) > 1:
		return errors.Join(d.lookUp(ctx, ids[:len(ids)/2], has), d.lookUp(ctx, ids[len(ids)/2:], has))
	case refused != nil && refused.Status == http.StatusConflict:
		return nil
	case err != nil:
		return err
	}
	found, err := jsondoc.Parse(text)
	results, ok := found.Root().Field("Results")
	if err != nil || !ok {
		return errNoDatabaseServer
	}
	for _, id := range ids {
		has[fold(id)] = &document{}
	}
	for result := range results.Items() {
		metadata, _ := result.Field("@metadata")
		if id, ok := metadata.Field("@id"); ok {
			has[fold(id.Str())] = documentOf(metadata)
		}
	}
	return nil
}

func documentOf(metadata jsondoc.Value) *document {
	member := func(of jsondoc.Value, name string) jsondoc.Value {
		v, _ := of.Field(name)
		return v
	}
	doc := &document{exists: true, collection: member(metadata, "@collection").Str()}
	if doc.collection == "" {
		doc.collection = noCollection
	}
	for a := range member(metadata, "@attachments").Items() {
		set(&doc.attachments, member(a, "Name").Str(), content{member(a, "Hash").Str(), member(a, "ContentType").Str()})
	}
	for name := range member(metadata, "@counters").Items() {
		set(&doc.counters, name.Str(), true)
	}
	for name := range member(metadata, "@timeseries").Items() {
		set(&doc.series, name.Str(), true)
	}
	return doc
}

func set[V any](names *map[string]V, name string, v V) {
	if *names == nil {
		*names = map[string]V{}
	}
	(*names)[fold(name)] = v
}
