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

// existingDocument describes what the destination stores under an ID. The zero value means that it
// has no such document. The map keys are lower-case names.
type existingDocument struct {
	exists      bool
	collection  string
	attachments map[string]attachmentInfo
	counters    map[string]bool
	series      map[string]bool
}

type attachmentInfo struct{ hash, contentType string }

// existingDocuments holds the documents that were looked up, by lower-case ID. The value is nil if
// the state of a document is unknown.
type existingDocuments map[string]*existingDocument

// fold returns the lower-case form by which IDs and names are compared.
func fold(name string) string { return string(docstore.FoldCase(name)) }

// lookUpExisting looks up the documents on which the commands may depend. It returns nil if no
// document needs a lookup; the commands are then correct as they are.
//
// It always looks up c.requiredLookups. It adds c.optionalLookups if lookUpAll is set, if they are
// few, or if the destination's statistics show any attachments, counters or time series.
func (d *destination) lookUpExisting(ctx context.Context, c *commands, lookUpAll bool) (existingDocuments, error) {
	if lookUpAll = lookUpAll || len(c.optionalLookups) <= unconditionalLookupMax; !lookUpAll {
		s, err := d.fetchStats(ctx, d.node)
		if err != nil {
			return nil, err
		}
		lookUpAll = s.CountOfAttachments+s.CountOfCounterEntries+s.CountOfTimeSeriesSegments > 0
	}
	ids := c.requiredLookups
	if lookUpAll {
		ids = slices.Concat(ids, c.optionalLookups)
	}
	if len(ids) == 0 {
		return nil, nil
	}
	existing := make(existingDocuments, len(ids))
	ids = slices.DeleteFunc(slices.Clone(ids), func(id string) bool {
		key := fold(id)
		_, duplicate := existing[key]
		existing[key] = nil
		return duplicate
	})
	for chunk := range slices.Chunk(ids, lookupIDsMax) {
		if err := d.lookUp(ctx, chunk, existing); err != nil {
			return nil, err
		}
	}
	return existing, nil
}

// lookUp adds the documents with the given IDs to the map. A single conflicted document fails the
// whole request, so lookUp then bisects the IDs. That document stays unknown; writing it resolves
// the conflict.
func (d *destination) lookUp(ctx context.Context, ids []string, existing existingDocuments) error {
	body := []byte(`{"Ids":[`)
	for _, id := range ids {
		body = append(jsondoc.AppendString(body, id), ',')
	}
	text, err := d.fetch(ctx, http.MethodPost, d.databaseURL(d.node, "/docs?metadataOnly=true"), append(body[:len(body)-1], batchSuffix...))
	switch refused, _ := errors.AsType[*remote.RefusedError](err); {
	case refused != nil && refused.Status == http.StatusNotFound:
		text = []byte(`{"Results":[]}`)
	case refused != nil && refused.Status == http.StatusConflict && len(ids) > 1:
		return errors.Join(d.lookUp(ctx, ids[:len(ids)/2], existing), d.lookUp(ctx, ids[len(ids)/2:], existing))
	case refused != nil && refused.Status == http.StatusConflict:
		return nil
	case err != nil:
		return err
	}
	found, err := jsondoc.Parse(text)
	results, ok := found.Root().Field("Results")
	if err != nil || !ok {
		return errNotDatabaseServer
	}
	for _, id := range ids {
		existing[fold(id)] = &existingDocument{}
	}
	for result := range results.Items() {
		metadata, _ := result.Field("@metadata")
		if id, ok := metadata.Field("@id"); ok {
			existing[fold(id.Str())] = parseMetadata(metadata)
		}
	}
	return nil
}

func parseMetadata(metadata jsondoc.Value) *existingDocument {
	property := func(object jsondoc.Value, name string) jsondoc.Value {
		v, _ := object.Field(name)
		return v
	}
	doc := &existingDocument{exists: true, collection: property(metadata, "@collection").Str()}
	if doc.collection == "" {
		doc.collection = noCollection
	}
	for a := range property(metadata, "@attachments").Items() {
		setFolded(&doc.attachments, property(a, "Name").Str(), attachmentInfo{property(a, "Hash").Str(), property(a, "ContentType").Str()})
	}
	for name := range property(metadata, "@counters").Items() {
		setFolded(&doc.counters, name.Str(), true)
	}
	for name := range property(metadata, "@timeseries").Items() {
		setFolded(&doc.series, name.Str(), true)
	}
	return doc
}

// setFolded stores v under the lower-case name, and creates the map if it is nil.
func setFolded[V any](names *map[string]V, name string, v V) {
	if *names == nil {
		*names = map[string]V{}
	}
	(*names)[fold(name)] = v
}
